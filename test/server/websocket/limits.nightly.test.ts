/** How much work and memory unknown or faulty clients can cause over WebSocket. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { after, before, test } from 'node:test';
import { constants, deflateRawSync } from 'node:zlib';
import { freePorts } from '../../harness/free-ports.ts';
import { needsProc } from '../../harness/needs-proc.ts';
import { startServers, type Servers } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { frame, RawWebSocket } from './raw-websocket.ts';

const MIB = 1024 * 1024;
/** Limit for resident memory, for everything that a test sends. */
const MAX_GROWTH_BYTES = 150 * MIB;
const DEFLATE = { 'Sec-WebSocket-Extensions': 'permessage-deflate' };
/** Valid operations, because a large message is parsed while it unfolds. */
const BOMB = fold(Buffer.alloc(200 * MIB, `PUB nowhere 8000\r\n${' '.repeat(8000)}\r\n`));

let servers: Servers;
let port: number;
before(async () => {
  port = (await freePorts(1))[0]!;
  const config = `websocket { listen: "127.0.0.1:${port}", no_tls: true, compression: true, handshake_timeout: "500ms" }`;
  servers = await startServers({ nodes: 1, config });
});
after(() => servers.stop());

function fold(payload: Buffer): Buffer {
  return deflateRawSync(payload, { finishFlush: constants.Z_SYNC_FLUSH }).subarray(0, -4);
}

async function growsLittle(task: () => Promise<void>): Promise<void> {
  const before = await servers.first.residentBytes();
  await task();
  const growth = (await servers.first.residentBytes()) - before;
  assert.ok(growth < MAX_GROWTH_BYTES, `memory grew by ${Math.round(growth / MIB)} MiB`);
  const client = await RawWebSocket.open(port);
  assert.equal(client.status, 101);
  client.end();
}

test('handshakes that take too long are ended', { skip: needsProc }, () =>
  growsLittle(async () => {
    const ended = new Set<Socket>();
    const sockets = Array.from({ length: 200 }, (_, i) => {
      const socket = connect(port, '127.0.0.1');
      socket.write(i % 2 === 0 ? '' : 'GET / HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\n');
      socket.on('error', () => undefined);
      socket.on('close', () => ended.add(socket));
      socket.resume();
      return socket;
    });
    await waitFor('the end of all', () => ended.size === sockets.length);
  }),
);

test('the log names the address that a proxy forwards for, and nothing else from that header', async () => {
  for (const header of ['2001:db8::7, 10.0.0.1', 'not an address']) {
    const client = await RawWebSocket.open(port, { 'X-Forwarded-For': header });
    client.send(frame(header.startsWith('not') ? 'PUB a 99999999\r\n' : 'NONSENSE\r\n'));
    await waitFor('an error', () => client.text.includes('-ERR'));
    client.end();
  }
  await waitFor('the first address', async () => (await servers.first.log()).includes('[2001:db8::7]/127.0.0.1:'));
  assert.doesNotMatch(await servers.first.log(), /not an address/);
});

test('a request with endless headers is refused', async () => {
  const client = await RawWebSocket.open(port, { Cookie: 'x'.repeat(20_000) });
  assert.equal(client.status, 431);
  client.end();
});

test(
  'a small message that decompresses to a large one is cut off, before and after the login',
  { skip: needsProc },
  () =>
    growsLittle(async () => {
      const clients = await Promise.all(Array.from({ length: 20 }, () => RawWebSocket.open(port, DEFLATE)));
      for (const [i, client] of clients.entries()) {
        if (i % 2 === 0) {
          client.send(frame('CONNECT {"verbose":true}\r\n'));
          await waitFor('the login', () => client.frames.some(({ payload }) => payload.toString() === '+OK\r\n'));
        }
        client.send(frame(BOMB, { reserved: 0x40 }));
      }
      await waitFor('the end of all', () => clients.every(({ closed }) => closed));
      for (const { closing } of clients) assert.match(closing ?? '', /^1009 (message unfolds|compressed message)/);
    }),
);

test("a client that has not logged in can't keep half a compressed message in memory", { skip: needsProc }, () =>
  growsLittle(async () => {
    const client = await RawWebSocket.open(port, DEFLATE);
    client.send(frame('x', { reserved: 0x40, final: false }));
    client.send(frame('x'.repeat(MIB), { opcode: 0, final: false }));
    await waitFor('the end', () => client.closed);
    assert.equal(client.closing, '1009 compressed message too large');
  }),
);

test('the answers to pings do not pile up if a client reads none', { skip: needsProc }, () =>
  growsLittle(async () => {
    const client = await RawWebSocket.open(port);
    client.pause();
    const pings = Buffer.concat(Array.from({ length: 10_000 }, () => frame('x'.repeat(125), { opcode: 9 })));
    for (let i = 0; i < 100; i++) await client.sent(pings);
    client.end();
  }),
);
