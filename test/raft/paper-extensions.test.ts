/**
 * One test per claim about reads, membership, leadership transfer, repair and hibernation; paper.test.ts has the basic
 * ones.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { decodeMembership, encodeMembership, makeMembership } from '../../src/storage/format/membership.ts';
import type { PeerMessage } from '../../src/raft/messages.ts';
import { CoreCluster, ledByFirst } from './core-cluster.ts';

const kind = (wanted: PeerMessage['kind']) => (message: PeerMessage) => message.kind === wanted;

describe('reads', () => {
  test('a leader answers a read after a quorum has confirmed that it still leads (thesis §6.4)', () => {
    const cluster = ledByFirst();
    cluster.advance(10_000);
    cluster.read('n1', 7);
    assert.deepEqual(cluster.reads, []);
    cluster.run();
    assert.deepEqual(cluster.reads, [{ node: 'n1', context: 7, index: 1 }]);
  });

  test('reads that arrive while a confirmation is under way share the next one (thesis §6.4)', () => {
    const cluster = ledByFirst();
    cluster.advance(10_000);
    for (let context = 1; context <= 20; context++) cluster.read('n1', context);
    const sent = cluster.network.filter(kind('appendEntries')).length;
    assert.equal(sent, 2, 'one round, to two followers');
    cluster.run();
    assert.equal(cluster.reads.length, 20);
  });

  test('a new leader answers no read before it has committed an entry of its own term (thesis §6.4)', () => {
    const cluster = new CoreCluster({ nodes: 3 });
    cluster.slowDisks.add('n2').add('n3');
    cluster.timeout('n1');
    cluster.run();
    for (const id of ['n2', 'n3']) cluster.write(id);
    cluster.run();
    assert.equal(cluster.core('n1').role, 'leader');
    cluster.read('n1', 1);
    cluster.run();
    assert.deepEqual(cluster.reads, []);
    cluster.slowDisks.clear();
    cluster.run();
    assert.deepEqual(cluster.reads, [{ node: 'n1', context: 1, index: 1 }]);
  });

  test('a leader that was replaced answers no read (thesis §6.4)', () => {
    const cluster = ledByFirst();
    cluster.isolate('n1');
    cluster.elect('n2');
    cluster.propose('n2', 'new');
    cluster.run();
    cluster.read('n1', 1);
    cluster.run();
    cluster.heal();
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.reads, []);
    assert.deepEqual(cluster.abortedReads, [1]);
  });

  test('a leader with a lease answers reads at once, and the lease ends before another can be elected (thesis §6.4.1)', () => {
    const cluster = ledByFirst();
    cluster.heartbeat('n1');
    assert.ok(cluster.core('n1').hasLease(cluster.now));
    cluster.read('n1', 1);
    assert.equal(cluster.reads.length, 1);
    assert.ok(!cluster.core('n1').hasLease(cluster.now + 241));
  });

  test('a follower answers no read', () => {
    const cluster = ledByFirst();
    cluster.read('n2', 3);
    assert.deepEqual(cluster.abortedReads, [3]);
  });
});

describe('membership changes', () => {
  test('a new voter first catches up as a learner, then old and new majority decide together, then the new one (§6)', () => {
    const cluster = ledByFirst(4, { voters: 3 });
    cluster.propose('n1', 'a');
    cluster.changeMembership('n1', ['n1', 'n2', 'n4']);
    assert.deepEqual(cluster.core('n1').membership.learners, ['n4']);
    cluster.run();
    assert.deepEqual(cluster.membershipOutcomes, ['completed']);
    assert.deepEqual(cluster.core('n4').membership, makeMembership({ voters: ['n1', 'n2', 'n4'] as never[] }));
    assert.deepEqual(cluster.applied('n4'), ['a']);
  });

  test('during a membership change, the old majority alone can neither commit nor elect (§6)', () => {
    const cluster = ledByFirst(6, { voters: 3 });
    cluster.changeMembership('n1', ['n4', 'n5', 'n6']);
    for (let turn = 0; cluster.core('n1').membership.outgoing.length === 0; turn++) {
      assert.ok(turn < 100, 'the joint membership never came');
      for (const id of cluster.nodes.keys()) cluster.write(id);
      if (cluster.network.length > 0) cluster.deliver();
    }
    const joint = cluster.core('n1').lastIndex;
    cluster.isolate('n1', 'n2', 'n3');
    cluster.drop();
    cluster.run();
    assert.ok(cluster.core('n1').commitIndex < joint);
    cluster.heal();
    cluster.heartbeat('n1');
    cluster.run();
    assert.deepEqual(
      cluster.leaders.filter((id) => id <= 'n3'),
      [],
    );
  });

  test('two voters get a third in one step, so the others elect a leader once one has the entry (thesis §4.1)', () => {
    for (const reached of ['n2', 'n3']) {
      const cluster = ledByFirst(3, { voters: 2 });
      cluster.changeMembership('n1', ['n1', 'n2'], ['n3']);
      cluster.run();
      cluster.isolate('n1', reached);
      cluster.changeMembership('n1', ['n1', 'n2', 'n3']);
      cluster.run();
      cluster.heal();
      cluster.isolate('n1');
      cluster.timeout(reached);
      cluster.run();
      cluster.propose(reached, 'a');
      cluster.run();
      assert.deepEqual(cluster.applied(reached), ['a']);
    }
  });

  test('a leader that removes itself steps down once that is committed, and another member takes over (§6)', () => {
    const cluster = ledByFirst(3);
    cluster.changeMembership('n1', ['n2', 'n3']);
    cluster.run();
    assert.deepEqual(cluster.membershipOutcomes, ['completed']);
    assert.equal(cluster.core('n1').role, 'learner');
    assert.equal(cluster.leaders.length, 1);
  });

  test('a voter being removed may still campaign until its removal is committed (thesis §4.2.2)', () => {
    const cluster = ledByFirst(2, { voters: 1 });
    cluster.changeMembership('n1', ['n2']);
    for (let turn = 0; cluster.core('n1').membership.voters.includes('n1' as never); turn++) {
      assert.ok(turn < 200, 'the new membership never came');
      for (const id of cluster.nodes.keys()) cluster.write(id);
      if (cluster.network.length > 0) cluster.deliver();
      if (cluster.core('n1').membership.voters.includes('n1' as never)) continue;
      cluster.drop();
    }
    // n2 does not have the entry yet that makes it the only voter, so only n1 can send it.
    cluster.write('n1');
    cluster.crash('n1');
    cluster.restart('n1');
    cluster.timeout('n1');
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n2']);
    assert.deepEqual(cluster.core('n2').membership.voters, ['n2']);
  });

  test('a removed member that does not know of its removal does not disturb the leader (§6)', () => {
    const cluster = ledByFirst(3);
    cluster.isolate('n3');
    cluster.changeMembership('n1', ['n1', 'n2']);
    cluster.run();
    cluster.heal();
    cluster.heartbeat('n1');
    for (let round = 0; round < 3; round++) {
      cluster.advance(250);
      cluster.heartbeat('n1');
      cluster.step('n3', { kind: 'electionTimeout' });
      cluster.run();
    }
    assert.deepEqual(cluster.leaders, ['n1']);
    assert.equal(cluster.core('n1').currentTerm, 1);
  });

  test('a learner receives the log, but does not campaign or count for a majority (thesis §4.2.1)', () => {
    const cluster = ledByFirst(3, { voters: 2 });
    cluster.changeMembership('n1', ['n1', 'n2'], ['n3']);
    cluster.run();
    cluster.propose('n1', 'a');
    cluster.run();
    assert.equal(cluster.core('n3').role, 'learner');
    cluster.heartbeat('n1');
    assert.deepEqual(cluster.applied('n3'), ['a']);
    cluster.isolate('n2');
    cluster.propose('n1', 'b');
    cluster.run();
    assert.deepEqual(cluster.applied('n1'), ['a']);
    cluster.timeout('n3');
    cluster.run();
    assert.equal(cluster.core('n3').role, 'learner');
  });

  test('an uncommitted membership change is undone when a new leader replaces its entry (§6)', () => {
    const cluster = ledByFirst(3);
    cluster.isolate('n1');
    cluster.changeMembership('n1', ['n1']);
    cluster.run();
    assert.deepEqual(cluster.core('n1').membership.voters, ['n1']);
    cluster.elect('n2');
    cluster.heal();
    cluster.heartbeat('n2');
    assert.deepEqual(cluster.core('n1').membership.voters, ['n1', 'n2', 'n3']);
  });

  test('a new leader completes a membership change that the old leader began (§6)', () => {
    const cluster = ledByFirst(3);
    cluster.changeMembership('n1', ['n2', 'n3']);
    cluster.deliver((message) => message.to === 'n2' && message.kind === 'appendEntries');
    cluster.write('n2');
    cluster.crash('n1');
    cluster.drop();
    cluster.elect('n2');
    cluster.run();
    assert.deepEqual(cluster.core('n3').membership, makeMembership({ voters: ['n2', 'n3'] as never[] }));
  });

  test('a membership change is refused while another one is under way, or if it leaves no voters', () => {
    const cluster = ledByFirst(3);
    cluster.changeMembership('n1', []);
    cluster.changeMembership('n1', ['n1', 'n2']);
    cluster.changeMembership('n1', ['n3']);
    assert.deepEqual(cluster.membershipOutcomes, ['refused', 'refused']);
  });

  test('a membership is decoded as it was encoded, and malformed bytes are refused', () => {
    const membership = makeMembership({ voters: ['b', 'a'], outgoing: ['c'], learners: ['d', 'a'] } as never);
    const body = encodeMembership(membership);
    assert.deepEqual(decodeMembership(body), membership);
    for (let cut = 0; cut < body.length; cut++) assert.equal(decodeMembership(body.subarray(0, cut)), undefined);
    assert.equal(decodeMembership(Buffer.concat([body, Buffer.from([0])])), undefined);
  });
});

describe('leadership transfer', () => {
  test('the target becomes leader without waiting for an election timeout (thesis §3.10)', () => {
    const cluster = ledByFirst();
    cluster.transfer('n1', 'n3');
    assert.ok(!cluster.core('n1').canPropose);
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n3']);
  });

  test('the target first receives all entries that it lacks (thesis §3.10)', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.transfer('n1', 'n2');
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n2']);
    assert.deepEqual(cluster.applied('n2'), ['a']);
  });

  test("if the target can't be reached, the leader gives up the transfer and continues to lead (thesis §3.10)", () => {
    const cluster = ledByFirst();
    cluster.isolate('n3');
    cluster.transfer('n1', 'n3');
    for (let beat = 0; beat < 8; beat++) cluster.heartbeat('n1');
    assert.deepEqual(cluster.leaders, ['n1']);
    assert.ok(cluster.core('n1').canPropose);
  });

  /** Starts a transfer from n1 to n3, holds back the message that tells n3 to campaign, and waits until n1 gives up. */
  function givenUp(): { cluster: CoreCluster; late: PeerMessage } {
    const cluster = ledByFirst();
    cluster.heartbeat('n1');
    cluster.transfer('n1', 'n3');
    const late = cluster.network.find(kind('timeoutNow'))!;
    cluster.drop(kind('timeoutNow'));
    cluster.heartbeat('n1');
    assert.ok(!cluster.core('n1').hasLease(cluster.now), 'while it is under way, n3 may be elected at any moment');
    for (let beat = 0; beat < 8 && !cluster.core('n1').canPropose; beat++) cluster.heartbeat('n1');
    return { cluster, late };
  }

  test('after a transfer was given up, the leader has a lease again once a quorum knows of that', () => {
    const { cluster } = givenUp();
    cluster.heartbeat('n1');
    assert.ok(cluster.core('n1').hasLease(cluster.now));
  });

  test('the target ignores a request to campaign that arrives after the transfer was given up', () => {
    const { cluster, late } = givenUp();
    cluster.heartbeat('n1');
    cluster.step('n3', { kind: 'peer', message: late });
    cluster.run();
    assert.equal(cluster.core('n3').currentTerm, 1);
    assert.deepEqual(cluster.leaders, ['n1']);
  });

  test('voters refuse a target that campaigns after the transfer was given up, even if it does not know of that', () => {
    const { cluster, late } = givenUp();
    cluster.crash('n3');
    cluster.restart('n3');
    cluster.isolate('n3');
    cluster.heartbeat('n1');
    assert.ok(cluster.core('n1').hasLease(cluster.now));
    const request = {
      kind: 'requestVote',
      from: cluster.node('n3').id,
      term: 2,
      lastLogIndex: 99,
      lastLogTerm: 1,
      preVote: false,
      leadershipTransfer: true,
      transferTerm: 1,
      transferRound: (late as Extract<PeerMessage, { kind: 'timeoutNow' }>).round,
    } as unknown as PeerMessage;
    for (const to of ['n1', 'n2']) cluster.step(to, { kind: 'peer', message: { ...request, to: cluster.node(to).id } });
    cluster.run();
    assert.deepEqual([cluster.core('n1').currentTerm, cluster.core('n2').currentTerm], [1, 1]);
    assert.deepEqual(cluster.leaders, ['n1']);
  });

  test('after a transfer was given up, a new transfer to the same target succeeds', () => {
    const { cluster } = givenUp();
    cluster.heartbeat('n1');
    cluster.transfer('n1', 'n3');
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n3']);
  });

  test('a follower that learned of a later term from another follower does not vote while the leader may have a lease', () => {
    const cluster = ledByFirst();
    cluster.heartbeat('n1');
    assert.ok(cluster.core('n1').hasLease(cluster.now));
    const [n2, n3] = [cluster.node('n2').id, cluster.node('n3').id];
    const refusal = {
      kind: 'requestVoteReply',
      from: n3,
      to: n2,
      term: 2,
      preVote: true,
      voteGranted: false,
      hasWholeLog: true,
      isEmptied: false,
      journal: 0,
    };
    cluster.step('n2', { kind: 'peer', message: refusal as unknown as PeerMessage });
    const request = {
      ...{ kind: 'requestVote', from: n3, to: n2, term: 2, lastLogIndex: 99, lastLogTerm: 1, preVote: false },
      ...{ leadershipTransfer: false, transferTerm: 0, transferRound: 0 },
    };
    cluster.step('n2', { kind: 'peer', message: request as unknown as PeerMessage });
    assert.equal(cluster.core('n2').currentTerm, 2);
    assert.equal(cluster.core('n2').hardState.votedFor, undefined);
  });
});

