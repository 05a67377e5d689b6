/**
 * The Raft algorithm as a pure state machine: inputs in, effects out. It uses no clock, randomness, disk or network, so
 * the same state and the same inputs give the same effects. "§" is the extended Raft paper, "thesis" Ongaro's
 * dissertation.
 *
 * Implemented here
 * - Leader election (§5.2, §5.4.1) with PreVote (thesis §9.6) and CheckQuorum (§6.2): election.ts, and the transitions
 *   between roles below.
 * - Log replication (§5.3, §5.4.2), pipelined (thesis §10.2.1): leader.ts, replicator.ts, progress.ts, follower.ts,
 *   log-window.ts.
 * - Reads without writing, by ReadIndex and lease (thesis §6.4): rounds.ts. Read leases for followers: lease-grants.ts.
 * - Membership changes by joint consensus with learners (§6, thesis §4.2.1): membership.ts, membership-driver.ts.
 * - Leadership transfer (thesis §3.10): leader.ts. Installing checkpoints (§7): only the decision; the host transfers
 *   the data.
 *
 * Durability is explicit. A step may ask for writes to disk (`hardState`, `append`, `install`), and has two kinds of
 * messages: those in `send` may leave at once, those in `sendOncePersisted` are promises and wait for the disk. The
 * host reports with `persisted` what is on disk. Only then does a leader count its own log towards commit, or send
 * messages in a new term.
 *
 * Time is an argument of every step: a monotonic clock, read after the input arrived and before its effects leave. The
 * lease needs both: a follower must not date a leader's message too early, and a leader must not date the start of a
 * round too late. Timers belong to the host. The core measures silence by `now`, so an early timer does no harm.
 *
 * Where it departs from the paper
 * - The first leader of a new group may be agreed on in advance: every member, when it creates the group, votes for it
 *   in term 1. That is an ordinary election without the requests.
 * - A replica that finds it has lost something it had promised is *repairing*: it neither campaigns nor votes, and does
 *   not count towards a quorum, until a leader has vouched for it (progress.ts says why that is enough). Each repair
 *   has a number, so that a late message that ended an earlier repair can't end a later one.
 * - Half of the voters, such as one of two, elect a leader if all the others say that they were emptied (election.ts).
 *   That leader repairs them before it commits anything. docs/internals/raft.md says why this is safe.
 * - A member always answers a leader or candidate of an older term with its own term. With PreVote, other members may
 *   ignore a member whose term is ahead; without this answer, it and an old leader could wait for each other forever.
 * - A restarted member refuses votes for one election timeout, because it may have helped to grant a lease before. No
 *   member votes within that time of a message from a leader, not even in a later term that it learned of from another
 *   peer.
 * - A leadership transfer that was given up no longer counts for members that know of it. Each transfer message names
 *   the round that started with it, and AppendEntries says up to which round transfers are over. So leases become valid
 *   again in the same term.
 * - A group that can't elect may have its leader appointed, together with new members (`appoint`). Raft can't promise
 *   anything then: entries that the leader lacks are lost. The caller must first put every other replica under repair,
 *   or keep it out of the group for ever. The leader then vouches for members without a quorum, and commits nothing
 *   until a majority of them holds its whole log.
 * - A busy leader sends each entry at once only to the members that made its last commit. The others get several
 *   entries together, a few milliseconds later (replicator.ts). To the algorithm that is a delay of the network.
 * - An idle group may stop its heartbeats (hibernate). Only timers rest: votes and leases follow the same rules as
 *   always, and a member that suspects a failure wakes the others by campaigning.
 *
 * Not implemented here: reads and proposals forwarded by followers, and the transport of checkpoints. Both belong to
 * the host.
 */
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import type { AppendEntries, PeerMessage, RequestVote, RequestVoteReply, TimeoutNow } from '../messages.ts';
import type { LogIndex, ReadLease, Role, Term } from '../types.ts';
import type { Effects } from './effects.ts';
import { answerVote, refuseVote, requestVotes, Tally } from './election.ts';
import { acknowledgeSnapshot, refuseAppend, takeAppend } from './follower.ts';
import type { CoreOptions, NodeContact, RaftInput } from './input.ts';
import type { HardState, Membership, SnapshotPoint } from '../../storage/format/index.ts';
import { Leader, type Mandate } from './leader.ts';
import { isPair, isVoter, members } from './membership.ts';
import type { Progress } from './progress.ts';
import { MemberState, type Transfer } from './member-state.ts';

