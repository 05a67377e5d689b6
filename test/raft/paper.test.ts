/**
 * One test per claim of the Raft paper ("§" is the extended version, "thesis" is Ongaro's dissertation), and then for
 * our additions. Each test drives a group step by step with core-cluster.ts.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { PeerMessage } from '../../src/raft/messages.ts';
import { CoreCluster, ledByFirst } from './core-cluster.ts';

const to = (id: string) => (message: PeerMessage) => message.to === id;
const kind = (wanted: PeerMessage['kind']) => (message: PeerMessage) => message.kind === wanted;

describe('elections', () => {
  test('a member that hears from no leader campaigns, and leads if a majority votes for it (§5.2)', () => {
    const cluster = new CoreCluster({ nodes: 3 });
    cluster.timeout('n1');
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n1']);
    assert.equal(cluster.core('n2').leader, 'n1');
    assert.equal(cluster.core('n1').currentTerm, 1);
  });

  test("a minority can't elect a leader (§5.2)", () => {
    const cluster = new CoreCluster({ nodes: 5 });
    cluster.isolate('n1', 'n2');
    cluster.timeout('n1');
    cluster.run();
    assert.deepEqual(cluster.leaders, []);
  });

  test('the only member of a group becomes its leader (§5.2)', () => {
    const cluster = new CoreCluster({ nodes: 1 });
    cluster.elect('n1');
    cluster.propose('n1', 'a');
    cluster.run();
    assert.deepEqual(cluster.applied('n1'), ['a']);
  });

  test('a split vote elects no leader, and an election in a later term does (§5.2)', () => {
    const cluster = new CoreCluster({ nodes: 2 });
    cluster.timeout('n1');
    cluster.timeout('n2');
    cluster.run();
    assert.deepEqual(cluster.leaders, []);
    cluster.elect('n1');
    assert.equal(cluster.core('n1').currentTerm, 2);
  });

  test('a vote is on disk before it is sent (§5.2)', () => {
    const cluster = new CoreCluster({ nodes: 3 });
    cluster.slowDisks.add('n1').add('n2').add('n3');
    cluster.timeout('n1');
    cluster.run();
    assert.equal(cluster.core('n1').role, 'candidate');
    assert.ok(!cluster.network.some(kind('requestVote')), 'the candidate asks no peer before its own vote is on disk');
    cluster.write('n1');
    cluster.deliver(to('n2'));
    assert.ok(!cluster.network.some(kind('requestVoteReply')));
    cluster.write('n2');
    const reply = cluster.deliver(kind('requestVoteReply'));
    assert.ok(reply.kind === 'requestVoteReply' && reply.voteGranted);
    assert.equal(cluster.core('n1').role, 'leader');
  });

  test('a member votes once per term, even if it restarts (§5.2)', () => {
    const cluster = new CoreCluster({ nodes: 3 });
    cluster.isolate('n3');
    cluster.elect('n1');
    cluster.crash('n2');
    cluster.restart('n2');
    assert.deepEqual(cluster.core('n2').hardState, { term: 1, votedFor: 'n1', voteFloor: 0 });
  });

  test('a candidate gets no votes from members whose logs are more up to date than its own (§5.4.1)', () => {
    const cluster = ledByFirst();
    cluster.isolate('n3');
    cluster.propose('n1', 'a');
    cluster.run();
    cluster.heal();
    cluster.crash('n1');
    cluster.timeout('n3');
    cluster.run();
    assert.deepEqual(
      cluster.leaders.filter((id) => id === 'n3'),
      [],
    );
    cluster.elect('n2');
    assert.deepEqual(cluster.applied('n3'), ['a']);
  });

  test('a leader steps down when it learns of a later term (§5.1)', () => {
    const cluster = ledByFirst();
    cluster.isolate('n1');
    cluster.elect('n2');
    cluster.heal();
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.leaders, ['n2']);
    assert.equal(cluster.core('n1').currentTerm, 2);
  });

  test('an isolated member does not raise its term, so its return does not depose the leader (thesis §9.6)', () => {
    const cluster = ledByFirst();
    cluster.isolate('n3');
    for (let round = 0; round < 5; round++) {
      cluster.heartbeat('n1');
      cluster.timeout('n3');
      cluster.run();
    }
    cluster.heal();
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.leaders, ['n1']);
    assert.equal(cluster.core('n3').currentTerm, 1);
  });

  test('a member that hears from a leader refuses pre-votes and ignores vote requests (§6, thesis §4.2.3)', () => {
    const cluster = ledByFirst();
    cluster.advance(1000);
    cluster.heartbeat('n1');
    const request = {
      from: cluster.node('n3').id,
      to: cluster.node('n2').id,
      lastLogIndex: 9,
      lastLogTerm: 9,
    } as never;
    for (const preVote of [true, false]) {
      const message = {
        kind: 'requestVote',
        term: 9,
        preVote,
        leadershipTransfer: false,
        ...(request as object),
      } as PeerMessage;
      cluster.step('n2', { kind: 'peer', message });
    }
    cluster.run();
    assert.equal(cluster.core('n2').currentTerm, 1);
    assert.deepEqual(cluster.leaders, ['n1']);
  });

  test('a leader that hears from no quorum for an election timeout steps down (thesis §6.2)', () => {
    const cluster = ledByFirst();
    cluster.isolate('n1');
    for (let beat = 0; beat < 10; beat++) cluster.heartbeat('n1');
    assert.equal(cluster.core('n1').role, 'follower');
  });

  test('a leader that was paused first waits for answers from its followers, and does not step down at once', () => {
    const cluster = ledByFirst();
    cluster.advance(5000);
    cluster.heartbeat('n1');
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.leaders, ['n1']);
  });

  test('a leader named when the group is created leads without an election, but not after a restart', () => {
    const cluster = new CoreCluster({ nodes: 3, firstLeader: 'n2' });
    cluster.slowDisks.add('n2');
    cluster.run();
    assert.ok(!cluster.network.some(kind('appendEntries')), 'nothing is said before the term is on disk');
    cluster.slowDisks.clear();
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n2']);
    cluster.crash('n2');
    cluster.restart('n2');
    assert.deepEqual(cluster.leaders, []);
  });

  test('a restarted member refuses to vote until any lease that it may have granted has ended (thesis §6.4.1)', () => {
    const cluster = ledByFirst();
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.isolate('n1');
    cluster.step('n3', { kind: 'electionTimeout' });
    cluster.advance(299);
    cluster.step('n3', { kind: 'electionTimeout' });
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n1']);
    cluster.elect('n3');
  });
});

describe('the log', () => {
  test('an entry is committed when a majority has it on disk, and every member applies entries in order (§5.3)', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a', 'b');
    cluster.propose('n1', 'c');
    cluster.run();
    for (const id of cluster.nodes.keys()) assert.deepEqual(cluster.applied(id), ['a', 'b', 'c'], id);
  });

  test('a follower acknowledges an entry only when it is on its disk (§5.3)', () => {
    const cluster = ledByFirst();
    cluster.slowDisks.add('n2').add('n3');
    cluster.propose('n1', 'a');
    cluster.run();
    assert.deepEqual(cluster.applied('n1'), []);
    cluster.slowDisks.delete('n3');
    cluster.run();
    assert.deepEqual(cluster.applied('n1'), ['a']);
  });

  test("an entry can be committed before it is on the leader's own disk (thesis §10.2.1)", () => {
    const cluster = ledByFirst();
    cluster.slowDisks.add('n1');
    cluster.propose('n1', 'a');
    cluster.run();
    assert.deepEqual(cluster.applied('n2'), ['a']);
    assert.equal(cluster.core('n1').durableIndex, 1);
  });

  test('a leader counts towards the majority only for entries on its own disk', () => {
    const cluster = ledByFirst();
    cluster.slowDisks.add('n1').add('n3');
    cluster.propose('n1', 'a');
    cluster.run();
    assert.deepEqual(cluster.applied('n1'), []);
  });

  test("an isolated leader commits nothing, and accepts the new leader's log when it is reconnected (§5.3, §5.4)", () => {
    const cluster = ledByFirst();
    cluster.isolate('n1');
    cluster.propose('n1', 'lost');
    cluster.run();
    cluster.elect('n2');
    cluster.propose('n2', 'kept');
    cluster.run();
    cluster.heal();
    cluster.heartbeat('n2');
    for (const id of cluster.nodes.keys()) assert.deepEqual(cluster.applied(id), ['kept'], id);
  });

  test("a leader finds where a follower's log differs with one refusal per conflicting term (§5.3)", () => {
    const cluster = ledByFirst();
    cluster.isolate('n1');
    for (let at = 0; at < 50; at++) cluster.propose('n1', `lost${at}`);
    cluster.run();
    cluster.elect('n2');
    cluster.propose('n2', 'kept');
    cluster.run();
    cluster.heal();
    cluster.drop();
    cluster.step('n2', { kind: 'heartbeatTimeout' });
    let refusals = 0;
    while (cluster.network.length > 0) {
      const message = cluster.deliver();
      if (message.kind === 'appendEntriesReply' && !message.success) refusals++;
      for (const id of cluster.nodes.keys()) cluster.write(id);
    }
    assert.ok(refusals <= 2, `${refusals} refusals`);
    assert.deepEqual(cluster.applied('n1'), ['kept']);
  });

  test('an entry of an earlier term is not committed just because a majority has it (§5.4.2, figure 8)', () => {
    const cluster = new CoreCluster({ nodes: 5, core: { limits: { maxAppendBytes: 1 } } });
    cluster.elect('n1');
    cluster.isolate('n1', 'n2');
    cluster.propose('n1', 'old');
    cluster.run();
    cluster.crash('n1');
    cluster.isolate('n4', 'n5');
    cluster.restart('n1');
    cluster.timeout('n1');
    // 'old' reaches n3 and is then on a majority, but no member gets an entry of the new term.
    for (let turn = 0; turn < 60; turn++) {
      cluster.drop((message) => message.to === 'n4' || message.to === 'n5');
      cluster.network = cluster.network.map((message) =>
        message.kind === 'appendEntries' && message.entries[0]?.term === 2 ? { ...message, entries: [] } : message,
      );
      if (cluster.network.length > 0) cluster.deliver();
      for (const id of cluster.nodes.keys()) cluster.write(id);
      cluster.load('n1');
    }
    assert.equal(cluster.core('n1').role, 'leader');
    assert.equal(cluster.core('n3').termAt(2 as never), 1, "'old' is on a majority");
    assert.ok(cluster.core('n1').commitIndex < 2);
  });

  test('a new leader commits remaining entries of earlier terms by adding an empty entry (§5.4.2, §8)', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.deliver(to('n2'));
    cluster.write('n2');
    cluster.crash('n1');
    cluster.drop();
    cluster.elect('n2');
    assert.deepEqual(cluster.applied('n3'), ['a']);
  });

  test('duplicated and reordered messages do no harm (§5.3, §5.5)', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.propose('n1', 'b');
    cluster.network = [...cluster.network, ...cluster.network].reverse();
    cluster.run();
    cluster.heartbeat('n1');
    for (const id of cluster.nodes.keys()) assert.deepEqual(cluster.applied(id), ['a', 'b'], id);
  });

  test('a follower that missed messages receives the missing entries after the next heartbeat (§5.3)', () => {
    const cluster = ledByFirst();
    cluster.isolate('n3');
    cluster.propose('n1', 'a', 'b');
    cluster.run();
    cluster.heal();
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.applied('n3'), ['a', 'b']);
  });

  test("a follower that needs entries which are no longer in memory gets them from the leader's disk", () => {
    const cluster = ledByFirst(3, { core: { limits: { windowBytes: 100 } } });
    cluster.isolate('n3');
    for (let at = 0; at < 20; at++) {
      cluster.propose('n1', `v${at}`);
      cluster.run();
    }
    assert.equal(cluster.core('n1').cachedEntry(2 as never), undefined);
    cluster.heal();
    cluster.heartbeat('n1');
    assert.equal(cluster.applied('n3').length, 20);
  });

  test('members whose state machines are busy commit all the same, and apply those entries later from their disks', () => {
    let canApply = true;
    const cluster = ledByFirst(3, { core: { limits: { windowBytes: 100, canApply: () => canApply } } });
    canApply = false;
    const values = Array.from({ length: 20 }, (_, at) => `v${at}`);
    for (const value of values) {
      cluster.propose('n1', value);
      cluster.run();
    }
    cluster.heartbeat('n1');
    const follower = cluster.core('n2');
    assert.deepEqual([follower.commitIndex, follower.isApplyHeld, cluster.applied('n2')], [21, true, []]);
    canApply = true;
    cluster.step('n2', { kind: 'canApply' });
    cluster.run();
    assert.deepEqual([follower.isApplyHeld, cluster.applied('n2')], [false, values]);
  });

  test('the number of unanswered messages to a follower is limited (thesis §10.2.1)', () => {
    const cluster = ledByFirst(3, { core: { limits: { maxInflightMessages: 3 } } });
    for (let at = 0; at < 10; at++) cluster.propose('n1', `v${at}`);
    assert.equal(cluster.network.filter(to('n2')).length, 3);
    cluster.run();
    assert.equal(cluster.applied('n2').length, 10);
  });

  test('followers with slow disks still count as alive', () => {
    const cluster = ledByFirst();
    cluster.slowDisks.add('n2').add('n3');
    cluster.propose('n1', 'a');
    for (let beat = 0; beat < 20; beat++) cluster.heartbeat('n1');
    assert.deepEqual(cluster.leaders, ['n1']);
    assert.deepEqual(cluster.applied('n1'), []);
  });

  test('an entry whose checksum does not match the previous entry is refused and reported', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    const message = cluster.network.find((each) => each.kind === 'appendEntries' && each.to === 'n2')!;
    assert.ok(message.kind === 'appendEntries');
    const entry = message.entries[0]!;
    const record = Buffer.from(entry.record);
    record.writeUInt32BE(12345, 4);
    const forged = { ...message, entries: [{ ...entry, record }] };
    cluster.step('n2', { kind: 'peer', message: forged });
    assert.deepEqual(cluster.brokenChains, [{ node: 'n2', index: 2 }]);
    assert.equal(cluster.core('n2').lastIndex, 1);
  });
});

describe('checkpoints', () => {
  test('a follower that needs entries which the leader has dropped gets a checkpoint, then the rest of the log (§7)', () => {
    const cluster = ledByFirst();
    cluster.isolate('n3');
    cluster.propose('n1', 'a', 'b', 'c');
    cluster.run();
    cluster.node('n1').checkpoint(cluster.now);
    cluster.propose('n1', 'd');
    cluster.run();
    cluster.heal();
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.snapshotsWanted, [{ from: 'n1', to: 'n3' }]);
    assert.equal(cluster.core('n1').peers.get(cluster.node('n3').id)?.state.kind, 'snapshot');
    cluster.installCheckpoint('n1', 'n3');
    assert.deepEqual(cluster.applied('n3'), ['a', 'b', 'c', 'd']);
  });

  test('until a checkpoint is on disk, a follower does not acknowledge the stale entries that it replaces', () => {
    const cluster = ledByFirst();
    const { commitIndex } = cluster.core('n1');
    cluster.isolate('n1');
    cluster.propose('n1', 'x', 'y', 'z');
    cluster.run();
    cluster.elect('n2');
    cluster.propose('n2', 'a');
    cluster.run();
    cluster.node('n2').checkpoint(cluster.now);
    cluster.slowDisks.add('n1');
    cluster.installCheckpoint('n2', 'n1');
    assert.equal(cluster.core('n1').durableIndex, commitIndex);
    cluster.slowDisks.clear();
    cluster.run();
    assert.equal(cluster.core('n1').durableIndex, cluster.core('n2').commitIndex);
  });

  test('receiving a checkpoint does not remove later entries from the log (§7)', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.run();
    cluster.node('n1').checkpoint(cluster.now);
    cluster.propose('n1', 'b');
    cluster.run();
    cluster.installCheckpoint('n1', 'n2');
    assert.deepEqual(cluster.applied('n2'), ['a', 'b']);
    assert.equal(cluster.core('n2').lastIndex, 3);
  });

  test('a member restarts from its checkpoint and the log after it (§7)', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.run();
    cluster.node('n2').checkpoint(cluster.now);
    cluster.propose('n1', 'b');
    cluster.run();
    cluster.crash('n2');
    cluster.restart('n2');
    assert.deepEqual(cluster.applied('n2'), ['a']);
    cluster.heartbeat('n1');
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.applied('n2'), ['a', 'b']);
  });

  test('a member that receives a checkpoint of a later term enters that term', () => {
    const cluster = ledByFirst();
    cluster.isolate('n3');
    cluster.transfer('n1', 'n2');
    cluster.run();
    cluster.propose('n2', 'a');
    cluster.run();
    cluster.node('n2').checkpoint(cluster.now);
    cluster.node('n3').receiveCheckpoint(cluster.node('n2').id, cluster.node('n2').disk.checkpoint, cluster.now);
    assert.equal(cluster.core('n3').currentTerm, 2);
  });
});
