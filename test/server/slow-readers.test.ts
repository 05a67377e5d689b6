/** Tests the write deadline and the PINGs of a client whose socket takes one large write in small steps. */
import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { CONNECT, startServer, TestClient, until } from './harness.ts';

/** Reports its queue as a TCP socket of Node.js does. A large write never ends. */
class FullSocket extends Duplex {
  readonly _handle = { bytesWritten: 0, writeQueueSize: 0 };

  override _read(): void {
    // The test pushes the input.
  }

  override _write({ length }: Buffer, _: BufferEncoding, done: () => void): void {
    this._handle.bytesWritten += length;
    if (length < 10_000) done();
    else this._handle.writeQueueSize += length;
  }
}

for (const [reason, limits] of [
  ['Slow Consumer (Write Deadline)', { writeDeadlineMs: 2_000 }],
  ['Stale Connection', { pingIntervalMs: 1_000, pingMax: 2 }],
] as const) {
  test(`a slow reader is closed with "${reason}" only after it stops reading, even if it still sends`, async () => {
    const server = startServer({ limits });
    const { frontEnd, runtime } = server;
    const socket = new FullSocket();
    const reader = frontEnd.accept(socket, { host: '127.0.0.1', port: 50_000 });
    socket.push(`${CONNECT}SUB data 1\r\nPING\r\n`);
    const publisher = await TestClient.connected(server);
    await publisher.roundTrip(`PUB data 100000\r\n${'x'.repeat(100_000)}\r\n`);
    await until('the socket is full', () => socket._handle.writeQueueSize > 0);
    for (let second = 0; second < 60; second++) {
      socket._handle.writeQueueSize -= 100;
      runtime.advance(1_000);
    }
    assert.equal(reader.closeReason, undefined);
    for (let second = 0; second < 3; second++) {
      socket.push('PING\r\n');
      runtime.advance(1_000);
    }
    assert.equal(reader.closeReason, reason);
  });
}
