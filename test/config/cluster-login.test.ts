/** Tests when a cluster port without a login is reported or refused, and the login from the environment. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isUnprotected } from '../../src/config/index.ts';
import { load, problemsOf } from './fixture.ts';

const OPEN = 'cluster { port: 6222 }\n';
const APP = 'accounts { APP { users: [{ user: app, password: a }] } }\n';
const LOGIN = 'cluster { port: 6222, authorization { user: own, password: b } }\n';

test('a cluster port without a login is unprotected, unless it listens on loopback only', () => {
  const isOpen = (host: string): boolean => isUnprotected(load(`cluster { listen: "${host}:6222" }`).options.cluster!);
  const hosts = ['0.0.0.0', '', '10.0.0.1', '127.example.org', '127.0.0.1', 'localhost', '[::1]'];
  assert.deepEqual(hosts.map(isOpen), [true, true, true, true, false, false, false]);
  assert.equal(isUnprotected(load(LOGIN).options.cluster!), false);
});

test('an unprotected port is refused if clients need a login for any data, and the error names the ways out', () => {
  for (const clients of [
    APP,
    'authorization { token: t }',
    `${APP}authorization { users: [{ user: guest }] }, no_auth_user: guest`,
    'authorization { users: [{ user: guest, permissions { publish: a } }] }, no_auth_user: guest',
  ]) {
    assert.match(
      String(problemsOf(OPEN + clients)),
      /^1:1: clients need a login here, but the cluster port 0.0.0.0:6222 .*authorization \{.*tls \{.*MILLRACE_OPEN_CLUSTER_PORT=1.*reload/s,
    );
  }
  assert.match(
    String(problemsOf(`cluster { port: 1, routes: ["nats://a:b@h:1"] }\n${APP}`)),
    /"routes" does not count/,
  );
  assert.equal(
    problemsOf(OPEN + APP, { env: { MILLRACE_OPEN_CLUSTER_PORT: '0', MILLRACE_CLUSTER_PASSWORD: '' } }).length,
    1,
  );
});

test('an unprotected port is accepted if every client reaches all data, or if the operator allows it', () => {
  load(OPEN);
  load(`${OPEN}accounts { $SYS { users: [{ user: admin, password: a }] } }`);
  load(`${OPEN}${APP}no_auth_user: app`);
  load(`cluster { listen: "127.0.0.1:6222" }\n${APP}`);
  load(OPEN + APP, { env: { MILLRACE_OPEN_CLUSTER_PORT: '1' } });
});

test('the environment gives a login only to a cluster that has none, and can not make it optional', () => {
  const loginOf = (text: string): unknown[] => {
    const env = { MILLRACE_CLUSTER_PASSWORD: '123', MILLRACE_CLUSTER_PASSWORD_OPTIONAL: '1' };
    const cluster = load(text + APP, { env }).options.cluster!;
    return [cluster.authorization?.user, cluster.authorization?.password, isUnprotected(cluster)];
  };
  assert.deepEqual(loginOf(OPEN), ['node', '123', false]);
  assert.deepEqual(loginOf(LOGIN), ['own', 'b', false]);
});
