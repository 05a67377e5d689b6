/**
 * Holds each step of a Raft core to the rules whose breach a later heartbeat or election would make up for. Clients
 * then only wait longer, and under faults no checker can say how long is too long.
 */
import type { RaftCore } from '../../../src/raft/core/core.ts';
import type { Effects } from '../../../src/raft/core/effects.ts';
import { LEASE_GRANT_MS } from '../../../src/raft/index.ts';
import type { Membership } from '../../../src/storage/format/index.ts';
import type { NodeId } from '../../../src/base/brand.ts';
import type { Complain } from '../models/checkers.ts';

type Input = Parameters<RaftCore['step']>[0];
type Status = ReturnType<typeof statusOf>;

interface Step {
  readonly node: NodeId;
  readonly core: RaftCore;
  readonly before: Status;
  readonly input: Input;
  /** The effects of this step, and of the earlier ones that the host has yet to carry out. */
  readonly effects: Effects;
  readonly leases: AskedLeases;
}

/** Knows from the inputs alone which followers a leader may have to wait for. */
class AskedLeases {
  readonly #askedAt = new Map<NodeId, number>();
  /** The latest tick, or reply that the leader has accepted. Only then does it see that a grant has ended. */
  #reviewedAt = Number.NEGATIVE_INFINITY;

  note(core: RaftCore, input: Input, now: number): void {
    if (input.kind === 'followerReads' && input.wantsLease) this.#askedAt.set(input.node, now);
    const isReply = input.kind === 'peer' && input.message.kind === 'appendEntriesReply';
    const isAccepted = isReply && core.peers.get(input.message.from)?.lastContact === now;
    if (isAccepted || input.kind === 'holdTimeout' || input.kind === 'heartbeatTimeout') this.#reviewedAt = now;
  }

  mayBeHeldBy(node: NodeId): boolean {
    return this.#reviewedAt < (this.#askedAt.get(node) ?? Number.NEGATIVE_INFINITY) + LEASE_GRANT_MS;
  }
}

function statusOf({
  isLeader,
  leader,
  membership,
  ready,
  repairing,
  transferTarget,
  hibernating,
  hardState,
}: RaftCore) {
  return { isLeader, leader, membership, ready, repairing, transferTarget, hibernating, hardState };
}

export function watchCore(core: RaftCore, node: NodeId, complain: Complain): void {
  const step = core.step.bind(core);
  const leases = new AskedLeases();
  core.step = (input, now, effects) => {
    const before = statusOf(core);
    step(input, now, effects);
    leases.note(core, input, now);
    const taken = { node, core, before, input, effects, leases };
    const flaw = flawOfMember(taken) ?? (core.isLeader ? flawOfLeader(taken) : flawOfOther(taken));
    if (flaw !== undefined) complain(`${flaw}, after ${input.kind === 'peer' ? input.message.kind : input.kind}`);
  };
}

function flawOfMember({ core, before, input, effects }: Step): string | undefined {
  const isSame =
    core.isLeader === before.isLeader &&
    core.leader === before.leader &&
    core.membership === before.membership &&
    core.ready === before.ready &&
    core.repairing === before.repairing &&
    core.transferTarget === before.transferTarget;
  if (!isSame && !effects.statusChanged) return 'keeps a change of its status from its host';
  const message = input.kind === 'peer' ? input.message : undefined;
  const mayRest = input.kind === 'hibernate' || (message?.kind === 'appendEntries' && message.hibernate);
  if (core.hibernating && !before.hibernating && !mayRest) return 'hibernates unasked';
  if (core.hibernating && input.kind === 'wake') return 'still hibernates';
  const isOutdated = message?.kind === 'requestVote' && message.term < before.hardState.term;
  if (isOutdated && !hasReplied(effects, message.from)) return 'keeps its term from an outdated candidate';
  const isPreVote = message?.kind === 'requestVote' && message.preVote;
  return isPreVote && core.currentTerm !== before.hardState.term ? 'changes its term for a pre-vote' : undefined;
}

