/**
 * The leader role of Raft: commits entries by counting replicas, confirms that it still leads, and transfers
 * leadership. replicator.ts sends to followers, membership-driver.ts changes the membership, rounds.ts keeps rounds and
 * the lease, and lease-grants.ts the read leases of followers.
 */
import type { NodeContact } from './input.ts';
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import { overlapsEveryMajority } from '../../base/majority.ts';
import type { AppendEntriesReply } from '../messages.ts';
import { allocateRecord } from '../../storage/format/index.ts';
import type { LogIndex, ReadLease, Term } from '../types.ts';
import type { Effects } from './effects.ts';
import { LeaseGrants } from './lease-grants.ts';
import { isJoint, isVoter, members, type MembershipChange, voterSets } from './membership.ts';
import { MembershipDriver } from './membership-driver.ts';
import { Progress } from './progress.ts';
import { reachedByQuorum } from './quorum.ts';
import { LEASE_PART, type MemberState } from './member-state.ts';
import { Replicator } from './replicator.ts';
import { MAX_WAITING_READS, Rounds } from './rounds.ts';

/** Election timeouts for which a transfer waits while its target is alive, and still writes its vote for itself. */
const TIMEOUTS_WITH_CANDIDATE = 5;

interface Transfer {
  readonly to: NodeId;
  readonly since: number;
  /** The round that began when the target was told to campaign; undefined before. */
  timeoutNowRound: number | undefined;
}

/** How a member became the leader. `survived`: elected by half of the voters, because the others were emptied. */
export type Mandate = 'elected' | 'survived' | 'appointed';

export class Leader {
  readonly kind = 'leader';
  readonly #member: MemberState;
  readonly #mandate: Mandate;
  /** All other members in sorted order, so that a simulation run can be repeated exactly. */
  readonly #peers = new Map<NodeId, Progress>();
  readonly #rounds: Rounds;
  readonly #replicator: Replicator;
  readonly #membership: MembershipDriver;
  readonly #grants: LeaseGrants;
  /** Index of the entry that opens the term. Until it is committed, the leader doesn't know which entries are (§8). */
  readonly #firstIndex: LogIndex;
  /** Reads that arrived before the first entry was committed. */
  #earlyReads: number[] = [];
  #transfer: Transfer | undefined;
  /** True if the group has hibernated, and only reads without a grant have happened since. */
  #isIdle = false;

  constructor(member: MemberState, mandate: Mandate) {
    this.#member = member;
    this.#mandate = mandate;
    this.#rounds = new Rounds(member.leaseMs);
    this.#replicator = new Replicator(member, this.#peers, this.#rounds);
    this.#membership = new MembershipDriver(member, this.#peers);
    this.#grants = new LeaseGrants(this.#durableIndexOf);
    this.#firstIndex = (member.log.lastIndex + 1) as LogIndex;
    this.#syncPeers();
  }

  /** Opens the term with `record` or an empty entry, which lets entries of earlier terms be committed (§5.4.2, §8). */
  start(record: Buffer | undefined, effects: Effects): void {
    this.#rounds.begin(this.#member.now);
    this.#member.appendOwn(record ?? allocateRecord(0), record === undefined ? 'empty' : 'normal', effects);
    this.#replicator.broadcast(effects);
  }

  get peers(): ReadonlyMap<NodeId, Progress> {
    return this.#peers;
  }

  /**
   * True once the leader has committed an entry of its own term: its commit index is then at least every earlier
   * leader's.
   */
  get ready(): boolean {
    return this.#member.commitIndex >= this.#firstIndex;
  }

  /** True for an appointed leader, until a majority holds its log. No other member can be elected before. */
  get awaitsMajority(): boolean {
    return this.#mandate === 'appointed' && !this.ready;
  }

  /** True for a survivor, until it has repaired enough emptied voters for a majority. */
  get restoresMajority(): boolean {
    return this.#mandate === 'survived' && !this.ready;
  }

  get canPropose(): boolean {
    return this.#transfer === undefined;
  }

  get hibernating(): boolean {
    return this.#replicator.hibernating;
  }

  get transferTarget(): NodeId | undefined {
    return this.#transfer?.to;
  }

