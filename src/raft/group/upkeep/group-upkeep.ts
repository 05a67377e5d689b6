/**
 * Keeps a group's use of disk and memory close to the size of its live data: it truncates the log, compacts the records
 * that have left the log, and runs erasures.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { Erasure } from '../../kept-records.ts';
import type { GroupStorage, IndexRanges } from '../../../storage/index.ts';
import type { LogIndex, StateMachine } from '../../types.ts';
import type { Action } from '../actions.ts';
import type { Applier } from '../applier.ts';
import type { Checkpointer } from '../checkpoints/checkpointer.ts';
import type { GroupCheckpoints } from '../checkpoints/group-checkpoints.ts';
import type { BatchChange } from '../group-disk.ts';
import type { GroupView } from '../group-view.ts';
import type { NodeView } from '../node-view.ts';
import type { CheckedGroup } from './data-check.ts';
import { Eraser, type ErasingGroup } from './eraser.ts';
import { SMALL_LOG_BYTES, type HeldLog, type Release } from './log-budget.ts';
import { RecordCompactor } from './record-compactor.ts';

/** A group is quiet after this many reviews without an applied entry. */
const QUIET_REVIEWS = 3;
/** A memory group keeps this share of the log that a file group keeps for slow followers. */
const MEMORY_SHARE = 1 / 4;
/** Log that may be kept for a follower that gets a checkpoint, however small that is. */
const HELD_BYTES = 128 * 1024 * 1024;

export interface GroupForUpkeep extends GroupView {
  readonly storage: GroupStorage;
  readonly machine: StateMachine;
  readonly isInUse: boolean;
  readonly takesInputs: boolean;
  perform(action: Action): void;
  put(change: BatchChange, durable?: () => void): void;
  /** Resolves when a checkpoint of everything applied so far is durable, if the group can take one. */
  checkpoint(): Promise<void>;
}

export class GroupUpkeep implements CheckedGroup, ErasingGroup, HeldLog {
  readonly #node: NodeView;
  readonly #group: GroupForUpkeep;
  readonly #applier: Applier;
  readonly #checkpoints: GroupCheckpoints;
  readonly #compactor: RecordCompactor;
  readonly #eraser: Eraser;
  /** Callers of `write` that wait for the disk. */
  readonly #writers = new Set<() => void>();
  #reviewedIndex = 0 as LogIndex;
  #quietReviews = 0;
  #isReleasing = false;
  #stateNumber = 0;

  constructor(
    node: NodeView,
    group: GroupForUpkeep,
    parts: { readonly applier: Applier; readonly checkpoints: GroupCheckpoints },
  ) {
    this.#node = node;
    this.#group = group;
    this.#applier = parts.applier;
    this.#checkpoints = parts.checkpoints;
    this.#compactor = new RecordCompactor(node, this);
    this.#eraser = new Eraser(this, this.#compactor, node.runtime);
  }

  // --- Events ---

