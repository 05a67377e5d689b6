import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import test from 'node:test';
import { DirectoryFiles } from '../../src/storage/log/segment-files.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

test('a sync does not count if the file system was shut down meanwhile, even if it reported success', async (t) => {
  const directory = temporaryDirectory('segments');
  const file = await new DirectoryFiles(directory).create(1);
  const page = [Buffer.alloc(4096)];
  const fail = (call: 'readvSync' | 'fdatasyncSync'): void => {
    t.mock.method(fs, call, () => {
      throw new Error('EIO');
    });
    syncBuiltinESMExports();
  };
  try {
    // Reads that fail are no shutdown.
    fail('readvSync');
    await file.write(page, 0, true);
    fail('fdatasyncSync');
    await assert.rejects(file.write(page, 4096, true), /EIO/);
    await file.write(page, 8192, false);
    await assert.rejects(file.sync(), /EIO/);
  } finally {
    t.mock.restoreAll();
    syncBuiltinESMExports();
    await file.close();
  }
});