describe('a slow disk', () => {
  test('a candidate whose own vote takes longer than an election timeout is elected', () => {
    const cluster = ledByFirst();
    cluster.crash('n1');
    cluster.slowDisks.add(cluster.node('n2').id);
    for (let timeouts = 0; timeouts < 3; timeouts++) {
      cluster.timeout('n2');
      cluster.run();
    }
    cluster.write('n2');
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n2']);
  });

  test('a vote that arrives after the election timeout still counts', () => {
    const cluster = ledByFirst();
    cluster.crash('n1');
    cluster.slowDisks.add(cluster.node('n3').id);
    for (let timeouts = 0; timeouts < 3; timeouts++) {
      cluster.timeout('n2');
      cluster.run();
    }
    cluster.write('n3');
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n2']);
  });
});

describe('repair', () => {
  test('a replica that lost its disk does not vote, campaign or count for a majority', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.run();
    cluster.loseDisk('n3', 0);
    cluster.isolate('n2');
    cluster.propose('n1', 'b');
    for (let beat = 0; beat < 3; beat++) cluster.heartbeat('n1');
    assert.deepEqual(cluster.applied('n1'), ['a'], 'n1 and a repairing n3 are no majority');
    cluster.crash('n1');
    cluster.heal();
    cluster.timeout('n3');
    cluster.timeout('n2');
    cluster.run();
    assert.equal(cluster.core('n3').role, 'follower');
    assert.notEqual(cluster.core('n2').role, 'leader');
  });

  test('a repaired replica becomes a full member once a quorum without it has confirmed the leader', () => {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.run();
    cluster.loseDisk('n3', 0);
    for (let beat = 0; beat < 4; beat++) cluster.heartbeat('n1');
    assert.ok(!cluster.core('n3').repairing);
    assert.deepEqual(cluster.applied('n3'), ['a']);
    cluster.isolate('n2');
    cluster.propose('n1', 'b');
    cluster.run();
    assert.deepEqual(cluster.applied('n1'), ['a', 'b']);
  });

  test('a leader learns of the end of a repair only when a crash can no longer undo it', () => {
    const cluster = ledByFirst();
    const { id } = cluster.node('n3');
    const isRepairing = (): boolean => cluster.core('n1').peers.get(id)?.repair !== undefined;
    cluster.loseDisk('n3', 0);
    cluster.isolate('n2');
    cluster.heartbeat('n1');
    cluster.heal();
    cluster.slowDisks.add(id);
    for (let beat = 0; beat < 4; beat++) cluster.heartbeat('n1');
    assert.deepEqual([cluster.core('n3').repairing, isRepairing()], [false, true]);
    cluster.slowDisks.delete(id);
    cluster.run();
    assert.equal(isRepairing(), false);
  });

  test('a repaired replica never votes in a term in which it may have voted before it lost its disk', () => {
    const cluster = ledByFirst();
    cluster.loseDisk('n3', 0);
    for (let beat = 0; beat < 4; beat++) cluster.heartbeat('n1');
    const { voteFloor } = cluster.core('n3').hardState;
    assert.ok(voteFloor > 1_000_000);
    cluster.crash('n1');
    cluster.timeout('n2');
    cluster.run();
    assert.deepEqual(cluster.leaders, []);
    cluster.elect('n2');
    assert.equal(cluster.core('n2').currentTerm, voteFloor + 1);
  });

  test('a delayed message from before its repair does not exclude a repaired replica permanently', () => {
    const cluster = ledByFirst();
    cluster.loseDisk('n3', 0);
    const late: PeerMessage[] = [];
    for (let beat = 0; beat < 6; beat++) {
      cluster.advance(50);
      cluster.step('n1', { kind: 'heartbeatTimeout' });
      for (let turn = 0; turn < 30 && cluster.network.length > 0; turn++) {
        const message = cluster.deliver();
        if (message.kind === 'appendEntriesReply' && message.repairing !== 0) late.push(message);
        for (const id of cluster.nodes.keys()) cluster.write(id);
      }
    }
    assert.ok(late.length > 0 && !cluster.core('n3').repairing);
    for (const message of late) cluster.step('n1', { kind: 'peer', message });
    for (let beat = 0; beat < 4; beat++) cluster.heartbeat('n1');
    assert.equal(cluster.core('n1').peers.get(cluster.node('n3').id)?.repair, undefined);
  });
});

