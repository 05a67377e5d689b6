import assert from 'node:assert/strict';
import { test } from 'node:test';
import { place, type Candidate, type Placement, type PlacementRequest } from '../../src/cluster/catalogue/placement.ts';
import { GRADES } from '../../src/raft/index.ts';
import { nodeId } from './link-harness.ts';

const GIB = 1024 ** 3;

function candidate(name: string, facts: Partial<Candidate> = {}): Candidate {
  const base = { online: true, jetstream: true, tags: [], held: 0, replicated: 0, led: 0, availableBytes: GIB };
  return { node: nodeId(name), ...base, ...facts };
}

const request = (wish: Partial<PlacementRequest> = {}): PlacementRequest => ({
  replicas: 1,
  tags: [],
  maxBytes: 0,
  keep: [],
  without: [],
  ...wish,
});

function members(placement: Placement): readonly string[] {
  assert.ok(placement.kind === 'placed', placement.kind === 'noPeers' ? placement.reason : '');
  return placement.members;
}

function refusal(placement: Placement): string {
  assert.ok(placement.kind === 'noPeers');
  return placement.reason.replace('no suitable peers for placement', '');
}

test('a single replica is placed on the node with the most free space, or if equal, on the one with the fewest streams', () => {
  const roomy = [candidate('n1', { availableBytes: GIB }), candidate('n2', { availableBytes: 3 * GIB, held: 9 })];
  assert.deepEqual(members(place(request(), roomy)), ['n2']);
  const alike = [candidate('n1', { held: 2 }), candidate('n2', { held: 1, availableBytes: GIB * 0.999 })];
  assert.deepEqual(members(place(request(), alike)), ['n2']);
});

test('an almost full node comes after those that recover or are slow, and before one whose disk has stalled', () => {
  const nodes = [
    candidate('n1', { availableBytes: GIB / 10 }),
    candidate('n2', { grade: GRADES.diskStalled }),
    candidate('n3', { grade: GRADES.diskSlow, replicated: 5 }),
    candidate('n4', { grade: GRADES.recovering, replicated: 5 }),
  ];
  const chosen = [1, 2, 3].map((replicas) => members(place(request({ replicas }), nodes)).join(' '));
  assert.deepEqual(chosen, ['n4', 'n3 n4', 'n1 n3 n4']);
});

test('a small disk is not almost full because another is far larger', () => {
  const disk = (free: number, size: number) => ({ availableBytes: free * GIB, limitBytes: size * GIB });
  const small = [
    candidate('n1', disk(5, 100)),
    candidate('n2', { ...disk(100, 100), replicated: 1 }),
    candidate('n3', { ...disk(100, 100), replicated: 1 }),
  ];
  for (const burden of [{ replicated: 50 }, { grade: GRADES.diskSlow }]) {
    const large = candidate('n4', { ...disk(1000, 1000), ...burden });
    assert.deepEqual(members(place(request({ replicas: 2 }), [...small, large])), ['n2', 'n3']);
  }
});

test('several replicas are placed on the nodes with the fewest replicated streams', () => {
  const nodes = ['n1', 'n2', 'n3', 'n4'].map((name, i) => candidate(name, { replicated: 4 - i }));
  assert.deepEqual(members(place(request({ replicas: 3 }), nodes)), ['n2', 'n3', 'n4']);
  const rules = { uniqueTag: '', maxReplicated: 3 };
  assert.deepEqual(members(place(request({ replicas: 3 }), nodes.slice(1), { ...rules, maxReplicated: 4 })).length, 3);
  assert.equal(refusal(place(request({ replicas: 3 }), nodes.slice(0, 3), rules)), ', miscellaneous issue');
});

test('existing replicas that are still suitable are kept, in the given order', () => {
  const nodes = ['n1', 'n2', 'n3', 'n4'].map((name) => candidate(name, { tags: name === 'n3' ? [] : ['ssd'] }));
  const keep = ['n4', 'n3', 'n2'].map(nodeId);
  assert.deepEqual(members(place(request({ replicas: 1, keep }), nodes)), ['n4']);
  assert.deepEqual(members(place(request({ replicas: 3, keep, tags: ['ssd'] }), nodes)), ['n1', 'n2', 'n4']);
  const without = [nodeId('n4')];
  assert.deepEqual(members(place(request({ replicas: 3, keep, without }), nodes)), ['n1', 'n2', 'n3']);
});

test('replicas are placed on nodes with different values of the unique tag, unless one value is requested', () => {
  const rules = { uniqueTag: 'az:', maxReplicated: 0 };
  const nodes = [
    candidate('n1', { tags: ['az:1'] }),
    candidate('n2', { tags: ['az:1'] }),
    candidate('n3', { tags: ['az:2'] }),
    candidate('n4', { tags: ['AZ:3'] }),
  ];
  assert.deepEqual(members(place(request({ replicas: 3 }), nodes, rules)), ['n1', 'n3', 'n4']);
  assert.deepEqual(members(place(request({ replicas: 2, tags: ['az:1'] }), nodes, rules)), ['n1', 'n2']);
  assert.equal(refusal(place(request({ replicas: 3 }), nodes.slice(0, 3), rules)), ', server tag not unique');
});

test('a refused placement lists why nodes were excluded, for each node the first reason', () => {
  const nodes = [
    candidate('n1', { online: false }),
    candidate('n2', { tags: ['!jetstream'] }),
    candidate('n3', { jetstream: false }),
    candidate('n4', { availableBytes: 10 }),
  ];
  assert.equal(
    refusal(place(request({ maxBytes: 100, replicas: 3 }), nodes)),
    ', peer offline, exclude tag set, insufficient storage, jetstream not enabled in cluster',
  );
  const tagged = [candidate('n1', { tags: ['ssd'] }), candidate('n2')];
  assert.equal(
    refusal(place(request({ tags: ['!ssd', 'fast'] }), tagged)),
    ", tags not matched ['fast'], tags excluded ['ssd']",
  );
});

test('offline nodes get replicas only in a group that has a majority without them', () => {
  const nodes = [candidate('n1'), candidate('n2'), candidate('n3', { online: false })];
  assert.deepEqual(members(place(request({ replicas: 3 }), nodes)), ['n1', 'n2', 'n3']);
  assert.equal(
    refusal(place(request({ replicas: 3 }), [...nodes.slice(1), candidate('n4', { online: false })])),
    ', peer offline',
  );
});
