/** The options of operator mode. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAccount } from '@nats-io/nkeys';
import { planReload } from '../../src/config/index.ts';
import { TestOperator } from '../harness/operator.ts';
import { load, problemsOf } from './fixture.ts';

const operator = new TestOperator();
const trusting = await operator.config({});

test('without an operator, a resolver has no effect', () => {
  const { security } = load('resolver: MEMORY').options;
  assert.deepEqual(security, load('').options.security);
  assert.equal(load('resolver { type: full, dir: "/claims", interval: "2m" }').options.security.operator, undefined);
});

test('an operator is read with its keys, the system account and preloaded accounts', () => {
  const { security } = load(trusting).options;
  const system = operator.system.getPublicKey();
  assert.deepEqual(security.operator?.trustedKeys, [operator.key.getPublicKey()]);
  assert.equal(security.systemAccount, system);
  assert.deepEqual(
    security.operator.preload.map(({ account }) => account),
    [system],
  );
});

test('invalid resolver options are named', () => {
  const malformed =
    'error parsing account resolver, should be MEM or URL("url") or a map containing dir and type state=[FULL|CACHE])';
  const cases: readonly (readonly [config: string, problem: string])[] = [
    ['resolver: other', `1:1: ${malformed}`],
    ['resolver { type: other, dir: x }', `1:1: ${malformed}`],
    ['resolver { type: full }', '1:1: dir has no value and needs to point to a directory'],
    ['resolver { type: cache, dir: x, allow_delete: true }', '1:1: CACHE does not accept allow_delete'],
    ['resolver { type: full, dir: x, ttl: "1m" }', '1:1: FULL does not accept ttl'],
    ['resolver_preload { A: b }', '1:20: invalid account JWT'],
    ['operator: eyJabc', '1:1: error parsing operator JWT: expected 3 chunks'],
  ];
  for (const [config, problem] of cases) assert.deepEqual(problemsOf(config), [problem], config);
});

test('accounts and users in the file are refused together with an operator', () => {
  const beside = (lines: string): string => problemsOf(`${trusting}\n${lines}`).join();
  assert.match(beside('accounts { A { } }'), /operators do not allow Accounts to be configured directly/);
  assert.match(beside('authorization { users: [{ user: a }] }'), /operators do not allow users to be configured/);
  assert.match(beside('no_auth_user: a'), /no_auth_user not compatible with Trusted Operator/);
  assert.match(beside(`system_account: ${createAccount().getPublicKey()}`), /must be identical/);
  assert.match(problemsOf(trusting.replace('resolver: MEMORY', '')).join(), /require an account resolver/);
});

test('a reload applies changed claims, and does not log them', async () => {
  const account = createAccount();
  const more = `${trusting.slice(0, -1)}\n${account.getPublicKey()}: ${await operator.account('A', account)}\n}`;
  assert.deepEqual(planReload(load(trusting).options, load(more).options), {
    kind: 'apply',
    changes: [{ option: 'resolver_preload', value: undefined }],
  });
  const other = await new TestOperator().config({});
  const refused = JSON.stringify(planReload(load(trusting).options, load(other).options));
  assert.match(refused, /not supported for (SystemAccount|TrustedOperators)/);
  assert.doesNotMatch(refused, /eyJ/);
});

test('trusted_keys name operators without their claims', () => {
  const key = operator.key.getPublicKey();
  const trusted = load(`trusted_keys: [${key}]\naccounts_resolver: MEMORY`).options.security.operator;
  assert.deepEqual([trusted?.trustedKeys, trusted?.resolver], [[key], { kind: 'memory' }]);
  assert.deepEqual(load(`trusted: ${key}`).options.security.anonymous, { kind: 'nobody' });
  assert.match(problemsOf(`trusted: ${createAccount().getPublicKey()}`).join(), /valid public operator nkey/);
  assert.match(problemsOf(`${trusting}\ntrusted: ${key}`).join(), /can not be combined/);
});

test('without a resolver, accounts come from the account server of the operator', async () => {
  const [line = ''] = (await operator.config({}, { account_server_url: 'https://accounts.example/jwt/v1' })).split(
    '\n',
  );
  const url = 'https://accounts.example/jwt/v1/accounts/';
  assert.deepEqual(load(line).options.security.operator?.resolver, { kind: 'url', url });
});
