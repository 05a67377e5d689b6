/** Logins with passwords whose check takes time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashSync } from 'bcryptjs';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import type { AuthenticationOutcome, Authenticator } from '../../src/server/rights/connection-auth.ts';
import { Authenticators } from '../../src/auth/login/index.ts';
import type { PasswordCheck } from '../../src/auth/login/bcrypt-threads.ts';
import { FairQueue } from '../../src/base/collections/fair-queue.ts';
import { DEFAULT_OPTIONS } from '../../src/protocol/index.ts';
import { load } from '../config/fixture.ts';
import { waitFor } from '../harness/wait-for.ts';
import { startServer, TestClient, until, withoutInfo } from './harness.ts';

const COST = 4;

function passwords(users: Readonly<Record<string, string>>): Authenticator {
  const list = Object.entries(users).map(([user, password]) => `{ user: ${user}, password: "${password}" }`);
  const { options } = load(`authorization { users: [${list.join(', ')}] }`);
  return new Authenticators(options, { runtime: new SystemRuntime(), logger: silentLogger }).of('client');
}

const connect = (user: string, pass: string): string =>
  `CONNECT ${JSON.stringify({ verbose: false, pedantic: false, user, pass })}\r\n`;

/** Threads check the passwords, so this takes real time. */
async function answer(authenticator: Authenticator, user: string, pass: string): Promise<string> {
  const client = new TestClient(startServer({ authenticator }));
  client.send(Buffer.from(`${connect(user, pass)}PING\r\n`));
  await waitFor(`the answer to ${user}`, () => /PONG|-ERR/.test(client.received));
  await client.roundTrip();
  return withoutInfo(client.received);
}

const IN = '<INFO>PONG\r\nPONG\r\n';
const REFUSED = "<INFO>-ERR 'Authorization Violation'\r\n";

test('a password matches its hash for every bcrypt revision, and a broken hash matches nothing', async () => {
  const hash = hashSync('pässword', COST);
  const authenticator = passwords({
    a: hash.replace('$2b$', '$2a$'),
    b: hash,
    x: hash.replace('$2b$', '$2x$'),
    y: hash.replace('$2b$', '$2y$'),
    broken: hash.replace('$04$', '$99$'),
    cut: hash.slice(0, 20),
  });
  for (const user of ['a', 'b', 'x', 'y']) {
    assert.equal(await answer(authenticator, user, 'pässword'), IN, user);
    assert.equal(await answer(authenticator, user, 'password'), REFUSED, user);
  }
  for (const user of ['broken', 'cut', 'nobody']) assert.equal(await answer(authenticator, user, 'pässword'), REFUSED);
  assert.equal(await answer(authenticator, 'b', hash), REFUSED);
});

test('only the first 72 bytes of a long password count if it is hashed, otherwise all', async () => {
  const long = 'x'.repeat(72);
  const authenticator = passwords({ hashed: hashSync(long, COST), plain: long });
  assert.equal(await answer(authenticator, 'hashed', `${long}y`), IN);
  assert.equal(await answer(authenticator, 'hashed', long.slice(1)), REFUSED);
  assert.equal(await answer(authenticator, 'plain', `${long}y`), REFUSED);
});

test('a correct password is remembered, a wrong one is not', async () => {
  const authenticator = passwords({ u: hashSync('right', COST) });
  const isKnown = (pass: string): boolean => {
    let settled = false;
    const credentials = { ...DEFAULT_OPTIONS.credentials, user: 'u', pass };
    const attempt = {
      options: { ...DEFAULT_OPTIONS, credentials },
      nonce: undefined,
      connectionType: 'STANDARD' as const,
      host: '127.0.0.1',
    };
    const withdraw = authenticator.authenticate(attempt, () => {
      settled = true;
    });
    withdraw?.();
    return settled;
  };
  for (const pass of ['right', 'wrong']) {
    assert.equal(isKnown(pass), false);
    await answer(authenticator, 'u', pass);
  }
  assert.deepEqual([isKnown('right'), isKnown('wrong')], [true, false]);
});

