/** Tests that reads of neighbouring values are joined, and give the results that single reads would. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { SystemRuntime } from '../../src/base/runtime.ts';
import type { Location } from '../../src/storage/log/batch-record.ts';
import { joiningReads } from '../../src/storage/log/joined-reads.ts';

const KIB = 1024;
const CONTENT = Buffer.from(Uint32Array.from({ length: 1024 * KIB }, (_, at) => at).buffer);

function contentAt({ offset, bytes }: Location): Buffer {
  return CONTENT.subarray(offset, offset + bytes);
}

/** Values of 5 KiB, each in a padded batch of its own. */
function values(count: number, segment = 1): Location[] {
  return Array.from({ length: count }, (_, at) => ({ segment, offset: at * 8 * KIB + 60, bytes: 5 * KIB }));
}

async function readAll(locations: readonly Location[], disk: (location: Location) => Buffer | undefined = contentAt) {
  const reads: Location[] = [];
  const read = joiningReads(new SystemRuntime(), async (location) => {
    reads.push(location);
    await Promise.resolve();
    return disk(location);
  });
  const results = await Promise.all(locations.map((location) => read(location).catch(() => 'failed' as const)));
  return { reads, results };
}

test('neighbouring values that are asked for together take one read for each MiB, in any order', async () => {
  const locations = values(384).reverse();
  const { reads, results } = await readAll(locations);
  assert.equal(reads.length, 3);
  assert.deepEqual(results, locations.map(contentAt));
  assert.ok(results.every((value) => value.buffer.byteLength === value.length));
});

test('values in other segments, distant values and large values get reads of their own', async () => {
  const distant = { segment: 1, offset: 100 * KIB, bytes: KIB };
  const large = { segment: 1, offset: 101 * KIB, bytes: 512 * KIB };
  const { reads } = await readAll([...values(1), ...values(1, 2), distant, large]);
  assert.equal(reads.length, 4);
});

test('a bad sector, or the end of a short file, fails only the values that it touches', async () => {
  const locations = values(4);
  const { results } = await readAll(locations, (location) => {
    const end = location.offset + location.bytes;
    if (location.offset <= 9 * KIB && end > 9 * KIB) throw new Error('EIO');
    return end > 25 * KIB ? undefined : contentAt(location);
  });
  assert.deepEqual(results, [contentAt(locations[0]!), 'failed', contentAt(locations[2]!), undefined]);
});
