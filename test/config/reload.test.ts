import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planReload, withRunningPorts } from '../../src/config/index.ts';
import { CLUSTER, load } from './fixture.ts';

function plan(before: string, after: string) {
  return planReload(load(before).options, load(after).options);
}

test('reloadable changes are listed with their new values', () => {
  assert.deepEqual(plan('port: 1', 'port: 1\nmax_payload: 5MB\ndebug: true\nserver_metadata { a: b }'), {
    kind: 'apply',
    changes: [
      { option: 'max_payload', value: '5242880' },
      { option: 'debug', value: 'true' },
      { option: 'metadata', value: '{"a":"b"}' },
    ],
  });
});

test('without changes there is nothing to apply', () => {
  assert.deepEqual(plan('port: 1', 'port: 1'), { kind: 'apply', changes: [] });
});

test('one change that needs a restart refuses the whole reload', () => {
  assert.deepEqual(plan('http: 8222', 'http: 8223\ndebug: true'), {
    kind: 'refuse',
    reason: 'config reload not supported for HTTPPort: old=8222, new=8223',
  });
  assert.equal(plan('max_pending: 8MB', 'max_pending: 9MB').kind, 'refuse');
});

test('a changed password is detected, and never printed', () => {
  const cluster = (password: string) => `${CLUSTER} authorization { user: u, password: '${password}' } }`;
  const planned = plan(cluster('old"secret'), cluster('new"secret'));
  assert.deepEqual(planned, { kind: 'apply', changes: [{ option: 'cluster authorization', value: undefined }] });
});

test('JetStream limits can be raised, but not lowered or removed', () => {
  const limit = (bytes: string) => `jetstream { store_dir: /d, max_file: ${bytes} }`;
  assert.deepEqual(plan(limit('1MB'), limit('2MB')), {
    kind: 'apply',
    changes: [{ option: 'JetStream max_file_store', value: '2097152' }],
  });
  const refused = (to: string) => ({ kind: 'refuse', reason: `config reload not supported for ${to}` });
  assert.deepEqual(plan(limit('2MB'), limit('1MB')), refused('decreasing jetstream max memory and store'));
  assert.deepEqual(plan(limit('2MB'), 'jetstream { store_dir: /d }'), refused('jetstream max memory and max store'));
});

test('an auth callout stays active if the users change', () => {
  const config = (password: string, more = '') => `accounts { A { users: [{ user: a, password: ${password} }] } }
    authorization { auth_callout { issuer: ABJHLOVMPA4CI6R5KLNGOB4GSLNIY7IOUPAJC4YFNDLQVIOBYQGUWVLA, account: A, auth_users: [a${more}] } }`;
  assert.equal(plan(config('old'), config('new')).kind, 'apply');
  assert.match(JSON.stringify(plan(config('old'), config('old', ', b'))), /not supported for AuthCallout/);
});

test('a new encryption key needs a restart, removing the previous one does not; neither is printed', () => {
  const store = (lines: string) => `jetstream { store_dir: "/data", ${lines} }`;
  for (const [before, after] of [
    ['', 'key: secret1'],
    ['key: secret1', 'key: secret2'],
    ['key: secret1', ''],
  ] as const) {
    const refused = plan(store(before), store(after));
    assert.equal(refused.kind, 'refuse');
    assert.doesNotMatch(JSON.stringify(refused), /secret/);
  }
  assert.deepEqual(plan(store('key: k, prev_key: secret'), store('key: k')), {
    kind: 'apply',
    changes: [{ option: 'jetstream prev_key', value: undefined }],
  });
});

test('a reload changes users, tokens and accounts, without logging their values', () => {
  const users = (password: string, more = '') =>
    `accounts { A { users: [{ user: a, password: '${password}' }] ${more} } }`;
  assert.deepEqual(plan(users('old'), users('new', ', mappings { x: y }')), {
    kind: 'apply',
    changes: [
      { option: 'authorization users', value: undefined },
      { option: 'accounts', value: undefined },
    ],
  });
  assert.deepEqual(plan('authorization { token: old }', 'authorization { token: new }'), {
    kind: 'apply',
    changes: [{ option: 'authorization token', value: undefined }],
  });
});

test('another system account needs a restart', () => {
  const accounts = 'accounts { A { users: [] }, B { users: [] } }';
  assert.deepEqual(plan(`${accounts}\nsystem_account: A`, `${accounts}\nsystem_account: B`), {
    kind: 'refuse',
    reason: 'config reload not supported for SystemAccount: old="A", new="B"',
  });
});

test('the token of WebSocket clients can change separately', () => {
  const listener = (token: string) => `websocket { port: 8080, no_tls: true, authorization { token: ${token} } }`;
  assert.deepEqual(plan(listener('old'), listener('new')), {
    kind: 'apply',
    changes: [{ option: 'websocket authorization', value: undefined }],
  });
  assert.equal(plan(listener('old'), 'websocket { port: 8080, no_tls: true }').kind, 'refuse');
});

test('a port may be rewritten from -1 to the one in use and back, but not to another one', () => {
  const listeners = [
    'port: PORT',
    'http_port: PORT',
    'cluster { name: c, port: PORT }',
    'websocket { port: PORT, no_tls: true }',
    'server_name: s, jetstream { store_dir: /d }, mqtt { port: PORT }',
    'leafnodes { port: PORT }',
  ];
  for (const text of listeners) {
    const withPort = (port: number) => load(text.replace('PORT', String(port))).options;
    const planned = (before: number, after: number) => {
      const running = withPort(before);
      return planReload(
        running,
        withRunningPorts(running, withPort(after), () => 5000),
      );
    };
    assert.deepEqual(planned(-1, 5000), { kind: 'apply', changes: [] }, text);
    assert.deepEqual(planned(5000, -1), { kind: 'apply', changes: [] }, text);
    assert.equal(planned(-1, 5001).kind, 'refuse', text);
  }
});
