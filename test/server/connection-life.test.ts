/** The beginning and the end of a connection: logins without CONNECT, expiry, and what monitoring remembers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../src/base/logger.ts';
import { encodeNkey } from '../../src/base/logins/nkey.ts';
import { ERR } from '../../src/protocol/index.ts';
import type { AuthenticationOutcome, Authenticator } from '../../src/server/rights/connection-auth.ts';
import { Authenticators } from '../../src/auth/login/index.ts';
import { load } from '../config/fixture.ts';
import { CONNECT, startServer, TestClient, type TestServer, until, withoutInfo } from './harness.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const REFUSED = "<INFO>-ERR 'Authorization Violation'\r\n";
const GUEST = { account: '$G', isSystemAccount: false, user: 'guest' };

function serverWith(config: string): TestServer {
  const authenticators = new Authenticators(load(config).options, {
    runtime: new ManualRuntime(),
    logger: silentLogger,
  });
  return startServer({ authenticator: authenticators.of('client') });
}

function deciding(authenticate: Authenticator['authenticate']): Authenticator {
  return { advertised: false, anonymous: undefined, hasDefaultUser: true, challenge: () => undefined, authenticate };
}

function connectAs(user: string, more: object = {}): string {
  return `CONNECT ${JSON.stringify({ verbose: false, user, pass: user, ...more })}\r\n`;
}

test('a client that sends no CONNECT is no_auth_user, with its permissions', async () => {
  const server = serverWith(`
    accounts { A { users: [{ user: guest, permissions { publish: open } }, { user: a, password: a }] } }
    no_auth_user: guest`);
  const client = new TestClient(server);
  assert.equal(
    withoutInfo(await client.roundTrip('SUB > 1\r\nPUB open 0\r\n\r\nPUB secret 0\r\n\r\n')),
    `<INFO>+OK\r\n+OK\r\nMSG open 1 0\r\n\r\n-ERR 'Permissions Violation for Publish to "secret"'\r\nPONG\r\n`,
  );
  const [connection] = server.frontEnd.connections();
  assert.deepEqual([connection?.account, connection?.identity?.user], ['A', 'guest']);
  await client.roundTrip(connectAs('a'));
  assert.equal(connection?.identity?.user, 'a');
});

test('CONNECT may be left out if only the system account has users, but not if no_auth_user is barred', async () => {
  const answer = async (config: string): Promise<string> =>
    withoutInfo(await new TestClient(serverWith(config)).roundTrip());
  assert.equal(await answer('accounts { $SYS { users: [{ user: s, password: s }] } }'), '<INFO>PONG\r\n');
  assert.equal(await answer('authorization { users: [{ user: a, password: a }] }'), REFUSED);
  const barred = 'authorization { users: [{ user: a, allowed_connection_types: [MQTT] }] }, no_auth_user: a';
  assert.equal(await answer(barred), REFUSED);
});

test('operations before CONNECT wait for a slow decision, and have no effect after a refusal', async () => {
  const outcomes: readonly (readonly [AuthenticationOutcome, string])[] = [
    [{ kind: 'accepted', identity: GUEST }, '<INFO>+OK\r\nPONG\r\n'],
    [{ kind: 'refused', error: ERR.authorization, reason: 'Authentication Failure', why: 'no', user: '' }, REFUSED],
  ];
  for (const [outcome, expected] of outcomes) {
    const waiting: ((outcome: AuthenticationOutcome) => void)[] = [];
    const server = startServer({ authenticator: deciding((_attempt, settle) => void waiting.push(settle)) });
    const client = new TestClient(server);
    const answered = client.roundTrip('SUB a 1\r\n');
    await until('the login is being decided', () => waiting.length === 1);
    assert.equal(server.frontEnd.router.account('$G').subscriptions, 0);
    waiting[0]!(outcome);
    assert.equal(withoutInfo(await answered), expected);
    assert.equal(server.frontEnd.router.account('$G').subscriptions, outcome.kind === 'accepted' ? 1 : 0);
  }
});

test('a client can neither choose an account nor ask for a new one', async () => {
  for (const wish of [{ account: 'A' }, { new_account: true }]) {
    assert.equal(withoutInfo(await new TestClient(startServer()).roundTrip(connectAs('a', wish))), REFUSED);
  }
});

test('a user of the system account can send no request to a callout service that listens there', async () => {
  const server = serverWith(`
    accounts { $SYS { users: [{ user: s, password: s }] } }
    authorization { auth_callout { issuer: ${encodeNkey('account', Buffer.alloc(32))}, auth_users: [s], account: "$SYS" } }`);
  const client = await TestClient.connected(server, connectAs('s'));
  assert.match(await client.roundTrip('PUB $SYS.REQ.USER.AUTH 0\r\n\r\n'), /Permissions Violation for Publish/);
});

test('a client with the token is shown under a placeholder', async () => {
  const server = serverWith('authorization { token: secret }');
  await TestClient.connected(server, 'CONNECT {"auth_token":"secret"}\r\n');
  assert.equal([...server.frontEnd.connections()][0]?.report().user, '[REDACTED]');
});

test('a login ends when it expires, also between two checks of all connections', async () => {
  const server = startServer({
    authenticator: deciding((_attempt, settle) => {
      const expiry = { atMs: server.runtime.wallUs() / 1000 + 1_250, error: ERR.userExpired };
      settle({ kind: 'accepted', identity: { ...GUEST, expiry } });
      return undefined;
    }),
  });
  const client = await TestClient.connected(server);
  server.runtime.advance(1_240);
  assert.equal(server.frontEnd.connectionCount, 1);
  server.runtime.advance(20);
  await client.expect(ERR.userExpired);
});

test('until the first PONG, the time until CONNECT is shown as the round trip', async () => {
  const server = startServer();
  const client = new TestClient(server);
  server.runtime.advance(30);
  await client.roundTrip(CONNECT);
  assert.equal([...server.frontEnd.connections()][0]?.report().roundTripMs, 30);
});

test('closed connections are remembered with their subscriptions, as far as there is room', async () => {
  const server = startServer();
  const { history } = server.frontEnd;
  const lines = Array.from({ length: 200 }, (_, sid) => `SUB ${'a'.repeat(2000)}.${sid} ${sid}\r\n`).join('');
  for (let closed = 1; closed <= 3; closed++) {
    const client = await TestClient.connected(server);
    await client.roundTrip(lines);
    client.transport.end();
    await until('the connection is closed', () => history.total === closed);
  }
  assert.deepEqual(
    history.all().map((report) => [report.subscriptionCount, history.subscriptionsOf(report).length]),
    [
      [200, 0],
      [200, 200],
      [200, 200],
    ],
  );
});
