/**
 * Tests hosts with the real Raft core, groups and storage, on the simulated machine.
 */
import assert from 'node:assert/strict';
import test from 'node:test';
import { StorageError } from '../../src/base/errors.ts';
import type { Host } from '../../src/raft/host/host.ts';
import { UnopenedGroups } from '../../src/raft/host/unopened-groups.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { makeMembership } from '../../src/storage/format/index.ts';
import { entryKey, groupInfoKey } from '../../src/storage/keys.ts';
import { objectsOf } from '../sim/epilogue/server-objects.ts';
import { PERSISTENT, recordOf } from './counting-machine.ts';
import { GROUP, HostCluster, type TestNode } from './host-cluster.ts';

const EAGER = { afterEntries: 10, trailingEntries: 2 };

test('an entry proposed on the leader is applied on every replica', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a', 'b', 'c');
  await cluster.untilEqual();
  for (const node of cluster.nodes) assert.deepEqual(node.machine!.bodies, ['a', 'b', 'c'], node.id);
});

test('a new leader takes over within a second, and no acknowledged entry is lost', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('kept');
  const old = await cluster.untilLeader();
  cluster.crash(old);
  const killedAt = cluster.time.nowMs;
  await cluster.publish('after');
  assert.ok(cluster.time.nowMs - killedAt < 1000, `it took ${cluster.time.nowMs - killedAt} ms`);
  await cluster.start(old);
  await cluster.untilEqual();
  for (const node of cluster.nodes) assert.deepEqual(node.machine!.bodies, ['kept', 'after'], node.id);
});

test('a leader can read a committed entry while its own disk is still busy with an earlier write', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true });
  await cluster.publish('before');
  const leader = await cluster.untilLeader();
  leader.disk.faults.delay = () =>
    new Promise((resolve) => {
      cluster.time.schedule(500, resolve);
    });
  leader.group!.propose(recordOf('being written'));
  await cluster.time.run(1);
  const index = leader.group!.propose(recordOf('waiting'))!;
  await cluster.until('it is applied', () => leader.machine!.bodies.includes('waiting'), 400);
  assert.ok(leader.group!.cachedRecord(index)!.includes('waiting'));
  assert.ok((await leader.group!.readRecord(index)).includes('waiting'));
  assert.ok(!leader.events.includes('record.damaged'));
});

test('after a power failure of all nodes, the group continues with every acknowledged entry', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a', 'b');
  for (const node of cluster.nodes) cluster.crash(node, 'lose');
  await cluster.startAll();
  await cluster.publish('c');
  await cluster.untilEqual();
  for (const node of cluster.nodes) {
    assert.deepEqual(node.machine!.bodies, ['a', 'b', 'c'], node.id);
    assert.ok(!node.events.includes('node.amnesia'), node.id);
  }
});

test('a follower that needs entries which the leader has dropped gets the checkpoint, then the rest of the log', async () => {
  const cluster = await HostCluster.started({ nodes: 3, checkpoints: EAGER });
  await cluster.publish('before');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const away = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(away);
  const texts = Array.from({ length: 45 }, (_, at) => `m${at}`);
  await cluster.publish(...texts);
  await cluster.start(away);
  await cluster.untilEqual();
  assert.deepEqual(away.machine!.bodies, ['before', ...texts]);
  assert.equal(away.machine!.restored, 1, 'by a checkpoint, not by the log');
  await cluster.publish('later');
  await cluster.untilEqual();
  cluster.crash(away);
  await cluster.start(away);
  await cluster.untilEqual();
  assert.equal(away.machine!.bodies.at(-1), 'later');
});

test('an idle group sends no messages, and works again at once when an entry is proposed', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.time.run(3000);
  const before = cluster.links.framesDelivered;
  await cluster.time.run(10_000);
  // Ten heartbeats per second from each node to both others, whatever the number of groups.
  assert.ok(cluster.links.framesDelivered - before <= 6 * 101, `${cluster.links.framesDelivered - before} frames`);
  await cluster.publish('b');
  await cluster.untilEqual();
});

test('a node that lost its disk gets its replica of an idle group back without new entries', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a', 'b');
  await cluster.time.run(3000);
  const leader = await cluster.untilLeader();
  const emptied = cluster.nodes.find((node) => node !== leader)!;
  cluster.empty(emptied);
  await cluster.startHost(emptied);
  // The node learns only later which groups it belongs to. By then, the leader could hibernate again.
  await cluster.time.run(3000);
  await cluster.openGroup(emptied, GROUP);
  await cluster.until('the replica is whole again', () => !emptied.group!.status.repairing, 2000);
  await cluster.untilEqual();
  assert.deepEqual(emptied.machine!.bodies, ['a', 'b']);
  assert.ok(emptied.events.includes('node.amnesia'));
});

