/**
 * The handle through which a state machine and the server use a Raft group: proposals, linearizable reads, stored
 * records, transfers of leadership and changes of members.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { isCorruption, isFailedRead, StorageError, UnavailableError } from '../../base/errors.ts';
import { HURRIED_HANDOVER_MS } from '../time-limits.ts';
import type { Action } from './actions.ts';
import type { Applier } from './applier.ts';
import type { FollowerFeed } from './catch-up/follower-feed.ts';
import type { Effects } from '../core/effects.ts';
import type { RaftInput } from '../core/input.ts';
import type { MembershipChange } from '../core/membership.ts';
import { GroupLeases } from './group-leases.ts';
import type { GroupView } from './group-view.ts';
import type { NodeView } from './node-view.ts';
import { OpenRequests } from './open-requests.ts';
import { ProposalMeter } from './proposal-meter.ts';
import type { GroupStorage } from '../../storage/index.ts';
import { pointAtBody } from '../../storage/format/index.ts';
import type {
  BodySpan,
  Entry,
  GroupHandle,
  GroupId,
  GroupStatus,
  LogIndex,
  PackSpan,
  PageDisk,
  PageReader,
  RecordOutcome,
  StateMachine,
} from '../types.ts';

/** The bytes that a leaving leader may propose ahead of its own disk: enough for the time until it has handed over. */
const MAX_AHEAD_BYTES = 64 * 1024;

/** The group behind a handle. */
export interface HandledGroup extends GroupView {
  readonly id: GroupId;
  readonly storage: GroupStorage;
  readonly machine: StateMachine;
  readonly feed: Pick<FollowerFeed, 'holdsProposals' | 'proposed'>;
  readonly status: GroupStatus;
  readonly lastApplied: LogIndex;
  readonly startedAfterMemoryLoss: boolean;
  /** See `GroupHandle.persistentWritten`. */
  readonly persistentWritten: Promise<void>;
  /** False while the state is being rebuilt, and after the group was closed. */
  readonly takesInputs: boolean;
  readonly isInUse: boolean;
  step(input: RaftInput): void;
  perform(action: Action): void;
  /** See `GroupHost.outcomeOfRepair`. */
  outcomeOfRepair(index: LogIndex): Promise<RecordOutcome>;
}

export class Handle implements GroupHandle {
  readonly id: GroupId;
  readonly leases: GroupLeases;
  readonly #node: NodeView;
  readonly #group: HandledGroup;
  readonly #requests: OpenRequests;
  readonly #proposals: ProposalMeter;
  #couldPropose = false;
  /** Bytes that were proposed while an earlier entry waited for the local disk. */
  #aheadBytes = 0;
  /** Calls of `transferLeadership` in progress. */
  #handovers = 0;

  constructor(node: NodeView, group: HandledGroup) {
    this.id = group.id;
    this.#node = node;
    this.#group = group;
    this.leases = new GroupLeases(node.runtime, group);
    this.#requests = new OpenRequests(group.id);
    this.#proposals = new ProposalMeter(node.metrics);
  }

  get status(): GroupStatus {
    return this.#group.status;
  }

  get startedAfterMemoryLoss(): boolean {
    return this.#group.startedAfterMemoryLoss;
  }

  persistentWritten(): Promise<void> {
    return this.#group.persistentWritten;
  }

  // --- Proposals ---

  /**
   * True if the leader may propose an entry. While an entry waits for the local disk, later work is collected for the
   * next one.
   */
  get canPropose(): boolean {
    const { core, takesInputs } = this.#group;
    const can =
      core.canPropose &&
      takesInputs &&
      (core.durableIndex === core.lastIndex || this.#mayLeaveDiskBehind) &&
      this.#hasCapacity;
    // It may be false only between two turns of this group. A state machine that has seen that waits for a call.
    if (!can) this.#couldPropose = false;
    return can;
  }

  /**
   * A leader that hands over, or is unfit, waits for the disks of a majority instead of its own. So it can record its
   * last work while its disk stands still.
   */
  get #mayLeaveDiskBehind(): boolean {
    const { core } = this.#group;
    if (core.commitIndex !== core.lastIndex || this.#aheadBytes >= MAX_AHEAD_BYTES) return false;
    return this.#handovers > 0 || this.#node.fitness.reasonToLeave !== undefined;
  }

  canProposeConcurrently(bytes: number): boolean {
    const { core, takesInputs, storage } = this.#group;
    if (storage.storage !== 'file' || bytes < storage.node.overlapBytes) return false;
    return core.canPropose && takesInputs && core.durableIndex === core.lastIndex - 1 && this.#hasCapacity;
  }

  get #hasCapacity(): boolean {
    return !this.#group.feed.holdsProposals && this.#proposals.hasCapacity;
  }

  propose(record: Buffer): LogIndex | undefined {
    const { core, takesInputs, machine } = this.#group;
    if (!takesInputs || !core.canPropose) return undefined;
    this.#couldPropose = false;
    this.#aheadBytes = core.durableIndex === core.lastIndex ? 0 : this.#aheadBytes + record.length;
    this.#group.step({ kind: 'propose', records: [record], mayHold: machine.followersMayLag?.() === true });
    const index = core.lastIndex;
    this.#proposals.proposed(index, record.length, this.#node.runtime.monotonicMs());
    this.#group.feed.proposed(record.length);
    return index;
  }

  /** Tells the state machine that it may propose again, once each time this becomes true. */
  welcomeProposals(): void {
    const can = this.canPropose;
    if (can && !this.#couldPropose) {
      this.#couldPropose = true;
      this.#group.machine.canProposeAgain();
    }
    this.#couldPropose = this.canPropose;
  }

