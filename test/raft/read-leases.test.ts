/** Tests the rules by which a leader grants read leases, and by which they delay its commits and its successor. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import type { ReadLease } from '../../src/raft/index.ts';
import { FIRST_LEASE_BAR_MS, LEASE_GRANT_MS } from '../../src/raft/time-limits.ts';
import { CoreCluster } from './core-cluster.ts';
import { ELECTION_TIMEOUT_MIN_MS } from './core-node.ts';

/** Returns a group led by n1 that has committed `a`. */
function group(options: { readonly nodes: number; readonly voters?: number } = { nodes: 3 }): CoreCluster {
  const cluster = new CoreCluster(options);
  cluster.elect('n1');
  commit(cluster, 'a');
  return cluster;
}

function commit(cluster: CoreCluster, value: string): void {
  cluster.propose('n1', value);
  cluster.run();
}

/** Asks n1 for a lease, and gives it to the follower. */
function ask(cluster: CoreCluster, follower: string): ReadLease | undefined {
  cluster.step('n1', { kind: 'followerReads', node: follower as NodeId, wantsLease: true });
  const lease = cluster.core('n1').leaseOf(follower as NodeId, cluster.now);
  if (lease !== undefined) cluster.step(follower, { kind: 'leaseGranted', lease, askedAt: cluster.now });
  return lease;
}

function holds(cluster: CoreCluster, follower: string): boolean {
  return cluster.core(follower).leasedIndex(cluster.now) !== undefined;
}

function beatFor(cluster: CoreCluster, durationMs: number): void {
  for (const endMs = cluster.now + durationMs; cluster.now < endMs;) cluster.heartbeat('n1');
}

/**
 * Commits entries for a second, each of which n3 stores `lateMs` after the majority. Returns whether it kept its lease.
 */
function keepsLease(cluster: CoreCluster, { majorityMs, lateMs }: Record<'majorityMs' | 'lateMs', number>): boolean {
  for (const endMs = cluster.now + 1000; cluster.now < endMs;) {
    cluster.step('n1', { kind: 'heartbeatTimeout' });
    cluster.run();
    if (ask(cluster, 'n3') === undefined) return false;
    cluster.slowDisks.add('n3');
    cluster.propose('n1', 'x');
    cluster.advance(majorityMs);
    cluster.run();
    cluster.advance(lateMs);
    cluster.slowDisks.clear();
    cluster.run();
  }
  return true;
}

test('a commit waits for the holder of a lease, and for no other follower', () => {
  const cluster = group();
  assert.ok(ask(cluster, 'n3'));
  cluster.isolate('n2');
  commit(cluster, 'b');
  assert.deepEqual(cluster.applied('n1'), ['a', 'b']);
  cluster.isolate('n3');
  commit(cluster, 'c');
  cluster.heartbeat('n1');
  assert.deepEqual(cluster.applied('n1'), ['a', 'b']);
  cluster.heal();
  cluster.heartbeat('n1');
  assert.deepEqual(cluster.applied('n1'), ['a', 'b', 'c']);
});

test('a holder does not replace a majority', () => {
  const cluster = group({ nodes: 5 });
  assert.ok(ask(cluster, 'n2'));
  cluster.isolate('n1', 'n2');
  commit(cluster, 'b');
  assert.deepEqual(cluster.applied('n1'), ['a']);
});

test('a lease ends a fifth before its grant, and the commit continues when that ends', () => {
  const cluster = group();
  assert.equal(ask(cluster, 'n3')?.durationMs, 0.8 * LEASE_GRANT_MS);
  cluster.isolate('n3');
  commit(cluster, 'b');
  cluster.advance(LEASE_GRANT_MS - 1);
  cluster.step('n1', { kind: 'holdTimeout' });
  assert.deepEqual([holds(cluster, 'n3'), cluster.applied('n1')], [false, ['a']]);
  cluster.advance(1);
  cluster.step('n1', { kind: 'holdTimeout' });
  assert.deepEqual(cluster.applied('n1'), ['a', 'b']);
});

test("a lease lies within the leader's own, and counts from its question", () => {
  const cluster = group();
  cluster.advance(0.8 * ELECTION_TIMEOUT_MIN_MS - 30);
  const lease = ask(cluster, 'n3')!;
  assert.equal(lease.durationMs, 30);
  cluster.step('n2', { kind: 'leaseGranted', lease, askedAt: cluster.now - 30 });
  assert.deepEqual([holds(cluster, 'n2'), holds(cluster, 'n3')], [false, true]);
  cluster.advance(30);
  assert.equal(ask(cluster, 'n3'), undefined);
});

test('neither a follower that lacks a committed entry nor a learner gets a lease', () => {
  const cluster = group({ nodes: 4, voters: 3 });
  cluster.changeMembership('n1', ['n1', 'n2', 'n3'], ['n4']);
  cluster.run();
  cluster.isolate('n3');
  commit(cluster, 'b');
  assert.deepEqual(
    ['n2', 'n3', 'n4'].map((node) => ask(cluster, node) !== undefined),
    [true, false, false],
  );
});

