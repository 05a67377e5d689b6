/**
 * The state that a Raft member has in every role (figure 2 of the paper, "all servers"), and the rules for changing it.
 * Roles read it freely, and change it only through the methods here.
 */
import type { NodeId } from '../../base/brand.ts';
import { invariant, InvariantError } from '../../base/errors.ts';
import type { PeerMessage } from '../messages.ts';
import {
  decodeMembership,
  type HardState,
  type Membership,
  sealRecord,
  type SnapshotPoint,
} from '../../storage/format/index.ts';
import type { Entry, EntryKind, GroupId, LogIndex, Term } from '../types.ts';
import type { Effects } from './effects.ts';
import { type CommitRule, type CoreLimits, type CoreOptions, DEFAULT_LIMITS } from './input.ts';
import { LogWindow } from './log-window.ts';
import { isPair, MembershipHistory, membershipRecord } from './membership.ts';

/**
 * A lease as a part of the time for which others protect it. The rest allows for clocks that run at different rates.
 */
export const LEASE_PART = 0.8;

/**
 * A replica that lost its vote doesn't know in which terms it voted, but they are close to those that the quorum has
 * seen: each campaign raises the term by one, and needs a quorum's consent in a pre-vote. This distance is far greater.
 */
export const VOTE_LEAP = 2 ** 20;

/**
 * Entries of earlier terms that a majority holds can still be overwritten (§5.4.2, figure 8), so only entries of the
 * current term count.
 */
const ownTermOnly: CommitRule = (entryTerm, currentTerm) => entryTerm === currentTerm;

/** A leader's permission for another member to campaign: its term, and the round that started with the message. */
export interface Transfer {
  readonly term: Term;
  readonly round: number;
}

export class MemberState {
  readonly node: NodeId;
  readonly group: GroupId;
  readonly limits: CoreLimits;
  readonly commitRule: CommitRule;
  readonly electionTimeoutMinMs: number;
  readonly leaseMs: number;
  readonly log: LogWindow;
  readonly memberships: MembershipHistory;
  readonly admitsEmptiedTo: (candidate: NodeId) => boolean;
  readonly #doubtsLog: () => boolean;

  #currentTerm = 0 as Term;
  #votedFor: NodeId | undefined;
  #voteFloor = 0 as Term;
  /** The latest term on disk. Messages in `currentTerm` must not be sent before it is there. */
  #durableTerm = 0 as Term;
  #commitIndex = 0 as LogIndex;
  /** Index of the last entry passed on to be applied. */
  #applyIndex = 0 as LogIndex;
  /** See `CoreLimits.canApply`. */
  isApplyHeld = false;
  #loadingToApply = false;
  readonly #repairNumber: () => number;
  /** Number of the current repair; 0 for none. */
  #repair = 0;
  /** True from the end of a repair until that is on disk. */
  #isEndingRepair = false;
  #isEmptied = false;
  /** True if this process has committed entries as the leader, and has followed no other leader since. */
  wasLastLeader = false;

  /** Time of the current step. */
  now = 0;
  /** When this member last heard from a leader. Votes are refused for a while after that, which protects leases. */
  lastLeaderContact = Number.NEGATIVE_INFINITY;
  /** When the last read lease that this member has granted ends. It outlasts the member's term as the leader. */
  grantedUntil = Number.NEGATIVE_INFINITY;
  /** How long a leader may be silent before this follower supports another one, if longer than the election timeout. */
  failureTimeoutMs = 0;
  /** When this process started after an earlier one, whose last messages from leaders it doesn't know. */
  restartedAt = Number.NEGATIVE_INFINITY;
  /** In the current term, leadership transfers up to this round are over, according to the leader. */
  #transfersOverThrough = 0;

