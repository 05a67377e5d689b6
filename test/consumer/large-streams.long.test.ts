/** Consumers on a real stream, with lists and crowds that are too large for one slice or one step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { ExhaustedMessages } from '../../src/consumer/state/exhausted-messages.ts';
import { Block } from '../../src/stream/store/block.ts';
import { Random } from '../sim/random.ts';
import { checkpoint, sortedPages, type Publish } from '../stream/stream-fixture.ts';
import { Leader } from './real-leader.ts';

const KEYS = 36_000;

/** A message for each of the keys [from, to). */
function keys(from: number, to: number): Publish[] {
  return Array.from({ length: to - from }, (_, i) => ({ subject: `k.${from + i}` }));
}

test('a watcher of many keys starts at the moment of its creation, counts right, and frees its list once it is read', async () => {
  const leader = await Leader.open({ maxMsgsPerSubject: 1 });
  const { stream } = leader;
  await leader.publish(keys(0, KEYS));
  await leader.publish(keys(0, 10));
  const created = leader.create({ deliverPolicy: 'last_per_subject', ackPolicy: 'none' });
  await leader.group.run();
  // The list is not complete yet, and neither is it when the checkpoint begins.
  await leader.publish(keys(KEYS - 5000, KEYS + 3));
  const pages = new Map<string, Buffer>();
  await checkpoint(leader.machine, pages);
  const info = await leader.settled(created);
  assert.ok(info.ok);
  assert.equal(info.value.numPending, KEYS + 3);
  assert.deepEqual((await leader.pull('C', 1))[0], { attempts: 1, seq: 11, consumerSeq: 1, pending: KEYS + 2 });

  const restored = await Leader.open({ maxMsgsPerSubject: 1 });
  await restored.settled(restored.machine.restore({ appliedIndex: stream.appliedIndex, pages: sortedPages(pages) }));
  assert.equal(restored.consumers.info('C')?.numPending, KEYS + 3);

  await leader.publish(keys(20_000, 20_100));
  await leader.settled(stream.execute({ op: 'purge', filter: undefined, seq: KEYS - 5001, keep: undefined }));
  const { messages } = stream.state();
  assert.equal(leader.consumers.info('C')?.numPending, messages);
  const read = await leader.pull('C', 13);
  const replaced = Array.from({ length: 10 }, (_, i) => KEYS + 1 + i);
  assert.deepEqual(
    read.map(({ seq }) => seq),
    [KEYS - 5001, KEYS - 5000, ...replaced, KEYS + 11],
  );
  assert.equal(read.at(-1)?.pending, messages - 13);

  const listPages = (): number => [...pages.keys()].filter((key) => key.length === 10).length;
  assert.equal(listPages(), 3);
  leader.runtime.advance(10_000);
  await leader.group.run();
  await checkpoint(leader.machine, pages);
  assert.equal(listPages(), 0);
});

test('a purge by filter takes one step for thousands of messages', async () => {
  const leader = await Leader.open();
  await leader.publish(keys(0, 8000));
  const purge = async (filter: string): Promise<{ steps: number; left: number }> => {
    const { stream } = leader;
    const before = stream.appliedIndex;
    await leader.settled(stream.execute({ op: 'purge', filter, seq: undefined, keep: undefined }));
    return { steps: stream.appliedIndex - before, left: stream.state().messages };
  };
  assert.deepEqual(await purge('k.7'), { steps: 1, left: 7999 });
  assert.deepEqual(await purge('k.*'), { steps: 1, left: 0 });
});

