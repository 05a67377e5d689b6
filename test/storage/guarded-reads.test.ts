/** Tests which reads of the batch log count as hanging. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { pause } from '../../src/base/runtime.ts';
import { Semaphore } from '../../src/base/concurrency/semaphore.ts';
import { BatchLog } from '../../src/storage/log/batch-log.ts';
import { GuardedReads } from '../../src/storage/log/guarded-reads.ts';
import type { SegmentFiles } from '../../src/storage/log/segment-files.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const VALUE = Buffer.of(1);

/** Asks for all reads at once, on a disk with four threads. Resolves with the positions of those that were given up. */
async function givenUp(durationsS: readonly number[], isPatient = false): Promise<number[]> {
  const runtime = new ManualRuntime();
  const [reads, threads] = [new GuardedReads(runtime), new Semaphore(4)];
  reads.beginLimits();
  const results = durationsS.map((seconds, offset) => {
    const read = () => threads.run(() => pause(runtime, 1000 * seconds).then(() => VALUE));
    return reads.run({ segment: 1, offset, bytes: 1 }, read, isPatient);
  });
  for (let second = 0; second < 100; second++) {
    await setImmediate();
    runtime.advance(1000);
  }
  return (await Promise.all(results)).flatMap((value, at) => (value === undefined ? [at] : []));
}

test('the wait for a thread does not count, but a read that hangs among others is given up', async () => {
  assert.deepEqual(await givenUp(Array<number>(200).fill(1).with(50, 3600)), [50]);
});

test('reads in a queue that stands still are given up', async () => {
  assert.equal((await givenUp(Array<number>(20).fill(3600))).length, 20);
});

test('a patient read outlasts the time limit', async () => {
  assert.deepEqual(await givenUp([60, 60], true), []);
});

test('a read that fails is reported as a fault of the disk, unless the log was closed before it', async () => {
  const reasons: string[] = [];
  const open = () => Promise.reject(new Error('bad file'));
  const files = { list: () => Promise.resolve([]), open } as unknown as SegmentFiles;
  for (const isClosed of [true, false]) {
    const reads = new GuardedReads(new ManualRuntime(), (_location, reason) => reasons.push(reason));
    const log = await BatchLog.open(files, 1, 1024, reads);
    if (isClosed) await log.close();
    assert.equal(await log.read({ segment: 1, offset: 0, bytes: 1 }), undefined);
    assert.deepEqual(reasons, isClosed ? [] : ['bad file']);
  }
});
