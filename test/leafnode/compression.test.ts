/** Tests how a compressed link unpacks its input. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { loadCompress, S2Encoder } from '../../src/archive/index.ts';
import { CompressedStream } from '../../src/leafnode/compression.ts';

const BLOCK_BYTES = 64 * 1024;
const BLOCKS = Array.from({ length: 50 }, (_, at) => Buffer.alloc(BLOCK_BYTES, at));

/** Returns a stream that has got all blocks in a single read, and whose reader has not taken any. */
async function filled() {
  const compress = await loadCompress();
  const encoder = new S2Encoder();
  const [near, far] = duplexPair();
  const stream = new CompressedStream(near, 's2_fast', compress);
  far.write(Buffer.concat(BLOCKS.map((block) => encoder.encodeNow(block, compress))));
  await once(stream, 'readable');
  return { stream, near, far };
}

test('a read that unpacks to megabytes is unpacked only as fast as the link takes it', async () => {
  const { stream, far } = await filled();
  assert.ok(stream.readableLength <= 2 * BLOCK_BYTES, `${stream.readableLength} bytes are unpacked`);
  let bytes = 0;
  stream.on('data', (data: Buffer) => {
    bytes += data.length;
    if (bytes === BLOCKS.length * BLOCK_BYTES) far.end();
  });
  await once(stream, 'end');
  assert.equal(bytes, BLOCKS.length * BLOCK_BYTES);
});

test("the socket's end follows the blocks that were still packed", async () => {
  const { stream, near, far } = await filled();
  far.end();
  near.read(0);
  await once(near, 'end');
  assert.ok(stream.readableLength <= 2 * BLOCK_BYTES, `${stream.readableLength} bytes are unpacked`);
  assert.ok((await buffer(stream)).equals(Buffer.concat(BLOCKS)));
});
