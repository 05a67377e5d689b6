/**
 * Runs random WebSocket clients against the front end. Each input is sent whole, in two parts, and sometimes byte by
 * byte. The answers must be the same, unless the client ends the connection early.
 */
import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { inflateRawSync } from 'node:zlib';
import type { FrontEnd } from '../../src/server/front-end.ts';
import { WebSocketStream } from '../../src/server/websocket/websocket-stream.ts';
import { randomNumbers } from './client-inputs.ts';
import type { SteppedRuntime } from './stepped-runtime.ts';
import { webSocketInput } from './websocket-inputs.ts';

const BYTEWISE_SHARE = 4;
const MAX_COMPRESSED_BYTES = 2_000;
const TAIL = Buffer.from([0, 0, 0xff, 0xff]);

interface Answers {
  /** Content of all messages, joined. */
  readonly text: string;
  /** Close status and reason. Undefined: the server did not close the connection. */
  readonly close: string | undefined;
}

/** @throws {AssertionError} */
export async function fuzzWebSocket(seed: number, frontEnd: FrontEnd, runtime: SteppedRuntime): Promise<void> {
  const below = randomNumbers(seed);
  const { bytes, compression } = webSocketInput(below);
  const send = (chunks: readonly Buffer[]): Promise<Answers> => answers(frontEnd, runtime, { chunks, compression });
  const whole = await send([bytes]);
  const cut = below(bytes.length + 1);
  assertAlike(await send([bytes.subarray(0, cut), bytes.subarray(cut)]), whole, `frames cut at ${cut}`);
  if (below(BYTEWISE_SHARE) > 0) return;
  const single = Array.from(bytes, (_, at) => bytes.subarray(at, at + 1));
  assertAlike(await send(single), whole, 'frames byte by byte');
}

/**
 * Compares two answers. After a client closes or violates the protocol, pending output may be lost, so only the common
 * part must be equal.
 */
function assertAlike(one: Answers, other: Answers, how: string): void {
  assert.equal(one.close, other.close, `${how}: the end`);
  if (one.close === undefined) assert.equal(one.text, other.text, how);
  else assert.ok(one.text.startsWith(other.text) || other.text.startsWith(one.text), `${how}: ${one.text}`);
}

async function answers(
  frontEnd: FrontEnd,
  runtime: SteppedRuntime,
  input: { readonly chunks: readonly Buffer[]; readonly compression: boolean },
): Promise<Answers> {
  const written: Buffer[] = [];
  const socket = new Duplex({
    autoDestroy: false,
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      written.push(Buffer.from(chunk));
      done();
    },
  });
  const { compression } = input;
  const maxCompressedBytes = (): number => MAX_COMPRESSED_BYTES;
  const settings = { runtime, compression, unmasked: false, maxCompressedBytes };
  const stream = new WebSocketStream(socket, Buffer.alloc(0), settings);
  const connection = frontEnd.accept(stream, { host: '127.0.0.1', port: 50_000 });
  stream.user = connection;
  for (const chunk of input.chunks) {
    if (socket.destroyed) break;
    socket.emit('data', Buffer.from(chunk));
    runtime.runDeferred();
  }
  await settled(runtime);
  socket.emit('end');
  await settled(runtime);
  socket.emit('close');
  await settled(runtime);
  assert.equal(frontEnd.connectionCount, 0, 'the connection is forgotten');
  assert.equal(frontEnd.router.account('$G').subscriptions, 0, 'no subscription is left');
  return readAnswers(Buffer.concat(written), connection.connectionId);
}

/** Waits for the events of streams, which are emitted after the current turn. */
async function settled(runtime: SteppedRuntime): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
  runtime.runDeferred();
}

function readAnswers(bytes: Buffer, connectionId: number): Answers {
  const messages: Buffer[] = [];
  let close: string | undefined;
  for (let at = 0; at < bytes.length;) {
    assert.equal(close, undefined, 'nothing follows the end');
    const short = bytes[at + 1]!;
    const length =
      short === 127 ? Number(bytes.readBigUInt64BE(at + 2)) : short === 126 ? bytes.readUInt16BE(at + 2) : short;
    const start = at + 2 + (short === 127 ? 8 : short === 126 ? 2 : 0);
    const payload = bytes.subarray(start, start + length);
    assert.equal(payload.length, length, 'frames are whole');
    const first: number = bytes[at]!;
    switch (first) {
      case 0x82:
        messages.push(payload);
        break;
      case 0xc2:
        messages.push(inflateRawSync(Buffer.concat([payload, TAIL]), { finishFlush: 2 }));
        break;
      case 0x88:
        close = payload.toString('latin1');
        break;
      default:
        assert.equal(first, 0x8a, 'all others are pongs');
    }
    at = start + length;
  }
  const text = Buffer.concat(messages).toString('latin1');
  return { text: text.replaceAll(`"client_id":${connectionId}`, '"client_id":0'), close };
}
