/** Tests that the clients of a node together stay within its memory budget, whatever each of them is allowed. */
import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import { STALL_MS } from '../../src/base/time-limits.ts';
import type { ClientConnection } from '../../src/server/connection.ts';
import type { Authenticator } from '../../src/server/rights/connection-auth.ts';
import { SECOND_TIER } from '../harness/seeds.ts';
import { CONNECT, startServer, TestClient, type TestServer, until } from './harness.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** A node with 32 MiB, which has 1 MiB for incomplete messages and 3 MiB for output, or a quarter once 2 MiB are held. */
function smallServer(limitBytes = 32 * MIB): TestServer & { readonly budget: MemoryBudget } {
  const budget = new MemoryBudget(limitBytes);
  return { ...startServer({ memoryBudget: budget }), budget };
}

/** Connects a client that subscribes to `subject`, and then reads nothing. */
async function deafSubscriber({ frontEnd }: TestServer, subject: string, more = '') {
  const transport = new Duplex({ read: () => undefined, write: () => undefined });
  const connection = frontEnd.accept(transport, { host: '127.0.0.1', port: 50_001 });
  transport.push(`${CONNECT}SUB ${subject} 1\r\n${more}`);
  await until('the subscription', () => connection.subscriptionReports().length === 1);
  return connection;
}

function publish(subject: string, bytes: number): string {
  return `PUB ${subject} ${bytes}\r\n${'x'.repeat(bytes)}\r\n`;
}

/** Lets `ms` pass in steps, with a turn of the event loop after each. */
async function pass({ runtime }: TestServer, ms: number, stepMs = 5): Promise<void> {
  for (let passed = 0; passed < ms; passed += stepMs) {
    runtime.advance(stepMs);
    await nextTurn();
  }
}

async function assertAllReleased(server: ReturnType<typeof smallServer>): Promise<void> {
  for (const connection of [...server.frontEnd.connections()]) connection.kick();
  await until('the release', () => server.budget.kept.heldBytes === 0);
  assert.deepEqual(
    Object.entries(server.budget.held()).filter(([, bytes]) => bytes !== 0),
    [],
  );
}

test('large messages are read a few at a time, and small ones pass them', async () => {
  const server = smallServer();
  const reader = await TestClient.connected(server, `${CONNECT}SUB large 1\r\n`);
  const senders = await Promise.all([0, 1, 2, 3].map(() => TestClient.connected(server)));
  const message = publish('large', 400 * KIB);
  for (const sender of senders) sender.send(message.slice(0, 20 * KIB));
  assert.match(await reader.roundTrip(publish('large', 1)), /^MSG large 1 1\r\n/);
  assert.ok(server.budget.shares.input.heldBytes < MIB);
  for (const sender of senders) sender.send(message.slice(20 * KIB));
  await pass(server, 100);
  assert.equal(reader.received.split(`MSG large 1 ${400 * KIB}\r\n`).length - 1, senders.length);
  await assertAllReleased(server);
});

test('a client that falls silent within a large message is closed only when another one has to wait for it', async () => {
  const server = smallServer();
  const [silent, waiting] = [await TestClient.connected(server), await TestClient.connected(server)];
  const message = publish('large', 900 * KIB);
  silent.send(message.slice(0, 20 * KIB));
  await pass(server, 1500, 100);
  assert.equal(silent.closed, false);
  waiting.send(message.slice(0, 20 * KIB));
  await nextTurn();
  waiting.send(`${message.slice(20 * KIB)}PING\r\n`);
  await pass(server, 1100);
  assert.deepEqual([silent.closed, waiting.closed, waiting.received.endsWith('PONG\r\n')], [true, false, true]);
  await assertAllReleased(server);
});

