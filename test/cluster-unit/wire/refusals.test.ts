/** Tests that a refusal means what its code says, and that its text decides nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterIdentity, INVITATION } from '../../../src/cluster/cluster-identity.ts';
import { decodeReply, encodeReply } from '../../../src/cluster/wire/call-frames.ts';
import { encode, millrace } from '../../../src/cluster/wire/coding.ts';
import { decodeFailure, encodeFailure } from '../../../src/cluster/wire/link-frames.ts';
import { belowLevel } from '../../../src/cluster/wire/versions.ts';
import { describe } from '../link-harness.ts';

test('a refusal about identities arrives with its code and the former identity', () => {
  const identity = new ClusterIdentity({ own: () => 'B', awaitsRoutes: () => false, connected: () => [] });
  identity.setRefounding({ nextId: undefined, formerIds: ['A'], survivors: [] });
  const refusals = [identity.refusal('A', 'route')!, identity.refusal('C', 'route')!, INVITATION];
  const facts = refusals.map((sent) => decodeFailure(encodeFailure(sent))!).map((at) => `${at.code} ${at.clusterId}`);
  assert.deepEqual(facts, ['leftBehind A', 'anotherCluster ', 'invitation ']);
});

test('a node that is refused for its level learns that it is too old', () => {
  const refusal = belowLevel({ ...describe('n2', ''), version: '0.12.0', applyLevel: 10 }, 11);
  const { code, level, isTooOld } = decodeFailure(encodeFailure(refusal))!;
  assert.deepEqual([code, level, isTooOld], ['belowLevel', 11, true]);
});

test('a refusal with a code of a later version decides nothing, whatever its text says', () => {
  const later = encode(millrace.Refusal, { code: 99 as never, message: INVITATION.message });
  assert.equal(decodeFailure(later)?.code, 'other');
});

test('a call that another rescue prevents is recognised by its code', () => {
  const outcomeOf = (outcome: 'claimed' | 'refused', reason: string): string | undefined =>
    decodeReply(encodeReply({ id: 1, outcome, reason }, 'rescue'), () => 'rescue')?.outcome;
  assert.equal(outcomeOf('claimed', 'in other words'), 'claimed');
  assert.equal(outcomeOf('refused', 'another rescue is running'), 'refused');
});
