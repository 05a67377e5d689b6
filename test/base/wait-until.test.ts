import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Polling, waitUntil } from '../../src/base/concurrency/wait-until.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

/** Returns the outcome of a wait, and when it ended. Both functions get the present time. */
async function outcomeOf(
  isMet: (nowMs: number) => boolean,
  polling: (nowMs: () => number) => Polling,
): Promise<[boolean, number]> {
  const time = new VirtualTime();
  const runtime = new SimulatedRuntime(time, new Random(1));
  const nowMs = (): number => Math.round(runtime.monotonicMs());
  const waited = waitUntil(runtime, () => isMet(nowMs()), polling(nowMs)).then((met): [boolean, number] => [
    met,
    nowMs(),
  ]);
  await time.run(1000);
  return waited;
}

test('a condition that holds is not waited for, even after the deadline', async () => {
  assert.deepEqual(
    await outcomeOf(
      () => true,
      () => ({ pollMs: 10, untilMs: -1 }),
    ),
    [true, 0],
  );
});

test('a wait ends at the first poll at which its condition holds', async () => {
  assert.deepEqual(
    await outcomeOf(
      (nowMs) => nowMs > 25,
      () => ({ pollMs: 10 }),
    ),
    [true, 30],
  );
});

test('progress renews the patience, but not the deadline', async () => {
  const progressUntil = (endMs: number) => (nowMs: () => number) => ({
    pollMs: 10,
    untilMs: 195,
    patience: { seesProgress: () => nowMs() <= endMs, ms: 50 },
  });
  assert.deepEqual(await outcomeOf(() => false, progressUntil(105)), [false, 150]);
  assert.deepEqual(await outcomeOf(() => false, progressUntil(Infinity)), [false, 200]);
});