test('many subscribers that read nothing stay within the share until they are closed, and one that reads gets everything', async () => {
  const server = smallServer();
  // A subscription with a limit gets copies of its own. On shared pages, all this would fit.
  const deaf = await Promise.all(Array.from({ length: 20 }, () => deafSubscriber(server, 'news', 'UNSUB 1 999\r\n')));
  const reader = await TestClient.connected(server, `${CONNECT}SUB news 1\r\n`);
  const sender = await TestClient.connected(server);
  const { output } = server.budget.shares;
  let mostBytes = 0;
  sender.send(publish('news', 8 * KIB).repeat(100));
  for (let step = 0; step < 120; step++) {
    await pass(server, 100, 50);
    mostBytes = Math.max(mostBytes, output.heldBytes);
  }
  assert.ok(mostBytes <= output.fullBytes, `${mostBytes} bytes were held`);
  assert.ok(deaf.every(({ closeReason }) => closeReason?.startsWith('Slow Consumer')));
  assert.equal(reader.received.split('MSG news').length - 1, 100);
  await assertAllReleased(server);
});

for (const [state, words] of [
  ['isLow', 'low'],
  ['isUsedUp', 'used up'],
] as const) {
  test(`while the share for output is ${words}, a publisher waits only for its own slow receivers`, async () => {
    const server = smallServer(256 * MIB);
    const { output } = server.budget.shares;
    const deaf = await deafSubscriber(server, 'slow');
    const reader = await TestClient.connected(server, `${CONNECT}SUB quick 1\r\n`);
    const [bystander, sender] = [await TestClient.connected(server), await TestClient.connected(server)];
    while (!output[state]) server.frontEnd.router.publish('$G', { subject: 'slow', payload: Buffer.alloc(500 * KIB) });
    await pass(server, STALL_MS);

    // The clock stands still, so a stalled publisher stays stalled.
    sender.send(`${publish('slow', 1)}PING\r\n`);
    const heard = sender.received;
    await bystander.roundTrip(publish('quick', 8 * KIB).repeat(20));
    await until('all messages', () => reader.received.split('MSG quick').length - 1 === 20);
    assert.equal(sender.received, heard);
    assert.deepEqual([deaf.closed, deaf.isFallingBehind], [false, true]);
    await assertAllReleased(server);
  });
}

test(
  'a burst that is larger than the share for output closes none of many subscribers that keep up',
  SECOND_TIER,
  async () => {
    const server = smallServer(256 * MIB);
    const subscribe = (): Promise<TestClient> => TestClient.connected(server, `${CONNECT}SUB news 1\r\n`);
    const readers = await Promise.all(Array.from({ length: 300 }, subscribe));
    const sender = await TestClient.connected(server);
    await sender.roundTrip(publish('news', 8 * KIB).repeat(20));
    await until('all messages', () => readers.every(({ received }) => received.split('MSG news').length - 1 === 20));
    await assertAllReleased(server);
  },
);

test('a message for many subscribers is charged once', async () => {
  const server = smallServer();
  const deaf = await Promise.all(Array.from({ length: 100 }, () => deafSubscriber(server, 'news')));
  server.frontEnd.router.publish('$G', { subject: 'news', payload: Buffer.alloc(500 * KIB) });
  assert.ok(deaf.every(({ closed, pendingBytes }) => !closed && pendingBytes > 500 * KIB));
  assert.ok(server.budget.shares.output.heldBytes < 1.5 * MIB);
  await assertAllReleased(server);
});

test('subscriptions are refused when they fill the memory, but a new client still gets its inbox', async () => {
  const server = smallServer();
  const greedy = await TestClient.connected(server);
  const deep = (sid: number): string => `SUB ${sid}${'.a'.repeat(1000)} ${sid}\r\n`;
  const answer = await greedy.roundTrip(Array.from({ length: 20 }, (_, sid) => deep(sid)).join(''));
  assert.match(answer, /^-ERR 'maximum subscriptions exceeded'/);
  assert.ok(server.budget.kept.heldBytes < server.budget.kept.limitBytes);
  const modest = await TestClient.connected(server);
  assert.equal(await modest.roundTrip('SUB _INBOX.abc.* 1\r\n'), 'PONG\r\n');
  assert.equal(await greedy.roundTrip(`UNSUB 0\r\nUNSUB 1\r\n${deep(0)}`), 'PONG\r\n');
  await assertAllReleased(server);
});

