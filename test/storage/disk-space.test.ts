/** Tests when free space counts as low. */
import assert from 'node:assert/strict';
import test from 'node:test';
import type { FileSystem } from '../../src/base/files/file-system.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { DiskSpace } from '../../src/storage/disk-space.ts';

const MIB = 2 ** 20;

async function isLow(mebibytes: { readonly free: number; readonly index: number }): Promise<boolean> {
  const files = { spaceOf: () => Promise.resolve({ freeBytes: mebibytes.free * MIB, totalBytes: 1024 * MIB }) };
  const space = new DiskSpace(files as unknown as FileSystem, '', {
    runtime: new SystemRuntime(),
    logger: silentLogger,
  });
  space.keepSpaceFor(() => mebibytes.index * MIB);
  await space.hasCapacity();
  return space.isLow;
}

test('a small volume keeps room for the largest merge that its index can need', async () => {
  assert.equal(await isLow({ free: 33, index: 1 }), false);
  assert.equal(await isLow({ free: 33, index: 50 }), true);
  assert.equal(await isLow({ free: 127, index: 400 }), true);
  assert.equal(await isLow({ free: 129, index: 400 }), false);
});