  committed(entries: readonly Entry[]): void {
    this.#proposals.committed(entries, this.#node.runtime.monotonicMs());
  }

  // --- Reading ---

  cachedRecord(index: LogIndex): Buffer | undefined {
    // A leader may apply an entry that a majority has stored before it has begun to write it itself.
    return this.#group.core.cachedEntry(index)?.record ?? this.#group.storage.cachedRecord(index);
  }

  findCachedBody(index: LogIndex, into: BodySpan): boolean {
    const { core, storage } = this.#group;
    const loose = core.cachedEntry(index)?.record ?? storage.cachedLooseRecord(index);
    if (loose === undefined) return storage.cold.packs.cachedPack(index)?.findBody(index, into) === true;
    pointAtBody(loose, into);
    return true;
  }

  async readRecord(index: LogIndex): Promise<Buffer> {
    try {
      return this.cachedRecord(index) ?? (await this.#group.storage.readRecord(index));
    } catch (error) {
      if (isCorruption(error) || isFailedRead(error)) this.#group.perform({ kind: 'fetchRecord', index });
      throw error;
    }
  }

  obtainRecord(index: LogIndex): Promise<RecordOutcome> {
    return this.readRecord(index).catch((error: unknown) => {
      reportIfBug(error);
      return this.#group.outcomeOfRepair(index);
    });
  }

  packOf(index: LogIndex): PackSpan | undefined {
    return this.#group.storage.cold.packs.at(index);
  }

  get pageDisk(): PageDisk | undefined {
    const { storage, gate, checkpoints } = this.#group.storage;
    return storage === 'file' ? { gate, warm: (key) => checkpoints.warm(key.toString('latin1')) } : undefined;
  }

  pageReader(): PageReader {
    const { storage } = this.#group;
    const { read, isCurrent } = storage.checkpoints.reader();
    return (key) => {
      try {
        return read(key);
      } catch (error) {
        if (!this.#group.isInUse || !isCurrent()) {
          throw new UnavailableError('closed', `group ${this.id}: its state was deleted or replaced`);
        }
        // The caller can't wait for a repair. The next start finds the damage, and has the state sent by the leader.
        if (error instanceof StorageError) storage.node.giveUp(error);
        throw error;
      }
    };
  }

  async readBarrier(): Promise<void> {
    this.#checkLeading();
    await this.#requests.read((context) => {
      this.#group.step({ kind: 'readIndex', context });
    });
  }

  hasReadLease(): boolean {
    return this.#group.lastApplied === this.#group.core.commitIndex && this.hasLease();
  }

  hasLease(): boolean {
    return this.#group.core.hasLease(this.#node.runtime.monotonicMs());
  }

  get stallEndedMs(): number {
    return this.#node.stallEndedMs;
  }

  #checkLeading(): void {
    if (!this.#group.isLeader) throw new UnavailableError('notLeader', `group ${this.id}: not the leader`);
  }

  // --- Leadership and membership ---

  /** Proposals and deliveries continue until the read leases have ended, and wait only for the transfer itself. */
  async transferLeadership(to?: NodeId): Promise<boolean> {
    return this.#group.isLeader && this.leases.suspendFor(() => this.#handOver(to));
  }

  async #handOver(to: NodeId | undefined): Promise<boolean> {
    const { machine, members, isLeader } = this.#group;
    if (!isLeader) return false;
    this.#handovers++;
    // The leader may now propose what has waited for its disk. Sent to the successor, it would lose its order.
    this.welcomeProposals();
    const isUnfit = this.#node.fitness.reasonToLeave !== undefined;
    if (!members.isAlone) await machine.beforeHandover?.(isUnfit ? HURRIED_HANDOVER_MS : undefined);
    const taken = await this.#transfer(to ?? this.#fittestSuccessor());
    if (--this.#handovers === 0 && !taken) machine.staysLeader?.();
    return taken;
  }

  /** Undefined if no voter keeps up. Among equally fit ones, the longest log wins. */
  #fittestSuccessor(): NodeId | undefined {
    const { peers, voters } = this.status;
    const gradeOf = (node: NodeId): number => this.#node.fitness.gradeOf(node, this.#group.storage.storage);
    const able = peers.filter(({ node, keepsUp }) => keepsUp && voters.includes(node));
    return able.sort((a, b) => gradeOf(a.node) - gradeOf(b.node) || b.matchIndex - a.matchIndex)[0]?.node;
  }

  #transfer(to: NodeId | undefined): Promise<boolean> {
    if (!this.#group.takesInputs || !this.#group.isLeader) return Promise.resolve(false);
    this.#group.step({ kind: 'transferLeadership', to });
    if (this.#group.core.transferTarget === undefined) return Promise.resolve(false);
    return this.#requests.transfer();
  }

  async changeMembership(change: MembershipChange): Promise<void> {
    this.#checkLeading();
    await this.#requests.changeMembership(() => {
      this.#group.step({ kind: 'changeMembership', change });
    });
  }

  // --- Results ---

  /** Settles the requests whose results are among `effects`. */
  settle(effects: Effects, applier: Applier): void {
    this.#requests.settleReads(effects, applier);
    this.#requests.settleMembershipChange(effects, this.#group.isLeader);
  }

  /** Settles the transfers of leadership that have succeeded or were given up. Call it with every heartbeat. */
  settleTransfers(): void {
    const { isLeader, core } = this.#group;
    if (!isLeader || core.transferTarget === undefined) this.#requests.settleTransfers(!isLeader);
  }

  /** The role, the leader or the membership changed. */
  statusChanged(): void {
    if (!this.#group.isLeader) this.#proposals.reset();
    this.settleTransfers();
  }

  /** The group was closed: rejects all requests. */
  close(): void {
    this.#requests.close(!this.#group.isLeader);
  }
}