function flawOfOther({ core, before, input, effects }: Step): string | undefined {
  const { term, votedFor } = core.hardState;
  const hasVoted = votedFor !== undefined && (term !== before.hardState.term || votedFor !== before.hardState.votedFor);
  const mustWait = hasVoted || before.isLeader || (before.hibernating && !core.hibernating);
  if (mustWait && !effects.restartElectionTimer) return 'keeps its old election timer';
  if (input.kind !== 'peer' || input.message.kind !== 'appendEntries' || effects.brokenChain) return undefined;
  const { from, prevLogIndex, prevLogTerm, entries, leaderCommit } = input.message;
  if (!hasReplied(effects, from)) return 'sends no reply';
  if (input.message.term < term) return undefined;
  if (core.leader !== from || !effects.restartElectionTimer) return 'does not follow its leader';
  const isBehind = core.commitIndex < Math.min(leaderCommit, prevLogIndex + entries.length);
  return isBehind && core.termAt(prevLogIndex) === prevLogTerm ? 'misses a commit' : undefined;
}

function hasReplied({ send, sendOncePersisted }: Effects, to: NodeId): boolean {
  return send.at(-1)?.to === to || sendOncePersisted.at(-1)?.to === to;
}

function flawOfLeader(step: Step): string | undefined {
  const { core, before, input, effects } = step;
  const hasWoken = before.isLeader && before.hibernating && !core.hibernating;
  if (hasWoken && core.peers.size > 0 && effects.send.length === 0) return 'wakes up without a heartbeat';
  if (core.hibernating && core.commitIndex < core.lastIndex) return 'hibernates with an open entry';
  for (const { node, state, matchIndex, commitIndex, nextIndex, sentThrough, bytesInFlight } of core.peers.values()) {
    if (core.hibernating && commitIndex < core.commitIndex) return `hibernates before ${node} knows the last commit`;
    if (state.kind !== 'replicate') continue;
    const isCounted = sentThrough === nextIndex - 1 && bytesInFlight > 0 === sentThrough > matchIndex;
    if (!isCounted) return `miscounts the entries in flight to ${node}`;
  }
  if (input.kind === 'peer' && isCommittable(step)) return `does not commit ${core.commitIndex + 1}`;
  return before.isLeader && core.membership !== before.membership && input.kind !== 'appoint'
    ? flawOfMembership(step)
    : undefined;
}

function isCommittable({ node, core, leases }: Step): boolean {
  if (!core.ready || core.commitIndex === core.lastIndex) return false;
  const hasNext = (voter: NodeId): boolean => {
    const progress = core.peers.get(voter);
    const heldThrough = voter === node ? core.durableIndex : progress?.repair ? 0 : (progress?.matchIndex ?? 0);
    return heldThrough > core.commitIndex;
  };
  return (
    isQuorum(core.membership, hasNext) &&
    [...core.peers.keys()].every((peer) => hasNext(peer) || !leases.mayBeHeldBy(peer))
  );
}

/** A new voter has caught up as a learner, and no majority of the new voters can decide without one of the old. */
function flawOfMembership({ node, core, before: { membership: former } }: Step): string | undefined {
  const { voters, outgoing, learners } = core.membership;
  const others = new Set([...voters, ...outgoing, ...learners].filter((member) => member !== node));
  if ([...core.peers.keys()].sort().join() !== [...others].sort().join())
    return 'replicates to other nodes than its members';
  const added = voters.filter((voter) => !former.voters.includes(voter));
  const unproven = added.find((voter) => core.peers.get(voter)?.matchIndex === 0);
  if (unproven !== undefined) return `lets ${unproven} vote before it has caught up`;
  const changes = added.length + former.voters.filter((voter) => !voters.includes(voter)).length;
  return changes > 1 && outgoing.join() !== former.voters.join()
    ? 'changes its voters without a joint step'
    : undefined;
}

export function isQuorum({ voters, outgoing }: Membership, counts: (voter: NodeId) => boolean): boolean {
  const isMajority = (nodes: readonly NodeId[]): boolean => 2 * nodes.filter(counts).length > nodes.length;
  return isMajority(voters) && (outgoing.length === 0 || isMajority(outgoing));
}
