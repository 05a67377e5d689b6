/** Tests that the check of a soak tells a leak from warming up, and from the messages that are meant to stay. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nothingGrows, type Sample } from './growth.ts';

const FLAT = { heapBytes: 0, bufferBytes: 0, residentBytes: 0, descriptors: 30, diskBytes: 0, liveBytes: 0 };

/** Returns the first word of each quantity that grows, over nine periods. */
function growing(change: (period: number) => Partial<Sample>): string[] {
  const samples = Array.from({ length: 9 }, (_, period) => {
    return { ...FLAT, published: period * 1e6, kept: 0, start: 100, stall: 2, ...change(period) };
  });
  return nothingGrows({ faults: { samples } }).promises!['nothing grows']!.map((line) => line.split(' ')[0]!);
}

test('a soak fails for each quantity that keeps growing', () => {
  assert.deepEqual(
    growing((period) => ({ heapBytes: period * 1e6, descriptors: period * 4 })),
    ['heap', 'descriptors'],
  );
  assert.deepEqual(
    growing((period) => ({ start: period * 40, stall: period * 2 })),
    ['start', 'stall'],
  );
});

test('a soak allows growth in its first third, and for messages that are kept', () => {
  assert.deepEqual(
    growing((period) => ({ heapBytes: Math.min(period, 3) * 1e8 })),
    [],
  );
  assert.deepEqual(
    growing((period) => ({ heapBytes: period * 1e6, kept: period * 5e5 })),
    [],
  );
  assert.deepEqual(
    growing((period) => ({ diskBytes: period * 1.4e9, liveBytes: period * 1e9 })),
    [],
  );
});
