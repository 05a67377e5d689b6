import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import type { Membership } from '../../src/storage/format/membership.ts';
import { GroupMembers } from '../../src/raft/group/group-members.ts';
import type { NodeView } from '../../src/raft/group/node-view.ts';

const nodes = (...names: string[]): NodeId[] => names as NodeId[];

function groupOf(voters: readonly NodeId[], others: readonly NodeId[]): GroupMembers {
  const membership = { voters, outgoing: [], learners: [], learnersNext: [] } as unknown as Membership;
  const node = { node: 'n1', isAlive: (other: NodeId) => other !== 'n2' && other !== 'n3' } as unknown as NodeView;
  return new GroupMembers(node, () => membership, others);
}

test('before its first leader, a group also needs a majority that includes nodes which may be members', () => {
  const group = groupOf(nodes('n1', 'n3', 'n4'), nodes('n2', 'n3', 'n4'));
  assert.deepEqual(group.voterSets, [nodes('n1', 'n3', 'n4'), nodes('n1', 'n3', 'n4', 'n2')]);
  assert.equal(group.reachesMajority, false);
});

test('a group stops counting a possible member once it is known not to belong to the group', () => {
  const group = groupOf(nodes('n1', 'n3', 'n4'), nodes('n2', 'n3', 'n4'));
  group.reviseOthers(nodes('n3', 'n4'));
  assert.deepEqual(group.voterSets, [nodes('n1', 'n3', 'n4'), nodes('n1', 'n3', 'n4')]);
  assert.equal(group.reachesMajority, true);
});

test('after its first leader, a group takes its members only from its log', () => {
  const group = groupOf(nodes('n1', 'n4'), nodes('n2'));
  group.refresh(true);
  group.reviseOthers(nodes('n2'));
  assert.deepEqual(group.voterSets, [nodes('n1', 'n4')]);
});
