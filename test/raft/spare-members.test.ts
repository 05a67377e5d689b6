/** Tests when a leader holds entries back from members that its commits don't need, and when it sends them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_LIMITS } from '../../src/raft/core/input.ts';
import { CoreCluster } from './core-cluster.ts';

/** Returns a group led by n1 that has just committed `a`. Its members with higher numbers have answered too late. */
function busyGroup(nodes = 3): CoreCluster {
  const cluster = new CoreCluster({ nodes });
  cluster.elect('n1');
  cluster.propose('n1', 'a');
  cluster.run();
  return cluster;
}

/** The messages with entries that are in flight, as `receiver: bodies`. */
function inFlight({ network }: CoreCluster): string[] {
  return network.flatMap((message) =>
    message.kind === 'appendEntries' && message.entries.length > 0
      ? `${message.to}: ${message.entries.map(({ body }) => body.toString('latin1', 0, 1)).join(' ')}`
      : [],
  );
}

function commit(cluster: CoreCluster, ...values: string[]): void {
  for (const value of values) {
    cluster.proposeToHold('n1', value);
    cluster.run();
  }
}

test('a spare member gets the entries of a busy leader in one message, with their commit', () => {
  const cluster = busyGroup();
  commit(cluster, 'b', 'c', 'd');
  assert.deepEqual(cluster.applied('n1'), ['a', 'b', 'c', 'd']);
  assert.deepEqual(cluster.applied('n3'), ['a']);
  cluster.step('n1', { kind: 'holdTimeout' });
  assert.deepEqual(inFlight(cluster), ['n3: b c d']);
  cluster.run();
  assert.deepEqual(cluster.applied('n3'), ['a', 'b', 'c', 'd']);
});

test('a leader of five sends each entry at once to two members', () => {
  const cluster = busyGroup(5);
  cluster.proposeToHold('n1', 'b');
  assert.deepEqual(inFlight(cluster), ['n2: b', 'n3: b']);
});

test('a leader with few entries holds them back as well, because other groups of its node share the frame', () => {
  const cluster = busyGroup();
  cluster.advance(50);
  cluster.proposeToHold('n1', 'b');
  assert.deepEqual(inFlight(cluster), ['n2: b']);
});

test('the spare member makes the commit if the needed one stalls, and gets the next entries at once', () => {
  const cluster = busyGroup();
  cluster.slowDisks.add('n2');
  commit(cluster, 'b');
  assert.deepEqual(cluster.applied('n1'), ['a']);
  cluster.step('n1', { kind: 'holdTimeout' });
  cluster.run();
  assert.deepEqual(cluster.applied('n1'), ['a', 'b']);
  cluster.proposeToHold('n1', 'c');
  assert.deepEqual(inFlight(cluster), ['n3: c']);
});

test('no member is spare while the disk of the leader is the slowest', () => {
  const cluster = busyGroup();
  cluster.slowDisks.add('n1');
  commit(cluster, 'b');
  cluster.step('n1', { kind: 'holdTimeout' });
  cluster.run();
  commit(cluster, 'c', 'd');
  assert.deepEqual(cluster.applied('n1'), ['a', 'b', 'c', 'd']);
});

test('an entry that must not wait takes the held ones along', () => {
  const cluster = busyGroup();
  commit(cluster, 'b');
  cluster.propose('n1', 'c');
  assert.deepEqual(inFlight(cluster), ['n2: c', 'n3: b c']);
});

test('a leader sends the held entries before it cuts them from its log', () => {
  const cluster = busyGroup();
  commit(cluster, 'b', 'c');
  cluster.step('n1', { kind: 'compact', index: cluster.core('n1').commitIndex });
  assert.deepEqual(inFlight(cluster), ['n3: b c']);
  cluster.run();
  assert.deepEqual(cluster.applied('n3'), ['a', 'b', 'c']);
});

test('a leader holds back a limited number of bytes', () => {
  const cluster = busyGroup();
  commit(cluster, 'b');
  cluster.proposeToHold('n1', 'c'.repeat(DEFAULT_LIMITS.maxHeldBytes));
  assert.deepEqual(inFlight(cluster), ['n2: c', 'n3: b c']);
});

test('a heartbeat carries the held entries', () => {
  const cluster = busyGroup();
  commit(cluster, 'b');
  cluster.step('n1', { kind: 'heartbeatTimeout' });
  assert.deepEqual(inFlight(cluster), ['n3: b']);
});

test('a transfer of leadership to a spare member does not wait for the timer', () => {
  const cluster = busyGroup();
  commit(cluster, 'b');
  cluster.transfer('n1', 'n3');
  cluster.run();
  assert.deepEqual(cluster.leaders, ['n3']);
  assert.deepEqual(cluster.applied('n3'), ['a', 'b']);
});

test('a committed entry that the spare member never got survives the leader', () => {
  const cluster = busyGroup();
  commit(cluster, 'b');
  cluster.crash('n1');
  cluster.timeout('n3');
  cluster.run();
  assert.deepEqual(cluster.leaders, []);
  cluster.elect('n2');
  assert.deepEqual(cluster.applied('n3'), ['a', 'b']);
});
