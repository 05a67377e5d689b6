import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAccount, createOperator } from '@nats-io/nkeys';
import { CLUSTER, load, problemsOf } from './fixture.ts';

test('all problems of a file are reported at once, each with its place', () => {
  const text = 'foo: 1\nport: "4222"\nmax_payload: abc\ncluster { bar: 1, port: x }\ntls { cert_file: "c" }\n';
  assert.deepEqual(problemsOf(text), [
    '1:1: unknown field "foo"',
    '2:1: port: expected an integer, got a string',
    '3:1: max_payload: expected an integer, got a string',
    '4:11: unknown field "bar"',
    '4:19: cluster.port: expected an integer, got a string',
    "5:1: missing 'key_file' in TLS configuration",
  ]);
});

test('an empty configuration has the defaults of the reference server, and fsyncs before it acknowledges', () => {
  const { options, warnings } = load('jetstream: enabled\nstore_dir: "/data"');
  assert.deepEqual(warnings, []);
  assert.equal(options.port, 4222);
  assert.equal(options.maxPayloadBytes, 1_048_576);
  assert.equal(options.maxPendingBytes, 67_108_864);
  assert.equal(options.pingIntervalMs, 120_000);
  assert.equal(options.jetStream?.sync, 'always');
  assert.equal(options.jetStream.storeDir, '/data/jetstream');
  assert.equal(options.monitoring, undefined);
  assert.equal(options.cluster, undefined);
  assert.match(load('').warnings[0]!, /config has no values or is empty/);
});

test('options are frozen in depth', () => {
  const { options } = load('server_tags: [a]\njetstream { limits { max_ack_pending: 5 } }');
  assert.ok(
    Object.isFrozen(options) && Object.isFrozen(options.serverTags) && Object.isFrozen(options.jetStream?.limits),
  );
});

test('all options of a JetStream cluster node are read', () => {
  const { options } = load(`
    server_name: n1
    listen: "127.0.0.1:4300"
    http: 8300
    http_base_path: "nats/"
    client_advertise: "example.org:4222"
    lame_duck_duration: 60s
    lame_duck_grace_period: 5s
    server_tags: ["az:a", "ssd"]
    server_metadata { rack: "7" }
    jetstream {
      store_dir: /data, max_mem: 1GB, max_file: "10G", domain: hub, sync_interval: always, strict: false
      limits { max_ack_pending: 10, max_ha_assets: 20, max_request_batch: 30, duplicate_window: "2m"
        batch { max_inflight_per_stream: 5, max_inflight_total: 0, max_msgs: 7, timeout: "3s" } }
      max_outstanding_catchup: 64MB
    }
    cluster {
      name: c1, listen: "127.0.0.1:6300", no_advertise: true, pool_size: 3, compression: s2_auto
      authorization { user: r, password: s, timeout: 1.5 }
      routes: ["nats://r:s%40@n2:6300", "nats://[::1]:6301"]
      ping_interval: "5s"
    }`);
  assert.deepEqual([options.host, options.port, options.clientAdvertise], ['127.0.0.1', 4300, 'example.org:4222']);
  const console = { enabled: true, messages: false, actions: false };
  assert.deepEqual(options.monitoring, {
    host: '127.0.0.1',
    port: 8300,
    basePath: '/nats',
    allowedOrigins: [],
    secure: false,
    console,
  });
  assert.deepEqual([options.lameDuckDurationMs, options.lameDuckGraceMs], [60_000, 5000]);
  assert.deepEqual({ ...options.serverMetadata }, { rack: '7' });
  assert.deepEqual(options.jetStream, {
    storeDir: '/data/jetstream',
    isDefaultStore: false,
    maxMemoryBytes: 2 ** 30,
    maxFileBytes: 10 * 2 ** 30,
    domain: 'hub',
    sync: 'always',
    strict: false,
    uniqueTag: undefined,
    balanceLeaders: true,
    sickLeaderPatienceMs: 2000,
    scrubIntervalMs: 86_400_000,
    encryption: undefined,
    limits: {
      maxAckPending: 10,
      maxHaAssets: 20,
      maxRequestBatch: 30,
      defaultMaxConsumers: 0,
      duplicateWindowMs: 120_000,
      batch: { maxOpenPerStream: 5, maxOpen: 0, maxMsgs: 7, timeoutMs: 3000 },
    },
  });
  assert.deepEqual(options.cluster, {
    name: 'c1',
    host: '127.0.0.1',
    port: 6300,
    routes: [
      { host: 'n2', port: 6300, user: 'r', password: 's@' },
      { host: '::1', port: 6301, user: undefined, password: undefined },
    ],
    tls: undefined,
    authorization: { user: 'r', password: 's', timeoutMs: 1500 },
    advertise: undefined,
    noAdvertise: true,
    pingIntervalMs: 5000,
    pingMax: 2,
  });
});