test("a client's login timeout does not include the time that it waits for the server's check", async () => {
  let settle: ((outcome: AuthenticationOutcome) => void) | undefined;
  const slow: Authenticator = {
    advertised: true,
    anonymous: undefined,
    challenge: () => undefined,
    authenticate: (_attempt, decide) => {
      settle = decide;
      return () => undefined;
    },
  };
  const { frontEnd, runtime } = startServer({ authenticator: slow, limits: { authTimeoutMs: 2_000 } });
  const waiting = new TestClient({ frontEnd, runtime });
  const silent = new TestClient({ frontEnd, runtime });
  waiting.send(connect('u', 'p'));
  await until('the login is being decided', () => settle !== undefined);
  runtime.advance(10_000);
  await silent.expectClosed();
  settle!({ kind: 'accepted', identity: { account: '$G', isSystemAccount: false, user: 'u' } });
  assert.equal(withoutInfo(await waiting.roundTrip()), 'PONG\r\n');
});

test('a client that disconnects while it waits is not checked any more', async () => {
  let withdrawn = 0;
  const slow: Authenticator = {
    advertised: true,
    anonymous: undefined,
    challenge: () => undefined,
    authenticate: () => () => withdrawn++,
  };
  const server = startServer({ authenticator: slow });
  const client = new TestClient(server);
  client.send(connect('u', 'p'));
  client.transport.end();
  await until('the login is withdrawn', () => withdrawn === 1);
  assert.equal(server.frontEnd.connectionCount, 0);
});

for (const ending of ['end', 'destroy'] as const) {
  for (const isAccepted of [true, false]) {
    test(`input before a client's ${ending} is ${isAccepted ? 'processed if its slow login succeeds' : 'dropped if its slow login fails'}`, async () => {
      const waiting: ((outcome: AuthenticationOutcome) => void)[] = [];
      const accepted = { kind: 'accepted', identity: { account: '$G', isSystemAccount: false, user: 'u' } } as const;
      const server = startServer({
        authenticator: {
          advertised: true,
          anonymous: undefined,
          challenge: () => undefined,
          authenticate: ({ options }, settle) => {
            if (options.credentials.user === 'slow') waiting.push(settle);
            else settle(accepted);
            return undefined;
          },
        },
      });
      const reader = await TestClient.connected(server, `${connect('u', 'p')}SUB s 1\r\n`);
      const script = new TestClient(server);
      script.send(`${connect('slow', 'p')}PUB s 1\r\na\r\nPING\r\nPUB s 1\r\nb\r\n`);
      await until('the login is being decided', () => waiting.length === 1);
      script.transport[ending]();
      await reader.roundTrip();
      waiting[0]!(
        isAccepted ? accepted : { kind: 'refused', error: 'no', reason: 'Authentication Failure', why: '', user: '' },
      );
      await until('the connection is gone', () => server.frontEnd.connectionCount === 1);
      assert.equal(await reader.roundTrip(), `${isAccepted ? 'MSG s 1 1\r\na\r\nMSG s 1 1\r\nb\r\n' : ''}PONG\r\n`);
    });
  }
}

test('clients with many failed passwords wait for all others, which are checked in order of arrival', () => {
  const waiting = new FairQueue<string, PasswordCheck>();
  const check = (claimant: string, password: string): PasswordCheck => {
    const one = { claimant, password, hash: '', settle: () => undefined };
    waiting.add(claimant, one);
    return one;
  };
  for (const guess of ['1', '2', '3', '4']) check('guesser', guess);
  const gone = check('gone', 'x');
  check('a', 'a');
  check('b', 'b');
  assert.deepEqual([waiting.remove('gone', gone), waiting.remove('gone', gone)], [true, false]);
  const order = Array.from({ length: 7 }, () => waiting.shift()?.password);
  assert.deepEqual(order, ['1', 'a', 'b', '2', '3', '4', undefined]);
});
