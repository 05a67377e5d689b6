/**
 * A run in which one client or a crowd sends a burst to readers on another node, through a thin link. Every reader must get
 * the whole burst, in order, and the link's queue must stay bounded. Bystanders that don't need that link must not
 * wait, however large their messages are. One that does need it waits for the link's queue, but not for the readers.
 *
 * The crowd has up to eighty clients. The link's limit is smaller than in production, and messages arrive in several
 * reads. Half of the runs have enough readers for shared pages (src/router/fan-out.ts), with short turns.
 */
import type { RoutePeer } from '../../src/router/index.ts';
import type { Client } from './clients/client.ts';
import { fetch, outcomeOf } from './clients/jetstream.ts';
import { withSmallLimits } from './probed.ts';
import { Random } from './random.ts';
import type { ServerNode } from './server-node.ts';
import { tagNodes } from './sick/sick-run.ts';
import { Stage } from './stage.ts';
import { World } from './world.ts';

const CONGESTION_LIMIT = 'router/nodes/link-congestion.ts CONGESTED_BYTES';
export const CONGESTED_BYTES = 64 * 1024;
const BURST_BYTES = 24 * CONGESTED_BYTES;
const LINK_BYTES_PER_MS = 1500;
const CALL_INTERVAL_MS = 40;
/** A call takes a few turns and syncs. The burst takes ten times as long. */
const LONGEST_WAIT_MS = 100;
/** A turn is so short here that even a few readers wait for theirs. */
const TURN_LIMIT = 'protocol/write-turns.ts TURN_BYTES';
const TURN_BYTES = 16 * 1024;
const SETTLING_MS = 300;
/** It arrives in several reads, like the messages of the burst. */
const LARGE_ANSWER = 'answer'.padEnd(10_000, '.');
const SUBJECT = 'wide';
const ACROSS = 'requests across the link';

interface Scene {
  readonly stage: Stage;
  /** The nodes of the senders, of the readers, and the remaining one. */
  readonly from: ServerNode;
  readonly to: ServerNode;
  readonly third: ServerNode;
}

/** Each prepares a call that involves the senders' node, and that resolves with true if it succeeds. */
const BYSTANDERS: Record<string, (scene: Scene) => Promise<() => Promise<boolean>>> = {
  requests: async ({ stage, from, third }) => {
    const [service, client] = [await connected(stage, from), await connected(stage, third)];
    service.subscribe('service', ({ reply }) => {
      service.publish(reply, LARGE_ANSWER);
    });
    return async () => (await client.request('service'))?.payload === LARGE_ANSWER;
  },
  [ACROSS]: async ({ stage, from, to }) => {
    const [service, client] = [await connected(stage, from), await connected(stage, to)];
    service.subscribe('near', ({ reply }) => {
      service.publish(reply, 'answer');
    });
    return async () => (await client.request('near', '', { timeoutMs: 5000 }))?.payload === 'answer';
  },
  jobs: async ({ stage, from, third }) => {
    await stage.addStream('JOBS', { num_replicas: 1, placement: { tags: [third.name] } });
    await stage.addConsumer('JOBS.W', {});
    const worker = await connected(stage, from);
    return async () => {
      if (outcomeOf(await worker.request('JOBS', 'job')).kind !== 'done') return false;
      const [job] = await fetch(stage.world, worker, { consumer: 'JOBS.W', batch: 1, expiresMs: 1000 });
      return job !== undefined && (await worker.request(job.reply))?.status === 0;
    };
  },
};

/** Runs `run` while links are congested at `CONGESTED_BYTES`. */
export function withSmallLink(run: () => Promise<void>): Promise<void> {
  const limits = { [CONGESTION_LIMIT]: CONGESTED_BYTES, [TURN_LIMIT]: TURN_BYTES };
  return withSmallLimits(Object.keys(limits), run, limits);
}

export function linkTo(from: ServerNode, to: ServerNode): RoutePeer {
  return [...from.server!.controlled.frontEnd.router.peers()].find(({ node }) => node === to.name)!;
}

function planOf(seed: number) {
  const random = new Random(seed).fork();
  return {
    senders: random.pick([1, 12, 80, 80]),
    readers: random.pick([1, 6]),
    messageBytes: random.pick([1500, 9000, 9000, 40_000]),
    readBytes: random.pick([2048, 4096]),
    turnMs: random.pick([0, 1, 3]),
    takesTurns: random.chance(0.7),
  };
}