const NO_PEERS: ReadonlyMap<NodeId, Progress> = new Map<NodeId, Progress>();

/** State that only one role has is part of that role: a follower can't have a `nextIndex`. */
type RoleState =
  | { readonly kind: 'follower'; leader: NodeId | undefined; hibernating: boolean }
  /** `votes`: of this member's campaign in the current term, if it has timed out. */
  | { readonly kind: 'preCandidate'; readonly preVotes: Tally; readonly votes: Tally | undefined }
  | { readonly kind: 'candidate'; readonly votes: Tally }
  | Leader;

/** A core's state, without the means to change it. */
export type CoreView = Omit<RaftCore, 'start' | 'step'>;

export class RaftCore {
  readonly #member: MemberState;
  readonly #firstRecord: CoreOptions['firstRecord'];
  /** The core keeps only these facts of its first state for `start`, so that it doesn't hold on to the entries. */
  readonly #origin: { readonly isRecovered: boolean; readonly firstLeader: NodeId | undefined };
  #role: RoleState = { kind: 'follower', leader: undefined, hibernating: false };
  /** The read lease that this member holds as a follower, or has held. */
  #readLease: (ReadLease & { readonly until: number }) | undefined;

  constructor(options: CoreOptions) {
    const { state } = options;
    const isRecovered = state.kind === 'recovered';
    this.#origin = { isRecovered, firstLeader: isRecovered ? undefined : state.firstLeader };
    this.#firstRecord = options.firstRecord;
    this.#member = new MemberState(options);
  }

