/**
 * A run in which a burst from one node fans out on another, while bystanders keep calling across the same link. Each call
 * may wait for a few send windows, but not for the burst. Every reader must get the whole burst, in order.
 *
 * Computing takes no virtual time, so a thin link stands in for the work of the readers' node.
 */
import type { Client } from './clients/client.ts';
import { fetch, outcomeOf } from './clients/jetstream.ts';
import { withSmallLimits } from './probed.ts';
import { Random } from './random.ts';
import type { ServerNode } from './server-node.ts';
import { tagNodes } from './sick/sick-run.ts';
import { Stage } from './stage.ts';
import { World } from './world.ts';

const WINDOW_LIMIT = 'router/nodes/send-window.ts WINDOW_BYTES';
const WINDOW_BYTES = 1024 * 1024;
/** The link needs this long for the messages of one window. */
const WINDOW_MS = 40;
const WINDOWS_PER_BURST = 24;
/** Many senders together may fill three windows, and the link also carries each message's subject and framing. */
const LONGEST_WAIT_MS = 5 * WINDOW_MS;
const SUBSCRIPTIONS_PER_CLIENT = 8;
const SETTLING_MS = 300;
const SUBJECT = 'wide';

interface Scene {
  readonly stage: Stage;
  /** The nodes of the senders, and of the readers. */
  readonly from: ServerNode;
  readonly to: ServerNode;
}

type Send = (payload: string) => void;

/** Each prepares one of the senders of a kind. A stream gets the burst on the senders' node, and passes it on. */
const SENDERS = {
  client: ({ stage, from }) => publisher(stage, from, SUBJECT),
  consumer: async ({ stage, from }, at) => {
    await stage.addStream(`IN${at}`, onlyOn(from));
    await stage.addConsumer(`IN${at}.C`, { ack_policy: 'none', deliver_subject: SUBJECT });
    return publisher(stage, from, `IN${at}`);
  },
} satisfies Record<string, (scene: Scene, at: number) => Promise<Send>>;

/** Each prepares a call that crosses the link, and that resolves with true if it succeeds. */
const BYSTANDERS: Record<string, (scene: Scene) => Promise<() => Promise<boolean>>> = {
  requests: (scene) => requester(scene, 'app'),
  'requests in another account': (scene) => requester(scene, 'other'),
  publishes: async ({ stage, from, to }) => {
    await stage.addStream('ORDERS', {});
    const client = await connected(stage, stage.random.pick([from, to]));
    return async () => outcomeOf(await client.request('ORDERS', 'order')).kind === 'done';
  },
  'fetches without acks': async ({ stage, from, to }) => {
    await stage.addStream('JOBS', onlyOn(from));
    await stage.addConsumer('JOBS.W', { ack_policy: 'none' });
    const [addJob, worker] = [await publisher(stage, from, 'JOBS'), await connected(stage, to)];
    return async () => {
      addJob('job');
      return (await fetch(stage.world, worker, { consumer: 'JOBS.W', batch: 1, expiresMs: 1000 })).length === 1;
    };
  },
};

function planOf(seed: number) {
  const random = new Random(seed).fork();
  const kinds = Object.keys(SENDERS) as (keyof typeof SENDERS)[];
  return {
    senders: Array.from({ length: random.pick([1, 1, 3, 12]) }, () => random.pick(kinds)),
    readers: SUBSCRIPTIONS_PER_CLIENT * random.pick([1, 4, 12]),
    messageBytes: random.pick([600, 2000]),
    turnMs: random.pick([0, 1, 3]),
  };
}

export async function playBurst(seed: number, prepare?: (world: World, plan: object) => void): Promise<World> {
  const plan = planOf(seed);
  const accounts = 'OTHER { users: [{ user: other, password: secret }] }';
  const world = new World({ seed, nodes: 3, accounts });
  prepare?.(world, plan);
  const limits = { [WINDOW_LIMIT]: WINDOW_BYTES };
  await withSmallLimits([WINDOW_LIMIT], () => world.run(() => play(new Stage(world), plan)), limits);
  return world;
}

