import assert from 'node:assert/strict';
import test from 'node:test';
import { crc32c as nativeCrc32c } from '@node-rs/crc32';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import { appendChecksum, crc32c } from '../../src/base/bytes/checksum.ts';

const previousChecksums = fc.integer({ min: 0, max: 2 ** 32 - 1 });

test('short and long data have the checksum that the processor computes', async () => {
  assert.equal(crc32c(Buffer.from('123456789')), 0xe3069283);
  const property = fc.property(fc.uint8Array({ maxLength: 520, size: 'max' }), previousChecksums, (data, previous) => {
    assert.equal(crc32c(data, previous), nativeCrc32c(data, previous));
  });
  await fc.assert(property, { seed: 1, numRuns: sampleCount(1000) });
});

test('appending a known checksum gives the same result as reading the data again', async () => {
  const all = Buffer.alloc(2 ** 26 + 5, 'no power of two');
  const property = fc.property(fc.nat(2 ** 20), previousChecksums, (bytes, previous) => {
    const data = all.subarray(0, bytes);
    assert.equal(appendChecksum(previous, { checksum: crc32c(data), bytes }), crc32c(data, previous));
  });
  await fc.assert(property, {
    seed: 1,
    examples: [
      [0, 7],
      [5, 0],
      [all.length, 7],
    ],
  });
});
