/** Tests the map that forgets its oldest entries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cache } from '../../src/base/collections/cache.ts';

test('the oldest entry is evicted first, and only setting an entry renews it', () => {
  const cache = new Cache<string, number>(3);
  for (const key of ['a', 'b', 'c']) cache.set(key, 1);
  cache.get('b');
  cache.set('a', 2);
  cache.set('d', 1);
  assert.deepEqual([[...cache.keys()], cache.get('a')], [['c', 'a', 'd'], 2]);
});

test('entries count with their size, and the newest stays even if it exceeds the limit', () => {
  const evicted: string[] = [];
  const cache = new Cache<string, number>(10, { sizeOf: (size) => size, onEvicted: (key) => evicted.push(key) });
  cache.set('deleted', 9);
  cache.delete('deleted');
  cache.set('a', 5);
  cache.set('b', 1);
  cache.set('b', 5);
  assert.equal(evicted.length, 0);
  cache.set('huge', 50);
  assert.deepEqual([[...cache.keys()], evicted.join()], [['huge'], 'a,b']);
  cache.set('c', 1);
  assert.deepEqual([...cache.keys()], ['c']);
});

test('a full cache frees a sixteenth of its limit at once, and follows a limit that shrinks', () => {
  const cache = new Cache<number, true>(160);
  for (let key = 0; key <= 160; key++) cache.set(key, true);
  assert.equal([...cache.keys()].length, 150);
  cache.limit = 2;
  cache.set(161, true);
  assert.deepEqual([...cache.keys()], [160, 161]);
});

test('an entry that is set again while it is evicted does not evict the newest one', () => {
  const cache: Cache<string, number> = new Cache(1, {
    onEvicted: (key) => {
      cache.set(key, 2);
      cache.delete(key);
    },
  });
  cache.set('a', 1);
  cache.set('b', 1);
  assert.deepEqual([...cache.keys()], ['b']);
});