  /** Call it once, before the first step. */
  start(now: number, effects: Effects): void {
    const { isRecovered, firstLeader } = this.#origin;
    this.#member.now = now;
    effects.restartElectionTimer = true;
    effects.statusChanged = true;
    if (isRecovered) {
      // Before the restart, this member may have acknowledged a round and so granted a lease.
      this.#member.lastLeaderContact = now;
      this.#member.restartedAt = now;
      this.#member.handOut(effects);
      return;
    }
    if (firstLeader === undefined) return;
    this.#member.enterTerm(1 as Term, firstLeader, effects);
    if (firstLeader === this.#member.node && this.#member.mayCampaign) this.#becomeLeader(effects);
  }

  /** Handles one input at time `now` (milliseconds). All branching on the kind of input happens here. */
  step(input: RaftInput, now: number, effects: Effects): void {
    this.#member.now = now;
    switch (input.kind) {
      case 'electionTimeout':
        this.#electionTimeout(effects);
        return;
      case 'joinTimeout':
        this.#joinTimeout(input.holders, effects);
        return;
      case 'heartbeatTimeout':
        this.#member.failureTimeoutMs = input.failureTimeoutMs ?? 0;
        this.#heartbeatTimeout(input.nodeContact, effects);
        return;
      case 'peer':
        this.#stepPeer(input.message, effects);
        break;
      case 'propose':
        this.#asLeader()?.propose(input.records, input.mayHold === true, effects);
        return;
      case 'holdTimeout':
        this.#asLeader()?.holdTimeout(effects);
        return;
      case 'persisted':
        this.#persisted(input.index, input.term, input.hardState, effects);
        break;
      case 'loaded':
        if (input.to === this.#member.node) this.#member.loadedToApply(input.entries, effects);
        else this.#asLeader()?.replicator.loaded(input.to, input.entries, effects);
        return;
      case 'canApply':
        this.#member.handOut(effects);
        return;
      case 'compact':
        // A spare member would need a checkpoint for the entries that were held back from it.
        this.#asLeader()?.replicator.sendHeld(effects);
        this.#member.compactTo(input.index);
        return;
      case 'evict':
        this.#member.log.evict(input.index);
        return;
      case 'readIndex':
        if (this.#role.kind === 'leader') this.#role.readIndex(input.context, effects);
        else effects.abortedReads.push(input.context);
        return;
      case 'followerReads':
        this.#asLeader()?.followerReads(input.node, input.wantsLease, effects);
        return;
      case 'leaseGranted':
        this.#leaseGranted(input.lease, input.askedAt);
        return;
      case 'changeMembership':
        // Replaces the outcome of an earlier change.
        effects.membershipOutcome = this.#asLeader() === undefined ? 'refused' : undefined;
        this.#asLeader()?.changeMembership(input.change, effects);
        break;
      case 'transferLeadership':
        this.#asLeader()?.transfer(input.to, effects);
        return;
      case 'resign':
        this.#resign(effects, input.to);
        return;
      case 'snapshotSent':
        this.#asLeader()?.replicator.snapshotSent(input.to, input.index, input.success, effects);
        return;
      case 'snapshotReceived':
        this.#snapshotReceived(input.from, input.snapshot, effects);
        return;
      case 'peerRestarted':
        this.#asLeader()?.peerRestarted(input.node, effects);
        return;
      case 'decline':
        // The leader of a later term was elected without this member.
        if (input.message.term === this.currentTerm) refuseAppend(this.#member, input.message, effects);
        return;
      case 'repairNeeded':
        this.#member.beginRepair(effects);
        if (this.#role.kind !== 'follower') this.#becomeFollower(undefined, effects);
        // An idle leader sends nothing, so it only learns of the repair when this member's election timer runs out.
        this.#wake(effects);
        return;
      case 'digest':
        this.#asLeader()?.setDigest(input.index, input.digest);
        return;
      case 'appoint':
        if (this.#role.kind !== 'follower') this.#becomeFollower(undefined, effects);
        this.#member.takeOver(input.membership, input.afterTerm, effects);
        this.#becomeLeader(effects, 'appointed');
        return;
      case 'hibernate':
        if (this.#role.kind === 'follower') this.#role.hibernating = this.canHibernate;
        else this.#asLeader()?.hibernate(effects);
        return;
      case 'wake':
        this.#wake(effects);
        return;
    }
    if (this.#asLeader()?.isRemoved === true) this.#resign(effects);
  }

  // --- State that the host reads ---

  get role(): Role {
    if (this.#role.kind !== 'follower') return this.#role.kind;
    return isVoter(this.#member.membership, this.#member.node) ? 'follower' : 'learner';
  }

  get isLeader(): boolean {
    return this.#role.kind === 'leader';
  }

  get currentTerm(): Term {
    return this.#member.currentTerm;
  }

  get hardState(): HardState {
    return this.#member.hardState;
  }

  get leader(): NodeId | undefined {
    if (this.#role.kind === 'leader') return this.#member.node;
    return this.#role.kind === 'follower' ? this.#role.leader : undefined;
  }

  get commitIndex(): LogIndex {
    return this.#member.commitIndex;
  }

  /** True if committed entries wait for the input `canApply`. */
  get isApplyHeld(): boolean {
    return this.#member.isApplyHeld;
  }

  /** Index of the last entry passed on in `apply`. */
  get applyIndex(): LogIndex {
    return this.#member.applyIndex;
  }

  get lastIndex(): LogIndex {
    return this.#member.log.lastIndex;
  }

  /** The last entry of the log, committed or not. */
  get lastEntry(): { readonly index: LogIndex; readonly term: Term } {
    return { index: this.lastIndex, term: this.termAt(this.lastIndex) ?? (0 as Term) };
  }

  get durableIndex(): LogIndex {
    return this.#member.log.durableIndex;
  }

  get snapshotIndex(): LogIndex {
    return this.#member.log.snapshotIndex;
  }

  get membership(): Membership {
    return this.#member.membership;
  }

  get repairing(): boolean {
    return this.#member.repairing;
  }

  /** True for a leader that has committed an entry of its own term. */
  get ready(): boolean {
    return this.#asLeader()?.ready ?? false;
  }

  /** True for an appointed leader, until a majority holds its log. */
  get awaitsMajority(): boolean {
    return this.#asLeader()?.awaitsMajority ?? false;
  }

  /** See `Leader.restoresMajority`. */
  get restoresMajority(): boolean {
    return this.#asLeader()?.restoresMajority ?? false;
  }

  /** True during a repair that began with an empty log. */
  get isEmptied(): boolean {
    return this.#member.isEmptied;
  }

  /** The other one of two voters, if this member is sure to have every entry that the group has committed. */
  get dispensableVoter(): NodeId | undefined {
    const { membership, node, hasWholeLog, possibleVoters } = this.#member;
    const hasEveryCommit =
      isPair(membership) && isVoter(membership, node) && hasWholeLog && possibleVoters.length === 0;
    return hasEveryCommit ? membership.voters.find((voter) => voter !== node) : undefined;
  }

  /** False while the term or the vote is on its way to the disk. */
  get termIsDurable(): boolean {
    return this.#member.termIsDurable;
  }

  get mayCampaign(): boolean {
    return this.#member.mayCampaign;
  }

  get canPropose(): boolean {
    return this.#asLeader()?.canPropose ?? false;
  }

  /**
   * Target of the current leadership transfer. If it becomes undefined while this node still leads, the transfer was
   * given up.
   */
  get transferTarget(): NodeId | undefined {
    return this.#asLeader()?.transferTarget;
  }

  get hibernating(): boolean {
    return this.#role.kind === 'follower' ? this.#role.hibernating : (this.#asLeader()?.hibernating ?? false);
  }

  /**
   * True if the group can stop its heartbeats. Leader: all members have the whole log and know that it is committed.
   * Follower: its whole log is committed, and it knows the leader.
   */
  get canHibernate(): boolean {
    if (this.#role.kind === 'leader') return this.#role.canHibernate;
    const { log, commitIndex, repairing } = this.#member;
    return this.leader !== undefined && log.lastIndex === commitIndex && !repairing;
  }

  /** The other members as the leader sees them, sorted; empty unless this node leads. */
  get peers(): ReadonlyMap<NodeId, Progress> {
    return this.#asLeader()?.peers ?? NO_PEERS;
  }

  /** True if reads at `commitIndex` are linearizable without asking other members. */
  hasLease(now: number): boolean {
    return this.#asLeader()?.hasLease(now) ?? false;
  }

  /** When the last read lease that this member has granted ends. */
  get grantedUntil(): number {
    return this.#member.grantedUntil;
  }

  /** See `Leader.leaseOf`. */
  leaseOf(node: NodeId, now: number): ReadLease | undefined {
    return this.#asLeader()?.leaseOf(node, now);
  }

  /** True if this node leads, and reads may wait at `node` for its messages. */
  isReadAt(node: NodeId): boolean {
    return this.#member.now < (this.peers.get(node)?.readsUntil ?? Number.NEGATIVE_INFINITY);
  }

  /** While this follower holds a read lease: an index after which no entry is committed. */
  leasedIndex(now: number): LogIndex | undefined {
    const lease = this.#readLease;
    if (lease?.term !== this.currentTerm || now >= lease.until || this.repairing) return undefined;
    // The leader may count on acknowledgements of an earlier process, whose entries this log has lost.
    return Math.max(lease.index, this.lastIndex) as LogIndex;
  }

  /** Undefined after the end of the log, and before the snapshot. */
  termAt(index: LogIndex): Term | undefined {
    return this.#member.log.termAt(index);
  }

  /** The snapshot point to store with a checkpoint of the state after `index`. */
  snapshotPoint(index: LogIndex): SnapshotPoint | undefined {
    const { log, memberships } = this.#member;
    const term = log.termAt(index);
    const checksum = log.checksumAt(index);
    if (term === undefined || checksum === undefined) return undefined;
    return { index, term, checksum, membership: memberships.at(index) };
  }

  /** The entry at `index`, if it is in memory. */
  cachedEntry(index: LogIndex) {
    return this.#member.log.entryAt(index);
  }

  #asLeader(): Leader | undefined {
    return this.#role.kind === 'leader' ? this.#role : undefined;
  }

  // --- Changing roles ---

  #becomeFollower(leader: NodeId | undefined, effects: Effects): void {
    this.#asLeader()?.stop(effects);
    this.#role = { kind: 'follower', leader, hibernating: false };
    effects.restartElectionTimer = true;
    effects.statusChanged = true;
  }

  #enterTerm(term: Term, leader: NodeId | undefined, effects: Effects): void {
    this.#member.enterTerm(term, undefined, effects);
    this.#becomeFollower(leader, effects);
  }

  /**
   * Asks first whether this member could win. Otherwise an isolated member would return with a higher term and depose a
   * working leader.
   */
  #preCampaign(effects: Effects): void {
    const votes = 'votes' in this.#role ? this.#role.votes : undefined;
    this.#role = { kind: 'preCandidate', preVotes: new Tally(this.#member), votes };
    effects.statusChanged = true;
    const term = this.#member.nextTerm;
    requestVotes(this.#member, { term, preVote: true, transfer: undefined }, effects);
    this.#countVotes(effects);
  }

  #campaign(transfer: Transfer | undefined, effects: Effects): void {
    invariant(this.#role.kind !== 'leader', 'a leader must not campaign');
    const term = this.#member.nextTerm;
    this.#member.enterTerm(term, this.#member.node, effects);
    this.#role = { kind: 'candidate', votes: new Tally(this.#member) };
    effects.statusChanged = true;
    effects.restartElectionTimer = true;
    requestVotes(this.#member, { term, preVote: false, transfer }, effects);
    this.#countVotes(effects);
  }

  #countVotes(effects: Effects): void {
    const role = this.#role;
    if (role.kind !== 'candidate' && role.kind !== 'preCandidate') return;
    const { outcome } = role.kind === 'preCandidate' ? role.preVotes : role.votes;
    // A voter with a slow disk answers every campaign after its timeout. Asking for pre-votes has changed nothing.
    if (role.votes?.outcome === 'won') this.#becomeLeader(effects, role.votes.hasMajority ? 'elected' : 'survived');
    else if (outcome === 'won') this.#campaign(undefined, effects);
    else if (outcome === 'lost') this.#becomeFollower(undefined, effects);
  }

  #becomeLeader(effects: Effects, mandate: Mandate = 'elected'): void {
    invariant(this.#role.kind !== 'leader', 'a leader must step down before it leads another term');
    const leader = new Leader(this.#member, mandate);
    this.#role = leader;
    effects.statusChanged = true;
    leader.start(this.#firstRecord?.(), effects);
  }

  #resign(effects: Effects, to?: NodeId): void {
    const leader = this.#asLeader();
    // No other member can be elected before an appointed leader has its majority.
    if (leader === undefined || leader.awaitsMajority) return;
    if (this.#member.termIsDurable) leader.abdicate(effects, to);
    this.#becomeFollower(undefined, effects);
  }

  // --- Inputs ---

  #electionTimeout(effects: Effects): void {
    if (this.#role.kind === 'leader' || this.hibernating) return;
    effects.restartElectionTimer = true;
    if (this.#member.protectsLease) return;
    // The requests for votes still wait for the disk. On a slow one, each new campaign would make them outdated.
    if (this.#role.kind === 'candidate' && !this.#member.termIsDurable) return;
    if (this.#member.mayCampaign) this.#preCampaign(effects);
    else this.#callForLeader(effects);
  }

  /** Sends a pre-vote request although this member may not campaign: an idle leader then sends heartbeats again. */
  #callForLeader(effects: Effects): void {
    this.#becomeFollower(undefined, effects);
    const { membership, node, nextTerm } = this.#member;
    if (!members(membership).includes(node)) return;
    requestVotes(this.#member, { term: nextTerm, preVote: true, transfer: undefined }, effects);
  }

  /** An idle leader that still counts this node as up to date would never send to it, so it is woken in the same way. */
  #joinTimeout(holders: readonly NodeId[], effects: Effects): void {
    effects.restartElectionTimer = true;
    requestVotes(this.#member, { term: this.#member.nextTerm, preVote: true, transfer: undefined }, effects, holders);
  }

  #heartbeatTimeout(nodeContact: NodeContact | undefined, effects: Effects): void {
    const leader = this.#asLeader();
    if (leader !== undefined && !leader.heartbeat(nodeContact, effects)) this.#becomeFollower(undefined, effects);
  }

  #persisted(index: LogIndex, term: Term, hardState: HardState | undefined, effects: Effects): void {
    const wasDurable = this.#member.termIsDurable;
    this.#member.persisted(index, term, hardState);
    this.#asLeader()?.persisted(!wasDurable && this.#member.termIsDurable, effects);
  }

  #snapshotReceived(from: NodeId, snapshot: SnapshotPoint, effects: Effects): void {
    // After a loss of data, this member's term may be older than the checkpoint's (found by a random simulation run).
    if (snapshot.term > this.#member.currentTerm) this.#enterTerm(snapshot.term, undefined, effects);
    if (this.#role.kind === 'leader') return;
    this.#member.install(snapshot, effects);
    acknowledgeSnapshot(this.#member, from, effects);
  }

  #leaseGranted(lease: ReadLease, askedAt: number): void {
    invariant(askedAt <= this.#member.now, 'a lease must count from before its grant');
    const until = askedAt + lease.durationMs;
    const isLonger = this.#readLease?.term !== lease.term || this.#readLease.until < until;
    if (lease.term === this.currentTerm && isLonger) this.#readLease = { ...lease, until };
  }

  #wake(effects: Effects): void {
    this.#asLeader()?.wake(effects);
    if (this.#role.kind !== 'follower' || !this.#role.hibernating) return;
    this.#role.hibernating = false;
    effects.restartElectionTimer = true;
    effects.statusChanged = true;
  }

  // --- Peers ---

  #stepPeer(message: PeerMessage, effects: Effects): void {
    const isLater = message.term > this.#member.currentTerm;
    if (isLater && !this.#meetLaterTerm(message, effects)) return;
    if (message.term < this.#member.currentTerm) {
      this.#answerEarlierTerm(message, effects);
      return;
    }
    switch (message.kind) {
      case 'requestVote':
        if (!isLater && this.#endangersLease(message)) refuseVote(this.#member, message, effects);
        else this.#requestVote(message, effects);
        return;
      case 'requestVoteReply':
        this.#requestVoteReply(message, effects);
        return;
      case 'appendEntries':
        this.#appendEntries(message, effects);
        return;
      case 'appendEntriesReply':
        this.#asLeader()?.reply(message, effects);
        return;
      case 'timeoutNow':
        this.#timeoutNow(message, effects);
        return;
      case 'installSnapshot':
        this.#heardFromLeader(message.from, false, effects);
        return;
      case 'installSnapshotReply':
        return;
    }
  }

  /**
   * Accepts the request to campaign only from the current leader, and only if the leader has not withdrawn it.
   * Otherwise it arrived late.
   */
  #timeoutNow({ from, term, round }: TimeoutNow, effects: Effects): void {
    const transfer = { term, round };
    if (this.#role.kind !== 'follower' || this.leader !== from || !this.#member.honoursTransfer(transfer)) return;
    if (this.#member.mayCampaign) this.#campaign(transfer, effects);
  }

  /**
   * A message with a later term makes any member a follower (§5.1), with a few exceptions. Returns false if the message
   * must be ignored.
   */
  #meetLaterTerm(message: PeerMessage, effects: Effects): boolean {
    switch (message.kind) {
      case 'requestVote':
        // A pre-vote request doesn't change the term. Its answer takes the ordinary path.
        if (message.preVote) {
          this.#requestVote(message, effects);
          return false;
        }
        // A member that hears from a leader must not help to depose it (§6): the lease depends on this.
        if (this.#leaderIsKnown() && !this.#honoursTransfer(message)) return false;
        break;
      case 'requestVoteReply':
        if (message.preVote && message.voteGranted) {
          if (message.term === this.#member.nextTerm) this.#requestVoteReply(message, effects);
          return false;
        }
        break;
      case 'appendEntries':
      case 'installSnapshot':
      case 'appendEntriesReply':
      case 'timeoutNow':
      case 'installSnapshotReply':
        break;
    }
    const isLeaders = message.kind === 'appendEntries' || message.kind === 'installSnapshot';
    this.#enterTerm(message.term, isLeaders ? message.from : undefined, effects);
    return true;
  }

  /** True if the current leader itself asked for this election, and has not withdrawn the request. */
  #honoursTransfer({ leadershipTransfer, transferTerm, transferRound }: RequestVote): boolean {
    if (!leadershipTransfer || this.#member.hasGrants) return false;
    const leader = this.#asLeader();
    if (leader !== undefined && transferTerm === this.#member.currentTerm) return !leader.canPropose;
    return this.#member.honoursTransfer({ term: transferTerm, round: transferRound });
  }

  /**
   * True if a vote could break a lease: this member may have learned the new term from another peer, soon after it
   * granted a lease to the leader of an earlier term.
   */
  #endangersLease(message: RequestVote): boolean {
    if (message.preVote || this.#member.votedFor === message.from) return false;
    return this.#member.protectsLease && !this.#honoursTransfer(message);
  }

  /** True if this node leads, heard from a leader within the shortest election timeout, or has granted read leases. */
  #leaderIsKnown(): boolean {
    return this.#role.kind === 'leader' || this.#member.protectsLease;
  }

  /** True if this follower still waits for its leader, and so refuses pre-votes for another one. */
  #leaderIsAwaited(): boolean {
    return this.#leaderIsKnown() || (this.leader !== undefined && this.#member.awaitsLeader);
  }

  /** Tells a peer with an older term about the current one, even if other members would ignore this node now. */
  #answerEarlierTerm(message: PeerMessage, effects: Effects): void {
    if (message.kind === 'appendEntries') refuseAppend(this.#member, message, effects);
    else if (message.kind === 'requestVote') refuseVote(this.#member, message, effects);
    // An emptied voter may have lost its term too. It learns the new one from the campaign that follows the pre-vote.
    else if (message.kind === 'requestVoteReply' && message.isEmptied === true)
      this.#requestVoteReply(message, effects);
  }

  #requestVote(message: RequestVote, effects: Effects): void {
    // Another member suspects that the silent leader has failed. A working leader sends a heartbeat now, before this
    // member helps to replace it.
    const leaderIsSilent = this.hibernating;
    if (leaderIsSilent) this.#wake(effects);
    if (message.preVote && (leaderIsSilent || this.#leaderIsAwaited())) refuseVote(this.#member, message, effects);
    else answerVote(this.#member, message, effects);
  }

  #requestVoteReply(reply: RequestVoteReply, effects: Effects): void {
    const role = this.#role;
    if (role.kind !== 'preCandidate' && role.kind !== 'candidate') return;
    if (reply.preVote && role.kind === 'preCandidate') role.preVotes.record(reply);
    if (!reply.preVote && reply.term === this.#member.currentTerm) role.votes?.record(reply);
    this.#countVotes(effects);
  }

  #appendEntries(message: AppendEntries, effects: Effects): void {
    // A term has at most one leader, so this message can't be genuine.
    if (this.#role.kind === 'leader') return;
    if (message.transfersOver) this.#member.transfersAreOver(message.readContext);
    const outcome = takeAppend(this.#member, message, effects);
    if (outcome === 'broken') return;
    const rests = message.hibernate && outcome === 'matched' && this.#member.log.lastIndex === message.leaderCommit;
    this.#heardFromLeader(message.from, rests && !this.#member.repairing, effects);
  }

  #heardFromLeader(leader: NodeId, hibernating: boolean, effects: Effects): void {
    this.#member.lastLeaderContact = this.#member.now;
    this.#member.wasLastLeader = false;
    if (this.#role.kind === 'leader') return;
    if (this.#role.kind !== 'follower') this.#becomeFollower(leader, effects);
    if (this.#role.kind !== 'follower') return;
    if (this.#role.leader !== leader || this.#role.hibernating !== hibernating) effects.statusChanged = true;
    this.#role.leader = leader;
    this.#role.hibernating = hibernating;
    effects.restartElectionTimer = true;
  }
}
