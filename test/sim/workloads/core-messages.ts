/**
 * A workload without streams: requests to a queue group, and messages to subscribers on every node. A message may be
 * lost in a failure, but it never arrives twice or before an earlier one of its connection. After the faults, every node
 * reaches every other.
 */
import type { Client } from '../clients/client.ts';
import { ATTEMPT_MS } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';

export const coreMessages: Workload = (stage) => {
  const { world, history, random } = stage;
  const served = new Set<string>();
  for (let instance = 0; instance < 2; instance++) serve(stage, served);
  const peers = world.nodes.map((node) => subscriber(stage, stage.client('peer', { node, stays: true })));
  let sent = 0;
  /** The number of each client's last message, which its next one names. */
  const announced = new Map<Client, number>();
  const ask = async (client: Client): Promise<boolean> => {
    const question = `question ${++sent}`;
    const answer = await client.request('service', question, { timeoutMs: ATTEMPT_MS });
    history.count('requests');
    if (answer?.status === 0) history.check(answer.payload === question, () => `${question} got another's answer`);
    else if (answer !== undefined) history.check(!served.has(question), () => `${question} had a responder after all`);
    return answer?.status === 0;
  };
  const announce = (client: Client): number => {
    client.publish('news', `${client.name}/${client.connections} ${++sent} ${announced.get(client) ?? 0}`);
    announced.set(client, sent);
    return sent;
  };
  const running = stage.repeat('core messages', 200, () => {
    const { client } = random.pick(peers);
    announce(client);
    if (client.isConnected) void ask(client);
    return Promise.resolve();
  });

  return Promise.resolve(async () => {
    await running();
    for (const { client } of peers) {
      await stage.eventually(`a request through ${client.node.name} is answered`, () => ask(client));
      await stage.eventually(`a message through ${client.node.name} reaches every node`, async () => {
        const number = announce(client);
        await world.sleep(100);
        return peers.every(({ latest }) => latest.get(`${client.name}/${client.connections}`) === number);
      });
    }
  });
};

function serve(stage: Stage, served: Set<string>): void {
  const client = stage.client('service');
  client.subscribe(
    'service',
    ({ payload, reply }) => {
      stage.history.check(!served.has(payload), () => `${payload} reached the queue group twice`);
      served.add(payload);
      client.publish(reply, payload);
    },
    'instances',
  );
}

/** `latest`: the number of the last message from each connection. */
function subscriber(
  { history, world }: Stage,
  client: Client,
): { client: Client; latest: ReadonlyMap<string, number> } {
  const latest = new Map<string, number>();
  client.subscribe('news', ({ payload }) => {
    const [sender = '', number, previous] = payload.split(' ');
    const before = latest.get(sender) ?? 0;
    history.check(Number(number) > before, () => `${client.name} got message ${number} of ${sender} after ${before}`);
    if (client.hasStayed && before > 0 && before !== Number(previous))
      world.excuses.judge('lost core message', 0, `${client.name} never got message ${previous} of ${sender}`);
    latest.set(sender, Number(number));
  });
  return { client, latest };
}