test('after two nodes have each had a new disk, a group that is created later gets a leader', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  const later = (GROUP + 1) as GroupId;
  await cluster.publish('a');
  for (const node of cluster.nodes.slice(0, 2)) {
    await cluster.time.run(500);
    cluster.empty(node);
    await cluster.startHost(node);
    await cluster.until('the loss is noticed', () => node.events.includes('node.amnesia'));
    node.host!.newGroupsBeginAt(later);
    await cluster.openGroup(node, GROUP);
    assert.ok(node.group!.status.repairing);
    await cluster.until('the replica is whole again', () => !node.group!.status.repairing);
  }
  for (const node of cluster.nodes) await cluster.openGroup(node, later);
  await cluster.publish('b');
  await cluster.untilEqual();
});

test('a node that restarts on its new disk before it has opened a group still repairs that group', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  const emptied = cluster.nodes[2]!;
  await cluster.time.run(500);
  cluster.empty(emptied);
  await cluster.startHost(emptied);
  await cluster.until('the loss is noticed', () => emptied.events.includes('node.amnesia'));
  await cluster.time.run(500);
  cluster.crash(emptied);
  await cluster.start(emptied);
  assert.ok(emptied.group!.status.repairing);
  await cluster.until('the replica is whole again', () => !emptied.group!.status.repairing);
});

test('if the leader of an idle group fails, the others notice that its node is down, and elect another', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.time.run(3000);
  const old = await cluster.untilLeader();
  cluster.crash(old);
  const killedAt = cluster.time.nowMs;
  await cluster.untilLeader();
  assert.ok(cluster.time.nowMs - killedAt < 1500, `it took ${cluster.time.nowMs - killedAt} ms`);
});

test('a node that was cut off for a while is not slow to replace the next leader that fails', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  const cutOff = await cluster.untilLeader();
  cluster.links.partition(
    [cutOff.id],
    cluster.voters.filter((node) => node !== cutOff.id),
  );
  await cluster.time.run(3000);
  cluster.links.heal();
  await cluster.publish('b');
  await cluster.time.run(1000);
  const leader = await cluster.untilLeader();
  cluster.links.partition(
    [leader.id],
    cluster.voters.filter((node) => node !== leader.id),
  );
  await cluster.until('another node leads', () => (cluster.leader() ?? leader) !== leader, 1500);
});

test('the leader of an idle group steps down when its followers are gone', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.time.run(3000);
  const leader = await cluster.untilLeader();
  for (const node of cluster.nodes) if (node !== leader) cluster.crash(node);
  await cluster.until('it gives up', () => leader.group!.status.role !== 'leader', 3000);
});

test('a follower that restarts finds the leader of an idle group, which continues to lead', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.time.run(3000);
  const leader = await cluster.untilLeader();
  const { term } = leader.group!.status;
  const follower = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(follower);
  await cluster.start(follower);
  await cluster.untilEqual();
  await cluster.time.run(3000);
  assert.equal(leader.group!.status.term, term);
  assert.equal(follower.group!.status.leader, leader.id);
});

test('a restarted replica counts as current only after it has applied everything committed before', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  const texts = Array.from({ length: 30 }, (_, at) => `m${at}`);
  await cluster.publish(...texts);
  await cluster.untilEqual();
  const isWhole = (node: TestNode): boolean => node.machine!.bodies.length === texts.length;
  const untilCurrent = (nodes: readonly TestNode[]) =>
    cluster.until('they are current', () => {
      for (const node of nodes) {
        if (node.group?.status.current === true) assert.ok(isWhole(node), `${node.id} is not whole, and says it is`);
      }
      return nodes.every((node) => node.group?.status.current === true);
    });
  const one = cluster.nodes.find((node) => node.group!.status.role === 'follower')!;
  cluster.crash(one);
  await cluster.start(one);
  assert.equal(one.group!.status.current, false, 'it has heard from no leader yet');
  await untilCurrent([one]);
  // After all nodes have restarted, the next leader learns how much was committed only by committing an entry of its
  // own.
  for (const node of cluster.nodes) cluster.crash(node);
  await cluster.startAll();
  await untilCurrent(cluster.nodes);
});

test('a replica that was isolated does not count as current until it has caught up', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('before');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const away = cluster.nodes.find((node) => node !== leader)!;
  cluster.links.partition(
    [away.id],
    cluster.voters.filter((id) => id !== away.id),
  );
  for (let at = 0; at < 10; at++) {
    await cluster.publish(`m${at}`);
    await cluster.time.run(1000);
  }
  assert.ok(away.group!.status.current, 'without a leader it answers with what it has');
  const states: string[] = [];
  const { machine } = away;
  const changed = machine!.statusChanged.bind(machine);
  machine!.statusChanged = (status) => {
    changed(status);
    if (status.leader !== undefined) states.push(`${status.current} with ${machine!.bodies.length}`);
  };
  cluster.links.heal();
  await cluster.untilEqual();
  await cluster.until('it is current again', () => away.group!.status.current);
  assert.ok(states.includes('false with 1'), states.join());
  assert.ok(!states.includes('true with 1'), states.join());
});

