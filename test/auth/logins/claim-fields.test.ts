/** Every field of signed claims has a verdict, and each restriction holds or refuses the claims. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { CLAIM_FIELDS, type Fields, SCOPE, type Shape } from '../../../src/base/logins/claim-fields.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { readAccount } from '../../../src/auth/claims/index.ts';
import type { AuthenticationOutcome } from '../../../src/server/rights/connection-auth.ts';
import { Authenticators } from '../../../src/auth/login/index.ts';
import { DEFAULT_OPTIONS } from '../../../src/protocol/index.ts';
import { load, problemsOf } from '../../config/fixture.ts';
import { ManualRuntime } from '../../harness/manual-runtime.ts';
import { Keyring } from './keyring.ts';

const keyring = new Keyring();
after(() => {
  keyring.authority.remove();
});

/** Members beside `nats`, which base/logins/nats-jwt.ts reads. */
const ENVELOPE = ['aud', 'jti', 'iat', 'iss', 'name', 'sub', 'nats', 'exp', 'nbf'];
const LIMITS = { subs: -1, payload: -1, conn: -1, leaf: -1 };

function namesIn(shape: Shape): string[] {
  if (typeof shape === 'string') return [];
  if (!('fields' in shape)) return namesIn('list' in shape ? shape.list : shape.each);
  return Object.entries(shape.fields).flatMap(([name, field]) => [name, ...namesIn(field.shape)]);
}

const TABLES: readonly Fields[] = [...Object.values(CLAIM_FIELDS), SCOPE];
const JUDGED = new Set([...ENVELOPE, ...TABLES.flatMap((fields) => namesIn({ fields }))]);

test('every field that the official library can write into claims has a verdict', () => {
  const library = dirname(createRequire(import.meta.url).resolve('@nats-io/jwt'));
  // The types from there on describe the request that the server itself writes.
  const [types = ''] = readFileSync(join(library, 'types.d.ts'), 'utf8').split('export type AuthorizationRequest');
  const fields = Array.from(types.matchAll(/^ +"?([a-z_]+)"?\??:/gm), ([, name]) => name!);
  assert.ok(fields.length > 70);
  assert.deepEqual(
    fields.filter((name) => !JUDGED.has(name)),
    [],
  );
});

