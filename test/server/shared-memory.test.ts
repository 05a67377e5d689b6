/** Input in a buffer that the next read overwrites, and large payloads that are written without a copy. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { Writable } from 'node:stream';
import test, { type TestContext } from 'node:test';
import { withSharedReads } from '../../src/server/shared-reads.ts';
import { ChunkPool, ClientParser, ProtocolWriter, type Message } from '../../src/protocol/index.ts';
import { waitFor } from '../harness/wait-for.ts';

async function socketPair(t: TestContext): Promise<{ client: Socket; accepted: Socket }> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  t.after(() => {
    client.destroy();
    server.close();
  });
  return { client, accepted };
}

test('a socket with shared reads uses one buffer, can be paused, and reports its end', async (t) => {
  const { client, accepted } = await socketPair(t);
  const socket = withSharedReads(accepted);
  const sent = Buffer.alloc(1_000_000, 'a text of odd length.');
  const copies: Buffer[] = [];
  const memories = new Set<ArrayBufferLike>();
  socket.on('data', (chunk: Buffer) => {
    assert.equal(socket.isPaused(), false);
    copies.push(Buffer.from(chunk));
    memories.add(chunk.buffer);
    socket.pause();
    setImmediate(() => socket.resume());
  });
  client.end(sent);
  await once(socket, 'end');
  assert.ok(Buffer.concat(copies).equals(sent));
  assert.equal(memories.size, 1);
});

test('a socket that has already read something keeps that input', async (t) => {
  const { client, accepted } = await socketPair(t);
  client.write('early');
  await waitFor('the input', () => accepted.bytesRead > 0);
  assert.equal(String(await once(withSharedReads(accepted), 'data')), 'early');
});

function parserFor(onPublish: (message: Message) => void): ClientParser {
  const fail = (): never => assert.fail('only publishes were sent');
  return new ClientParser(
    { onPublish, onSubscribe: fail, onUnsubscribe: fail, onPing: fail, onPong: fail, onConnect: fail, onFailure: fail },
    { maxControlLine: 4096, settings: { maxPayload: 2 ** 20, headersAllowed: true, connectRequired: false } },
  );
}

function feedThroughOneBuffer(parser: ClientParser, input: string, readBytes: number): void {
  const buffer = Buffer.alloc(readBytes);
  for (let at = 0; at < input.length; at += readBytes) {
    parser.feed(buffer.subarray(0, buffer.write(input.slice(at, at + readBytes))));
    buffer.fill('#');
  }
}

test('a paused parser keeps its input although the read buffer is overwritten', () => {
  for (let readBytes = 1; readBytes < 50; readBytes++) {
    const payloads: string[] = [];
    const parser = parserFor(({ buffer, payloadStart, payloadEnd }) => {
      payloads.push(buffer.toString('latin1', payloadStart, payloadEnd));
      parser.pause();
    });
    feedThroughOneBuffer(parser, 'PUB a 3\r\none\r\nPUB a 3\r\ntwo\r\nPUB a 5\r\nthree\r\n', readBytes);
    parser.resume();
    parser.resume();
    assert.deepEqual(payloads, ['one', 'two', 'three']);
  }
});

/** Passes `input` to a subscriber that takes headers and to one that doesn't. Returns what each transport was given. */
async function deliver(input: string, isShared = false): Promise<{ text: string; memories: ArrayBufferLike[] }[]> {
  const subscribers = [true, false].map((withHeaders) => {
    const seen = { text: '', memories: [] as ArrayBufferLike[] };
    const transport = new Writable({
      write(chunk: Buffer, _encoding, done) {
        seen.text += chunk.toString();
        seen.memories.push(chunk.buffer);
        done();
      },
    });
    return { seen, withHeaders, writer: new ProtocolWriter(transport, { pool: new ChunkPool(), nowMs: () => 0 }) };
  });
  const parser = parserFor((parsed) => {
    const message = isShared ? parsed.shareable() : parsed;
    for (const { writer, withHeaders } of subscribers) writer.message(Buffer.from('1'), message, withHeaders);
  });
  feedThroughOneBuffer(parser, input, 65_536);
  for (const { writer } of subscribers) writer.flush();
  await waitFor('the output', () => subscribers.every(({ writer }) => writer.pendingBytes === 0));
  return subscribers.map(({ seen }) => seen);
}

test('messages of all sizes reach subscribers unchanged although the read buffer is overwritten', async () => {
  const headers = 'NATS/1.0\r\nA: b\r\n\r\n';
  const sizes = [20_000, 5, 50_000, 16_384, 16_383, 30_000, 65_536, 0, 1_000_000, 40_000, 40_000];
  const payloads = sizes.map((size, at) => at.toString(16).repeat(size));
  const bodies = payloads.map((each) => `${headers.length} ${headers.length + each.length}\r\n${headers}${each}\r\n`);
  const [full, plain] = await deliver(bodies.map((body) => `HPUB a r ${body}`).join(''));
  assert.ok(full!.text === bodies.map((body) => `HMSG a 1 r ${body}`).join(''));
  assert.ok(plain!.text === payloads.map((each) => `MSG a 1 r ${each.length}\r\n${each}\r\n`).join(''));
});

test('the memory of a large message is reused, but not while a transport still has to write it', () => {
  const written: Buffer[] = [];
  const pool = new ChunkPool();
  const transport = (): Writable =>
    new Writable({
      write(chunk: Buffer) {
        written.push(chunk);
      },
    });
  const inputs = new Set<ArrayBufferLike>();
  const parser = parserFor((message) => {
    inputs.add(message.buffer.buffer);
    const writer = new ProtocolWriter(transport(), { pool, nowMs: () => 0 });
    writer.message(Buffer.from('1'), message, false);
    writer.flush();
  });
  const payloads = ['a', 'b', 'c'].map((letter) => letter.repeat(300_000));
  for (const payload of payloads) feedThroughOneBuffer(parser, `PUB a 300000\r\n${payload}\r\n`, 65_536);
  assert.equal(inputs.size, 1);
  assert.ok(written.join('') === payloads.map((payload) => `MSG a 1 300000\r\n${payload}\r\n`).join(''));
});

test('all subscribers of a shareable message are sent the same memory', async () => {
  const [first, second] = await deliver(`PUB a 500000\r\n${'x'.repeat(500_000)}\r\n`, true);
  assert.ok(first!.memories.some((memory) => memory.byteLength >= 500_000 && second!.memories.includes(memory)));
});
