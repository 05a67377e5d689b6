/** When the free space counts as low, depending on the sizes of the volume and of the index. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../src/base/logger.ts';
import { systemFiles } from '../../src/base/platform/system-files.ts';
import { DiskSpace } from '../../src/storage/disk-space.ts';
import { SPACE_FRESH_MS } from '../../src/storage/time-limits.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const MIB = 2 ** 20;

/** Returns a function that measures the volume with so many MiB free. */
function volume(totalMiB: number, indexMiB: number) {
  const runtime = new ManualRuntime();
  const seen = { totalBytes: totalMiB * MIB, freeBytes: 0 };
  const files = { ...systemFiles, spaceOf: () => Promise.resolve(seen) };
  const space = new DiskSpace(files, '/store', { runtime, logger: silentLogger });
  space.indexNeedsBytes = () => indexMiB * MIB;
  return async (freeMiB: number) => {
    seen.freeBytes = freeMiB * MIB;
    runtime.advance(SPACE_FRESH_MS + 1);
    const writesIndex = await space.hasRoom();
    return { writesIndex, isLow: space.isLow, roomMiB: space.roomBytes / MIB };
  };
}

test('the low-water mark leaves room for one merge of the index, and stays where that fits anyway', async () => {
  for (const [totalMiB, indexMiB, markMiB] of [
    [300, 0, 32],
    [300, 16, 32],
    [300, 70, 86],
    [1024, 300, 316],
    [8192, 240, 256],
  ] as const) {
    const measure = volume(totalMiB, indexMiB);
    assert.deepEqual(await measure(markMiB), { writesIndex: true, isLow: false, roomMiB: 0 });
    assert.deepEqual(await measure(markMiB - 1), { writesIndex: true, isLow: true, roomMiB: -1 });
  }
});

test('a store without room for a merge still writes its index, and recovers a little above its mark', async () => {
  const measure = volume(300, 70);
  assert.deepEqual(await measure(10), { writesIndex: true, isLow: true, roomMiB: -76 });
  assert.equal((await measure(93)).isLow, true);
  assert.equal((await measure(94)).isLow, false);
});
