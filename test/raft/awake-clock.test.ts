import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AwakeClock } from '../../src/raft/host/awake-clock.ts';
import { DEFAULT_TIMING } from '../../src/raft/timing.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

test('a stall counts as one tick, and only a long one is remembered, even before the next tick', async () => {
  const time = new VirtualTime();
  const runtime = new SimulatedRuntime(time, new Random(1));
  const clock = new AwakeClock(runtime, DEFAULT_TIMING, () => undefined);
  clock.start();
  for (let stalls = 0; stalls < 5; stalls++) {
    runtime.stall(DEFAULT_TIMING.heartbeatMs);
    await time.run(2 * DEFAULT_TIMING.heartbeatMs);
  }
  assert.equal(clock.stallEndedMs, -Infinity);
  const [listenedMs, endMs] = [clock.listenedMs, time.nowMs + 5000];
  runtime.stall(5000);
  await time.run(4999);
  assert.equal(clock.stallEndedMs, endMs - 1);
  await time.run(2);
  assert.ok(clock.listenedMs - listenedMs <= 2 * clock.tickMs);
  await time.run(1000);
  assert.equal(clock.stallEndedMs, endMs);
});
