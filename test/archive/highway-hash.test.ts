/** Tests the checksum of the files of `nats-server`. test/migration/going-back.test.ts has that server read them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { highwayHash } from '../../src/archive/highway-hash.ts';

test('HighwayHash gives the values of its authors for the bytes 0, 1, 2 and so on', () => {
  const counting = (length: number): Buffer => Buffer.from(Array.from({ length }, (_, at) => at));
  const hashes = [0, 1, 2, 3].map((length) => highwayHash(counting(32), counting(length)).readBigUInt64LE());
  assert.deepEqual(hashes, [0x907a56de22c26e53n, 0x7eab43aac7cddd78n, 0xb8d0569ab0b53d62n, 0x5c6befab8a463d80n]);
});
