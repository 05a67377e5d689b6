/** Tests the eviction of blocks from the cache that all streams share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BlockCache, type CachedBlock } from '../../src/stream/store/block-cache.ts';

test('blocks that grow while they are unloaded are each unloaded once', () => {
  const cache = new BlockCache(100);
  const unloaded: string[] = [];
  const load = (name: string, bytes: number): void => {
    const block: CachedBlock = {
      unload() {
        unloaded.push(name);
        cache.grew(block, 10);
        cache.left(block);
      },
    };
    cache.grew(block, bytes);
  };
  load('first', 50);
  load('second', 50);
  load('third', 60);
  assert.deepEqual(unloaded, ['first', 'second']);
  assert.equal(cache.bytes, 60);
});
