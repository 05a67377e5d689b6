/** Tests the reading of consumers' names from the subjects of acks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AddressReader } from '../../src/jetstream/consume/consumer-address.ts';

test('a remembered address keeps no memory alive but its own', () => {
  const buffer = Buffer.from('$JS.ACK.ORDERS.worker.1.7.7.1700000000000000000.0');
  const parts = { buffer, subjectStart: 0, subjectEnd: buffer.length };
  const reader = new AddressReader('');
  const address = reader.read(parts, 'APP');
  assert.ok(address?.kind === 'ack');
  assert.equal(reader.read(parts, 'APP'), address);
  assert.equal(address.prefix.toString(), '$JS.ACK.ORDERS.worker.');
  assert.equal(address.prefix.buffer.byteLength, address.prefix.length);
});