test('a slow follower counts as keeping up while entries are added, but not after it has failed', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true });
  const leader = await cluster.untilLeader();
  const slow = cluster.nodes.find((node) => node !== leader)!;
  slow.disk.faults.delay = () =>
    new Promise((resolve) => {
      cluster.time.schedule(40, resolve);
    });
  const keepsUp = (): boolean => leader.group!.status.peers.find(({ node }) => node === slow.id)!.keepsUp;
  await cluster.publish('first');
  await cluster.time.run(1000);
  for (let at = 0; at < 60; at++) {
    await cluster.publish(`m${at}`);
    await cluster.time.run(30);
    assert.ok(keepsUp(), `after ${at}`);
  }
  cluster.crash(slow);
  await cluster.publish('last');
  await cluster.time.run(1500);
  await cluster.publish('more');
  assert.ok(!keepsUp());
});

test('a killed node has to apply only a limited number of log entries again, even if they are small', async () => {
  const cluster = await HostCluster.started({ nodes: 1 });
  const [node] = cluster.nodes;
  const texts = Array.from({ length: 9000 }, (_, at) => `m${at}`);
  for (let at = 0; at < texts.length; at += 100) {
    const leader = await cluster.untilLeader();
    for (const text of texts.slice(at, at + 100)) leader.group!.propose(recordOf(text));
    await cluster.until('they are applied', () => leader.machine!.bodies.length >= at + 100);
  }
  // The checkpoint must also be taken if no further entries arrive.
  await cluster.time.run(500);
  cluster.crash(node!);
  await cluster.start(node!);
  await cluster.until('all is there again', () => node!.machine!.bodies.length === texts.length);
  const again = node!.machine!.indexes.length;
  assert.ok(again < 4100, `${again} entries were applied again`);
});

test('after a planned stop, a node applies no log entry again', async () => {
  const cluster = await HostCluster.started({ nodes: 1 });
  await cluster.publish('a', 'b', 'c');
  const [node] = cluster.nodes;
  await cluster.settle('the stop', node!.host!.shutdown({ transferLeaderships: false }));
  await cluster.start(node!);
  await cluster.untilLeader();
  assert.deepEqual([node!.machine!.bodies, node!.machine!.indexes], [['a', 'b', 'c'], []]);
});

test('a replica whose state differs from the leader’s leaves the quorum and is rebuilt', async () => {
  const cluster = await HostCluster.started({ nodes: 3, checkpoints: EAGER });
  await cluster.publish(...Array.from({ length: 15 }, (_, at) => `m${at}`));
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const wrong = cluster.nodes.find((node) => node !== leader)!;
  wrong.machine!.corrupt();
  await cluster.publish('a', 'b', 'c');
  await cluster.until('the mismatch is seen', () => wrong.events.includes('group.digestMismatch'));
  await cluster.untilEqual();
  await cluster.until('it counts again', () => !wrong.group!.status.repairing);
  assert.deepEqual(wrong.machine!.bodies, leader.machine!.bodies);
});

test('a replica that is rebuilt for longer than its idle group stays active wakes the leader to become a member again', async () => {
  const cluster = await HostCluster.started({ nodes: 3, checkpoints: EAGER });
  await cluster.publish(...Array.from({ length: 15 }, (_, at) => `m${at}`));
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const wrong = cluster.nodes.find((node) => node !== leader)!;
  wrong.machine!.corrupt();
  wrong.machine!.restoreGate = new Promise((resolve) => {
    cluster.time.schedule(3000, resolve);
  });
  await cluster.publish('a');
  await cluster.until('the mismatch is seen', () => wrong.events.includes('group.digestMismatch'));
  await cluster.until('it counts again', () => wrong.group!.status.repairing, 1000);
  await cluster.until('it counts again', () => !wrong.group!.status.repairing, 6000);
  await cluster.untilEqual();
  assert.deepEqual(wrong.machine!.bodies, leader.machine!.bodies);
});

