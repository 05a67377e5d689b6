import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canonicalName } from '../../../src/server/tls/index.ts';

const SAME: readonly (readonly [string, string])[] = [
  ['CN=joe,O=Acme', 'O=Acme,CN=joe'],
  ['CN=joe,O=Acme', ' cn = joe , o=Acme '],
  ['CN=joe+UID=7,O=Acme', 'O=Acme,UID=7+CN=joe'],
  ['CN=Doe\\, Jim', 'CN=Doe\\2C Jim'],
  ['CN=J\\C3\\BCrgen', 'CN=Jürgen'],
  ['CN=a\\ ,O=b', 'O=b,CN=a\\20'],
  ['E=joe@acme.example', 'emailAddress=joe@acme.example'],
  ['CN=a=b', 'CN=a\\=b'],
];

const DIFFERENT: readonly (readonly [string, string])[] = [
  ['CN=joe,O=Acme', 'CN=joe'],
  ['CN=joe', 'CN=Joe'],
  ['CN=joe,OU=a,OU=b', 'CN=joe,OU=a'],
  ['CN=joe+UID=7', 'CN=joe,UID=7'],
  ['CN=Doe\\, O=Acme', 'CN=Doe,O=Acme'],
  ['CN=a', 'O=a'],
];

test('distinguished names are equal whatever the order of their parts and the blanks around them', () => {
  for (const [a, b] of SAME) assert.equal(canonicalName(a), canonicalName(b), `${a} and ${b}`);
  for (const [a, b] of DIFFERENT) assert.notEqual(canonicalName(a), canonicalName(b), `${a} and ${b}`);
});

test('a text without attributes is not a distinguished name', () => {
  for (const text of ['joe', 'joe@acme.example', 'CN=joe,Acme', '=joe']) assert.equal(canonicalName(text), undefined);
});
