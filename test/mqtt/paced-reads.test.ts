import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { PacedReads } from '../../src/mqtt/store/paced-reads.ts';
import { SECOND_TIER } from '../harness/seeds.ts';

const MIB = 2 ** 20;
const context = { runtime: new SystemRuntime() };
/** It has 16 MiB. */
const { publishes: share } = new MemoryBudget(256 * MIB).shares;

/** Asks for `count` results of `bytes` at once. Returns the most reads that ran together. */
async function maxAtOnce(reads: PacedReads, count: number, bytes: number): Promise<number> {
  let [running, most] = [0, 0];
  const read = async (): Promise<number> => {
    most = Math.max(most, ++running);
    await nextTurn();
    running--;
    return bytes;
  };
  await Promise.all(Array.from({ length: count }, () => reads.run(read, (size) => size)));
  return most;
}

test('few reads run at once while their results are large, and many while they are small', SECOND_TIER, async () => {
  const reads = new PacedReads(context, { share, maxAtOnce: 100, mustWait: () => false });
  assert.equal(await maxAtOnce(reads, 50, MIB), 2);
  assert.equal(await maxAtOnce(reads, 500, 100), 100);
  await maxAtOnce(reads, 1, MIB);
  assert.equal(await maxAtOnce(reads, 50, MIB), 2);
});

test('no read starts while the share has no room', async () => {
  let polls = 0;
  const reads = new PacedReads(context, { share, maxAtOnce: 100, mustWait: () => ++polls < 3 });
  assert.equal(
    await reads.run(
      () => Promise.resolve(polls),
      () => 0,
    ),
    3,
  );
});