test('unsupported security options are refused', () => {
  for (const name of ['ocsp', 'ocsp_cache', 'proxies']) {
    assert.deepEqual(problemsOf(`${name} { x: 1 }`), [`1:1: "${name}" is not supported by this version`]);
  }
  assert.equal(load('proxy_protocol: false').options.port, 4222);
});

test('all names of the option for the encryption key work', () => {
  const encryption = (text: string) => load(`jetstream { ${text} }`).options.jetStream?.encryption;
  const plain = { passphrase: 'k', previousPassphrase: undefined, cipher: 'chacha' };
  for (const name of ['key', 'ek', 'encryption_key', 'KEY']) assert.deepEqual(encryption(`${name}: k`), plain);
  for (const name of ['prev_key', 'prev_ek', 'prev_encryption_key']) {
    assert.deepEqual(encryption(`key: k, ${name}: p`), { ...plain, previousPassphrase: 'p' });
  }
  for (const [name, cipher] of Object.entries({ aes: 'aes', AES: 'aes', chacha: 'chacha', chachapoly: 'chacha' })) {
    assert.deepEqual(encryption(`key: k, cipher: ${name}`), { ...plain, cipher });
  }
  const { options } = load('jetstream { key: $STORE_KEY }', { env: { STORE_KEY: '0123abcd' } });
  assert.equal(options.jetStream?.encryption?.passphrase, '0123abcd');
});

test('options for encryption are refused without a key', () => {
  for (const text of ['key: ""', 'prev_key: p', 'cipher: aes']) {
    assert.match(String(problemsOf(`jetstream { ${text} }`)), /^1:1: jetstream.key is empty or missing: set it/);
  }
});

test('origins for monitoring are written as browsers send them', () => {
  const text = (origins: string): string => `http: 8222, http_allowed_origins: ${origins}`;
  const { monitoring } = load(text('["HTTPS://A.example:443", "http://b.example:443", "*"]')).options;
  assert.deepEqual(monitoring?.allowedOrigins, ['https://a.example', 'http://b.example:443', '*']);
  assert.match(String(problemsOf(text('"a.example"'))), /"a.example" is not an origin/);
});

test('an invalid cipher or key is refused, and not printed', () => {
  assert.deepEqual(problemsOf('jetstream { key: k, cipher: secret }'), [
    '1:21: jetstream.cipher: expected "chacha" or "aes"',
  ]);
  assert.deepEqual(problemsOf('jetstream { key: 4711 }'), ['1:13: jetstream.key: expected a string, got an integer']);
});

test('gateways and TPM are refused with advice', () => {
  for (const name of ['gateway', 'jetstream.tpm']) {
    const [first, inner] = name.split('.');
    const content = first === 'gateway' ? 'name: east, gateways: [{ name: west }]' : `${inner ?? 'port'}: 1`;
    const [problem, ...others] = problemsOf(`${first} { ${content} }`);
    assert.ok(problem?.includes(`"${name}" is not supported by this version: remove it, and `), problem);
    assert.deepEqual(others, []);
  }
});

test('`gateway: false` means no gateway', () => {
  assert.deepEqual(load('gateway: false').advice, []);
});

test('a gateway with a name causes no error about a missing cluster name', () => {
  const text = 'server_name: n1\njetstream: true\ncluster { port: 6222 }\ngateway { name: east }';
  assert.equal(load(text).options.cluster?.name, 'east');
  assert.match(load(text).advice.join('\n'), /^[^\n]*gateway: only its name is used[^\n]*$/);
  assert.deepEqual(problemsOf('cluster { name: west, port: 6222 }\ngateway { name: east }'), [
    '2:1: cluster name conflicts between cluster and gateway definitions',
  ]);
});

test('a gateway may list its own cluster or its own listener, but no other', () => {
  const listing = (remote: string): string => `gateway { name: east, port: 7222, gateways: [{ ${remote} }] }`;
  for (const own of ['name: east, urls: ["nats://e1:7222"]', 'name: c1, url: "nats://127.0.0.1:7222"']) {
    assert.deepEqual(load(listing(own)).warnings, []);
  }
  for (const url of ['nats://w1:7222', 'nats://127.0.0.1:7223']) {
    assert.match(problemsOf(listing(`name: west, url: "${url}"`)).join(), /not supported.*the servers of "west"/);
  }
});

