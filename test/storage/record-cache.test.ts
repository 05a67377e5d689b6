import assert from 'node:assert/strict';
import test from 'node:test';
import { allocateRecord } from '../../src/storage/format/index.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import { recordToKeep } from '../../src/storage/format/record.ts';
import { collectGarbage } from '../harness/collect-garbage.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RecordCache, type CachedGroup } from '../../src/storage/memory/record-cache.ts';

const MIB = 1024 * 1024;

test('the record cache keeps the newest records up to its limit, and frees the memory of the others at once', async () => {
  const cache = new RecordCache(4.5 * MIB);
  const group: CachedGroup = new Map();
  collectGarbage();
  const before = process.memoryUsage().arrayBuffers;
  for (let index = 1; index <= 64; index++) cache.add(group, index as LogIndex, Buffer.alloc(MIB));
  assert.deepEqual([...group.keys()], [61, 62, 63, 64]);
  // The memory of collected buffers is freed by another thread, slightly later.
  await waitFor('the memory being free', () => {
    collectGarbage();
    return process.memoryUsage().arrayBuffers - before < 8 * MIB;
  });
  cache.add(group, 65 as LogIndex, Buffer.alloc(MIB));
  assert.deepEqual([...group.keys()], [62, 63, 64, 65]);
});

test('the record cache evicts a record ten periods after the one in which it was added', () => {
  const cache = new RecordCache(MIB);
  const group: CachedGroup = new Map();
  for (let index = 1; index <= 12; index++) {
    cache.add(group, index as LogIndex, Buffer.alloc(100));
    cache.age();
  }
  assert.deepEqual([...group.keys()], [3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
  for (let period = 0; period < 10; period++) cache.age();
  assert.equal(group.size, 0);
});

const SMALL_RECORDS = {
  proposed: () => allocateRecord(160),
  received: () => recordToKeep(Buffer.allocUnsafe(300).subarray(100)),
};

for (const [origin, makeRecord] of Object.entries(SMALL_RECORDS)) {
  test(`small ${origin} records take no more memory than the cache's limit`, async () => {
    const used = (): number => {
      collectGarbage();
      const { arrayBuffers, heapUsed } = process.memoryUsage();
      return arrayBuffers + heapUsed;
    };
    const cache = new RecordCache(4 * MIB);
    const group: CachedGroup = new Map();
    const before = used();
    for (let index = 1; index <= 30_000; index++) {
      cache.add(group, index as LogIndex, makeRecord());
      // Between two records, a server takes keys, frames and packets from Node's pool.
      Buffer.allocUnsafe(3000);
    }
    await waitFor('the memory being free', () => used() - before < 5 * MIB);
    assert.ok(group.size > 5000, `${group.size} records`);
  });
}

test('records that their group has evicted leave their room to other groups', () => {
  const cache = new RecordCache(4.5 * MIB);
  const read: CachedGroup = new Map();
  const unread: CachedGroup = new Map();
  cache.add(read, 1 as LogIndex, Buffer.alloc(MIB));
  for (let index = 1; index <= 21; index++) {
    cache.add(unread, index as LogIndex, Buffer.alloc(MIB));
    if (index % 2 === 1) cache.evict(unread, (index - 1) as LogIndex);
  }
  assert.deepEqual([[...read.keys()], [...unread.keys()]], [[1], [21]]);
});