async function play(stage: Stage, plan: ReturnType<typeof planOf>): Promise<void> {
  const { world, history, random } = stage;
  tagNodes(world.nodes);
  for (const node of world.nodes) {
    node.turnMs = plan.turnMs;
    node.start();
  }
  await stage.healthy();
  const [from, to] = random.shuffled(world.nodes) as [ServerNode, ServerNode];
  const scene = { stage, from, to };
  const counts = await subscribeReaders(scene, plan.readers);
  const senders = await Promise.all(plan.senders.map((kind, at) => SENDERS[kind](scene, at)));
  const calls = await Promise.all(
    Object.entries(BYSTANDERS).map(async ([name, setUp]) => ({ name, call: await setUp(scene) })),
  );
  await world.sleep(SETTLING_MS);

  const linkBytesPerWindow = WINDOW_BYTES / plan.readers;
  world.network.path(from.host, to.host).bytesPerMs = linkBytesPerWindow / WINDOW_MS;
  const endings = calls.map(({ name, call }) =>
    stage.repeat(name, WINDOW_MS, async () => {
      const beganMs = world.nowMs;
      history.check(await call(), () => `one of a bystander's ${name} has failed`);
      const waitMs = world.nowMs - beganMs;
      history.check(waitMs <= LONGEST_WAIT_MS, () => `one of a bystander's ${name} has waited for ${waitMs} ms`);
      history.measure(`${name} beside a burst`, waitMs);
      history.count('calls beside a burst');
    }),
  );
  history.note('BURST', `from ${from.name} to ${to.name}`);
  const each = Math.ceil((WINDOWS_PER_BURST * linkBytesPerWindow) / plan.messageBytes / senders.length);
  for (const [at, send] of senders.entries())
    for (let number = 0; number < each; number++) send(`${at} ${number} `.padEnd(plan.messageBytes, 'x'));
  const total = each * senders.length;
  await stage.eventually(
    () => `a reader has ${Math.min(...counts)} of ${total} messages`,
    () => counts.every((count) => count === total),
  );
  stage.endFaults();
  await Promise.all(endings.map((ended) => ended()));
}

/** Returns the growing count of each reader. */
async function subscribeReaders({ stage, to }: Scene, readers: number): Promise<readonly number[]> {
  const counts: number[] = [];
  while (counts.length < readers) {
    const client = await connected(stage, to);
    for (let made = 0; made < SUBSCRIPTIONS_PER_CLIENT; made++) {
      const at = counts.push(0) - 1;
      const next = new Map<string, number>();
      client.subscribe(SUBJECT, ({ payload }) => {
        const [sender = '', number] = payload.split(' ', 2);
        const expected = next.get(sender) ?? 0;
        stage.history.check(
          Number(number) === expected,
          () => `a reader got message ${number} in place of ${expected}`,
        );
        next.set(sender, expected + 1);
        counts[at]!++;
      });
    }
  }
  return counts;
}

async function connected(stage: Stage, node: ServerNode, user = 'app'): Promise<Client> {
  const client = stage.client(user, { node, user, stays: true });
  await client.connected();
  return client;
}

async function publisher(stage: Stage, node: ServerNode, subject: string): Promise<Send> {
  const client = await connected(stage, node);
  return client.publish.bind(client, subject);
}

async function requester({ stage, from, to }: Scene, user: string): Promise<() => Promise<boolean>> {
  const [service, client] = [await connected(stage, from, user), await connected(stage, to, user)];
  service.subscribe('service', ({ reply }) => {
    service.publish(reply, 'answer');
  });
  return async () => (await client.request('service'))?.payload === 'answer';
}

function onlyOn({ name }: ServerNode): object {
  return { num_replicas: 1, placement: { tags: [name] } };
}
