/** Tests what two nodes say to each other about the cluster's secret, without a network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LinkFailure } from '../../src/cluster/link-failures.ts';
import { LinkLogin } from '../../src/cluster/transport/link-login.ts';
import { describe } from './link-harness.ts';

const SECRET = 'node:right';
const HELLO = {
  protocol: 4,
  oldestProtocol: 3,
  cluster: '',
  from: describe('n2', 'n2.local:6222'),
  to: 'n1',
  link: 0,
  session: 1,
};
const VISIT = { remoteHost: '::ffff:10.0.0.2', challenge: 'first' };
const N1 = describe('n1', 'n1.local:6222');

function newNode(secret = SECRET): LinkLogin {
  const login = new LinkLogin();
  login.setSecret(secret);
  return login;
}

test('a proof holds only for its secret, connection, caller and link', () => {
  const login = newNode();
  const call = newNode().call(HELLO);
  assert.throws(() => login.check(call.hello, VISIT), { code: 'challenge', challenge: 'first', proof: '' });
  const hello = call.prove('first');
  assert.notEqual(login.check(hello, VISIT), undefined);
  assert.equal(newNode('node:other').check(hello, VISIT), undefined);
  assert.equal(newNode('').check(hello, VISIT), undefined);
  assert.equal(login.check(hello, { ...VISIT, challenge: 'second' }), undefined);
  for (const change of [{ to: 'n3' }, { link: 1 }, { from: describe('n2', 'elsewhere:1') }, { challenge: 'other' }]) {
    assert.equal(login.check({ ...hello, ...change }, VISIT), undefined, JSON.stringify(change));
  }
});

test('a caller takes neither its own proof nor an earlier one for that of the called node', () => {
  const login = newNode();
  const [earlier, call] = [login.call(HELLO), login.call(HELLO)];
  const answerTo = (each: typeof call): string => newNode().check(each.prove('first'), VISIT)!(N1);
  assert.deepEqual(call.checked({ ...N1, proof: answerTo(call) }), N1);
  for (const proof of ['', call.prove('first').proof!, answerTo(earlier)]) {
    assert.ok(call.checked({ ...N1, proof }) instanceof LinkFailure);
  }
  assert.ok(call.checked({ ...N1, metaId: 'other', proof: answerTo(call) }) instanceof LinkFailure);
});

test('the secret itself is neither sent nor accepted, whatever protocol the caller claims', () => {
  const login = newNode();
  for (const protocol of [3, 4, 5]) {
    const hello = { ...HELLO, protocol, secret: SECRET };
    assert.equal(login.check(hello, VISIT), undefined);
    assert.equal(login.check({ ...hello, challenge: 'any', proof: SECRET }, VISIT), undefined);
    const call = login.call(HELLO);
    assert.ok(!JSON.stringify([call.hello, call.prove('first')]).includes(SECRET));
  }
});

test('a refusal without proof keeps only a code that stands in the way of a rescue', () => {
  const call = newNode().call(HELLO);
  const codes = ['misconfigured', 'tooOld', 'belowLevel', 'anotherCluster', 'invitation', 'leftBehind'] as const;
  const believed = codes.map((code) => call.believed(new LinkFailure('refused', { code })).code);
  assert.deepEqual(believed, ['misconfigured', 'tooOld', 'other', 'other', 'other', 'other']);
});