  constructor(options: CoreOptions) {
    this.node = options.node;
    this.group = options.group;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.commitRule = options.commitRule ?? ownTermOnly;
    this.#repairNumber = options.repairNumber;
    this.#doubtsLog = options.doubtsLog ?? (() => false);
    this.admitsEmptiedTo = options.admitsEmptiedTo ?? (() => true);
    this.electionTimeoutMinMs = options.electionTimeoutMinMs;
    this.leaseMs = options.leaseMs ?? options.electionTimeoutMinMs * LEASE_PART;
    if (options.state.kind === 'created') {
      this.log = new LogWindow(this.limits.windowBytes);
      this.memberships = new MembershipHistory(0 as LogIndex, options.state.membership);
      return;
    }
    const { state, repairing, isTermUnwritten = false } = options.state;
    this.log = new LogWindow(this.limits.windowBytes, state);
    this.memberships = new MembershipHistory(state.snapshot.index, state.snapshot.membership);
    for (const { index, membership } of state.memberships) this.memberships.append(index, membership);
    const { hardState } = state;
    invariant(hardState.term >= this.log.lastTerm, `term ${hardState.term}, but log of ${this.log.lastTerm}`);
    this.#currentTerm = hardState.term;
    if (!isTermUnwritten) this.#durableTerm = hardState.term;
    this.#votedFor = hardState.votedFor;
    this.#voteFloor = hardState.voteFloor;
    this.#commitIndex = Math.min(Math.max(state.commitIndex, state.snapshot.index), this.log.lastIndex) as LogIndex;
    this.#applyIndex = state.snapshot.index;
    if (repairing) this.#enterRepair();
  }

  get currentTerm(): Term {
    return this.#currentTerm;
  }