export async function playBurst(seed: number, prepare?: (world: World, plan: object) => void): Promise<World> {
  const plan = planOf(seed);
  const world = new World({ seed, nodes: 3 });
  prepare?.(world, plan);
  await withSmallLink(() => world.run(() => play(new Stage(world), plan)));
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
  const [from, to, third] = random.shuffled(world.nodes) as [ServerNode, ServerNode, ServerNode];
  const scene = { stage, from, to, third };
  const counts = await subscribeReaders(scene, plan.readers);
  const senders = await Promise.all(Array.from({ length: plan.senders }, () => connected(stage, from)));
  const calls = await Promise.all(
    Object.entries(BYSTANDERS).map(async ([name, setUp]) => ({ name, call: await setUp(scene) })),
  );
  await world.sleep(SETTLING_MS);

  world.network.path(from.host, to.host).bytesPerMs = LINK_BYTES_PER_MS;
  world.network.path(world.clients.host, from.host).maxReadBytes = plan.readBytes;
  // A message that arrives in one read, or has begun before the link was full, can't be left in its socket. So each
  // sender may add one of those, unless they take turns.
  const mayOvershoot = plan.messageBytes < plan.readBytes || !plan.takesTurns;
  const maxBytes = 5 * CONGESTED_BYTES + (plan.messageBytes + 64) * (mayOvershoot ? plan.senders : 2);
  // The service is paused by its answer, behind all the senders. So its next answer may wait for a message of each.
  const acrossMs = (maxBytes + plan.senders * plan.messageBytes) / LINK_BYTES_PER_MS;
  const endings = calls.map(({ name, call }) =>
    stage.repeat(name, CALL_INTERVAL_MS, async () => {
      const beganMs = world.nowMs;
      history.check(await call(), () => `one of a bystander's ${name} has failed`);
      const waitMs = world.nowMs - beganMs;
      history.check(
        waitMs <= LONGEST_WAIT_MS + (name === ACROSS ? acrossMs : 0),
        () => `one of a bystander's ${name} has waited for ${waitMs} ms`,
      );
      history.measure(`${name} beside a burst`, waitMs);
      history.count('calls beside a burst');
    }),
  );
  history.note('BURST', `from ${from.name} to ${to.name}`);
  const each = Math.ceil(BURST_BYTES / plan.messageBytes / senders.length);
  const sending = (async () => {
    for (const [at, sender] of senders.entries()) {
      for (let number = 0; number < each; number++)
        sender.publish(SUBJECT, `${at} ${number} `.padEnd(plan.messageBytes, 'x'));
      if (plan.takesTurns) await world.sleep(1);
    }
  })();
  const total = each * senders.length;
  const hasArrived = (): boolean => {
    const { pendingBytes } = linkTo(from, to);
    history.check(pendingBytes <= maxBytes, () => `${pendingBytes} bytes wait in the link`);
    if (pendingBytes > 2 * CONGESTED_BYTES) history.count('crowded links');
    return counts.every((count) => count === total);
  };
  await world.within(20_000, () => `a reader has ${Math.min(...counts)} of ${total} messages`, hasArrived, 2);
  await sending;
  stage.endFaults();
  await Promise.all(endings.map((ended) => ended()));
}

/** Returns the growing count of each reader. */
async function subscribeReaders({ stage, to }: Scene, readers: number): Promise<readonly number[]> {
  const counts: number[] = [];
  while (counts.length < readers) {
    const at = counts.push(0) - 1;
    const next = new Map<string, number>();
    (await connected(stage, to)).subscribe(SUBJECT, ({ payload }) => {
      const [sender = '', number] = payload.split(' ', 2);
      const expected = next.get(sender) ?? 0;
      stage.history.check(Number(number) === expected, () => `a reader got message ${number} in place of ${expected}`);
      next.set(sender, expected + 1);
      counts[at]!++;
    });
  }
  return counts;
}

async function connected(stage: Stage, node: ServerNode): Promise<Client> {
  const client = stage.client('app', { node, stays: true });
  await client.connected();
  return client;
}
