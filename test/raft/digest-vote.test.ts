/** Tests how members find out whose state is wrong, with the facts about the group as plain values. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import type { Action, Actions } from '../../src/raft/group/actions.ts';
import type { GroupView } from '../../src/raft/group/group-view.ts';
import type { NodeView } from '../../src/raft/group/node-view.ts';
import { DigestVote } from '../../src/raft/group/repair/digest-vote.ts';
import { DEFAULT_TIMING } from '../../src/raft/timing.ts';
import type { GroupId, LogIndex } from '../../src/raft/types.ts';
import type { DigestNotice } from '../../src/raft/frames.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const GROUP = 7 as GroupId;
const INDEX = 64 as LogIndex;
const [n1, n2, n3] = ['n1', 'n2', 'n3'] as NodeId[] as [NodeId, NodeId, NodeId];

function voteOn(node: NodeId, leader: NodeId): { readonly vote: DigestVote; readonly group: GroupView } {
  const view = { node, runtime: new ManualRuntime(), timing: DEFAULT_TIMING } as unknown as NodeView;
  const group = {
    core: { repairing: false, leader },
    isLeader: node === leader,
    members: { all: [n1, n2, n3], voterSets: [[n1, n2, n3]] },
  } as unknown as GroupView;
  return { vote: new DigestVote(view, GROUP, silentLogger), group };
}

function notice(purpose: DigestNotice['purpose'], digest: number): DigestNotice {
  return { kind: 'digest', purpose, group: GROUP, index: INDEX, digest };
}

/** `wanted to n3`, `quarantine` … */
function inWords(actions: Actions): string[] {
  return actions.map((action: Action) =>
    action.kind === 'sendFrame' && action.frame.kind === 'digest'
      ? `${action.frame.purpose} to ${action.to}`
      : action.kind,
  );
}

test('a follower whose state differs is told so when another voter agrees with the leader', () => {
  const { vote, group } = voteOn(n1, n1);
  assert.deepEqual(inWords(vote.received(n2, notice('own', 5), 1, group)), ['wanted to n2', 'wanted to n3']);
  assert.deepEqual(inWords(vote.received(n3, notice('own', 1), 1, group)), ['verdict to n2']);
});

test('a leader whose state differs from that of both followers rebuilds its own', () => {
  const { vote, group } = voteOn(n1, n1);
  vote.received(n2, notice('own', 5), 1, group);
  assert.deepEqual(inWords(vote.received(n3, notice('own', 5), 1, group)), ['quarantine']);
});

test('a group stops if every voter has another state', () => {
  const { vote, group } = voteOn(n1, n1);
  vote.received(n2, notice('own', 2), 1, group);
  const actions = vote.received(n3, notice('own', 3), 1, group);
  assert.deepEqual(inWords(actions), ['undecidable to n2', 'undecidable to n3', 'fail']);
});

test('a follower accepts a verdict only from its leader', () => {
  const { vote, group } = voteOn(n2, n1);
  assert.deepEqual(inWords(vote.received(n3, notice('verdict', 1), 5, group)), []);
  assert.deepEqual(inWords(vote.received(n1, notice('verdict', 1), 5, group)), ['quarantine']);
  assert.deepEqual(inWords(vote.received(n1, notice('verdict', 5), 5, group)), []);
});
