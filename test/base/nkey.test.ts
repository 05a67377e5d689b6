/** Compares our implementation of NKeys with the official library. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createUser, fromSeed } from '@nats-io/nkeys';
import {
  decodeNkey,
  decodeSignature,
  encodeNkey,
  isNkey,
  isSignedBy,
  readUserSeed,
} from '../../src/base/logins/nkey.ts';

const SEED = 'SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y';
const USER = 'UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK';
const ACCOUNT = 'AAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3QPZV';
/** Signature of "abc" by the user's key. */
const SIGNATURE = 'zEbWLTdU9BdUsntuosssJyuvp6Wh9gYr0GD0FOUMqurC2matOc70QkqQI26pB7fYBX40Q9xav8mYaWfuchOkBw';

test('a key is decoded and encoded without change, with the prefix of its kind', () => {
  const raw = decodeNkey('user', USER)!;
  assert.equal(encodeNkey('user', raw), USER);
  assert.equal(encodeNkey('account', raw), ACCOUNT);
  assert.equal(fromSeed(Buffer.from(SEED)).getPublicKey(), USER);
});

test("signing with a user's seed gives the official library's signature, and seeds with typing errors are refused", () => {
  const key = readUserSeed(SEED)!;
  assert.deepEqual([key.publicKey, key.sign('abc')], [USER, SIGNATURE]);
  assert.equal(isSignedBy({ kind: 'user', text: USER }, 'abc', decodeSignature(key.sign('abc'))!), true);
  for (const text of [USER, '', SEED.slice(1), `${SEED.slice(0, -1)}A`])
    assert.equal(readUserSeed(text), undefined, text);
});

test('a key with a changed letter, of another kind or in lower case is invalid', () => {
  for (let at = 0; at < USER.length; at++) {
    const other = USER[at] === 'A' ? 'B' : 'A';
    assert.equal(isNkey('user', USER.slice(0, at) + other + USER.slice(at + 1)), false, `letter ${at}`);
  }
  for (const text of [ACCOUNT, SEED, USER.toLowerCase(), `${USER}=`, `${USER}A`, '', USER.slice(1)]) {
    assert.equal(isNkey('user', text), false, text);
  }
});

test('signatures can be base64url or padded base64, and are valid for one key and text only', () => {
  const user = { kind: 'user', text: USER } as const;
  const signature = decodeSignature(SIGNATURE)!;
  assert.deepEqual(decodeSignature(signature.toString('base64')), signature);
  assert.equal(isSignedBy(user, 'abc', signature), true);
  assert.equal(isSignedBy(user, 'abd', signature), false);
  assert.equal(isSignedBy({ kind: 'user', text: createUser().getPublicKey() }, 'abc', signature), false);
  for (const text of ['', 'abc', `${SIGNATURE}=`, SIGNATURE.slice(1), ` ${SIGNATURE}`]) {
    assert.equal(decodeSignature(text), undefined, text);
  }
});