test('under critical pressure, a node with many clients refuses further ones', async () => {
  const server = smallServer();
  const first = Array.from({ length: 256 }, () => new TestClient(server));
  server.budget.pressure = 'critical';
  await new TestClient(server).expect("-ERR 'maximum connections exceeded'");
  assert.ok(first.every(({ closed }) => !closed));
  server.budget.pressure = 'normal';
  assert.equal(await (await TestClient.connected(server)).roundTrip(), 'PONG\r\n');
});

/** A small node that allows logins of 64 KiB. Each waits in `undecided` until the test accepts it. */
function serverForLongLogins() {
  const budget = new MemoryBudget(32 * MIB);
  const undecided = new Set<() => void>();
  const authenticator: Authenticator = {
    advertised: true,
    anonymous: undefined,
    challenge: () => undefined,
    authenticate: (_attempt, settle) => {
      const accept = (): void => {
        undecided.delete(accept);
        settle({ kind: 'accepted', identity: { account: '$G', isSystemAccount: false, user: 'u' } });
      };
      undecided.add(accept);
      return () => void undecided.delete(accept);
    },
  };
  const server = startServer({ memoryBudget: budget, authenticator, limits: { maxConnectLine: 64 * KIB } });
  const logIn = async (line: string): Promise<TestClient> => {
    const client = new TestClient(server);
    const answered = client.roundTrip(line);
    await until('the login is decided or refused', () => undecided.size > 0 || client.closed);
    for (const accept of undecided) accept();
    await answered;
    return client;
  };
  return { ...server, budget, undecided, logIn };
}

function loginOf(bytes: number, field = 'auth_token'): string {
  return `CONNECT ${`{"verbose":false,"${field}":"`.padEnd(bytes - 2, 'x')}"}\r\n`;
}

test('only CONNECT may be as long as max_connect_line, and an accepted one counts as kept', async () => {
  const server = serverForLongLogins();
  const client = await server.logIn(loginOf(64 * KIB));
  assert.ok(!client.closed && server.budget.kept.heldBytes > 64 * KIB);
  assert.equal(server.budget.shares.unparsed.heldBytes, 0);
  assert.match(await client.roundTrip(`SUB ${'x'.repeat(5 * KIB)} 1\r\n`), /maximum control line exceeded/);
  assert.match((await server.logIn(loginOf(64 * KIB + 1))).received, /maximum control line exceeded/);
  await assertAllReleased(server);
});

for (const [state, line] of [
  ['unfinished', loginOf(30 * KIB).slice(0, -2)],
  ['undecided', loginOf(30 * KIB)],
] as const) {
  test(`long logins that are ${state} stay within the share for input, and push out no user`, async () => {
    const server = serverForLongLogins();
    const { unparsed } = server.budget.shares;
    const user = await server.logIn(CONNECT);
    const [connection] = server.frontEnd.connections();
    // The user holds more input than any stranger.
    const paused = connection as ClientConnection;
    paused.pause();
    paused.parser.feed(Buffer.from(publish('a', 100 * KIB)));
    paused.memory.chargeInput(paused.parser.heldBytes, user.transport);
    const strangers = Array.from({ length: 300 }, () => new TestClient(server));
    for (const stranger of strangers) {
      stranger.send(line.slice(0, KIB));
      stranger.send(line.slice(KIB));
      await nextTurn();
      assert.ok(!unparsed.isOverdrawn);
    }
    await until('strangers are closed', () => strangers.filter(({ closed }) => closed).length > 150);
    assert.ok(server.undecided.size * 30 * KIB < unparsed.fullBytes);
    assert.match(strangers.find(({ closed }) => closed)!.received, /-ERR 'Login Service Unavailable'/);
    assert.equal(user.closed, false);
    await assertAllReleased(server);
  });
}

test('a closed connection is remembered with an excerpt of a long name', async () => {
  const server = serverForLongLogins();
  await server.logIn(loginOf(60 * KIB, 'name'));
  await assertAllReleased(server);
  assert.match(server.frontEnd.history.all()[0]!.name, /^x{100,512}\.\.\.x{100,512}$/);
});