test('a replica that is discarded while it restores a leader’s checkpoint ends that first, and then gets another', async () => {
  const cluster = await HostCluster.started({ nodes: 3, checkpoints: EAGER });
  const leader = await cluster.untilLeader();
  const late = cluster.nodes.find((node) => node !== leader)!;
  cluster.empty(late);
  await cluster.publish(...Array.from({ length: 40 }, (_, at) => `m${at}`));
  let restore = (): void => undefined;
  late.restoreGate = new Promise((resolve) => (restore = resolve));
  await cluster.start(late);
  await cluster.until('the checkpoint is being restored', () => late.machine!.isRestoring);
  const discarded = late.host!.care(GROUP)!.discard();
  await cluster.time.run(1000);
  restore();
  await cluster.settle('the replica is discarded', discarded);
  await cluster.publish('after');
  await cluster.untilEqual();
  await cluster.until('it counts again', () => !late.group!.status.repairing);
  assert.deepEqual(late.machine!.bodies, leader.machine!.bodies);
  assert.equal(late.machine!.restored, 3, 'the first checkpoint, the empty state, and the second checkpoint');
});

test('a leader whose state differs from the majority’s is rebuilt, and another node leads', async () => {
  const cluster = await HostCluster.started({ nodes: 3, checkpoints: EAGER });
  await cluster.publish(...Array.from({ length: 15 }, (_, at) => `m${at}`));
  await cluster.untilEqual();
  const wrong = await cluster.untilLeader();
  wrong.machine!.corrupt();
  await cluster.publish('a');
  await cluster.until('the mismatch is seen', () => wrong.events.includes('group.digestMismatch'));
  await cluster.publish('b');
  await cluster.untilEqual();
  await cluster.until('it counts again', () => !wrong.group!.status.repairing);
  const others = cluster.nodes.filter((node) => node !== wrong);
  assert.deepEqual(wrong.machine!.bodies, others[0]!.machine!.bodies);
  for (const node of others) assert.ok(!node.events.includes('group.digestMismatch'), node.id);
});

test('a replica with a different state is not rebuilt until a majority can decide which state is right', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const [wrong, away] = cluster.nodes.filter((node) => node !== leader) as [TestNode, TestNode];
  cluster.crash(away);
  wrong.machine!.corrupt();
  await cluster.publish('b');
  await cluster.until('it doubts', () => wrong.events.includes('group.digestDoubt'));
  await cluster.time.run(1000);
  assert.ok(!wrong.events.includes('group.digestMismatch'));
  await cluster.start(away);
  await cluster.publish('c');
  await cluster.until('it is judged', () => wrong.events.includes('group.digestMismatch'));
  await cluster.untilEqual();
  assert.ok(!leader.events.includes('group.digestMismatch'));
});

test('a group whose replicas all have different states stops, and reports that', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.untilEqual();
  for (const [at, node] of cluster.nodes.entries()) node.machine!.corrupt(at + 1);
  (await cluster.untilLeader()).group!.propose(recordOf('b'));
  await cluster.until('all have stopped', () => cluster.nodes.every((node) => node.events.includes('group.failed')));
  for (const node of cluster.nodes) assert.equal(node.machine!.closed, true, node.id);
  for (const node of cluster.nodes) assert.equal(node.group!.status.failure, 'error', node.id);
});

test('a node that lost synced data does not vote or count until a leader has repaired it', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true });
  await cluster.publish('a', 'b', 'c');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const forgetful = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(forgetful);
  forgetful.disk.loseTail(3);
  await cluster.start(forgetful);
  await cluster.until('the loss is noticed', () => forgetful.events.includes('node.amnesia'));
  await cluster.until('it is marked', () => forgetful.group!.status.repairing);
  await cluster.until('it is repaired', () => !forgetful.group!.status.repairing);
  await cluster.untilEqual();
});

test('if a batch is missing in the middle of the journal, all groups of the node are repaired', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true });
  await cluster.publish('a', 'b', 'c', 'd');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const damaged = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(damaged);
  damaged.disk.loseSynced(2);
  await cluster.start(damaged);
  assert.ok(damaged.events.includes('journal.gaps'));
  assert.equal(damaged.group!.status.repairing, true);
  await cluster.until('it is repaired', () => !damaged.group!.status.repairing);
  await cluster.untilEqual();
});

test('a damaged log entry is replaced by the copy of another replica', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true });
  await cluster.publish('a', 'b', 'c');
  await cluster.untilEqual();
  const hurt = cluster.nodes[0]!;
  const index = hurt.machine!.indexes[1]!;
  for (const node of cluster.nodes) {
    await cluster.settle('it has stopped', node.host!.shutdown({ transferLeaderships: false }));
    cluster.crash(node);
  }
  hurt.disk.damage(entryKey(GROUP, index), flipLastBit);
  await cluster.startAll();
  await cluster.untilLeader();
  await cluster.until('the group took up its work', () => hurt.group!.status.commitIndex >= index);
  await assert.rejects(hurt.group!.readRecord(index), { code: 'STORAGE_CORRUPT' });
  await cluster.until('it is repaired', () => hurt.events.includes('record.repaired'));
  assert.equal((await hurt.group!.readRecord(index)).toString('utf8', 40), 'b');
});