describe('the message that ends a repair', () => {
  /**
   * n3 loses its disk and is repaired. Returns the first message in which the leader told n3 that its repair is over.
   */
  function repairedOnce(cluster: CoreCluster): PeerMessage {
    cluster.loseDisk('n3', 0);
    let word: PeerMessage | undefined;
    for (let beat = 0; beat < 6; beat++) {
      cluster.advance(50);
      cluster.step('n1', { kind: 'heartbeatTimeout' });
      for (let turn = 0; turn < 30 && cluster.network.length > 0; turn++) {
        const message = cluster.deliver();
        if (message.kind === 'appendEntries' && message.repaired !== 0) word ??= message;
        for (const id of cluster.nodes.keys()) cluster.write(id);
      }
    }
    assert.ok(word !== undefined && !cluster.core('n3').repairing);
    return word;
  }

  test('does not end a later repair if it arrives late', () => {
    const cluster = ledByFirst();
    const late = repairedOnce(cluster);
    cluster.crash('n3');
    cluster.node('n3').disk.repairing = true;
    cluster.restart('n3');
    cluster.step('n3', { kind: 'peer', message: late });
    assert.ok(cluster.core('n3').repairing);
    for (let beat = 0; beat < 6; beat++) cluster.heartbeat('n1');
    assert.ok(!cluster.core('n3').repairing);
  });
});