  /** The core notifies the replicator when entries were loaded from disk, a checkpoint was sent, or a timer fired. */
  get replicator(): Replicator {
    return this.#replicator;
  }

  hasLease(now: number): boolean {
    return this.ready && this.#rounds.hasLease(now);
  }

  propose(records: readonly Buffer[], mayHold: boolean, effects: Effects): void {
    if (!this.canPropose) return;
    this.wake(effects);
    for (const record of records) this.#member.appendOwn(record, 'normal', effects);
    this.#grants.proposed(this.#member.log.lastIndex, this.#member.now);
    if (mayHold) this.#replicator.replicateOrHold(records, effects);
    else this.#replicator.replicateAll(effects);
  }

  /**
   * The leader's own disk has caught up. A leader writes in parallel with its followers, and counts itself when its
   * write is done.
   */
  persisted(termBecameDurable: boolean, effects: Effects): void {
    if (termBecameDurable) this.#replicator.broadcast(effects);
    this.#advanceCommit(effects);
    this.#settleRounds(effects);
    this.#continueTransfer(effects);
  }

  // --- Time ---

  /** A commit is outstanding between two heartbeats. */
  holdTimeout(effects: Effects): void {
    this.#replicator.sendHeld(effects);
    this.#advanceCommit(effects);
  }