test('after a failed write, the host stops permanently and reports the error once', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true });
  await cluster.publish('a');
  const leader = await cluster.untilLeader();
  leader.disk.faults.failNextWrite = 'lost';
  await cluster.until('the disk fails', () => {
    if (leader.group!.canPropose) leader.group!.propose(recordOf('never promised'));
    return leader.fatal !== undefined;
  });
  assert.equal(leader.group!.canPropose, false);
  assert.equal(leader.machine!.closed, true);
  assert.ok(!leader.machine!.bodies.includes('never promised'));
  cluster.crash(leader);
  await cluster.publish('b');
});

test('a failed write stops the host, also if a read is the first to learn of it', async () => {
  const cluster = await HostCluster.started({ nodes: 1 });
  const node = await cluster.untilLeader();
  const failure = new StorageError('STORAGE_WRITE', 'writing the log failed');
  (node.host as Host).readFailed(failure);
  assert.equal(node.fatal, failure);
});

test('a read barrier opens only on a leader, after everything committed before has been applied', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  const leader = await cluster.untilLeader();
  await cluster.settle('the barrier opens', leader.group!.readBarrier());
  const follower = cluster.nodes.find((node) => node !== leader)!;
  await assert.rejects(follower.group!.readBarrier(), { name: 'UnavailableError' });
});

test('leadership is transferred on request, and before a planned stop', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const heir = cluster.nodes.find((node) => node !== leader)!;
  assert.equal(await cluster.settle('it was handed over', leader.group!.transferLeadership(heir.id)), true);
  assert.equal((await cluster.untilLeader()).id, heir.id);
  await cluster.settle('it has stopped', heir.host!.shutdown({ transferLeaderships: true }));
  assert.equal(heir.machine!.checkpoints, 1);
  cluster.crash(heir);
  await cluster.publish('b');
});

test('a group that opens during a planned stop does not keep the host from stopping', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  const leader = await cluster.untilLeader();
  const stop = (): Promise<void> => leader.host!.shutdown({ transferLeaderships: true });
  const beforeHandover = (): Promise<void> =>
    new Promise((resolve) => {
      cluster.time.schedule(2000, resolve);
    });
  Object.assign(leader.machine!, { beforeHandover });
  const stopping = stop();
  const voters = [leader.id, ...cluster.voters.filter((id) => id !== leader.id)];
  const late = (GROUP + 1) as GroupId;
  for (const node of cluster.nodes) await cluster.settle('it is open', cluster.openGroup(node, late, voters));
  await cluster.until('the stopping node leads it', () => leader.group!.status.leader === leader.id);
  await cluster.settle('it has stopped', stopping);
  assert.equal(leader.group!.propose(recordOf('too late')), undefined, 'the group was closed with the others');
  await cluster.settle('it has stopped again', stop());
});

test('a leader that is left alone ends the transfer to a former learner', async () => {
  const cluster = new HostCluster({ nodes: 2, checkpoints: EAGER });
  const [first, second] = cluster.nodes as [TestNode, TestNode];
  await cluster.startHost(first);
  await cluster.openGroup(first, GROUP, [first.id]);
  await cluster.publish(...Array.from({ length: 45 }, (_, at) => `m${at}`));
  await cluster.time.run(3000);
  await cluster.startHost(second);
  await cluster.openGroup(second, GROUP, [first.id]);
  void first.group!.changeMembership({ voters: [first.id], learners: [second.id] }).catch(() => undefined);
  await cluster.until('a checkpoint is offered', () => first.group!.status.peers.some((peer) => peer.catchingUp));
  cluster.links.partition([first.id], [second.id]);
  await cluster.settle('it is alone', first.group!.changeMembership({ voters: [first.id], learners: [] }));
  await cluster.time.run(30_000);
  assert.equal((first.host as Host).flows.to(second.id).window.isInUse, false);
});

test('a follower that the log has brought up to date gives up an unfinished checkpoint, and makes its own', async () => {
  const cluster = await HostCluster.started({ nodes: 3 });
  await cluster.publish('a');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const follower = cluster.nodes.find((node) => node !== leader)!;
  const { term, commitIndex } = leader.group!.status;
  const membership = makeMembership({ voters: cluster.voters });
  const point = { lastIncludedIndex: (commitIndex + 1) as LogIndex, lastIncludedTerm: term, checksum: 0, membership };
  const offer = { from: leader.id, to: follower.id, term, transfer: 1, digest: 0, entries: [], ...point };
  follower.host!.receive(leader.id, [{ group: GROUP, message: { kind: 'installSnapshot', ...offer } }]);
  await cluster.publish('b');
  await cluster.time.run(60_000);
  await cluster.settle('it has stopped', follower.host!.shutdown({ transferLeaderships: false }));
  cluster.crash(follower);
  await cluster.start(follower);
  assert.equal(follower.machine!.restored, 1);
});

