/** Compares the counts of dropped messages with a naive count, and with those that no open count has delayed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { DROP_EPISODE_US } from '../../src/base/time-limits.ts';
import { OpenCount } from '../../src/consumer/drops/open-count.ts';
import { LEVEL_OF } from '../../src/stream/apply-level.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup, type Replica } from './consumer-group.ts';

const STEPS = 120;
const SUBJECTS = ['a', 'b', 'c'];
const FILTERS = [[], [], ['a'], ['a', 'b']];
/** Only this replica restarts, because the test takes the checkpoints of the others itself. */
const RESTARTING = 2;

function openGroup(seed: number): Promise<ConsumerGroup> {
  const stream = { subjects: SUBJECTS, maxMsgs: 5, allowMsgTtl: true };
  return ConsumerGroup.open({ replicas: 3, seed, stream, clusterLevel: () => LEVEL_OF.countedDrops });
}

/** Returns the pages of the consumers that have changed since the last call. */
function changedPages({ consumers: { registry } }: Replica): string[] {
  const pages: string[] = [];
  const put = (key: Buffer, value?: Buffer): void =>
    void pages.push(`${key.toString('hex')} ${value?.toString('hex')}`);
  registry.pages.begin();
  while (!registry.pages.write({ put, delete: put }, Infinity));
  registry.pages.end(true);
  return pages.sort();
}

/** Plays random steps, some while others are not recorded yet, and returns all that can be seen of the counts. */
async function traceOf(seed: number): Promise<unknown[]> {
  const [group, random, trace] = [await openGroup(seed), new Random(seed), [] as unknown[]];
  const names = Array.from({ length: random.pick([3, 20]) }, (_, at) => `C${at}`);
  const configs = names.map((name) =>
    consumerConfig({
      ...{ name, durableName: name, ackPolicy: random.pick(['explicit', 'explicit', 'none'] as const) },
      ...{ ackWaitMs: 3_600_000, deliverPolicy: random.pick(['all', 'all', 'last_per_subject'] as const) },
      filterSubjects: random.pick(FILTERS),
    }),
  );
  for (const config of configs) await group.create(config);
  const counts = ({ consumers }: Replica) => names.map((name) => consumers.info(name)?.dropped);
  const store = () => group.store(...Array.from({ length: random.pick([1, 1, 7]) }, () => random.pick(SUBJECTS)));
  const work = async (): Promise<void> => {
    group.pull({ batch: 2, no_wait: true }, 'inbox', random.pick(names));
    for (const { kind, reply } of await group.run(random.pick([0, 2, 20]))) {
      if (kind === 'message' && random.chance(0.7)) group.ack(reply);
    }
  };
  const steps = [
    ...[store, store, store, store, store, store, store, store, work, work, work],
    () => group.store([random.pick(SUBJECTS), '', 'NATS/1.0\r\nNats-TTL: 1\r\n\r\n']),
    () => group.run(random.pick([200, 1500, 1500, DROP_EPISODE_US / 1000])),
    () => group.settle(group.consumers.reset(random.pick(names), 0)),
    () => group.create({ ...random.pick(configs), filterSubjects: random.pick(FILTERS) }),
    () => group.failOver({ lose: false, to: 1 - group.leaderAt }),
    () => (random.chance(0.3) ? group.restart(RESTARTING) : undefined),
    () => trace.push(counts(random.pick(group.replicas))),
    () => trace.push(changedPages(group.replicas[random.below(RESTARTING)]!)),
  ];
  for (let step = 0; step < STEPS; step++) {
    await random.pick(steps)();
    trace.push(group.replicas.map(({ consumers }) => consumers.registry.digest));
  }
  await group.run(1000);
  for (const replica of group.replicas) assert.deepEqual(counts(replica), counts(group.leader));
  return [...trace, counts(group.leader)];
}

for (const seed of seedsUpTo(20)) {
  test(`open counts change no count, digest or checkpoint (SIM_SEED=${seed})`, async (context) => {
    const add = context.mock.method(OpenCount.prototype, 'add');
    const trace = await traceOf(seed);
    assert.ok(add.mock.calls.some(({ result }) => result));
    add.mock.mockImplementation(function (this: OpenCount) {
      this.close();
      return false;
    });
    assert.deepEqual(trace, await traceOf(seed));
  });

  test(`each consumer counts the removed messages that it had not acked (SIM_SEED=${seed})`, async () => {
    const [group, random] = [await openGroup(seed), new Random(seed)];
    const consumers = Array.from({ length: random.pick([3, 20]) }, (_, at) => {
      return { name: `C${at}`, filterSubjects: random.pick(FILTERS), acked: new Set<string>() };
    });
    for (const { name, filterSubjects } of consumers)
      await group.create(consumerConfig({ name, durableName: name, filterSubjects }));
    const subjects: string[] = [];
    for (let step = 0; step < STEPS / 2; step++) {
      const batch = Array.from({ length: random.pick([1, 1, 7]) }, () => random.pick(SUBJECTS));
      await group.store(...batch.map((subject) => [subject, String(subjects.push(subject))] as const));
      if (random.chance(0.6)) continue;
      const { name, acked } = random.pick(consumers);
      group.pull({ batch: 3, no_wait: true }, 'inbox', name);
      for (const { kind, reply, payload } of await group.run(20))
        if (kind === 'message' && random.chance(0.7) && group.ack(reply)) acked.add(payload);
      await group.run(20);
    }
    // The leader takes back the drops of messages whose acks had not reached the log.
    await group.run(1000);
    const isGone = (seq: number): boolean => !group.leader.stream.isLive(seq as Seq);
    for (const { name, filterSubjects: filters, acked } of consumers) {
      const lost = subjects.filter(
        (subject, at) =>
          isGone(at + 1) && !acked.has(String(at + 1)) && (filters.length === 0 || filters.includes(subject)),
      );
      for (const replica of group.replicas)
        assert.equal(replica.consumers.info(name)?.dropped?.count ?? 0, lost.length, name);
    }
  });
}

test('a publish at a limit changes no state of a consumer that lags', async (context) => {
  const group = await openGroup(1);
  for (const name of ['A', 'B']) await group.create(consumerConfig({ name, durableName: name }));
  await group.storeMany(6, 'a');
  const changes = context.mock.method(group.consumers.registry.pages, 'willChange' as 'begin');
  for (let count = 0; count < 10; count++) await group.store('a');
  assert.deepEqual([changes.mock.callCount(), group.info('B').dropped?.count], [0, 11]);
});

test('no replica counts further drops for a consumer whose update has left out the durable name', async () => {
  const group = await openGroup(1);
  for (const name of ['A', 'B']) await group.create(consumerConfig({ name, durableName: name }));
  await group.storeMany(6, 'a');
  await group.create(consumerConfig({ name: 'A', durableName: '' }));
  await group.storeMany(4, 'a');
  await group.run(1000);
  const counts = group.replicas.map(({ consumers }) => consumers.info('A')?.dropped?.count);
  assert.deepEqual(counts, [1, 1, 1]);
});
