/** The choice of the meta group's voters. In these tests the letter of a node's name is its zone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { nextVoters, type VoterChoice } from '../../src/cluster/meta/meta-voters.ts';

const nodes = (names: string): NodeId[] => names.split(' ').filter((name) => name !== '') as NodeId[];

/** Applies changes until there is none. The first voter leads. */
function settled(first: string, learners: string, changes: Partial<VoterChoice> = {}): string {
  let voters: readonly NodeId[] = nodes(first);
  const all = [...voters, ...nodes(learners)];
  const leader = voters[0]!;
  for (let step = 0; step < 20; step++) {
    const candidates = all.filter((node) => !voters.includes(node));
    const next = nextVoters({ leader, voters, candidates, isUp: () => true, zoneOf: (node) => node[0], ...changes });
    if (next === undefined) return voters.toSorted().join(' ');
    assert.ok(next.length <= 5 && next.includes(leader));
    voters = next;
  }
  assert.fail('the voters never settle');
}

test('without zones, the first five nodes vote', () => {
  const zoneOf = (): undefined => undefined;
  assert.equal(settled('a1', 'a2 a3 a4', { zoneOf }), 'a1 a2 a3 a4');
  assert.equal(settled('b2 a1', 'a2 a3 a4 b1', { zoneOf }), 'a1 a2 a3 a4 b2');
});

test('votes move until no zone has a majority', () => {
  assert.equal(settled('a1 a2 a3 b1 b2', 'b3 c1 c2 c3'), 'a1 a2 b1 b2 c1');
  assert.equal(settled('a3 a1 a2 a4 a5', 'b1 b2 c1 c2'), 'a1 a3 b1 b2 c1');
});

test('fewer nodes vote if only that survives the loss of a zone', () => {
  assert.equal(settled('a2 a1 a3 b1 c1', ''), 'a2 b1 c1');
  assert.equal(settled('a1 a2 b1 c1', ''), 'a1 b1 c1');
});

test('with fewer than three zones, five nodes vote', () => {
  assert.equal(settled('a1', 'a2 a3'), 'a1 a2 a3');
  assert.equal(settled('a1', 'a2 a3 a4 a5 b1 b2'), 'a1 a2 a3 b1 b2');
});

test('no vote is taken away while a voter is down', () => {
  assert.equal(settled('a1 a2 a3 b1 b2', 'c1', { isUp: (node) => node !== 'b2' }), 'a1 a2 a3 b1 b2');
});
