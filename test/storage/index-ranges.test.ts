/** Tests sets of log indexes against a plain set. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { IndexRanges } from '../../src/storage/index.ts';
import { Random } from '../sim/random.ts';

test('ranges that are added and removed leave the same indexes as in a plain set', () => {
  const random = new Random(1);
  const ranges = new IndexRanges();
  const model = new Set<number>();
  const between = (first: number, last: number): number[] =>
    Array.from({ length: last - first + 1 }, (_, at) => first + at);
  for (let step = 0; step < 2000; step++) {
    const first = random.integer(1, 100);
    const last = first + random.below(8);
    assert.equal(
      ranges.overlaps(first, last),
      between(first, last).some((index) => model.has(index)),
    );
    const isAdded = random.chance(0.5);
    if (isAdded) ranges.addRange(first, last);
    else ranges.remove(first, last);
    for (const index of between(first, last)) model[isAdded ? 'add' : 'delete'](index);
    assert.deepEqual(
      ranges.ranges().flatMap(([from, to]) => between(from, to)),
      [...model].sort((a, b) => a - b),
    );
  }
});

test('a range without an end overlaps only the indexes from its start on', () => {
  const ranges = IndexRanges.from([[3, 6]]);
  assert.deepEqual([ranges.overlaps(6, Infinity), ranges.overlaps(7, Infinity)], [true, false]);
});