test('a group continues to work while members are added', async () => {
  const cluster = new HostCluster({ nodes: 3, checkpoints: EAGER });
  const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];
  await cluster.startHost(first);
  await cluster.openGroup(first, GROUP, [first.id]);
  await cluster.publish(...Array.from({ length: 25 }, (_, at) => `m${at}`));
  for (const node of [second, third]) {
    await cluster.startHost(node);
    await cluster.openGroup(node, GROUP, [first.id]);
  }
  const change = { voters: cluster.voters, learners: [] };
  await cluster.settle('all three vote', first.group!.changeMembership(change));
  await cluster.untilEqual();
  cluster.crash(first);
  await cluster.publish('without the first');
  assert.equal(third.machine!.bodies[0], 'm0');
});

test('a restarted replica in memory gets the data from the others before it counts', async () => {
  const cluster = await HostCluster.started({ nodes: 3, storage: 'memory', checkpoints: EAGER });
  const texts = Array.from({ length: 25 }, (_, at) => `m${at}`);
  await cluster.publish(...texts);
  const leader = await cluster.untilLeader();
  const restarted = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(restarted, 'keep');
  await cluster.start(restarted);
  assert.equal(restarted.group!.status.repairing, true);
  await cluster.until('it counts again', () => !restarted.group!.status.repairing);
  await cluster.untilEqual();
  assert.deepEqual(restarted.machine!.bodies, texts);
});

test('a replica in memory that restarts while it receives a checkpoint gets all entries again', async () => {
  const cluster = new HostCluster({ nodes: 3, storage: 'memory', checkpoints: EAGER });
  // Chunks of a checkpoint arrive in order, as on a real link.
  cluster.links.fixDelay(0.2);
  await cluster.startAll();
  const texts = Array.from({ length: 60 }, (_, at) => `m${at}`.padEnd(30_000, '.'));
  await cluster.publish(...texts);
  const leader = await cluster.untilLeader();
  const restarted = cluster.nodes.find((node) => node !== leader)!;
  // Some of these moments lie between two chunks.
  for (const pauseMs of [0.5, 1, 1.5, 2, 2.5, 3, 4]) {
    cluster.crash(restarted, 'keep');
    await cluster.start(restarted);
    await cluster.time.run(pauseMs);
    cluster.crash(restarted, 'keep');
    await cluster.start(restarted);
    await cluster.until('it counts again', () => !restarted.group!.status.repairing);
    await cluster.untilEqual();
    for (const index of leader.machine!.indexes) await restarted.group!.readRecord(index);
  }
});

test('a memory group starts again empty if all its replicas have restarted', async () => {
  const cluster = await HostCluster.started({ nodes: 3, storage: 'memory' });
  await cluster.publish('gone');
  for (const node of cluster.nodes) cluster.crash(node, 'keep');
  const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];
  await cluster.start(first);
  await cluster.start(second);
  await cluster.time.run(3000);
  assert.equal(cluster.leader(), undefined, 'the third may still have it');
  await cluster.start(third);
  await cluster.publish('new');
  await cluster.untilEqual();
  for (const node of cluster.nodes) assert.deepEqual(node.machine!.bodies, ['new'], node.id);
});

for (const nodes of [1, 3]) {
  test(`the persistent pages of a memory group survive the loss of all memory, and its log continues (${nodes} nodes)`, async () => {
    const cluster = await HostCluster.started({ nodes, storage: 'memory', checkpoints: EAGER });
    for (const life of [1, 2, 3]) {
      await cluster.publish(`${PERSISTENT} ${life}`, 'gone');
      await cluster.untilEqual();
      const leader = cluster.leader()!;
      await cluster.settle('it is on disk', leader.group!.persistentWritten());
      const { lastApplied } = leader.group!.status;
      for (const node of cluster.nodes) cluster.crash(node);
      await cluster.startAll();
      await cluster.publish(`new ${life}`);
      await cluster.untilEqual();
      const kept = Array.from({ length: life }, (_, at) => `${PERSISTENT} ${at + 1}`);
      for (const { machine, id } of cluster.nodes) assert.deepEqual(machine!.bodies, [...kept, `new ${life}`], id);
      assert.ok(cluster.leader()!.group!.status.lastApplied >= lastApplied - 1);
    }
  });
}

test('after the loss of all memory, every member continues with the latest persistent pages of any of them', async () => {
  const cluster = await HostCluster.started({ nodes: 3, storage: 'memory' });
  await cluster.publish(`${PERSISTENT} old`);
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const away = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(away);
  await cluster.publish(`${PERSISTENT} new`);
  await cluster.settle('it is on disk', leader.group!.persistentWritten());
  for (const node of cluster.nodes) if (node !== away) cluster.crash(node);
  await cluster.startAll();
  await cluster.publish('more');
  await cluster.untilEqual();
  for (const { machine, id } of cluster.nodes) {
    assert.deepEqual(machine!.bodies, [`${PERSISTENT} old`, `${PERSISTENT} new`, 'more'], id);
  }
});

