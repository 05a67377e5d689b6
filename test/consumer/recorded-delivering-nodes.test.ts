/** Tests the replicated facts of apply level 6: in checkpoints, and through an outage. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import { decodeConsumer, encodeConsumer } from '../../src/consumer/state/consumer-page.ts';
import { ReplicatedClock } from '../../src/consumer/state/replicated-clock.ts';
import { ReplicatedConsumer } from '../../src/consumer/state/replicated-state.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { consumerConfig } from './configs.ts';

test('a checkpoint keeps the delivering nodes of each latest delivery, the schedule of a replay and the resets', () => {
  const state = new ReplicatedConsumer({ id: 1, name: 'C', createdUs: 1 as TimestampUs }, consumerConfig({}), 1);
  for (const [at, deliveringNodes] of ['a', '', 'a b', 'a'].entries()) state.deliver(at + 1, 100, 0, deliveringNodes);
  state.finish(2);
  state.resend(1, 200, 'b');
  state.replay = { throughSeq: 9, start: { atMs: 100, messageUs: 1_700_000_000_000_001 } };
  state.resets = [[3, 8]];
  const { pending, replay, resets, sentTimes } = decodeConsumer(encodeConsumer(state)).state;
  const facts = [1, 3, 4]
    .map((seq) => pending.find(seq))
    .map((at) => [pending.deliveringNodesAt(at), pending.lastDeliveryAt(at), pending.attemptsAt(at)]);
  assert.deepEqual(facts, [
    ['b', 5, 1],
    ['a b', 3, 1],
    ['a', 4, 1],
  ]);
  assert.deepEqual([replay, resets, sentTimes], [state.replay, state.resets, []]);
});

test('a checkpoint keeps the consumer sequence of a first attempt that was sent again without delivering nodes', () => {
  const state = new ReplicatedConsumer({ id: 1, name: 'C', createdUs: 1 as TimestampUs }, consumerConfig({}), 1);
  state.deliver(1, 100);
  const consumerSeq = state.resend(1, 200, '');
  const { pending } = decodeConsumer(encodeConsumer(state)).state;
  assert.equal(pending.lastDeliveryAt(pending.find(1)), consumerSeq);
});

test('an entry that is committed after an outage does not set the clock back, but a leader that is behind does', () => {
  const runtime = new ManualRuntime();
  const clock = new ReplicatedClock(runtime);
  clock.observe({ ms: 1_000, atUs: undefined, ageMs: 0 });
  runtime.advance(45_000);
  clock.observe({ ms: 1_010, atUs: undefined, ageMs: 0 });
  assert.equal(clock.nowMs(), 46_000);
  clock.observe({ ms: 1_020, atUs: undefined, ageMs: 0 });
  assert.equal(clock.nowMs(), 1_020);
});
