/**
 * A workload of publishers that don't wait for answers, and repeat nothing. Some of their messages have no id, and some
 * no reply subject. Each is stored at most once, and those of one connection in the order in which they were sent.
 */
import type { Client } from '../clients/client.ts';
import { outcomeOf, type PubAck, readStream, streamInfo } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';

const STREAM = 'PIPE';
const SUBJECT = 'pipe';
const BURSTS = [1, 3, 12];

interface Sent {
  readonly connection: string;
  /** Counts the messages of all connections, in the order of sending. */
  readonly number: number;
  readonly sentMs: number;
  /** Undefined: no answer came, or none was asked for. */
  answer?: number | 'refused';
}

export const pipelines: Workload = async (stage) => {
  const { world, operator, random, history } = stage;
  await stage.addStream(STREAM, { subjects: [SUBJECT] });
  const sent: Sent[] = [];
  // A node repeats publishes only if all of a turn have ids, so it matters who shares a node.
  const shares = [0, random.pick([0.5, 1])].map((withId) => ({ withId, withReply: random.pick([0.1, 1]) }));
  const loads = shares.map((share) => {
    const client = stage.client('pipeline');
    return stage.repeat(client.name, 200, async () => {
      await client.connected();
      // Several turns of the server, so that several submissions are in flight.
      for (let turns = random.integer(1, 4); turns > 0; turns--) {
        for (let left = random.pick(BURSTS); left > 0 && client.isConnected; left--) send(stage, client, share, sent);
        await world.sleep(2 * random.next());
      }
    });
  });

  return async () => {
    for (const done of loads) await done();
    await stage.eventually(
      `${STREAM} has a leader`,
      async () => (await streamInfo(operator.admin, STREAM))?.cluster?.leader,
    );
    // An answer that comes during the read may be for a message after its end.
    const acknowledged = sent.filter(({ answer }) => typeof answer === 'number');
    const content = await stage.eventually(`${STREAM} is read`, () => readStream(world, operator.admin, STREAM));
    const stored = checkContent(
      stage,
      content.map(({ seq, payload }) => [seq, sent[Number(payload)]!]),
    );
    for (const message of acknowledged)
      history.check(stored.get(message) === message.answer, () => `${nameOf(message)} is not at ${message.answer}`);
    const lost = sent.findLast((message) => !stored.has(message));
    if (lost !== undefined) world.excuses.judge('failed publish', lost.sentMs, `${nameOf(lost)} is not stored`);
    history.count('pipelines in order');
  };
};

function send(
  { random, world }: Stage,
  client: Client,
  share: { withId: number; withReply: number },
  sent: Sent[],
): void {
  const message: Sent = {
    connection: `${client.name}/${client.connections}`,
    number: sent.length,
    sentMs: world.nowMs,
  };
  sent.push(message);
  const options = random.chance(share.withId) ? { headers: { 'Nats-Msg-Id': message.number } } : {};
  if (!random.chance(share.withReply)) {
    client.publish(SUBJECT, String(message.number), options);
    return;
  }
  void client.request(SUBJECT, String(message.number), options).then((reply) => {
    const outcome = outcomeOf<PubAck>(reply);
    if (outcome.kind !== 'unknown') message.answer = outcome.kind === 'done' ? outcome.value.seq : 'refused';
  });
}

/** Returns the sequence of each stored message. */
function checkContent({ history }: Stage, content: readonly (readonly [seq: number, Sent])[]): Map<Sent, number> {
  const stored = new Map<Sent, number>();
  const lastOf = new Map<string, Sent>();
  for (const [seq, message] of content) {
    const before = lastOf.get(message.connection);
    if (stored.has(message)) history.violation(`${nameOf(message)} was sent once, and is stored twice`);
    else if (before !== undefined && before.number > message.number)
      history.violation(`${nameOf(message)} is stored after ${before.number}, which was sent later`);
    history.check(message.answer !== 'refused', () => `${nameOf(message)} was refused, and is stored`);
    stored.set(message, seq);
    lastOf.set(message.connection, message);
  }
  return stored;
}

function nameOf({ connection, number }: Sent): string {
  return `message ${number} of ${connection}`;
}