test('a destroyed group leaves no data on the disk', async () => {
  const cluster = new HostCluster({ nodes: 1, scriptedDisks: true, checkpoints: EAGER });
  const [node] = cluster.nodes as [TestNode];
  await cluster.start(node);
  await cluster.publish(...Array.from({ length: 25 }, (_, at) => `m${at}`));
  await cluster.settle('it is destroyed', node.host!.destroyGroup(GROUP));
  assert.deepEqual(
    node.disk.storedKeys().filter((key) => key[0] === 1),
    [],
  );
  assert.equal(node.host!.group(GROUP), undefined);
  assert.deepEqual(await node.host!.storedGroups(), []);
});

test('a host continues if the disk fails its reads while a group is deleted and erased', async (context) => {
  const cluster = await HostCluster.started({ nodes: 1, scriptedDisks: true });
  const [node] = cluster.nodes as [TestNode];
  await cluster.publish('m');
  const fail = (): never => {
    throw new StorageError('STORAGE_READ', 'reading the database failed');
  };
  context.mock.method(node.disk, 'entriesIn', fail);
  const { mock: reads } = context.mock.method(node.disk, 'read', fail);
  const deletion = node.host!.destroyGroup(GROUP, { erases: true });
  await cluster.settle('the deletion has failed', assert.rejects(deletion, { code: 'STORAGE_READ' }));
  await cluster.time.run(3000);
  assert.equal(reads.callCount(), 0, 'a timer must not read the disk, because nothing would catch a failure');
});

test('a stored group that is destroyed before it was opened is no longer awaited', async () => {
  const cluster = await HostCluster.started({ nodes: 1 });
  const [node] = cluster.nodes as [TestNode];
  await cluster.publish('m');
  cluster.crash(node);
  await cluster.startHost(node);
  const unopened = [...objectsOf(node.host!).keys()].find((object) => object instanceof UnopenedGroups)!;
  assert.notEqual(unopened.silentSinceMs(GROUP), undefined);
  await cluster.settle('it is destroyed', node.host!.destroyGroup(GROUP));
  assert.equal(unopened.silentSinceMs(GROUP), undefined);
});

test('a group that is opened after a stop in the middle of its deletion begins anew, and is not damaged', async () => {
  const cluster = new HostCluster({ nodes: 1, scriptedDisks: true });
  const [node] = cluster.nodes as [TestNode];
  await cluster.start(node);
  for (let count = 0; count < 600; count++) await cluster.publish('m');
  const deletion = assert.rejects(node.host!.destroyGroup(GROUP), { code: 'STORAGE_CLOSED' });
  await cluster.settle('it has stopped', node.host!.shutdown({ transferLeaderships: false }));
  await deletion;
  const keysLeft = (): number => node.disk.storedKeys().filter((key) => key[0] === 1).length;
  assert.ok(keysLeft() > 50, 'a part is left');
  await cluster.start(node);
  await cluster.publish('m');
  assert.ok(keysLeft() < 10);
});

test('a deletion that has just begun reaches the disk before the host stops', async () => {
  const cluster = new HostCluster({ nodes: 1, scriptedDisks: true });
  const [node] = cluster.nodes as [TestNode];
  await cluster.start(node);
  await cluster.publish('m');
  const deletion = assert.rejects(node.host!.destroyGroup(GROUP), { code: 'STORAGE_CLOSED' });
  await cluster.settle('it has stopped', node.host!.shutdown({ transferLeaderships: false }));
  await deletion;
  assert.deepEqual(
    node.disk.storedKeys().filter((key) => key[0] === 1),
    [],
  );
});

test('an entry proposed while another group is being removed from the disk is not lost', async () => {
  const cluster = new HostCluster({ nodes: 1, scriptedDisks: true });
  const [node] = cluster.nodes as [TestNode];
  await cluster.start(node);
  await cluster.openGroup(node, 8 as GroupId);
  await cluster.publish('before');
  let proposed = false;
  node.disk.faults.delay = async () => {
    // The group works while the disk is still busy with removing the other one.
    if (!proposed) node.group!.propose(recordOf('meanwhile'));
    proposed = true;
    await new Promise<void>((resolve) => {
      node.runtime.after(1, resolve);
    });
  };
  await cluster.settle('it is destroyed', node.host!.destroyGroup(GROUP));
  assert.ok(proposed);
  await cluster.until('it is applied', () => node.machine!.bodies.includes('meanwhile'));
});