test('every field that the server reads from claims has a verdict', () => {
  const auth = join(import.meta.dirname, '..', '..', '..', 'src', 'auth');
  const sources = ['claims', 'login'].flatMap((folder) =>
    readdirSync(join(auth, folder)).map((file) => readFileSync(join(auth, folder, file), 'utf8')),
  );
  const fields = Array.from(sources.join('').matchAll(/[a-z]In\([\w.]+, '([a-z_]+)'/g), ([, name]) => name!);
  assert.ok(fields.length > 50);
  assert.deepEqual(
    fields.filter((name) => !JUDGED.has(name)),
    [],
  );
});

function operatorConfig(nats: object = {}, envelope: object = {}): string {
  const operator = keyring.key('operator');
  return `operator: ${operator.issue({ sub: operator.text, ...envelope, nats: { type: 'operator', version: 2, ...nats } })}\nresolver: MEMORY`;
}

function account(nats: object) {
  const operator = keyring.key('operator');
  return readAccount(
    operator.issue({ sub: keyring.key('APP').text, nats: { type: 'account', version: 2, limits: LIMITS, ...nats } }),
    [operator.text],
  );
}

function logIn(
  user: object,
  { ofAccount = {}, envelope = {}, signer = 'APP', config = operatorConfig(), runtime = new ManualRuntime() } = {},
) {
  const read = account(ofAccount);
  assert.ok(read.ok);
  const accounts = { current: () => read.account, lookup: () => Promise.resolve(read.account) };
  const authenticator = new Authenticators(load(config).options, { runtime, logger: silentLogger, accounts }).of(
    'client',
  );
  const nats = { type: 'user', version: 2, issuer_account: read.account.key, ...user };
  const jwt = keyring.key(signer).issue({ sub: keyring.key('key1').text, ...envelope, nats });
  const credentials = {
    ...DEFAULT_OPTIONS.credentials,
    jwt,
    sig: keyring.key('key1').sign('nonce').toString('base64url'),
  };
  let outcome: AuthenticationOutcome | undefined;
  const attempt = {
    options: { ...DEFAULT_OPTIONS, credentials },
    nonce: 'nonce',
    host: '127.0.0.1',
    connectionType: 'STANDARD',
  } as const;
  authenticator.authenticate(attempt, (decided) => (outcome = decided));
  return outcome!;
}

function whyRefused(outcome: AuthenticationOutcome): string {
  return outcome.kind === 'refused' ? outcome.why : 'accepted';
}

test('a user that needs a trusted proxy is refused with the reason, also if its scope says so', () => {
  assert.equal(whyRefused(logIn({ proxy_required: false })), 'accepted');
  assert.match(whyRefused(logIn({ proxy_required: true })), /^proxy_required: .*trusted proxy/);
  const scoped = (template: object) => ({
    signer: 'SIGNER',
    ofAccount: { signing_keys: [{ kind: 'user_scope', key: keyring.key('SIGNER').text, template }] },
  });
  assert.equal(whyRefused(logIn({}, scoped({}))), 'accepted');
  assert.match(whyRefused(logIn({}, scoped({ proxy_required: true }))), /^template.proxy_required/);
});

test('a restriction of the wrong type refuses the claims instead of being lifted', () => {
  assert.equal(whyRefused(logIn({ pub: { deny: 'secret' } })), 'pub.deny has the wrong type');
  assert.equal(
    whyRefused(logIn({ allowed_connection_types: 'WEBSOCKET' })),
    'allowed_connection_types has the wrong type',
  );
  assert.equal(whyRefused(logIn({}, { envelope: { exp: '1' } })), 'the client has no valid user JWT');
  assert.deepEqual(account({ revocations: { '*': '9999999999' } }), {
    ok: false,
    reason: 'revocations has the wrong type',
  });
  assert.deepEqual(account({ exports: [{ subject: 'a', token_req: 'yes' }] }), {
    ok: false,
    reason: 'exports.token_req has the wrong type',
  });
});

test('an account whose operator allows no wildcard exports can not have one', () => {
  const exports = [{ subject: 'a.*', type: 'stream' }];
  assert.equal(account({ exports, limits: { exports: 5, wildcards: true } }).ok, true);
  assert.equal(account({ exports, limits: { exports: 5 } }).ok, false);
});

test('an operator that has expired, or that asks for a later server, is refused; its users end with it', () => {
  assert.match(problemsOf(operatorConfig({}, { exp: 1 })).join(), /claim is expired/);
  assert.match(problemsOf(operatorConfig({ assert_server_version: '3.0.0' })).join(), /expects server version 3.0.0/);
  const exp = Math.floor(Date.now() / 1000) + 3600;
  const config = operatorConfig({ assert_server_version: '2.10.0' }, { exp });
  const runtime = new ManualRuntime();
  const outcome = logIn({}, { config, runtime });
  assert.equal(outcome.kind === 'accepted' && outcome.identity.expiry?.atMs, exp * 1000);
  runtime.advance(exp * 1000 - runtime.wallUs() / 1000);
  assert.equal(whyRefused(logIn({}, { config, runtime })), "the operator's JWT has expired");
});

test('an option that restricts something and can not be enforced refuses the configuration', () => {
  for (const config of [
    'authorization { proxy_required: true }',
    'authorization { users: [{ user: a, password: b, proxy_required: true }] }',
    'leafnodes { port: 1, authorization { proxy_required: true } }',
    'leafnodes { port: 1, authorization { users: [{ user: a, password: b, proxy_required: true }] } }',
    'proxies { trusted: [{ key: k }] }',
    'cluster { port: 1, permissions { import: a } }',
    'ocsp: true',
    'tls { ocsp_peer: true }',
    'tls { verify_cert_and_check_known_urls: true }',
  ]) {
    assert.match(problemsOf(config).join(), /is not supported/, config);
  }
});
