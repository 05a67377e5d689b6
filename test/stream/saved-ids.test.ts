import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ENTRY_BYTES } from '../../src/stream/publish/dedupe-window.ts';
import { readSavedIds } from '../../src/stream/publish/saved-ids.ts';

const COUNT = 20_000;

for (const [distance, taken] of [
  [1, COUNT],
  [64, 8192],
  [100, 1024],
] as const) {
  test(`a restore takes the newest ${taken} of ${COUNT} ids that lie ${distance} apart`, () => {
    const ids = Buffer.alloc(COUNT * (ENTRY_BYTES + 1));
    for (let i = 0; i < COUNT; i++) {
      ids.writeDoubleBE((i + 1) * distance, i * (ENTRY_BYTES + 1));
      ids.writeUInt16BE(1, i * (ENTRY_BYTES + 1) + 16);
    }
    const seqs = Array.from(readSavedIds(ids, COUNT * distance), ([seq]) => seq);
    assert.deepEqual([seqs.length, seqs.at(-1)], [taken, COUNT * distance]);
  });
}