test('unneeded entries are deleted once a checkpoint covers them and no follower needs them', async () => {
  const cluster = new HostCluster({ nodes: 1, scriptedDisks: true, checkpoints: EAGER });
  const [node] = cluster.nodes as [TestNode];
  await cluster.start(node);
  for (let at = 0; at < 40; at++) {
    await cluster.publish(`m${at}`);
    if (at % 2 === 0) node.machine!.dead.add(node.machine!.indexes.at(-1)!);
  }
  const dead = node.machine!.indexes[10]!;
  const alive = node.machine!.indexes[11]!;
  const has = (index: LogIndex) => node.disk.storedKeys().some((key) => key.equals(entryKey(GROUP, index)));
  await cluster.until('the dead entry is deleted', () => !has(dead));
  assert.ok(has(alive));
});

test('a replica whose stored description was damaged is repaired once, not at every start', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true });
  await cluster.publish('a', 'b');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const hurt = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(hurt);
  hurt.disk.damage(groupInfoKey(GROUP), flipLastBit);
  await cluster.start(hurt);
  assert.equal(hurt.group!.status.repairing, true);
  await cluster.until('it is repaired', () => !hurt.group!.status.repairing);
  await cluster.untilEqual();
  cluster.crash(hurt);
  await cluster.start(hurt);
  assert.equal(hurt.group!.status.repairing, false);
});

test('if the checkpoint of one replica is damaged, it gets the leader’s', async () => {
  const cluster = await HostCluster.started({ nodes: 3, scriptedDisks: true, checkpoints: EAGER });
  await cluster.publish(...Array.from({ length: 25 }, (_, at) => `m${at}`));
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const hurt = cluster.nodes.find((node) => node !== leader)!;
  cluster.crash(hurt);
  const page = hurt.disk.storedKeys().find((key) => key[0] === 1 && key[5] === 6)!;
  hurt.disk.damage(page, flipLastBit);
  await cluster.start(hurt);
  await cluster.until('it is seen', () => hurt.events.includes('group.checkpointDamaged'));
  await cluster.untilEqual();
  await cluster.until('it counts again', () => !hurt.group!.status.repairing);
});

test('no entry is applied before the checkpoint is restored, however long that takes', async () => {
  const cluster = new HostCluster({ nodes: 1, checkpoints: EAGER });
  const [node] = cluster.nodes as [TestNode];
  await cluster.start(node);
  await cluster.publish(...Array.from({ length: 25 }, (_, at) => `m${at}`));
  await cluster.until('a checkpoint is durable', () => node.machine!.checkpoints > 0);
  // Adds log entries after the checkpoint.
  for (const body of ['x', 'y', 'z']) await cluster.publish(body);
  const { bodies } = node.machine!;
  cluster.crash(node, 'keep');
  let restored: () => void = () => undefined;
  node.restoreGate = new Promise((resolve) => {
    restored = resolve;
  });
  await cluster.startHost(node);
  // Another group keeps virtual time running, as the meta group does on a real node.
  await cluster.openGroup(node, (GROUP + 1) as GroupId);
  const opened = cluster.openGroup(node, GROUP);
  await cluster.time.runUntil(() => false, 2_000);
  assert.equal(node.machine!.restored, 0);
  restored();
  await opened;
  await cluster.untilLeader();
  await cluster.publish('after');
  assert.ok(node.machine!.indexes.length > 1, 'entries behind the checkpoint were applied');
  assert.deepEqual(node.machine!.bodies, [...bodies, 'after']);
});

test('a damaged log without another replica is refused, and the error names the entry', async () => {
  const cluster = new HostCluster({ nodes: 1, scriptedDisks: true });
  const [node] = cluster.nodes as [TestNode];
  await cluster.start(node);
  await cluster.publish('a', 'b', 'c');
  const index = node.machine!.indexes[1]!;
  cluster.crash(node);
  node.disk.damage(entryKey(GROUP, index), flipLastBit);
  await assert.rejects(cluster.start(node), (error: Error) => error.message.includes(`entry ${index} is damaged`));
});

function flipLastBit(value: Buffer): Buffer {
  value[value.length - 1]! ^= 1;
  return value;
}

test('a leader hands over only after its entries are committed, so that it can answer for them', async () => {
  const cluster = await HostCluster.started({ nodes: 5 });
  await cluster.publish('before');
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  const [heir, ...slow] = cluster.nodes.filter((node) => node !== leader);
  for (const node of slow) cluster.links.cut(leader.id, node.id);
  cluster.time.schedule(50, () => {
    cluster.links.heal();
  });
  leader.group!.propose(recordOf('last'));
  assert.equal(await cluster.settle('the transfer', leader.group!.transferLeadership(heir!.id)), true);
  assert.deepEqual(leader.machine!.bodies, ['before', 'last']);
});
