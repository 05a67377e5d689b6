/**
 * Owns the writing of a group's checkpoint. Slices of its pages are added to ordinary batches, and the root page in the
 * last batch makes it valid. Afterwards the entries and pages that it replaces are deleted.
 */
import type { Runtime } from '../../../base/runtime.ts';
import type { SnapshotPoint } from '../../core/input.ts';
import type { GroupStorage } from '../../storage/group-storage.ts';
import { IndexRanges } from '../../storage/index-ranges.ts';
import type { DiskBatch } from '../../storage/key-value-disk.ts';
import type { LogIndex, StateMachine } from '../../types.ts';
import { checkpointMs } from './replay-bound.ts';

/** Bytes of pages per batch. */
const SLICE_BYTES = 256 * 1024;
export interface CheckpointPolicy {
  /** A checkpoint is due when this many bytes or entries would have to be replayed after a restart. */
  readonly afterBytes: number;
  readonly afterEntries: number;
  /**
   * Limit of bytes to replay for all groups of a node together, about a second of replay: with many groups, each gets a
   * smaller share.
   */
  readonly replayBytesPerNode: number;
  /** Limit of the estimated time to replay all groups of a node at its next start, idle ones included. */
  readonly replayMsPerNode: number;
  /** Entries before the checkpoint that stay in the log for followers that are slightly behind. */
  readonly trailingEntries: number;
}

export const DEFAULT_CHECKPOINT_POLICY: CheckpointPolicy = {
  afterBytes: 32 * 1024 * 1024,
  afterEntries: 50_000,
  replayBytesPerNode: 256 * 1024 * 1024,
  replayMsPerNode: 400,
  trailingEntries: 1024,
};

/**
 * Smallest limit per group, however many groups there are: below this, a checkpoint costs more than the replay it
 * saves.
 */
const AFTER_BYTES_MIN = 256 * 1024;

/** True if enough was applied since the last checkpoint to justify another one. */
export function isCheckpointDue(
  policy: CheckpointPolicy,
  since: { readonly bytes: number; readonly entries: number; readonly groups: number },
): boolean {
  const share = Math.max(AFTER_BYTES_MIN, policy.replayBytesPerNode / Math.max(1, since.groups));
  return since.bytes >= Math.min(policy.afterBytes, share) || since.entries >= policy.afterEntries;
}

type Phase = 'idle' | 'writing' | 'rootWritten';

export class Checkpointer {
  readonly #storage: GroupStorage;
  readonly #machine: StateMachine;
  readonly #runtime: Runtime;
  readonly #trailingEntries: number;
  #composeMs = 0;
  /** Estimated cost of the last checkpoint in milliseconds. */
  #costMs = checkpointMs(0, 0);
  #phase: Phase = 'idle';
  #point: SnapshotPoint | undefined;
  #digest = 0;
  /** Raft's own entries that no checkpoint covers yet. Once covered, they can be deleted. */
  #ownEntries: LogIndex[] = [];
  #pins = 0;
  #deadChanged = false;
  /** Dead entries up to this index may be deleted. */
  #deletableThrough = 0 as LogIndex;
  #waiting: (() => void)[] = [];

  constructor(
    storage: GroupStorage,
    machine: StateMachine,
    context: { readonly runtime: Runtime; readonly checkpointPolicy: CheckpointPolicy },
  ) {
    this.#storage = storage;
    this.#machine = machine;
    this.#runtime = context.runtime;
    this.#trailingEntries = context.checkpointPolicy.trailingEntries;
    // A crash may have prevented the deletion of dead entries. After a restart the log starts at the checkpoint.
    this.#deletableThrough = storage.checkpoints.root?.index ?? (0 as LogIndex);
  }

  /** Estimated cost of the last checkpoint in milliseconds; before the first one, the minimum. */
  get costMs(): number {
    return this.#costMs;
  }

  get isRunning(): boolean {
    return this.#phase !== 'idle';
  }

  /** True if pages, deletions or the list of dead entries must be written. */
  get hasWork(): boolean {
    return this.#phase === 'writing' || this.#deadChanged || (this.#pins === 0 && this.#hasGarbage());
  }

