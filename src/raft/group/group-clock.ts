/**
 * The timers of one Raft group. They decide when a follower that hears from no leader campaigns, when a leader sends
 * heartbeats, and when it stops them because the group has been idle for a while.
 */
import type { NodeId } from '../../base/brand.ts';
import { NO_ACTIONS, type Action, type Actions } from './actions.ts';
import type { RaftInput } from '../core/input.ts';
import type { GroupView } from './group-view.ts';
import type { RequestVote } from '../messages.ts';
import type { NodeView } from './node-view.ts';
import { MAX_ELECTION_DISK_MS } from '../time-limits.ts';
import { TICKS_PER_HEARTBEAT } from '../timing.ts';

/**
 * After a start, a member leaves the election to its former leader for this long per group on the node. When thousands
 * of groups elect at once, votes take longer than an election timeout, and rival candidates would split them again and
 * again.
 */
const PRECEDENCE_MS_PER_GROUP = 5;
/**
 * After a start, the former leader needs no random delay, and campaigns with each of this many ticks. Until a voter's
 * own start is an election timeout ago, it refuses.
 */
const EAGER_TICKS = 16;
/** After a member has stored a vote, the others store theirs, and the winner its first entry. */
const WRITES_PER_ELECTION = 2;

export class GroupClock {
  readonly #node: NodeView;
  #electionTick = 0;
  /** Failure timeout of the leader (see host/failure-detector.ts) when `#electionTick` was drawn. */
  #drawnTimeoutMs = 0;
  #quietBeats = 0;
  #eagerTicks = 0;
  /** The tick since which this member, which knows no leader, has been storing its term or vote. */
  #storingSinceTick: number | undefined;
  /** The member that this one voted for before its start, as long as that one may campaign first. */
  #precedence: { readonly node: NodeId; readonly sinceMs: number } | undefined;

  constructor(node: NodeView) {
    this.#node = node;
  }