test('with many consumers, a purge takes smaller steps, and each consumer hears of the messages that concern it', async () => {
  const leader = await Leader.open();
  const names = Array.from({ length: 200 }, (_, i) => `c${i}`);
  await leader.publish(keys(0, 2000));
  const filterOf = (i: number): string[] => (i % 2 === 0 ? ['k.*'] : [`k.${i}`]);
  await leader.settled(Promise.all(names.map((name, i) => leader.create({ name, filterSubjects: filterOf(i) }))));
  await leader.pull('c0', 5);
  await leader.settled(leader.create({ name: 'c0', filterSubjects: ['other'] }));
  const state = (name: string): unknown[] => {
    const info = leader.consumers.info(name);
    return [info?.numPending, info?.numAckPending];
  };
  assert.deepEqual(['c0', 'c1', 'c2', 'c199'].map(state), [
    [0, 5],
    [1, 0],
    [2000, 0],
    [1, 0],
  ]);
  const before = leader.group.entries.size;
  const purge = leader.stream.execute({ op: 'purge', filter: 'k.*', seq: 1901, keep: undefined });
  assert.deepEqual(await leader.settled(purge), { kind: 'done', purged: 1900 });
  assert.ok(leader.group.entries.size - before >= 2);
  assert.deepEqual(['c0', 'c1', 'c2', 'c199'].map(state), [
    [0, 0],
    [0, 0],
    [100, 0],
    [0, 0],
  ]);
});

test('more pending messages than one search covers are all redelivered or given up', async () => {
  const leader = await Leader.open();
  await leader.publish(keys(0, KEYS));
  await leader.settled(leader.create({ maxAckPending: -1, maxDeliver: 1, ackWaitMs: 60_000 }));
  await leader.pull('C', KEYS);
  assert.equal(leader.consumers.info('C')?.numAckPending, KEYS);
  leader.runtime.advance(61_000);
  assert.equal(leader.consumers.info('C')?.numAckPending, 0);
});

test('exhausted messages agree with a plain map, also in the order in which they are released', () => {
  const random = new Random(3);
  const exhausted = new ExhaustedMessages();
  const model = new Map<number, number>();
  for (let step = 100; step < 3000; step++) {
    const seq = step - random.integer(0, 40);
    exhausted.set(seq, 2);
    model.set(seq, 2);
    const acked = step - random.integer(0, 100);
    assert.equal(exhausted.delete(acked), model.delete(acked));
    if (random.chance(0.05)) {
      const released: number[] = [];
      exhausted.deleteThrough(acked, (done) => released.push(done));
      assert.deepEqual(
        released,
        [...model.keys()].filter((each) => each <= acked),
      );
      for (const done of released) model.delete(done);
    }
    assert.equal(exhausted.lowest, Math.min(...model.keys()));
  }
});

test('clients that give up on a slow creation and ask again share one count, and have time to use the consumer', async (t) => {
  const leader = await Leader.open();
  const batch = Array.from({ length: 2000 }, (_, at) => ({ subject: `${at % 2}.${at % 1000}` }));
  for (let count = 0; count < 120; count++) await leader.publish(batch);
  const reads = t.mock.method(Block.prototype, 'peekSubjects');
  const start = { deliverPolicy: 'by_start_sequence', optStartSeq: 120_001 as Seq, filterSubjects: ['0.*'] } as const;
  const answers: unknown[] = [];
  const ask = (name: string): void =>
    void leader
      .create({ ...start, name, durableName: '', inactiveThresholdMs: 5000 })
      .then((result) => answers.push(result.ok && result.value.numPending));
  // A count gets one slice in each second.
  const pass = async (seconds: number): Promise<void> => {
    for (let left = seconds; left > 0; left--) {
      leader.runtime.advance(1000);
      await leader.group.run();
    }
  };
  ask('first');
  await pass(4);
  assert.equal(answers.at(0), undefined);
  ask('first');
  ask('second');
  for (let left = 60; left > 0 && answers.length < 3; left--) await pass(1);
  assert.deepEqual(answers, [60_000, 60_000, 60_000]);
  await pass(3);
  assert.equal(leader.consumers.registry.size, 2);
  await pass(20);
  ask('late');
  await pass(1);
  assert.equal(answers[3], 60_000);
  assert.ok(reads.mock.callCount() <= 60, `${reads.mock.callCount()} reads of 60 blocks`);
});