test('accounts may be a list of names', () => {
  assert.deepEqual(load('accounts: [A, B]').options.security, load('accounts { A {}, B {} }').options.security);
});

test('the names of options in the manual of the reference server work', () => {
  const { log } = load(
    'logfile_size_limit: 1GB\nlogfile_max_num: 10\nno_sublist_cache: true\ntrace_headers: true',
  ).options;
  assert.deepEqual([log.sizeLimitBytes, log.maxFiles, log.trace, log.traceHeaders], [2 ** 30, 10, true, true]);
  for (const block of ['authorization { X }', 'leafnodes { port: 7422, authorization { X } }']) {
    assert.deepEqual(load(block.replace('X', 'proxy_required: false')).warnings, []);
    assert.match(problemsOf(block.replace('X', 'proxy_required: true')).join(), /is not supported/);
  }
});

test('options without an effect here are accepted', () => {
  const { warnings } = load('prof_port: 6060\ndisable_sublist_cache: true');
  assert.deepEqual(warnings, []);
});

test("an unknown feature flag is named in a warning, and the reference server's flags are not", () => {
  const { options, warnings } = load('feature_flags { hold-apply-level: true }');
  assert.equal(options.featureFlags.hold_apply_level, undefined);
  assert.match(warnings.join(), /1:17: feature_flags: unknown flag "hold-apply-level" .*hold_apply_level/);
  const theirs = 'feature_flags { js_api_reply_v2: true, js_raft_delete_range: false, js_snapshot_sources: true }';
  assert.deepEqual(load(theirs).warnings, []);
});

test('feature flags are booleans, whose names may have any case', () => {
  assert.equal(load('feature_flags { HOLD_APPLY_LEVEL: true }').options.featureFlags.hold_apply_level, true);
  const flags = (text: string) => load(text).options.featureFlags.js_ack_fc_v2;
  assert.equal(flags(''), false);
  assert.equal(flags('feature_flags { js_ack_fc_v2: true, other: false }'), true);
  assert.equal(flags('feature_flags { JS_ACK_FC_V2: true }'), true);
  assert.deepEqual(problemsOf('feature_flags: true'), ['1:1: feature_flags: expected a map, got a boolean']);
  assert.deepEqual(problemsOf('feature_flags { js_ack_fc_v2: "yes" }'), [
    '1:17: feature_flags.js_ack_fc_v2: expected a boolean, got a string',
  ]);
});

test('listen takes a port, :port and host:port', () => {
  const listener = (text: string) => {
    const { host, port } = load(`listen: ${text}`).options;
    return [host, port];
  };
  assert.deepEqual(listener('4300'), ['0.0.0.0', 4300]);
  assert.deepEqual(listener('":4300"'), ['0.0.0.0', 4300]);
  assert.deepEqual(listener('"[::1]:-1"'), ['::1', -1]);
  assert.deepEqual(problemsOf('listen: "abc"'), ['1:1: listen: could not parse address "abc"']);
  assert.match(problemsOf('port: 70000')[0]!, /out of range/);
});

const CROSS_CHECKS: readonly (readonly [text: string, problem: RegExp])[] = [
  ['server_name: "a b"', /^1:1: server name cannot contain spaces/],
  ['cluster { name: "a b" }', /^1:11: cluster name cannot contain spaces/],
  ['cluster { routes: [nats://a:1] }', /^1:1: solicited routes require cluster capabilities/],
  ['cluster { port: 1, routes: ["foo"] }', /^1:29: error parsing route url "foo"/],
  [
    'cluster { port: 1, routes: ["http://u:p@ss/@h:1"] }',
    /^1:29: error parsing route url "http:\/\/\[REDACTED\]@h:1"$/,
  ],
  ['lame_duck_duration: "1s"', /^1:1: invalid lame_duck_duration of 1s, minimum is 30 seconds/],
  ['lame_duck_grace_period: "3m"', /^1:1: lame duck grace period \(3m0s\) should be strictly lower/],
  ['max_payload: 2KB\nmax_pending: 1KB', /^1:1: max_payload \(2048\) cannot be higher than max_pending/],
  ['store_dir: "a"\njetstream { store_dir: "b" }', /^2:1: Duplicate 'store_dir' configuration/],
  ['jetstream: 5', /^1:1: jetstream: expected a map, a boolean/],
  ['jetstream { domain: "a.b" }', /^1:13: jetstream.domain: invalid domain name/],
  ['server_metadata { size: 8M }', /^1:19: server_metadata.size: expected a string, got an integer/],
  ['cluster { authorization { user: a } }', /both "user" and "password"/],
];
for (const [text, problem] of CROSS_CHECKS) {
  test(`refused: ${JSON.stringify(text)}`, () => {
    assert.match(problemsOf(text)[0]!, problem);
  });
}