  /** The group was read from disk, with this vote. */
  recovered(votedFor: NodeId | undefined): void {
    if (votedFor === this.#node.node) this.#eagerTicks = EAGER_TICKS;
    else if (votedFor !== undefined) this.#precedence = { node: votedFor, sinceMs: this.#node.runtime.monotonicMs() };
  }

  /** A candidate with a shorter log can't get this member's vote, so the member may have to campaign itself. */
  voteRequested({ lastLogIndex }: RequestVote, group: GroupView): void {
    if (lastLogIndex >= group.core.lastIndex) return;
    this.#precedence = undefined;
    if (this.#timeoutGrowthMs(group.core.leader) < 0) this.#drawAgain(group.core.leader);
  }

  /** Notes activity, which keeps the group from hibernating. */
  noteTraffic(): void {
    this.#quietBeats = 0;
  }

  /** Restarts the wait before this member campaigns, because `leader` was heard from or for another reason. */
  restartElectionTimer(leader: NodeId | undefined): void {
    if (leader !== undefined) {
      this.#precedence = undefined;
      this.#eagerTicks = 0;
    }
    this.#electionTick = this.#node.drawElectionTick(leader);
    this.#drawnTimeoutMs = this.#node.failureTimeoutMs(leader);
  }

  tick(tick: number, isBeat: boolean, group: GroupView): Actions {
    if (group.isLeader) return this.#leaderTick(isBeat, group);
    this.#allowForDisks(tick, group);
    if (this.#eagerTicks > 0 && this.#campaignsEagerly(group)) return this.#campaign(group);
    const isDue = this.#electionTick < tick + 1 && !this.#hasLongerTimeout(group.core.leader);
    if (!isDue && !isBeat) return NO_ACTIONS;
    const actions: Action[] = [];
    if (isDue && this.#givesPrecedence()) this.restartElectionTimer(group.core.leader);
    else if (isDue) actions.push(this.#campaignAfter(this.#electionTick - tick, group));
    if (isBeat) {
      const failureTimeoutMs = this.#node.failureTimeoutMs(group.core.leader);
      if (!isDue && failureTimeoutMs < this.#drawnTimeoutMs / 2) this.#drawAgain(group.core.leader);
      actions.push({ kind: 'step', input: { kind: 'heartbeatTimeout', failureTimeoutMs } });
    }
    return actions;
  }

  /**
   * The time was drawn just after a stall, when a silence meant little. A leader that has stepped down since sends nothing
   * that would replace it.
   */
  #drawAgain(leader: NodeId | undefined): void {
    if (leader === undefined) return;
    this.#electionTick = Math.min(this.#electionTick, this.#node.drawElectionTick(leader));
    this.#drawnTimeoutMs = this.#node.failureTimeoutMs(leader);
  }

  /**
   * Gives an election the time that the disks need, judging by this node's. If that is more than an election timeout,
   * each campaign would otherwise be overtaken by the next before its votes are stored.
   */
  #allowForDisks(tick: number, { core }: GroupView): void {
    if (core.leader === undefined && !core.termIsDurable) {
      this.#storingSinceTick ??= tick;
      this.#electionTick = Math.max(this.#electionTick, tick + 1);
      return;
    }
    if (this.#storingSinceTick === undefined) return;
    const { timing, runtime } = this.#node;
    const tickMs = timing.heartbeatMs / TICKS_PER_HEARTBEAT;
    const neededMs = Math.min(WRITES_PER_ELECTION * (tick - this.#storingSinceTick) * tickMs, MAX_ELECTION_DISK_MS);
    this.#storingSinceTick = undefined;
    if (core.leader !== undefined || neededMs <= timing.electionTimeoutMinMs) return;
    this.#electionTick = Math.max(this.#electionTick, tick + (neededMs * (1 + runtime.random())) / tickMs);
  }

  #leaderTick(isBeat: boolean, group: GroupView): Actions {
    this.#eagerTicks = 0;
    this.#storingSinceTick = undefined;
    if (isBeat) return [{ kind: 'step', input: this.#beat(group) }];
    const { commitIndex, lastIndex } = group.core;
    return commitIndex < lastIndex ? [{ kind: 'step', input: { kind: 'holdTimeout' } }] : NO_ACTIONS;
  }

  #campaignsEagerly({ core, mayVote }: GroupView): boolean {
    if (!mayVote) return false;
    this.#eagerTicks--;
    return core.role === 'follower' && !core.repairing;
  }

  #givesPrecedence(): boolean {
    if (this.#precedence === undefined) return false;
    const { node, sinceMs } = this.#precedence;
    const { runtime, groupCount } = this.#node;
    return this.#node.isAlive(node) && runtime.monotonicMs() - sinceMs < groupCount * PRECEDENCE_MS_PER_GROUP;
  }

  /** Campaigns after this part of a tick, unless a leader is heard from before. */
  #campaignAfter(ticks: number, group: GroupView): Action {
    const due = this.#electionTick;
    const { heartbeatMs } = this.#node.timing;
    return {
      kind: 'later',
      delayMs: Math.max(0, ticks) * (heartbeatMs / TICKS_PER_HEARTBEAT),
      then: () => (this.#electionTick === due ? this.#timedOut(group) : NO_ACTIONS),
    };
  }

  #timedOut(group: GroupView): Actions {
    const { all, relatives } = group.members;
    if (all.length === 0) return [{ kind: 'step', input: { kind: 'joinTimeout', holders: relatives } }];
    return group.mayVote ? this.#campaign(group) : NO_ACTIONS;
  }

  #campaign(group: GroupView): Actions {
    const { repairing, hibernating } = group.core;
    if (group.members.isVoter && !repairing && !hibernating) this.#node.metrics.electionStarted();
    return [{ kind: 'step', input: { kind: 'electionTimeout' } }];
  }

  /**
   * Postpones the election if heartbeats have become slower since the time was drawn, because a silence then means
   * less. Returns true if it did.
   */
  #hasLongerTimeout(leader: NodeId | undefined): boolean {
    const moreMs = this.#timeoutGrowthMs(leader);
    if (moreMs > 0) this.#moveElection(moreMs);
    return moreMs > 0;
  }

  /** By how much the leader's failure timeout has grown since the time was drawn. Negative if it has shrunk. */
  #timeoutGrowthMs(leader: NodeId | undefined): number {
    return leader === undefined ? 0 : this.#node.failureTimeoutMs(leader) - this.#drawnTimeoutMs;
  }

  #moveElection(byMs: number): void {
    this.#drawnTimeoutMs += byMs;
    this.#electionTick += byMs / (this.#node.timing.heartbeatMs / TICKS_PER_HEARTBEAT);
  }

  /** A leader's input for this beat: it hibernates if the group has been idle long enough. */
  #beat(group: GroupView): RaftInput {
    if (group.canHibernate) this.#quietBeats++;
    else this.#quietBeats = 0;
    if (this.#quietBeats >= this.#node.timing.hibernateAfterBeats) return { kind: 'hibernate' };
    return {
      kind: 'heartbeatTimeout',
      nodeContact: this.#nodeContact,
      failureTimeoutMs: this.#node.failureTimeoutMs(undefined),
    };
  }

  /**
   * When a voter's node was last heard from. A node whose messages are no later than usual counts as heard from now.
   */
  readonly #nodeContact = (node: NodeId): number | undefined => {
    const { runtime } = this.#node;
    return this.#node.isAlive(node) ? runtime.monotonicMs() : this.#node.heardAtMs(node);
  };
}
