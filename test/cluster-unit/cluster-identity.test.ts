import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterIdentity } from '../../src/cluster/cluster-identity.ts';

/** A node whose own cluster has the identity `own`, with links to nodes of the clusters `connected`. */
function node({ own = '', hasRoutes = true }: { readonly own?: string; readonly hasRoutes?: boolean } = {}) {
  const connected: string[] = [];
  return {
    identity: new ClusterIdentity({ own: () => own, awaitsRoutes: () => hasRoutes, connected: () => connected }),
    connected,
  };
}

test('a member accepts nodes of its own cluster and nodes without one, but none of another cluster', () => {
  const { identity } = node({ own: 'A' });
  for (const approach of ['route', 'link', 'called', 'memory'] as const) {
    assert.equal(identity.refusal('A', approach), undefined, approach);
    assert.match(identity.refusal('B', approach)!.message, /another cluster/, approach);
  }
  assert.equal(identity.refusal('', 'route'), undefined);
});

test('a new node joins the cluster to which its own routes lead, even if another cluster contacts it first', () => {
  const { identity, connected } = node();
  for (const approach of ['memory', 'route', 'link'] as const) {
    assert.match(identity.refusal('B', approach)!.message, /its own routes/, approach);
  }
  assert.equal(identity.refusal('A', 'called'), undefined);
  assert.equal(identity.refusal('A', 'link'), undefined);
  connected.push('A');
  assert.match(identity.refusal('B', 'called')!.message, /another cluster/);
});

test('a new node without routes joins the first cluster whose routes name it, but not one that only remembers its address', () => {
  const { identity } = node({ hasRoutes: false });
  assert.notEqual(identity.refusal('B', 'memory'), undefined);
  assert.notEqual(identity.refusal('B', 'link'), undefined);
  assert.equal(identity.refusal('A', 'route'), undefined);
  assert.equal(identity.refusal('A', 'link'), undefined);
});

test('a node without stored data follows its cluster if that is created again', () => {
  const { identity, connected } = node();
  assert.equal(identity.refusal('A', 'called'), undefined);
  connected.push('A');
  assert.notEqual(identity.refusal('B', 'called'), undefined);
  connected.pop();
  assert.equal(identity.refusal('B', 'called'), undefined);
  assert.equal(identity.refusal('B', 'link'), undefined);
});
