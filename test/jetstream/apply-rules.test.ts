import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { newestRulesAreKnown } from '../../src/jetstream/apply-rules.ts';
import { APPLY_LEVEL } from '../../src/stream/index.ts';

const [n1, n2, n3, n4] = ['n1', 'n2', 'n3', 'n4'] as unknown as [NodeId, NodeId, NodeId, NodeId];
const upgraded = (node: NodeId) => ({ node, version: '2', applyLevel: APPLY_LEVEL });
const earlier = (node: NodeId) => ({ node, version: '1', applyLevel: 0 });
const unseen = (node: NodeId) => ({ node, version: '', applyLevel: 0 });

test('new rules apply only after the last member was upgraded', () => {
  assert.equal(newestRulesAreKnown([n1, n2, n3], [upgraded(n1), upgraded(n2), earlier(n3)]), false);
  assert.equal(newestRulesAreKnown([n1, n2, n3], [upgraded(n1), upgraded(n2), unseen(n3)]), false);
  assert.equal(newestRulesAreKnown([n1, n2, n3], [upgraded(n1), upgraded(n2), upgraded(n3)]), true);
});

test('new rules wait for older nodes that may become members, but not for removed nodes', () => {
  const members = [n1, n2, n3];
  assert.equal(newestRulesAreKnown(members, [...members.map(upgraded), earlier(n4)]), false);
  assert.equal(newestRulesAreKnown(members, [...members.map(upgraded), unseen(n4)]), true);
});

test('members of two versions keep using the rules that both know', () => {
  const nodes = [upgraded(n1), upgraded(n2), { node: n3, version: '1', applyLevel: 2 }];
  assert.equal(newestRulesAreKnown([n1, n2, n3], nodes, 2), true);
  assert.equal(newestRulesAreKnown([n1, n2, n3], nodes, 3), false);
});