describe('hibernation', () => {
  function asleep(): CoreCluster {
    const cluster = ledByFirst();
    cluster.propose('n1', 'a');
    cluster.run();
    cluster.heartbeat('n1');
    cluster.step('n1', { kind: 'hibernate' });
    cluster.run();
    return cluster;
  }

  test('a group without work stops its heartbeats and election timers', () => {
    const cluster = asleep();
    for (const id of cluster.nodes.keys()) assert.ok(cluster.core(id).hibernating, id);
    cluster.advance(60_000);
    cluster.step('n1', { kind: 'heartbeatTimeout' });
    cluster.step('n2', { kind: 'electionTimeout' });
    assert.deepEqual(cluster.network, []);
  });

  test('a new proposal ends the hibernation', () => {
    const cluster = asleep();
    cluster.advance(60_000);
    cluster.propose('n1', 'b');
    cluster.run();
    assert.deepEqual(cluster.applied('n2'), ['a', 'b']);
    assert.ok(!cluster.core('n2').hibernating);
  });

  test('a hibernating leader has no lease: a read first needs confirmation by a quorum', () => {
    const cluster = asleep();
    cluster.advance(60_000);
    assert.ok(!cluster.core('n1').hasLease(cluster.now));
    cluster.read('n1', 1);
    assert.equal(cluster.reads.length, 0);
    cluster.run();
    assert.equal(cluster.reads.length, 1);
  });

  test('a follower that doubts whether its leader is alive wakes the leader', () => {
    const cluster = asleep();
    cluster.step('n2', { kind: 'wake' });
    cluster.timeout('n2');
    cluster.run();
    assert.deepEqual(cluster.leaders, ['n1']);
    assert.equal(cluster.core('n2').leader, 'n1');
  });

  test('if the leader of a hibernating group has failed, the members that wake up elect another', () => {
    const cluster = asleep();
    cluster.crash('n1');
    cluster.step('n2', { kind: 'wake' });
    cluster.timeout('n2');
    cluster.run();
    cluster.elect('n2');
  });

  test('a group does not hibernate while a member lacks an entry', () => {
    const cluster = ledByFirst();
    cluster.isolate('n3');
    cluster.propose('n1', 'a');
    cluster.run();
    assert.ok(!cluster.core('n1').canHibernate);
  });
});

test('a late reply from its earlier membership does not make a learner a voter (thesis §4.2.1)', () => {
  const cluster = new CoreCluster({ nodes: 2 });
  cluster.elect('n1');
  cluster.step('n1', { kind: 'heartbeatTimeout' });
  cluster.deliver(({ to }) => to === 'n2');
  const late = cluster.deliver(({ to }) => to === 'n1');
  cluster.changeMembership('n1', ['n1']);
  cluster.run();

  cluster.isolate('n2');
  cluster.changeMembership('n1', ['n1', 'n2']);
  cluster.run();
  cluster.step('n1', { kind: 'peer', message: late });
  assert.deepEqual(cluster.core('n1').membership.learners, ['n2']);

  cluster.heal();
  cluster.heartbeat('n1');
  cluster.run();
  assert.deepEqual(cluster.core('n1').membership.voters, ['n1', 'n2']);
});