test('JetStream in a cluster needs a server name and a cluster name', () => {
  assert.deepEqual(problemsOf('jetstream: true\ncluster { port: 6222 }'), [
    '2:1: jetstream cluster requires `server_name` to be set',
    '2:1: jetstream cluster requires `cluster.name` to be set',
  ]);
});

test('a cluster needs neither JetStream nor routes, and without JetStream no names', () => {
  assert.equal(load('cluster { port: 6222 }').options.cluster?.port, 6222);
  assert.equal(load('cluster { port: 6222, routes: ["nats://h:1"] }').options.cluster?.routes.length, 1);
  const seed = load('jetstream: true\nserver_name: n1\ncluster { name: c, port: 6222 }').options;
  assert.deepEqual([seed.cluster?.routes, seed.jetStream !== undefined], [[], true]);
});

test('a cluster ping interval above 30 s is lowered, with a warning', () => {
  const { options, warnings } = load(`${CLUSTER} ping_interval: "1m" }`);
  assert.equal(options.cluster?.pingIntervalMs, 30_000);
  assert.equal(warnings.length, 1);
});

test('console levels above view need users that log in', () => {
  const offered = (text: string) => load(`http: 8222\n${text}`).options.monitoring?.console;
  assert.deepEqual(offered('console: false'), { enabled: false, messages: false, actions: false });
  assert.deepEqual(offered('console: true'), { enabled: true, messages: false, actions: false });
  const users = 'authorization { user: a, password: b }';
  assert.deepEqual(offered(`console: messages\n${users}`), { enabled: true, messages: true, actions: false });
  assert.deepEqual(offered(`console: Actions\n${users}`), { enabled: true, messages: true, actions: true });
  assert.match(problemsOf('http: 8222\nconsole: actions')[0]!, /^2:1: console: "actions" needs users to log in/);
  assert.match(problemsOf('console: all')[0]!, /expected one of off, view, messages, actions, got "all"/);
});

test('a CONNECT may have 64 KiB with an operator or a callout, unless the file has a limit of its own', () => {
  const limit = (text: string): number => load(text).options.maxConnectLineBytes;
  const operator = `trusted_keys: ${createOperator().getPublicKey()}\n`;
  const callout = `authorization { users: [{ user: a, password: a }]
    auth_callout { issuer: ${createAccount().getPublicKey()}, auth_users: [a] } }\n`;
  assert.deepEqual(['port: 1', 'max_control_line: 8192', 'max_connect_line: 9000'].map(limit), [4096, 8192, 9000]);
  for (const logins of [operator, callout]) {
    const more = ['', 'max_control_line: 1024', 'max_control_line: 100000', 'max_connect_line: 5000'];
    assert.deepEqual(
      more.map((line) => limit(logins + line)),
      [65_536, 1024, 100_000, 5000],
    );
  }
});

test('options of nats-server 2.15.4 that are missing here are refused by name', () => {
  const sharing = (exported: string, imported = '', more = ''): string =>
    `accounts { A { exports: [{ stream: "${exported}" }] }
      B { imports: [${imported && `{ stream: { account: A, subject: "${imported}" }${more} }`}] } }`;
  const refusals = {
    'allowed_algorithms: [ed25519]': '"allowed_algorithms"',
    'tls { verify: optional }': '"tls.verify: optional"',
    'mappings { "a.{{account-hash()}}": b }': '"{{account-hash()}}"',
    'mappings { a: "b.{{account-hash()}}" }': '"{{account-hash()}}"',
    [sharing('a.{{Account-Hash()}}')]: '"{{Account-Hash()}}"',
    [sharing('>', 'a.{{account-hash-import()}}')]: '"{{account-hash-import()}}"',
    [sharing('>', 'a', ', prefix: "{{account-hash()}}"')]: '"{{account-hash()}}"',
    'leafnodes { remotes: [{ url: "leaf://h", deny_imports: "a.{{account-hash-leaf-remote()}}" }] }':
      '"{{account-hash-leaf-remote()}}"',
  };
  for (const [text, named] of Object.entries(refusals))
    assert.ok(problemsOf(text).join().includes(`${named} is not supported by this version`), text);
  assert.deepEqual(load('gateway { name: c, ping_interval: "5s", ping_max: 3 }').warnings, []);
});
