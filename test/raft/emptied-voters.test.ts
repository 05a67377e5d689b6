/** Tests when half of a group's voters elect a leader without the others, and when they must not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CoreCluster, ledByFirst } from './core-cluster.ts';

function commit(cluster: CoreCluster, leader: string, value: string): void {
  cluster.propose(leader, value);
  for (let beat = 0; beat < 4; beat++) cluster.heartbeat(leader);
}

function assertNotElected(cluster: CoreCluster, candidate: string): void {
  for (let attempt = 0; attempt < 3; attempt++) {
    cluster.timeout(candidate);
    cluster.run();
    assert.deepEqual(cluster.leaders, []);
  }
}

test('one of two voters repairs the emptied one, and commits nothing before', () => {
  const cluster = ledByFirst(2);
  commit(cluster, 'n1', 'old');
  cluster.loseDisk('n1', 0);
  cluster.elect('n2');
  cluster.slowDisks.add('n1');
  commit(cluster, 'n2', 'new');
  assert.deepEqual(cluster.applied('n2'), ['old']);
  cluster.slowDisks.clear();
  commit(cluster, 'n2', 'newer');
  for (const id of ['n1', 'n2']) assert.deepEqual(cluster.applied(id), ['old', 'new', 'newer']);
});

test('one of two voters waits for another that is silent, or has lost only a part of its log', () => {
  const cluster = ledByFirst(2);
  commit(cluster, 'n1', 'old');
  cluster.crash('n1');
  assertNotElected(cluster, 'n2');
  cluster.loseDisk('n1', 1);
  assertNotElected(cluster, 'n2');
});

for (const [reason, core] of [
  ['its own log may lack its end', { doubtsLog: () => true }],
  ['the emptied one no longer takes it for a member', { admitsEmptiedTo: () => false }],
] as const) {
  test(`one of two voters waits if ${reason}`, () => {
    const cluster = ledByFirst(2, { core });
    cluster.loseDisk('n1', 0);
    assertNotElected(cluster, 'n2');
  });
}

test('of two intact voters among four, only the one with every committed entry is elected', () => {
  const cluster = ledByFirst(4);
  cluster.isolate('n4');
  commit(cluster, 'n1', 'kept');
  for (const id of ['n1', 'n2']) cluster.loseDisk(id, 0);
  assertNotElected(cluster, 'n3');
  cluster.heal();
  assertNotElected(cluster, 'n4');
  cluster.elect('n3');
  commit(cluster, 'n3', 'new');
  for (const id of cluster.nodes.keys()) assert.deepEqual(cluster.applied(id), ['kept', 'new']);
});

function pairWithLearner(): CoreCluster {
  const cluster = ledByFirst(3, { voters: 2 });
  cluster.changeMembership('n1', ['n1', 'n2'], ['n3']);
  commit(cluster, 'n1', 'old');
  return cluster;
}

test('a voter that has missed the step from two voters to three does not continue without the third', () => {
  const cluster = pairWithLearner();
  cluster.isolate('n2');
  cluster.changeMembership('n1', ['n1', 'n2', 'n3']);
  commit(cluster, 'n1', 'missed');
  assert.deepEqual(cluster.applied('n1'), ['old', 'missed']);
  cluster.loseDisk('n1', 0);
  assert.equal(cluster.core('n2').dispensableVoter, undefined);
  cluster.isolate('n3');
  assertNotElected(cluster, 'n2');
  cluster.heal();
  assertNotElected(cluster, 'n2');
  cluster.loseDisk('n3', 0);
  assertNotElected(cluster, 'n2');
});

test('one of two voters continues if the learner votes for it', () => {
  const cluster = pairWithLearner();
  cluster.loseDisk('n1', 0);
  cluster.elect('n2');
});

test('the last leader of two voters continues without the learner', () => {
  const cluster = pairWithLearner();
  cluster.crash('n3');
  cluster.loseDisk('n2', 0);
  cluster.step('n1', { kind: 'resign' });
  cluster.elect('n1');
});
