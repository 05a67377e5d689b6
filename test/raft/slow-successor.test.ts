/** Tests a transfer of leadership to a member whose disk is slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CoreCluster } from './core-cluster.ts';
import { ELECTION_TIMEOUT_MIN_MS } from './core-node.ts';

/** Returns a group whose leader n1 has told n2 to campaign. n2 has not written its vote yet. */
function transferToSlowDisk(): CoreCluster {
  const cluster = new CoreCluster({ nodes: 3 });
  cluster.elect('n1');
  cluster.advance(ELECTION_TIMEOUT_MIN_MS);
  cluster.heartbeat('n1');
  cluster.slowDisks.add('n2');
  cluster.transfer('n1', 'n2');
  cluster.run();
  return cluster;
}

/** Lets n1 send heartbeats for this many election timeouts, while its host hears from the nodes in `alive`. */
function wait(cluster: CoreCluster, timeouts: number, alive: readonly string[]): void {
  const nodeContact = (node: string): number | undefined => (alive.includes(node) ? cluster.now : undefined);
  for (let beat = 0; beat < 4 * timeouts; beat++) {
    cluster.advance(ELECTION_TIMEOUT_MIN_MS / 4);
    cluster.step('n1', { kind: 'heartbeatTimeout', nodeContact });
    cluster.run();
  }
}

test('a leader accepts no entries while its successor writes its vote, so that none is left without an answer', () => {
  const cluster = transferToSlowDisk();
  wait(cluster, 3, ['n2', 'n3']);
  assert.equal(cluster.core('n1').canPropose, false);
  cluster.slowDisks.delete('n2');
  cluster.run();
  assert.deepEqual(cluster.leaders, ['n2']);
});

test('a leader hands over to another voter if the disk of its successor stays stalled', () => {
  const cluster = transferToSlowDisk();
  wait(cluster, 5, ['n2', 'n3']);
  assert.deepEqual(cluster.leaders, ['n3']);
  cluster.slowDisks.delete('n2');
  cluster.run();
  assert.deepEqual(cluster.leaders, ['n3']);
});

test('a leader gives the transfer up after one election timeout if the node of its successor is silent', () => {
  const cluster = transferToSlowDisk();
  wait(cluster, 1, ['n3']);
  assert.equal(cluster.core('n1').canPropose, true);
});
