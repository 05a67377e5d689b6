/** Tests what two nodes say to each other about the cluster's secret, without a network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Runtime } from '../../src/base/runtime.ts';
import { LinkFailure } from '../../src/cluster/link-failures.ts';
import { REFUSAL_RECENT_MS } from '../../src/cluster/time-limits.ts';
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

function newNode(secret = SECRET) {
  const world = { nowMs: 0, linked: undefined as string | undefined };
  const login = new LinkLogin({ monotonicMs: () => world.nowMs } as Runtime, () => world.linked);
  login.setSecret(secret);
  return { login, world, sendsTo: (address: string) => login.call(address, HELLO).hello.secret === secret };
}

test('a proof holds only for its secret, connection, caller and link', () => {
  const { login } = newNode();
  const call = newNode().login.call(N1.address, HELLO);
  assert.throws(() => login.check(call.hello, VISIT), { code: 'challenge', challenge: 'first', proof: '' });
  const hello = call.prove('first');
  assert.notEqual(login.check(hello, VISIT), undefined);
  assert.equal(newNode('node:other').login.check(hello, VISIT), undefined);
  assert.equal(newNode('').login.check(hello, VISIT), undefined);
  assert.equal(login.check(hello, { ...VISIT, challenge: 'second' }), undefined);
  for (const change of [{ to: 'n3' }, { link: 1 }, { from: describe('n2', 'elsewhere:1') }, { challenge: 'other' }]) {
    assert.equal(login.check({ ...hello, ...change }, VISIT), undefined, JSON.stringify(change));
  }
});

test('a caller takes neither its own proof nor an earlier one for that of the called node', () => {
  const { login } = newNode();
  const [earlier, call] = [login.call(N1.address, HELLO), login.call(N1.address, HELLO)];
  const answerTo = (each: typeof call): string => newNode().login.check(each.prove('first'), VISIT)!(N1);
  assert.deepEqual(call.checked({ ...N1, proof: answerTo(call) }), N1);
  for (const proof of ['', call.prove('first').proof!, answerTo(earlier)]) {
    assert.ok(call.checked({ ...N1, proof }) instanceof LinkFailure);
  }
  assert.ok(call.checked({ ...N1, metaId: 'other', proof: answerTo(call) }) instanceof LinkFailure);
});

test('the secret goes only to a node of 0.11.0 that has just sent it, in either field, or is still linked', () => {
  for (const fields of [{ secret: SECRET }, { secret: '', optionalSecret: SECRET }]) {
    const { login, world, sendsTo } = newNode();
    const older = { ...HELLO, protocol: 3 };
    for (const secret of ['', 'node:wrong']) assert.equal(login.check({ ...older, secret }, VISIT), undefined);
    assert.notEqual(login.check({ ...HELLO, ...fields }, VISIT), undefined);
    assert.ok(!sendsTo('n2.local:6222'));

    assert.notEqual(login.check({ ...older, ...fields }, VISIT), undefined);
    assert.deepEqual(['n2.local:6222', '10.0.0.2:6222', '10.0.0.2:1', N1.address].map(sendsTo), [
      true,
      true,
      false,
      false,
    ]);
    world.nowMs += REFUSAL_RECENT_MS;
    world.linked = older.from.instance;
    assert.ok(sendsTo('n2.local:6222'));
    world.linked = undefined;
    assert.ok(!sendsTo('n2.local:6222'));

    login.check({ ...older, ...fields }, VISIT);
    login.check(newNode().login.call(N1.address, HELLO).prove('first'), VISIT);
    assert.ok(!sendsTo('n2.local:6222'), 'it has been upgraded');
  }
});