  #hasGarbage(): boolean {
    return this.#storage.checkpoints.hasGarbage || this.#storage.dead.hasUpTo(this.#deletableThrough);
  }

  applied(own: LogIndex): void {
    this.#ownEntries.push(own);
  }

  /** Freezes the state machine's current state as a checkpoint. `point` is the last entry that it has applied. */
  begin(point: SnapshotPoint): void {
    const startMs = this.#runtime.monotonicMs();
    this.#machine.beginCheckpoint();
    this.#storage.checkpoints.begin(false);
    this.#digest = this.#machine.digest();
    this.#point = point;
    this.#phase = 'writing';
    this.#composeMs = this.#runtime.monotonicMs() - startMs;
  }

  /** Resolves when no checkpoint is being written. */
  async whenIdle(): Promise<void> {
    while (this.isRunning) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  /** Resolves when the pages of the latest root can be read. The root counts as the latest before it is on disk. */
  async rootIsReadable(): Promise<void> {
    if (this.#phase === 'rootWritten') await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  /** Prevents the deletion of entries and pages while a transfer reads them. */
  pin(): void {
    this.#pins++;
  }

  unpin(): void {
    this.#pins--;
  }

  /**
   * Adds the next slice to `batch`. Returns true if it completes the checkpoint: call `durable` once the batch is on
   * disk.
   */
  write(batch: DiskBatch): boolean {
    const { checkpoints } = this.#storage;
    const data = this.#storage.dataBatch(batch);
    if (this.#deadChanged) {
      checkpoints.updateDead(data, this.#storage.dead.ranges());
      this.#deadChanged = false;
    }
    if (this.#phase !== 'writing') {
      this.#collectGarbage(batch);
      return false;
    }
    const startMs = this.#runtime.monotonicMs();
    checkpoints.writeInto(data);
    const isLast = this.#machine.writePages(checkpoints, SLICE_BYTES);
    if (isLast)
      checkpoints.complete(data, { ...this.#point!, digest: this.#digest, dead: this.#storage.dead.ranges() });
    this.#composeMs += this.#runtime.monotonicMs() - startMs;
    if (!isLast) return false;
    this.#costMs = checkpointMs(this.#composeMs, checkpoints.writtenBytes);
    this.#phase = 'rootWritten';
    return true;
  }

  /** The batch with the root page is on disk. Returns the index up to which the log can be dropped. */
  durable(): LogIndex {
    const { index } = this.#point!;
    this.#phase = 'idle';
    this.#machine.endCheckpoint(true);
    const dead = this.#machine.takeDeadEntries().concat(this.#ownEntries.filter((own) => own <= index));
    this.#storage.markDead(IndexRanges.from(dead.sort((a, b) => a - b).map((each) => [each, each])));
    this.#ownEntries = this.#ownEntries.filter((own) => own > index);
    this.#deadChanged = !this.#storage.dead.isEmpty;
    const forgotten = Math.max(0, index - this.#trailingEntries) as LogIndex;
    if (forgotten > this.#deletableThrough) this.#deletableThrough = forgotten;
    this.#settle();
    return forgotten;
  }

  /** Abandons the checkpoint being written, because a received one replaces it. */
  abandon(): void {
    if (this.#phase === 'idle') return;
    this.#phase = 'idle';
    this.#storage.checkpoints.abandon();
    this.#machine.endCheckpoint(false);
    this.#settle();
  }

  /** A received checkpoint replaced the state. */
  replaced(index: LogIndex): void {
    this.#ownEntries = this.#ownEntries.filter((own) => own > index);
    this.#deletableThrough = index;
    this.#deadChanged = !this.#storage.dead.isEmpty;
  }

  /** Deletes all checkpoints with `batch`, because they are not trustworthy. */
  forget(batch: DiskBatch): void {
    this.abandon();
    this.#storage.checkpoints.forget(this.#storage.dataBatch(batch));
    // The log is applied again, and may then have other entries at these indexes.
    this.#ownEntries = [];
    this.#deletableThrough = 0 as LogIndex;
    this.#deadChanged = false;
  }

  #settle(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const done of waiting) done();
  }

  #collectGarbage(batch: DiskBatch): void {
    if (this.#pins > 0) return;
    this.#storage.checkpoints.collectGarbage(this.#storage.dataBatch(batch));
    this.#storage.deleteDead(batch, this.#deletableThrough);
  }
}
