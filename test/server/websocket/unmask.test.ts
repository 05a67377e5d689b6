import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  createUnmaskMemory,
  STEP_BYTES,
  unmaskMemoryWithoutModule,
} from '../../../src/server/websocket/unmask-module.ts';
import { FrameDecoder } from '../../../src/server/websocket/frame-decoder.ts';
import { MAX_CHUNK_BYTES } from '../../../src/server/websocket/unmask.ts';
import fc from '../../harness/properties.ts';
import { frame } from './raw-websocket.ts';

const SOURCE_BYTES = 1000;
const TARGET = SOURCE_BYTES + STEP_BYTES;
const MEMORY_BYTES = 3 * TARGET;

test('the WebAssembly module and the function in JavaScript remove masks alike, at any offset', async () => {
  const memories = [createUnmaskMemory(MEMORY_BYTES), unmaskMemoryWithoutModule(MEMORY_BYTES)];
  assert.match(String(memories[0]!.unmask), /native code/);
  const source = Uint8Array.from({ length: SOURCE_BYTES }, (_, i) => i * 7 + (i >> 8));
  for (const { bytes } of memories) bytes.set(source);
  const place = fc.integer({ min: 0, max: SOURCE_BYTES - 1 });
  await fc.assert(
    fc.property(place, place, fc.nat(100), fc.integer(), (one, other, shift, mask) => {
      const [from, end] = [Math.min(one, other), Math.max(one, other) + 1];
      const expected = source.slice(from, end).map((byte, i) => byte ^ (mask >>> (8 * (i % 4))));
      for (const { bytes, unmask } of memories) {
        unmask(from, end, TARGET + shift, mask);
        assert.deepEqual(bytes.slice(TARGET + shift, TARGET + shift + end - from), expected);
        assert.deepEqual(bytes.slice(0, SOURCE_BYTES), source);
      }
    }),
  );
});

test('a receiver may cause another connection to be read while it gets data', () => {
  const texts = { outer: '', inner: '' };
  const options = { unmasked: false, compression: false, maxCompressedBytes: () => 0 };
  const events = { onCompressed: () => true, onClose: () => undefined, onFailure: () => assert.fail() };
  const inner = new FrameDecoder(
    { ...events, onData: (bytes) => (texts.inner += bytes.toString()), onPing: () => undefined },
    options,
  );
  const readInner = (): void => {
    inner.feed(Buffer.concat([frame('inner'.repeat(50)), frame(' text')]));
  };
  const outer = new FrameDecoder(
    { ...events, onData: (bytes) => (texts.outer += bytes.toString()), onPing: readInner },
    options,
  );
  outer.feed(Buffer.concat([frame('outer'), frame('', { opcode: 9 }), frame(' text')]));
  assert.deepEqual(texts, { outer: 'outer text', inner: `${'inner'.repeat(50)} text` });
});

test('data that is longer than one read of a socket is decoded in parts', () => {
  const payload = Buffer.from(Array.from({ length: 3 * MAX_CHUNK_BYTES }, (_, i) => i % 251));
  const pieces: Buffer[] = [];
  const decoder = new FrameDecoder(
    {
      onData: (bytes) => pieces.push(bytes),
      onCompressed: () => true,
      onPing: () => undefined,
      onClose: () => undefined,
      onFailure: () => assert.fail(),
    },
    { unmasked: false, compression: false, maxCompressedBytes: () => 0 },
  );
  decoder.feed(Buffer.concat([frame(payload.subarray(0, 100_001)), frame(payload.subarray(100_001))]));
  assert.ok(Buffer.concat(pieces).equals(payload));
  assert.equal(pieces.length, 4);
});