  get hardState(): HardState {
    return { term: this.#currentTerm, votedFor: this.#votedFor, voteFloor: this.#voteFloor };
  }

  get votedFor(): NodeId | undefined {
    return this.#votedFor;
  }

  /** Votes, including those for this node itself, are given only in later terms. */
  get voteFloor(): Term {
    return this.#voteFloor;
  }

  /** The term in which this node would campaign. */
  get nextTerm(): Term {
    return (Math.max(this.#currentTerm, this.#voteFloor) + 1) as Term;
  }

  get termIsDurable(): boolean {
    return this.#durableTerm === this.#currentTerm;
  }

  /**
   * False while an answer would report a term, or the end of a repair, that a crash could undo. The leader might make
   * this member a voter, and the group could then elect no leader without it.
   */
  get mayAnswerAtOnce(): boolean {
    return this.termIsDurable && !this.#isEndingRepair;
  }

  get commitIndex(): LogIndex {
    return this.#commitIndex;
  }

  get applyIndex(): LogIndex {
    return this.#applyIndex;
  }

  get repairing(): boolean {
    return this.#repair !== 0;
  }

  /** Number of the current repair; 0 for none. */
  get repair(): number {
    return this.#repair;
  }

  /** True during a repair that began with an empty log. */
  get isEmptied(): boolean {
    return this.#isEmptied;
  }

  /** True if the log is sure to have every entry that this member has acknowledged. */
  get hasWholeLog(): boolean {
    return !this.repairing && !this.#doubtsLog();
  }

  get membership(): Membership {
    return this.memberships.current;
  }

  /**
   * Learners that may have become voters, and have committed entries, without this member's knowledge. Only the direct
   * step from two voters to three allows that, because it is committed without the old majority.
   */
  get possibleVoters(): readonly NodeId[] {
    return isPair(this.membership) && !this.wasLastLeader ? this.membership.learners : [];
  }

  /**
   * A voter that is being removed may be the only one with a log that can win, so it may campaign until its removal is
   * committed (thesis §4.2.2).
   */
  get mayCampaign(): boolean {
    return !this.repairing && this.memberships.hasVoteSince(this.#commitIndex, this.node);
  }

  /** True while a follower may hold a read lease from this member (lease-grants.ts). */
  get hasGrants(): boolean {
    return this.now < this.grantedUntil;
  }

  /** True while a lease may depend on this member's refusal to vote, and to campaign. */
  get protectsLease(): boolean {
    return this.now - this.lastLeaderContact < this.electionTimeoutMinMs || this.hasGrants;
  }

  get awaitsLeader(): boolean {
    return this.now - this.lastLeaderContact < this.failureTimeoutMs;
  }

  /** The leader of the current term says that no transfer up to this round counts any more. */
  transfersAreOver(round: number): void {
    if (round > this.#transfersOverThrough) this.#transfersOverThrough = round;
  }

  /**
   * True if a transfer message allows the leader to be replaced at once. Members that answered a later round know that
   * the transfer was given up, so a lease that depends on that round is safe. After a restart this member doesn't know
   * what it answered before, and ignores transfers as long as such a lease may last.
   */
  honoursTransfer({ term, round }: Transfer): boolean {
    if (term !== this.#currentTerm) return term > this.#currentTerm;
    return round > this.#transfersOverThrough && this.now - this.restartedAt >= this.electionTimeoutMinMs;
  }

  /** Moves to `term`, or votes in the current one. Neither the term nor a vote within it can be taken back. */
  enterTerm(term: Term, votedFor: NodeId | undefined, effects: Effects): void {
    invariant(term >= this.#currentTerm, `term ${term} after ${this.#currentTerm}`);
    invariant(
      term > this.#currentTerm || this.#votedFor === undefined || this.#votedFor === votedFor,
      `second vote in term ${term}`,
    );
    invariant(votedFor === undefined || !this.repairing, 'a repairing member must not vote');
    if (term > this.#currentTerm) this.#transfersOverThrough = 0;
    this.#currentTerm = term;
    this.#votedFor = votedFor;
    effects.hardState = this.hardState;
  }

  persisted(index: LogIndex, term: Term, hardState: HardState | undefined): void {
    if (hardState !== undefined && hardState.term > this.#durableTerm) this.#durableTerm = hardState.term;
    if (hardState?.voteFloor === this.#voteFloor) this.#isEndingRepair = false;
    this.log.persisted(index, term);
  }

  /** Sends a message whose only promise is the current term. */
  say(message: PeerMessage, effects: Effects): void {
    (this.mayAnswerAtOnce ? effects.send : effects.sendOncePersisted).push(message);
  }

  /** Appends `record` to the log as the next entry. Leader only. */
  appendOwn(record: Buffer, kind: EntryKind, effects: Effects): void {
    invariant(this.#votedFor === this.node, 'a leader must have voted for itself');
    invariant(!this.repairing, 'a repairing member must not lead');
    const { lastIndex } = this.log;
    const entry = sealRecord(record, {
      kind,
      group: this.group,
      index: (lastIndex + 1) as LogIndex,
      term: this.#currentTerm,
      previousChecksum: this.log.checksumAt(lastIndex)!,
    });
    this.append([entry], effects);
  }

  /** Appends entries that follow the last one. Returns true if they changed the membership. */
  append(entries: readonly Entry[], effects: Effects): boolean {
    let changed = false;
    for (const entry of entries) {
      this.log.append(entry);
      if (entry.kind !== 'membership') continue;
      const membership = decodeMembership(entry.body);
      invariant(membership !== undefined, `entry ${entry.index} holds no membership`);
      this.memberships.append(entry.index, membership);
      effects.statusChanged = true;
      changed = true;
    }
    effects.appendEntries(entries);
    return changed;
  }

  truncateFrom(index: LogIndex, effects: Effects): void {
    invariant(index > this.#commitIndex, `truncating at ${index}, committed through ${this.#commitIndex}`);
    invariant(index <= this.log.lastIndex, 'only a conflicting entry truncates the log');
    this.log.truncateFrom(index);
    if (this.memberships.truncateFrom(index)) effects.statusChanged = true;
    this.#checkOrder();
  }

  #checkOrder(): void {
    const { snapshotIndex, lastIndex } = this.log;
    invariant(snapshotIndex <= this.#applyIndex, 'the snapshot must cover only applied entries');
    invariant(this.#applyIndex <= this.#commitIndex, 'only committed entries may be applied');
    invariant(this.#commitIndex <= lastIndex, 'the log must hold every committed entry');
    invariant(this.memberships.currentIndex <= lastIndex, 'the membership must come from the log');
  }

  commitTo(index: LogIndex, effects: Effects): void {
    if (index > this.log.lastIndex) throw new InvariantError(`committing ${index} of ${this.log.lastIndex}`);
    if (index > this.#commitIndex) this.#commitIndex = index;
    this.handOut(effects);
  }

  /** Passes on committed entries to be applied. Those no longer in memory are loaded first. */
  handOut(effects: Effects): void {
    const isDue = !this.#loadingToApply && this.#applyIndex < this.#commitIndex;
    this.isApplyHeld = isDue && !this.limits.canApply();
    if (!isDue || this.isApplyHeld) return;
    const from = (this.#applyIndex + 1) as LogIndex;
    const entries = this.log.slice(from, this.#commitIndex, Number.POSITIVE_INFINITY);
    if (entries !== undefined) {
      AUDIT: invariant(entries.length === this.#commitIndex - this.#applyIndex, 'no committed entry may be skipped');
      for (const entry of entries) effects.apply.push(entry);
      this.#applyIndex = this.#commitIndex;
      return;
    }
    this.#loadingToApply = true;
    const through = Math.min(this.#commitIndex, this.log.firstInMemory - 1) as LogIndex;
    effects.load.push({ to: this.node, from, through, maxBytes: this.limits.maxAppendBytes });
  }

  /** Entries that `handOut` requested were loaded. If there are none, a later step requests them again. */
  loadedToApply(entries: readonly Entry[], effects: Effects): void {
    this.#loadingToApply = false;
    for (const entry of entries) {
      // A snapshot may have been installed while they were loaded.
      if (entry.index !== this.#applyIndex + 1 || entry.index > this.#commitIndex) continue;
      effects.apply.push(entry);
      this.#applyIndex = entry.index;
    }
    if (entries.length > 0) this.handOut(effects);
  }

  compactTo(index: LogIndex): void {
    invariant(index <= this.#applyIndex, `compacting to ${index}, applied through ${this.#applyIndex}`);
    this.log.compactTo(index);
    this.memberships.compactTo(index);
    this.#checkOrder();
  }

  /**
   * A checkpoint from another member replaces everything up to its index, unless this member has already committed
   * more.
   */
  install(snapshot: SnapshotPoint, effects: Effects): void {
    if (snapshot.index <= this.#commitIndex) return;
    invariant(snapshot.term <= this.#currentTerm, 'a member must enter the term of a snapshot before it installs it');
    this.wasLastLeader = false;
    // If the log agrees with the snapshot, the entries after it stay: this member may have acknowledged them (§7).
    const keepLog = this.log.termAt(snapshot.index) === snapshot.term;
    if (keepLog) {
      this.log.compactTo(snapshot.index);
      this.memberships.compactTo(snapshot.index);
    } else {
      this.log.reset(snapshot, this.#commitIndex);
      this.memberships.reset(snapshot.index, snapshot.membership);
    }
    this.#commitIndex = snapshot.index;
    this.#applyIndex = snapshot.index;
    this.#loadingToApply = false;
    this.#checkOrder();
    effects.installSnapshot(snapshot, keepLog);
    effects.statusChanged = true;
  }

  /**
   * Starts a new term with these members. All entries in the log are kept, committed or not: no member is left that
   * knows which were.
   */
  takeOver(membership: Membership, afterTerm: Term, effects: Effects): void {
    if (this.repairing) this.endRepair(effects);
    this.enterTerm(Math.max(this.nextTerm, afterTerm + 1) as Term, this.node, effects);
    this.appendOwn(membershipRecord(membership), 'membership', effects);
  }

  #enterRepair(): void {
    this.#repair = this.#repairNumber();
    this.#isEmptied ||= this.log.lastIndex === 0;
  }

  beginRepair(effects: Effects): void {
    this.#enterRepair();
    // An earlier leader vouched for the state before this loss.
    effects.repaired = false;
    effects.statusChanged = true;
  }

  /**
   * The leader vouches for this member. A candidate may still count on a vote that this member has forgotten, so it
   * skips the terms in which that may be.
   */
  endRepair(effects: Effects): void {
    invariant(this.repairing, 'only a repair that has begun can end');
    this.#repair = 0;
    this.#isEmptied = false;
    this.#isEndingRepair = true;
    this.#voteFloor = (this.#currentTerm + VOTE_LEAP) as Term;
    effects.hardState = this.hardState;
    effects.repaired = true;
    effects.statusChanged = true;
  }
}