  /** Called about once a second. */
  review(): void {
    const { lastApplied } = this.#applier;
    this.#quietReviews = lastApplied === this.#reviewedIndex ? this.#quietReviews + 1 : 0;
    this.#reviewedIndex = lastApplied;
    if (this.#checkpoints.isWanted) this.release('gently');
    this.#compactor.retry();
    this.#eraser.review();
  }

  applied(): void {
    this.#eraser.review();
  }

  /** The checkpoint at `index` is durable: shortens the log, and frees what the checkpoint no longer needs. */
  checkpointed(index: LogIndex): void {
    const { trailingEntries, trailingBytes } = this.#node.checkpointPolicy;
    const memoryBytes = Math.min(trailingBytes * MEMORY_SHARE, this.#node.logMemoryBytes);
    const keptBytes = this.storage.storage === 'memory' ? memoryBytes : trailingBytes;
    const hasFollowers = this.#group.members.all.length > 1;
    const start = this.#applier.sizes.startKeeping(index, hasFollowers ? keptBytes : SMALL_LOG_BYTES);
    this.#cutUnlessHeld(Math.max(start, index - trailingEntries));
  }

  /** Takes a checkpoint and shortens the log. */
  release(how: Release): void {
    if (this.#isReleasing || !this.#group.takesInputs) return;
    this.#isReleasing = true;
    void this.#group.checkpoint().then(() => {
      this.#isReleasing = false;
      const index = this.#checkpointedIndex();
      let start: number = this.#applier.sizes.startKeeping(index, how === 'gently' ? SMALL_LOG_BYTES : 0);
      if (how === 'gently')
        for (const peer of this.#group.core.peers.values()) start = Math.min(start, peer.matchIndex);
      this.#cutUnlessHeld(Math.min(start, index));
    });
  }

  /** A stored entry could not be read. If it is in a pack, the compactor finds the other needed entries of that. */
  recheck(index: LogIndex): void {
    const pack = this.storage.cold.packs.at(index);
    if (pack !== undefined && !this.#group.members.isAlone) this.#compactor.recheck(pack.first, pack.last);
  }

  /** A damaged pack is replaced when all its entries are repaired. */
  repaired(entries: IndexRanges): void {
    for (const [first, last] of entries.ranges()) {
      for (const pack of this.storage.cold.packs.within(first, last, last - first + 1))
        this.#compactor.recheck(pack.first, pack.last);
    }
  }

  /** The group's state is being replaced. */
  reset(): void {
    this.#stateNumber++;
    this.#compactor.reset();
    this.#eraser.reset();
  }

  close(): void {
    for (const resume of this.#writers) resume();
  }

  get isErasing(): boolean {
    return this.#eraser.isBehind;
  }

  // --- For the log's budget ---

  get heldBytes(): number {
    return this.#applier.sizes.bytes + (this.machine.records?.releasedBytes ?? 0);
  }

  get isQuiet(): boolean {
    return this.#quietReviews >= QUIET_REVIEWS;
  }

  // --- For the compactor, the eraser and checks ---

  get storage(): GroupStorage {
    return this.#group.storage;
  }

  get machine(): StateMachine {
    return this.#group.machine;
  }

  get checkpointer(): Checkpointer {
    return this.#checkpoints.checkpointer;
  }

  get isInUse(): boolean {
    return this.#group.isInUse;
  }

  get hasPeers(): boolean {
    return !this.#group.members.isAlone;
  }

  get truncatedThrough(): LogIndex {
    return this.#group.core.snapshotIndex;
  }

  get storedThrough(): LogIndex {
    const { commitIndex, durableIndex } = this.#group.core;
    return Math.min(commitIndex, durableIndex) as LogIndex;
  }

  get stateNumber(): number | undefined {
    const { takesInputs, isReplacing } = this.#group;
    const isChanging =
      isReplacing || this.#checkpoints.receiver.isReceiving || this.storage.checkpoints.hasRetiredPages;
    return takesInputs && !isChanging ? this.#stateNumber : undefined;
  }

  get mayCompact(): boolean {
    const hasRoot = this.storage.checkpoints.root !== undefined;
    return hasRoot && !this.checkpointer.pinsOlderRoot && this.stateNumber !== undefined;
  }

  async truncatePast({ at, last }: Pick<Erasure, 'at' | 'last'>): Promise<boolean> {
    if (this.#checkpointedIndex() < at) await this.#group.checkpoint();
    if (this.#checkpointedIndex() < at) return false;
    this.#cutLog(last);
    return this.truncatedThrough >= last;
  }

  write(change: BatchChange, durable?: () => void): Promise<void> {
    if (!this.isInUse) return Promise.resolve();
    return new Promise((resolve) => {
      this.#writers.add(resolve);
      this.#group.put(change, () => {
        durable?.();
        this.#writers.delete(resolve);
        resolve();
      });
    });
  }

  fetchRecords(indexes: readonly LogIndex[]): void {
    this.#group.perform({ kind: 'fetchRecords', indexes });
  }

  readFailed(error: unknown): void {
    if (this.isInUse) this.#group.perform({ kind: 'reportRead', error });
  }

  /** Index of the last durable checkpoint of the current state. */
  #checkpointedIndex(): LogIndex {
    return this.#group.isReplacing ? (0 as LogIndex) : this.checkpointer.durableIndex;
  }

  /** An erasure doesn't wait for followers, and cuts the log directly. */
  #cutUnlessHeld(start: number): void {
    const { sizes, lastApplied } = this.#applier;
    const group = { core: this.#group.core, sizes, lastApplied, isAlive: (node: NodeId) => this.#node.isAlive(node) };
    const allowance = this.storage.storage === 'memory' ? Math.min(HELD_BYTES, this.#node.logMemoryBytes) : HELD_BYTES;
    this.#cutLog(this.#checkpoints.sender.holds.limit(start, group, allowance));
  }

  #cutLog(start: number): void {
    const index = start as LogIndex;
    if (index > this.truncatedThrough && !this.#group.isReplacing) {
      this.#group.perform({ kind: 'step', input: { kind: 'compact', index } });
      this.#applier.sizes.cut(index);
    }
    this.#compactor.run();
  }
}
