/** Tests the reuse of large buffers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { giveBackBuffer, releaseFrame, takeBuffer, takeFrame } from '../../src/base/bytes/spare-buffers.ts';

test('a buffer that was given back serves one later request of a similar length', () => {
  const first = takeBuffer(1_000_000);
  giveBackBuffer(first);
  assert.notEqual(takeBuffer(900_000).buffer, first.buffer);
  const second = takeBuffer(1_000_100);
  assert.deepEqual([second.buffer === first.buffer, second.length], [true, 1_000_100]);
  assert.notEqual(takeBuffer(1_000_100).buffer, first.buffer);
});

test('spare buffers are limited in bytes, and the oldest are dropped', () => {
  const buffers = Array.from({ length: 40 }, () => takeBuffer(2 ** 20));
  for (const buffer of buffers) giveBackBuffer(buffer);
  const reused = new Set(buffers.map(() => takeBuffer(2 ** 20).buffer));
  assert.deepEqual([reused.has(buffers[0]!.buffer), reused.has(buffers.at(-1)!.buffer)], [false, true]);
});

test('a frame that is released twice is reused only once', () => {
  const frame = takeFrame(50_000);
  releaseFrame(frame.subarray(0, 40_000));
  releaseFrame(frame);
  assert.deepEqual(
    [takeFrame(50_000).buffer === frame.buffer, takeFrame(50_000).buffer === frame.buffer],
    [true, false],
  );
});
