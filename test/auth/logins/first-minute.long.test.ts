/** Operator mode from an empty resolver on, and what a user is told about its own login. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeOperator } from '@nats-io/jwt';
import { createUser } from '@nats-io/nkeys';
import { connect, jwtAuthenticator } from '@nats-io/transport-node';
import { silentLogger } from '../../../src/base/logger.ts';
import { decodeClaims } from '../../../src/base/logins/nats-jwt.ts';
import { DEFAULT_OPTIONS } from '../../../src/protocol/index.ts';
import { readAccount } from '../../../src/auth/claims/index.ts';
import { mqttAttempt } from '../../../src/mqtt/mqtt-login.ts';
import { credentialsFor } from '../../../src/leafnode/credentials.ts';
import { type CalloutService, Authenticators } from '../../../src/auth/login/index.ts';
import { reviewConnectedUsers } from '../../../src/auth/operator/connected-users.ts';
import { load } from '../../config/fixture.ts';
import { createTestUser, TestOperator } from '../../harness/operator.ts';
import { PATIENT } from '../../harness/patience.ts';
import { withServers } from '../../harness/server-process.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { startServer, TestClient } from '../../server/harness.ts';
import { ManualRuntime } from '../../harness/manual-runtime.ts';
import { Keyring } from './keyring.ts';
import { FOREIGN_JWT, type Jwt } from './world.ts';

test("the system account's user pushes the first claims to an empty resolver, and is then held to them", async () => {
  const operator = new TestOperator();
  const claims = await encodeOperator('O', operator.key, { system_account: operator.system.getPublicKey() });
  const config = `operator: ${claims}\nresolver { type: full, dir: "${temporaryDirectory('claims')}" }`;
  await withServers({ nodes: 1, config }, async ({ first }) => {
    const { jwt, key } = await createTestUser(operator.system, {}, { exp: Math.floor(Date.now() / 1000) + 3600 });
    const logIn = () =>
      connect({
        servers: first.url,
        reconnect: false,
        authenticator: jwtAuthenticator(jwt, key.getSeed()),
        ...PATIENT,
      });
    const sys = await logIn();
    const limits = { mem_storage: 0, disk_storage: 0 };
    const pushed = await sys.request(
      '$SYS.REQ.CLAIMS.UPDATE',
      await operator.account('SYS', operator.system, { limits }),
      PATIENT,
    );
    assert.match(pushed.string(), /jwt updated/);
    const { data } = (await sys.request('$SYS.REQ.USER.INFO', '', PATIENT)).json<{ data: Record<string, unknown> }>();
    assert.deepEqual(Object.keys(data), ['user', 'account', 'account_name', 'user_name', 'expires']);
    assert.ok(Number(data['expires']) > 3000e9 && Number(data['expires']) <= 3600e9);
    const revocations = { [key.getPublicKey()]: Math.floor(Date.now() / 1000) + 60 };
    sys.publish('$SYS.REQ.CLAIMS.UPDATE', await operator.account('SYS', operator.system, { limits, revocations }));
    await sys.closed();
    await assert.rejects(logIn(), /Authorization Violation/i);
  });
});

test('a leaf remote sends the login of its URL beside its key', () => {
  const seed = Buffer.from(createUser().getSeed()).toString();
  const [remote] = load(`leafnodes { remotes: [{ url: "nats://joe:secret@h:1", nkey: ${seed} }] }`).options.leafNodes!
    .remotes;
  const { user, pass, sig } = credentialsFor(remote!.urls[0]!, remote!, 'nonce');
  assert.deepEqual([user, pass, typeof sig], ['joe', 'secret', 'string']);
});

test("a callout's user without a name of its own keeps its login name, unless that is its token", (t) => {
  const keyring = new Keyring();
  t.after(() => {
    keyring.authority.remove();
  });
  const issuer = keyring.key('AUTH');
  const decoded = decodeClaims(
    issuer.issue({ sub: keyring.key('key1').text, aud: '$G', nats: { type: 'user', version: 2, payload: 10 } }),
  );
  assert.ok(decoded.ok);
  const callout: CalloutService = {
    ask: (_attempt, _settings, settle) => {
      settle({ kind: 'user', claims: decoded.claims });
      return () => undefined;
    },
    refused: () => undefined,
  };
  const { options } = load(
    `authorization { user: auth, password: a, auth_callout { issuer: ${issuer.text}, auth_users: [auth] } }`,
  );
  const authenticator = new Authenticators(options, { runtime: new ManualRuntime(), logger: silentLogger, callout }).of(
    'client',
  );
  const seen: unknown[] = [];
  for (const given of [
    { user: 'joe', pass: 'p' },
    { user: 'token', authToken: 'token' },
  ]) {
    const connect = { ...DEFAULT_OPTIONS, credentials: { ...DEFAULT_OPTIONS.credentials, ...given } };
    authenticator.authenticate(
      { options: connect, nonce: undefined, host: '127.0.0.1', connectionType: 'STANDARD' },
      (outcome) => {
        if (outcome.kind === 'accepted')
          seen.push([outcome.identity.user, outcome.identity.maxPayload, outcome.identity.maxSubscriptions]);
      },
    );
  }
  assert.deepEqual(seen, [
    ['joe', 10, undefined],
    ['[REDACTED]', 10, undefined],
  ]);
});

test('users of an account that has left the configuration are told that they are not authorized', async (t) => {
  const keyring = new Keyring();
  t.after(() => {
    keyring.authority.remove();
  });
  const { options } = load(`operator: ${keyring.operatorJwt()}, resolver: MEMORY`);
  const read = readAccount(keyring.accountJwt('APP'), options.security.operator!.trustedKeys);
  assert.ok(read.ok);
  const accounts = { current: () => read.account, lookup: () => Promise.resolve(read.account) };
  const authenticators = new Authenticators(options, { runtime: new ManualRuntime(), logger: silentLogger, accounts });
  const server = startServer({ authenticator: authenticators.of('client') });
  const jwt = keyring.userJwt({ key: 'key1', account: 'APP', isBearer: true, flaw: undefined });
  const client = await TestClient.connected(server, `CONNECT ${JSON.stringify({ jwt })}\r\n`);
  reviewConnectedUsers(server.frontEnd, authenticators, read.account.key, undefined);
  await client.expect("-ERR 'Authorization Violation'");
});

test("a callout service is told the JWT that counts: a device's password, or else the sentinel's", (t) => {
  const keyring = new Keyring();
  t.after(() => {
    keyring.authority.remove();
  });
  const [sentinel, own] = ['key1', 'key2'].map((key) =>
    keyring.userJwt({ key, account: 'AUTH', isBearer: true, flaw: undefined }),
  ) as [string, string];
  const { options } = load(`operator: ${keyring.operatorJwt()}, resolver: MEMORY, default_sentinel: ${sentinel}`);
  const read = readAccount(keyring.accountJwt('AUTH'), options.security.operator!.trustedKeys);
  assert.ok(read.ok);
  const told: string[] = [];
  const callout: CalloutService = {
    ask: (attempt) => {
      told.push(attempt.options.credentials.jwt);
      return () => undefined;
    },
    refused: () => undefined,
  };
  const accounts = { current: () => read.account, lookup: () => Promise.resolve(read.account) };
  const authenticator = new Authenticators(options, {
    runtime: new ManualRuntime(),
    logger: silentLogger,
    callout,
    accounts,
  }).of('mqtt');
  for (const pass of [own, 'secret', FOREIGN_JWT]) {
    const origin = { connectionId: 1, host: '127.0.0.1', port: 1 };
    authenticator.authenticate(
      mqttAttempt({ clientId: 'lamp', user: 'lamp', password: pass }, origin, 'MQTT'),
      () => undefined,
    );
  }
  assert.deepEqual(told, [own, sentinel, sentinel]);
});

test("a former client's claims count as of its login: a revocation ends its rights, and their expiry does not", (t) => {
  const keyring = new Keyring();
  t.after(() => {
    keyring.authority.remove();
  });
  const { options } = load(`operator: ${keyring.operatorJwt()}, resolver: MEMORY`);
  const read = readAccount(keyring.accountJwt('APP'), options.security.operator!.trustedKeys);
  assert.ok(read.ok);
  const accounts = { current: () => read.account, lookup: () => Promise.resolve(read.account) };
  const authenticator = new Authenticators(options, {
    runtime: new ManualRuntime(),
    logger: silentLogger,
    accounts,
  }).of('mqtt');
  const hasRights = (flaw: Jwt['flaw']): boolean => {
    const decoded = decodeClaims(keyring.userJwt({ key: 'key1', account: 'APP', isBearer: true, flaw }));
    assert.ok(decoded.ok);
    const grant = { claims: decoded.claims, host: '127.0.0.1', atMs: Date.now() - 86_400_000 };
    return authenticator.rightsOf?.(read.account.key, { user: 'lamp', connectionType: 'MQTT', grant }) !== undefined;
  };
  assert.deepEqual(
    [undefined, 'expired', 'revoked', 'strangeSigner'].map((flaw) => hasRights(flaw as Jwt['flaw'])),
    [true, true, false, false],
  );
  assert.ok(authenticator.rightsOf?.(read.account.key, { user: 'lamp' }), 'a will that version 0.2 has stored');
});