  /**
   * Returns false if no quorum was heard from for an election timeout. Another leader may exist then, so this one must
   * step down (§6.2). It must also do so if its successor's campaign is overdue.
   */
  heartbeat(nodeContact: NodeContact | undefined, effects: Effects): boolean {
    this.#member.handOut(effects);
    if (this.#replicator.hibernating) return true;
    // A read lease may have ended.
    this.#advanceCommit(effects);
    const { now, electionTimeoutMinMs } = this.#member;
    // A stall of this process is no silence of its peers: `nodeContact` leaves it out.
    if (!this.awaitsMajority && now - this.#lastQuorumContact(nodeContact) >= electionTimeoutMinMs) return false;
    if (this.#transfer !== undefined && this.#isOverdue(this.#transfer, nodeContact)) {
      if (this.#isCampaigning(this.#transfer, nodeContact)) {
        // The target's new term will end this one as soon as its disk answers. Now no entry is open, and none is lost.
        this.abdicate(effects, this.#mostAdvancedVoter(this.#transfer.to));
        return false;
      }
      this.#rounds.restoreLease();
      this.#transfer = undefined;
      this.#replicator.transfersOver = true;
      effects.statusChanged = true;
    }
    for (const progress of this.#peers.values()) progress.resume(this.#member.log.snapshotIndex);
    this.#rounds.begin(now);
    this.#replicator.broadcast(effects);
    this.#settleRounds(effects);
    return true;
  }

  /**
   * When a quorum was last heard from. An answer that is too recent only delays stepping down: neither commits nor
   * leases depend on it.
   */
  #lastQuorumContact(nodeContact: NodeContact | undefined): number {
    const { node, now, membership } = this.#member;
    return reachedByQuorum(membership, (voter) => {
      if (voter === node) return now;
      const progress = this.restoresMajority ? this.#peers.get(voter) : this.#counted(voter);
      if (progress === undefined) return Number.NEGATIVE_INFINITY;
      return Math.max(progress.lastContact, nodeContact?.(voter) ?? Number.NEGATIVE_INFINITY);
    });
  }

  // --- Replies ---

  reply(reply: AppendEntriesReply, effects: Effects): void {
    const progress = this.#peers.get(reply.from);
    if (progress === undefined || reply.matchIndex > this.#member.log.lastIndex) return;
    if (!this.#admit(progress, reply)) return;
    progress.lastContact = this.#member.now;
    progress.commitIndex = reply.commitIndex;
    if (reply.readContext <= this.#rounds.latest && reply.readContext > progress.ackedRound) {
      progress.ackedRound = reply.readContext;
    }
    if (reply.success) progress.acknowledged(reply.matchIndex);
    else progress.refused(reply.prevLogIndex, this.#conflictHint(reply));
    if (this.#replicator.hibernating && !this.#isUpToDate(progress)) this.wake(effects);
    this.#vouch(progress);
    this.#advanceCommit(effects);
    this.#replicator.replied(progress, effects);
    this.#settleRounds(effects);
    this.#continueTransfer(effects);
    this.#advanceMembership(effects);
  }

  /** Returns false if the reply describes a log that its sender has lost since, or one that must not count. */
  #admit(progress: Progress, reply: AppendEntriesReply): boolean {
    if (reply.readContext < progress.ignoreRoundsBefore) return false;
    if (reply.repairing !== 0) {
      if (progress.repair?.number === reply.repairing) return true;
      this.#rounds.begin(this.#member.now);
      const hint = reply.success ? reply.matchIndex : reply.conflictIndex;
      const nextIndex = (Math.min(hint, this.#member.log.lastIndex) + 1) as LogIndex;
      progress.beginRepair(reply.repairing, this.#rounds.latest, nextIndex);
      return true;
    }
    if (progress.repair === undefined) return true;
    this.#vouch(progress);
    if (progress.repair.throughIndex === undefined) return false;
    // Replies sent during the repair may still arrive, and must not start it again.
    progress.repair = undefined;
    this.#ignoreEarlierReplies(progress);
    return true;
  }

  #ignoreEarlierReplies(progress: Progress): void {
    this.#rounds.begin(this.#member.now);
    progress.ignoreRoundsBefore = this.#rounds.latest;
  }

  /**
   * A member was restarted, and may have lost entries that it had acknowledged. The leader sends to it until it has
   * reported again how far its log matches. Otherwise an idle group could hibernate before the member listens.
   */
  peerRestarted(node: NodeId, effects: Effects): void {
    const progress = this.#peers.get(node);
    if (progress === undefined) return;
    this.#rounds.begin(this.#member.now);
    progress.forget(this.#rounds.latest, (this.#member.log.lastIndex + 1) as LogIndex);
    if (this.#replicator.hibernating) this.wake(effects);
    else this.#replicator.broadcast(effects);
  }

  /**
   * The last index at which both logs can agree, computed from both sides (§5.3: one refusal per term, not per entry).
   */
  #conflictHint(reply: AppendEntriesReply): LogIndex {
    if (reply.conflictTerm === 0) return reply.conflictIndex;
    return this.#member.log.lastIndexOfTermAtMost(reply.conflictIndex, reply.conflictTerm);
  }

  /**
   * Sets how far the log of a member that lost data must reach, once a quorum without it has confirmed this leader. An
   * appointed leader has no such quorum, but its log is complete by definition. A survivor needs only half of the voters:
   * no other leader can have been elected without one of them.
   */
  #vouch(progress: Progress): void {
    const { repair } = progress;
    if (repair === undefined || repair.throughIndex !== undefined) return;
    if (this.awaitsMajority || this.#isConfirmedSurvivor(repair.sinceRound)) repair.throughIndex = this.#firstIndex;
    else if (this.ready && this.#rounds.confirmed >= repair.sinceRound) repair.throughIndex = this.#member.commitIndex;
  }

  #isConfirmedSurvivor(round: number): boolean {
    if (!this.restoresMajority) return false;
    const hasAnswered = (voter: NodeId): boolean => this.#answeredRoundOf(voter) >= round;
    return voterSets(this.#member.membership).every((voters) => overlapsEveryMajority(voters, hasAnswered));
  }

  /** Undefined if the voter must not count towards a quorum. */
  #counted(voter: NodeId): Progress | undefined {
    const progress = this.#peers.get(voter);
    return progress?.repair === undefined ? progress : undefined;
  }

  readonly #durableIndexOf = (voter: NodeId): number =>
    voter === this.#member.node ? this.#member.log.durableIndex : (this.#counted(voter)?.matchIndex ?? 0);

  readonly #answeredRoundOf = (voter: NodeId): number =>
    voter === this.#member.node ? this.#rounds.latest : (this.#counted(voter)?.ackedRound ?? 0);

  #advanceCommit(effects: Effects): void {
    const { log, membership, commitIndex, currentTerm, commitRule, now } = this.#member;
    invariant(log.lastTerm === currentTerm, "a leader's log must end in its own term");
    const stored = reachedByQuorum(membership, this.#durableIndexOf) as LogIndex;
    const index = this.#grants.limit(stored, now);
    invariant(index <= stored, 'a read lease may only delay a commit');
    if (index <= commitIndex || !commitRule(log.termAt(index) ?? (0 as Term), currentTerm)) return;
    this.#member.commitTo(index, effects);
    if (commitIndex < this.#firstIndex && index >= this.#firstIndex) this.#becameReady(effects);
    this.#replicator.committed(effects);
    this.#advanceMembership(effects);
  }

  #becameReady(effects: Effects): void {
    this.#member.wasLastLeader = true;
    effects.statusChanged = true;
    const reads = this.#earlyReads;
    this.#earlyReads = [];
    for (const context of reads) this.readIndex(context, effects);
  }

  // --- Reads ---

  readIndex(context: number, effects: Effects): void {
    if (!this.ready) {
      if (this.#earlyReads.length < MAX_WAITING_READS) this.#earlyReads.push(context);
      else effects.abortedReads.push(context);
      return;
    }
    const { now, commitIndex } = this.#member;
    if (this.#rounds.hasLease(now)) {
      effects.reads.push({ context, index: commitIndex });
    } else if (this.#rounds.waitingReads >= MAX_WAITING_READS) {
      effects.abortedReads.push(context);
    } else if (this.#rounds.wait(context, commitIndex) && !this.#replicator.hibernating) {
      this.#rounds.begin(now);
      this.#replicator.broadcast(effects);
      this.#settleRounds(effects);
    }
    if (!this.#replicator.hibernating) return;
    // Waking begins a round. It comes after the read, which it can therefore confirm.
    this.wake(effects);
    this.#isIdle = true;
    this.#settleRounds(effects);
  }

  /** Determines which rounds a quorum has answered, and answers the reads that waited for them. */
  #settleRounds(effects: Effects): void {
    const { membership, now } = this.#member;
    this.#rounds.confirm(reachedByQuorum(membership, this.#answeredRoundOf));
    if (this.#rounds.waitingReads === 0) return;
    for (const { context, index } of this.#rounds.takeConfirmed()) {
      invariant(index >= this.#firstIndex, 'a read must see all entries of earlier leaders');
      effects.reads.push({ context, index });
    }
    if (!this.#rounds.needsRound) return;
    this.#rounds.begin(now);
    this.#replicator.broadcast(effects);
    this.#settleRounds(effects);
  }

  /** See the input `followerReads`. */
  followerReads(node: NodeId, wantsLease: boolean, effects: Effects): void {
    const progress = this.#peers.get(node);
    if (progress === undefined) return;
    // A grant keeps the group awake for many heartbeats, which only a follower that reads repeatedly makes up for.
    const isWorthwhile = !this.#isIdle || this.#member.now < progress.readsUntil;
    if (wantsLease && isWorthwhile && this.#mayGrant(node)) {
      this.#grants.grant(node, this.#member.now);
      this.#member.grantedUntil = Math.max(this.#member.grantedUntil, this.#grants.endOf(node));
      // Heartbeats renew the leader's own lease, within which the next grant must lie.
      this.wake(effects);
    }
    this.#replicator.readsAt(progress, effects);
  }

  #mayGrant(node: NodeId): boolean {
    const { membership, memberships, commitIndex, now } = this.#member;
    // A change of members waits for the last grant to end.
    const isChanging = this.#membership.pending || isJoint(membership) || memberships.currentIndex > commitIndex;
    // Commits would have to wait until a follower that is behind has caught up.
    const keepsUp = this.#durableIndexOf(node) >= commitIndex;
    return this.hasLease(now) && !isChanging && isVoter(membership, node) && keepsUp;
  }

  /** The read lease that `node` may hold by its grant, counted from any time up to `now`. */
  leaseOf(node: NodeId, now: number): ReadLease | undefined {
    const grantedMs = (this.#grants.endOf(node) - now) * LEASE_PART;
    const durationMs = Math.floor(Math.min(grantedMs, this.#rounds.leaseLeftMs(now)));
    if (durationMs <= 0) return undefined;
    invariant(this.ready && this.canPropose, 'only a leader that has its own lease may grant one');
    return { term: this.#member.currentTerm, index: this.#member.log.lastIndex, durationMs };
  }

  /** Leadership is lost: aborts all waiting reads. */
  stop(effects: Effects): void {
    for (const context of this.#earlyReads) effects.abortedReads.push(context);
    for (const { context } of this.#rounds.takeAll()) effects.abortedReads.push(context);
  }

  // --- Membership ---

  changeMembership(change: MembershipChange, effects: Effects): void {
    this.wake(effects);
    if (!this.#membership.request(change)) effects.membershipOutcome = 'refused';
    this.#advanceMembership(effects);
  }

  #advanceMembership(effects: Effects): void {
    if (!this.ready || !this.canPropose || this.#member.hasGrants) return;
    if (!this.#membership.advance(effects)) return;
    // A new member may have been one before. Its late replies would describe a log that it has deleted since.
    for (const progress of this.#syncPeers()) this.#ignoreEarlierReplies(progress);
    this.#replicator.replicateAll(effects);
    // With fewer voters, the leader's own log may now be enough for a majority.
    this.#advanceCommit(effects);
  }

  /** Makes the peers match the membership, and returns those that are new. */
  #syncPeers(): Progress[] {
    const nodes = members(this.#member.membership).filter((node) => node !== this.#member.node);
    const previous = new Map(this.#peers);
    this.#peers.clear();
    for (const node of nodes) this.#peers.set(node, previous.get(node) ?? this.#newProgress(node));
    return [...this.#peers.values()].filter(({ node }) => !previous.has(node));
  }

  /** Starts at the end of the leader's log, because most members have all or nearly all of it. */
  #newProgress(node: NodeId): Progress {
    const { limits, log, now } = this.#member;
    return new Progress(node, limits, (log.lastIndex + 1) as LogIndex, now);
  }

  /** True if the current membership is committed and this node is no voter in it: another member must lead (§6). */
  get isRemoved(): boolean {
    const { memberships, membership, commitIndex, node } = this.#member;
    return memberships.currentIndex <= commitIndex && !isVoter(membership, node);
  }

  // --- Leadership transfer ---

  /**
   * Brings `to`, or else the voter with the longest log, up to date and asks it to campaign (thesis §3.10). Proposals
   * wait meanwhile.
   */
  transfer(to: NodeId | undefined, effects: Effects): void {
    const target = to ?? this.#mostAdvancedVoter();
    const progress = target === undefined ? undefined : this.#peers.get(target);
    if (target === undefined || progress === undefined || this.#member.hasGrants) return;
    if (!isVoter(this.#member.membership, target) || progress.repair !== undefined) return;
    this.wake(effects);
    this.#rounds.voidLease();
    this.#transfer = { to: target, since: this.#member.now, timeoutNowRound: undefined };
    this.#replicator.transfersOver = false;
    effects.statusChanged = true;
    progress.resume(this.#member.log.snapshotIndex);
    this.#replicator.replicate(progress, effects);
    this.#continueTransfer(effects);
  }

  #mostAdvancedVoter(except?: NodeId): NodeId | undefined {
    let best: NodeId | undefined;
    for (const [node, progress] of this.#peers) {
      if (node === except || !this.#member.membership.voters.includes(node) || progress.repair !== undefined) continue;
      if (best === undefined || progress.matchIndex > this.#peers.get(best)!.matchIndex) best = node;
    }
    return best;
  }

  #continueTransfer(effects: Effects): void {
    if (this.#transfer === undefined || this.#transfer.timeoutNowRound !== undefined) return;
    const { to } = this.#transfer;
    const { log, commitIndex } = this.#member;
    if (this.#peers.get(to)?.matchIndex !== log.lastIndex) return;
    // The thesis does not wait for the commit. But a deposed leader can't tell clients the outcome of its last entries.
    if (commitIndex !== log.lastIndex) return;
    invariant(!this.#rounds.hasLease(this.#member.now), 'a leader must give up its lease before it hands over');
    this.#sendTimeoutNow(to, effects);
    this.#transfer.timeoutNowRound = this.#rounds.latest;
  }

  /** True if the transfer should be given up. */
  #isOverdue(transfer: Transfer, nodeContact: NodeContact | undefined): boolean {
    const { now, electionTimeoutMinMs, failureTimeoutMs } = this.#member;
    const timeouts = this.#isCampaigning(transfer, nodeContact) ? TIMEOUTS_WITH_CANDIDATE : 1;
    return now - transfer.since >= Math.max(timeouts * electionTimeoutMinMs, failureTimeoutMs);
  }

  /**
   * A target that was told, and has answered no heartbeat since, is about to depose this leader if its node is alive.
   * Entries that the leader accepted meanwhile would get no answer.
   */
  #isCampaigning({ to, timeoutNowRound }: Transfer, nodeContact: NodeContact | undefined): boolean {
    const { now, electionTimeoutMinMs } = this.#member;
    const isAlive = now - (nodeContact?.(to) ?? Number.NEGATIVE_INFINITY) < electionTimeoutMinMs;
    return isAlive && timeoutNowRound !== undefined && (this.#peers.get(to)?.ackedRound ?? Infinity) < timeoutNowRound;
  }

  /** Starts a new round for the request, later than any round up to which followers consider transfers over. */
  #sendTimeoutNow(to: NodeId, effects: Effects): void {
    const { node, currentTerm, now, hasGrants } = this.#member;
    invariant(!hasGrants, 'the read leases of followers must end before their leader hands over');
    this.#rounds.begin(now);
    effects.send.push({ kind: 'timeoutNow', from: node, to, term: currentTerm, round: this.#rounds.latest });
  }

  /**
   * A leader that steps down asks the voter with the longest log to campaign, so that the group doesn't wait for an
   * election timeout. `preferred` counts as that voter if all entries are on their way to it, ahead of this request.
   */
  abdicate(effects: Effects, preferred?: NodeId): void {
    // A successor would commit without the holders of read leases. The group waits for an election timeout instead.
    if (this.#member.hasGrants) return;
    const nextIndex = preferred === undefined ? 0 : (this.#counted(preferred)?.nextIndex ?? 0);
    const to = nextIndex > this.#member.log.lastIndex ? preferred : this.#mostAdvancedVoter();
    if (to !== undefined) this.#sendTimeoutNow(to, effects);
  }

  // --- Hibernation ---

  #isUpToDate(progress: Progress): boolean {
    const { lastIndex } = this.#member.log;
    return progress.matchIndex === lastIndex && progress.commitIndex === lastIndex && progress.repair === undefined;
  }

  /** True if every member has the whole log and knows that it is committed, and no other work is open. */
  get canHibernate(): boolean {
    const { log, commitIndex, applyIndex, membership } = this.#member;
    if (!this.ready || commitIndex !== log.lastIndex || applyIndex !== commitIndex) return false;
    if (log.durableIndex !== log.lastIndex || this.#transfer !== undefined || this.#member.hasGrants) return false;
    if (isJoint(membership) || this.#membership.pending || this.#rounds.waitingReads > 0) return false;
    for (const progress of this.#peers.values()) if (!this.#isUpToDate(progress)) return false;
    return true;
  }

  /** Stops heartbeats after a last one that says so. The lease simply expires. */
  hibernate(effects: Effects): void {
    if (this.#replicator.hibernating || !this.canHibernate) return;
    this.#replicator.hibernating = this.#isIdle = true;
    effects.statusChanged = true;
    this.#replicator.broadcast(effects);
  }

  wake(effects: Effects): void {
    this.#isIdle = false;
    if (!this.#replicator.hibernating) return;
    this.#replicator.hibernating = false;
    effects.statusChanged = true;
    const { now } = this.#member;
    // Members had no reason to send anything, so their silence means nothing yet.
    for (const progress of this.#peers.values()) progress.lastContact = now;
    this.#rounds.begin(now);
    this.#replicator.broadcast(effects);
  }

  setDigest(index: LogIndex, digest: number): void {
    this.#replicator.digest = { index, digest };
  }
}