test('the leader of an idle group grants a lease only to a follower that asks twice in a short time', () => {
  const cluster = group();
  cluster.heartbeat('n1');
  for (let context = 1; context <= 3; context++) {
    cluster.step('n1', { kind: 'hibernate' });
    cluster.run();
    assert.ok(cluster.core('n1').hibernating);
    cluster.advance(LEASE_GRANT_MS);
    cluster.step('n1', { kind: 'readIndex', context });
    cluster.run();
    assert.equal(ask(cluster, 'n3'), undefined);
  }
  cluster.advance(1);
  assert.ok(ask(cluster, 'n3'));
});

test('a holder whose disk has stalled can not renew its lease', () => {
  const cluster = group();
  assert.ok(ask(cluster, 'n3'));
  cluster.slowDisks.add('n3');
  commit(cluster, 'b');
  for (const endMs = cluster.now + LEASE_GRANT_MS; cluster.now < endMs;) {
    ask(cluster, 'n3');
    cluster.heartbeat('n1');
  }
  assert.deepEqual([holds(cluster, 'n3'), cluster.applied('n1')], [false, ['a', 'b']]);
});

test('a holder may be a millisecond later than the majority, or take twice as long', () => {
  assert.ok(keepsLease(group(), { majorityMs: 0.5, lateMs: 1 }));
  assert.ok(keepsLease(group(), { majorityMs: 10, lateMs: 10 }));
});

test('a holder that stays slower is barred from leases, and for longer after a relapse', () => {
  const cluster = group();
  const slow = { majorityMs: 1, lateMs: 4 };
  for (const barMs of [FIRST_LEASE_BAR_MS, 2 * FIRST_LEASE_BAR_MS]) {
    assert.ok(!keepsLease(cluster, slow));
    beatFor(cluster, barMs - 2 * LEASE_GRANT_MS);
    assert.equal(ask(cluster, 'n3'), undefined);
    beatFor(cluster, 2 * LEASE_GRANT_MS);
    assert.ok(ask(cluster, 'n3'));
  }
});

test('a leader that resigns names no successor, and gives no vote, until its grants have ended', () => {
  const cluster = group();
  cluster.isolate('n2');
  beatFor(cluster, ELECTION_TIMEOUT_MIN_MS);
  assert.ok(ask(cluster, 'n3'));
  cluster.isolate('n3');
  cluster.step('n1', { kind: 'resign', to: 'n2' as NodeId });
  for (const node of ['n2', 'n1']) {
    cluster.step(node, { kind: 'electionTimeout' });
    cluster.run();
  }
  assert.deepEqual([holds(cluster, 'n3'), cluster.leaders], [true, []]);
  cluster.advance(LEASE_GRANT_MS);
  cluster.step('n2', { kind: 'electionTimeout' });
  cluster.run();
  assert.deepEqual([holds(cluster, 'n3'), cluster.leaders], [false, ['n2']]);
});

test('a leader hands over only after its grants, and grants nothing meanwhile', () => {
  const cluster = group();
  assert.ok(ask(cluster, 'n3'));
  cluster.transfer('n1', 'n2');
  cluster.run();
  assert.deepEqual(cluster.leaders, ['n1']);
  beatFor(cluster, LEASE_GRANT_MS);
  cluster.transfer('n1', 'n2');
  assert.equal(ask(cluster, 'n3'), undefined);
  cluster.run();
  assert.deepEqual(cluster.leaders, ['n2']);
});

test('a change of members waits for the grants, which are not renewed meanwhile', () => {
  const cluster = group();
  assert.ok(ask(cluster, 'n3'));
  cluster.changeMembership('n1', ['n1']);
  cluster.heartbeat('n1');
  assert.equal(ask(cluster, 'n2'), undefined);
  assert.equal(cluster.core('n1').membership.voters.length, 3);
  beatFor(cluster, LEASE_GRANT_MS);
  assert.deepEqual(cluster.membershipOutcomes, ['completed']);
});

test('a lease ends with a repair, and one of another term counts for nothing', () => {
  const cluster = group();
  const lease = ask(cluster, 'n3')!;
  cluster.step('n3', { kind: 'repairNeeded' });
  assert.ok(!holds(cluster, 'n3'));
  cluster.isolate('n3');
  beatFor(cluster, LEASE_GRANT_MS);
  cluster.transfer('n1', 'n2');
  cluster.run();
  cluster.step('n1', { kind: 'leaseGranted', lease, askedAt: cluster.now });
  assert.ok(!holds(cluster, 'n1'));
});

test('a spare member that reads gets what was held back, and then every entry at once', () => {
  const cluster = group();
  cluster.proposeToHold('n1', 'b');
  cluster.run();
  assert.deepEqual(cluster.applied('n3'), ['a']);
  cluster.step('n1', { kind: 'followerReads', node: 'n3' as NodeId, wantsLease: false });
  cluster.run();
  assert.deepEqual(cluster.applied('n3'), ['a', 'b']);
  for (const value of ['c', 'd']) {
    cluster.proposeToHold('n1', value);
    cluster.run();
    assert.equal(cluster.applied('n3').at(-1), value);
  }
});
