/**
 * How much memory clients can use before they log in. Each has `authorization.timeout` for that, may send one control
 * line of at most `max_control_line` bytes, and is closed at the first operation that is not CONNECT.
 */
import assert from 'node:assert/strict';
import { connect as connectTcp, type Socket } from 'node:net';
import { after, before, test } from 'node:test';
import { connect } from '@nats-io/transport-node';
import { needsProc } from '../harness/needs-proc.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const MIB = 1024 * 1024;
const CLIENTS = 2000;
/** For everything that the clients send together, and for each connection until its memory is collected. */
const MAX_GROWTH_BYTES = 100 * MIB;
const MAX_CONNECTION_BYTES = 64 * 1024;

let servers: Servers;
before(async () => {
  const config = 'authorization { timeout: 3, users: [{ user: a, password: b }] }';
  servers = await startServers({ nodes: 1, config });
});
after(() => servers.stop());

class Stranger {
  received = '';
  closed = false;
  readonly socket: Socket;

  constructor() {
    this.socket = connectTcp(servers.first.port, '127.0.0.1');
    this.socket.on('error', () => undefined).on('close', () => (this.closed = true));
    this.socket.on('data', (chunk: Buffer) => (this.received += chunk.toString('latin1')));
  }
}

/** Opens `count` connections, calls `act` for each, and waits until the server has closed them all. */
async function growsLittle(count: number, act: (stranger: Stranger) => void): Promise<readonly Stranger[]> {
  const residentBefore = await servers.first.residentBytes();
  const strangers: Stranger[] = [];
  let most = 0;
  try {
    for (let i = 0; i < count; i++) {
      const stranger = new Stranger();
      strangers.push(stranger);
      act(stranger);
      if (i % 200 === 199) await waitFor('INFO for all so far', () => strangers.every((each) => each.received !== ''));
    }
    const user = await connect({ servers: servers.first.url, user: 'a', pass: 'b' });
    await user.flush();
    await user.close();
    await waitFor('the server having closed all strangers', async () => {
      most = Math.max(most, await servers.first.residentBytes());
      return (await servers.first.document('/varz'))['connections'] === 0;
    });
    for (const { socket } of strangers) socket.resume();
    await waitFor('all strangers noticing it', () => strangers.every(({ closed }) => closed));
  } finally {
    for (const { socket } of strangers) socket.destroy();
  }
  const growth = most - residentBefore;
  assert.ok(growth < MAX_GROWTH_BYTES + count * MAX_CONNECTION_BYTES, `memory grew by ${Math.round(growth / MIB)} MiB`);
  return strangers;
}

test(
  'thousands of clients that never log in are closed in time, and other clients can still connect',
  { skip: needsProc },
  async () => {
    const strangers = await growsLittle(CLIENTS, () => undefined);
    for (const { received } of strangers) assert.match(received, /-ERR 'Authentication Timeout'\r\n$/);
  },
);

test('a CONNECT that arrives too slowly is cut off, even if bytes arrive regularly', { skip: needsProc }, async () => {
  const timers: NodeJS.Timeout[] = [];
  try {
    const strangers = await growsLittle(200, ({ socket }) => {
      socket.write('CONNECT {"name":"');
      timers.push(setInterval(() => socket.writable && socket.write('x'), 100));
    });
    for (const { received } of strangers) assert.match(received, /-ERR 'Authentication Timeout'\r\n$/);
  } finally {
    for (const timer of timers) clearInterval(timer);
  }
});

test('a control line without end is refused at its limit, and the rest is ignored', { skip: needsProc }, async () => {
  const endless = Buffer.alloc(MIB, 'x');
  const strangers = await growsLittle(200, ({ socket }) => {
    socket.write('CONNECT {"name":"');
    socket.write(endless);
  });
  for (const { received } of strangers) {
    if (received.includes('-ERR')) assert.match(received, /-ERR 'maximum control line exceeded'\r\n$/);
  }
  assert.ok(strangers.some(({ received }) => received.includes('-ERR')));
});

test(
  'clients that read nothing before they log in get no answers that could pile up',
  { skip: needsProc },
  async () => {
    const pings = Buffer.from('PING\r\n'.repeat(10_000));
    const strangers = await growsLittle(200, ({ socket }) => {
      socket.once('data', () => {
        socket.pause();
        socket.write(pings);
      });
    });
    for (const { received } of strangers) assert.doesNotMatch(received, /PONG/);
  },
);
