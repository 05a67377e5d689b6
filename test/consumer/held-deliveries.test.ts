/** Tests the limit on the memory that deliveries keep while they wait for their record. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeldDeliveries } from '../../src/consumer/delivery/held-deliveries.ts';
import { emptyStoredMessage } from '../../src/stream/index.ts';

const MIB = 1024 * 1024;

function hold(held: HeldDeliveries, buffer: Buffer, count: number): void {
  const kept = { ...emptyStoredMessage(), buffer };
  for (let seq = 1; seq <= count; seq++)
    held.hold({ seq, consumerSeq: seq, attempts: 1, left: 0, bytes: 0, request: undefined, kept });
}

function sendAll(held: HeldDeliveries): void {
  held.beforeRecord();
  held.afterRecord();
  while (held.recorded !== undefined) held.done();
}

test('the held messages of one record count its memory once, and free it when the last one is sent', () => {
  const held = new HeldDeliveries();
  const [first, second] = [Buffer.alloc(MIB), Buffer.alloc(MIB)];
  for (let round = 0; round < 3; round++) {
    hold(held, first, 100);
    held.beforeRecord();
    held.afterRecord();
    hold(held, first, 100);
    assert.equal(held.isFull, false);
    hold(held, second, 1);
    assert.equal(held.isFull, true);
    while (held.recorded !== undefined) held.done();
    assert.equal(held.isFull, true);
    sendAll(held);
    assert.deepEqual([held.isFull, held.isEmpty], [false, true]);
  }
});
