/** Tests the limit on the memory that deliveries keep while they wait for their record. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { HeldDeliveries } from '../../src/consumer/delivery/held-deliveries.ts';
import { emptyStoredMessage } from '../../src/stream/index.ts';

const MIB = 1024 * 1024;

function hold(held: HeldDeliveries, buffer: Buffer, count: number): void {
  const kept = [{ ...emptyStoredMessage(), buffer }];
  for (let seq = 1; seq <= count; seq++)
    held.hold({ seq, consumerSeq: seq, attempts: 1, left: 0, bytes: 0, requests: [], kept });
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

test('a run that is sent in parts keeps its numbers, and frees its memory with the last part', () => {
  const held = new HeldDeliveries();
  const records = [Buffer.alloc(MIB), Buffer.alloc(MIB)];
  const kept = [3, 5, 8, 9].map((seq, at) => ({ ...emptyStoredMessage(), seq: seq as Seq, buffer: records[at >> 1]! }));
  held.hold({ seq: 3, consumerSeq: 1, attempts: 1, left: 10, bytes: 401, requests: [], kept });
  held.beforeRecord();
  held.afterRecord();
  const parts = [1, 2, 1].map((count) => {
    const { seq, consumerSeq, left } = held.cutAfter(count);
    held.done();
    return [seq, consumerSeq, left, held.isFull];
  });
  assert.deepEqual(parts, [
    [3, 1, 10, true],
    [5, 2, 9, false],
    [9, 4, 7, false],
  ]);
  assert.deepEqual([held.isEmpty, held.bytes], [true, 0]);
});
