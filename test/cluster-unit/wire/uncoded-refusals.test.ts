/** Tests that refusals keep their meaning between this version and 0.11.0, which sends and reads only their texts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterIdentity, INVITATION } from '../../../src/cluster/cluster-identity.ts';
import { decodeReply, encodeReply } from '../../../src/cluster/wire/call-frames.ts';
import { encode, millrace } from '../../../src/cluster/wire/coding.ts';
import { decodeFailure, encodeFailure } from '../../../src/cluster/wire/link-frames.ts';
import { uncodedFailure } from '../../../src/cluster/wire/uncoded-refusals.ts';
import { belowLevel } from '../../../src/cluster/wire/versions.ts';
import { describe } from '../link-harness.ts';

test('the text of a refusal about identities says the same as its code', () => {
  const identity = new ClusterIdentity({ own: () => 'B', awaitsRoutes: () => false, connected: () => [] });
  identity.setRefounding({ nextId: undefined, formerIds: ['A'], survivors: [] });
  const refusals = [identity.refusal('A', 'route')!, identity.refusal('C', 'route')!, INVITATION];
  for (const heard of [refusals, refusals.map(({ message }) => uncodedFailure(message))]) {
    const facts = heard.map(({ code, clusterId }) => `${code} ${clusterId}`);
    assert.deepEqual(facts, ['leftBehind A', 'anotherCluster ', 'invitation ']);
  }
});

test('version 0.11.0 takes a refusal for its level as one for its age', () => {
  const refusal = belowLevel({ ...describe('n2', ''), version: '0.11.0', applyLevel: 9 }, 10);
  const { code, level, isTooOld } = decodeFailure(encodeFailure(refusal))!;
  assert.deepEqual([code, level, isTooOld], ['belowLevel', 10, true]);
  assert.match(refusal.message, /advertise/);
  const words = 'which is too old for this cluster: stop all nodes, and then start them all with the newer version';
  assert.ok(refusal.message.includes(words));
});

test('a node that does not speak this protocol, and sends no code, is too old', () => {
  const { code, message } = uncodedFailure('n1 runs version 0.12.0, whose protocol 4 is not spoken here');
  assert.equal(code, 'tooOld');
  assert.match(message, /stop all nodes/);
});

test('a node that refuses the password without a code may run 0.11.0, and is expected to call', () => {
  const { code, awaitsCall, message } = uncodedFailure("the cluster's user or password is wrong");
  assert.deepEqual([code, awaitsCall], ['misconfigured', true]);
  assert.match(message, /add this node to its routes/);
});

test('a refusal with a code of a later version decides nothing, whatever its text says', () => {
  const later = encode(millrace.Refusal, { code: 99 as never, message: INVITATION.message });
  assert.equal(decodeFailure(later)?.code, 'other');
});

test('a call that another rescue prevents is recognised by its code, or by the text of 0.11.0', () => {
  const outcomeOf = (outcome: 'claimed' | 'refused', reason: string): string | undefined =>
    decodeReply(encodeReply({ id: 1, outcome, reason }, 'rescue'), () => 'rescue')?.outcome;
  assert.equal(outcomeOf('claimed', 'in other words'), 'claimed');
  assert.equal(outcomeOf('refused', 'another rescue is running'), 'claimed');
  assert.equal(outcomeOf('refused', 'in other words'), 'refused');
});
