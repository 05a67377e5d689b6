/**
 * Writes a group's checkpoint to disk. Slices of its pages are added to ordinary batches, and the root page in the last
 * batch makes it valid. Afterwards the pages that it replaces are deleted.
 */
import { invariant } from '../../../base/errors.ts';
import type { Runtime } from '../../../base/runtime.ts';
import type { SnapshotPoint } from '../../../storage/format/index.ts';
import {
  type CheckpointRoot,
  type DiskBatch,
  type GroupStorage,
  type DiskGate,
  OPEN_GATE,
} from '../../../storage/index.ts';
import type { LogIndex, StateMachine } from '../../types.ts';
import type { ReplicaCondition } from '../replica-condition.ts';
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
  /**
   * Maximum number of entries and bytes before the checkpoint that stay in the log, for followers that are slightly
   * behind.
   */
  readonly trailingEntries: number;
  readonly trailingBytes: number;
  /** Size of the packs into which small records are joined when they have left the log. */
  readonly packBytes: number;
}

export const DEFAULT_CHECKPOINT_POLICY: CheckpointPolicy = {
  afterBytes: 32 * 1024 * 1024,
  afterEntries: 50_000,
  replayBytesPerNode: 256 * 1024 * 1024,
  replayMsPerNode: 400,
  trailingEntries: 1024,
  trailingBytes: 32 * 1024 * 1024,
  packBytes: 64 * 1024,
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
  readonly #condition: ReplicaCondition;
  readonly #gate: DiskGate;
  #composeMs = 0;
  /** Estimated cost of the last checkpoint in milliseconds. */
  #costMs = checkpointMs(0, 0);
  #phase: Phase = 'idle';
  #point: SnapshotPoint | undefined;
  #digest = 0;
  #durableIndex: LogIndex;
  /** The checkpoints that transfers are reading. */
  readonly #pinned: CheckpointRoot[] = [];
  #waiting: (() => void)[] = [];

  constructor(
    storage: GroupStorage,
    machine: StateMachine,
    runtime: Runtime,
    condition: ReplicaCondition,
    gate = OPEN_GATE,
  ) {
    this.#gate = gate;
    this.#condition = condition;
    this.#storage = storage;
    this.#machine = machine;
    this.#runtime = runtime;
    this.#durableIndex = storage.checkpoints.root?.index ?? (0 as LogIndex);
  }

  /** Estimated cost of the last checkpoint in milliseconds; before the first one, the minimum. */
  get costMs(): number {
    return this.#costMs;
  }

  get isRunning(): boolean {
    return this.#phase !== 'idle';
  }

  /** True while the stored pages already count as those of a checkpoint that the state machine has not ended. */
  get isRootInFlight(): boolean {
    return this.#phase === 'rootWritten';
  }

  /** False while a synchronous read of the latest root's pages must wait: see `rootIsReadable`. */
  get isRootReadable(): boolean {
    return !this.isRootInFlight && !this.#gate.isClosed;
  }

  /** Last entry of the latest durable checkpoint; 0 if there is none. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** True if a transfer reads a checkpoint that may need more than the latest one. */
  get pinsOlderRoot(): boolean {
    return this.#pinned.some((root) => root !== this.#storage.checkpoints.root);
  }

  /** True if pages must be written. */
  get isWriting(): boolean {
    return this.#phase === 'writing';
  }

  /** True if old pages can be deleted. */
  get hasGarbage(): boolean {
    // Readers of a state that is being replaced still need its pages. And until the root is durable, the pages that it
    // replaces are those of the valid checkpoint.
    const isUnread = this.#pinned.length === 0 && this.#condition.state === 'sound' && !this.isRootInFlight;
    return isUnread && this.#storage.checkpoints.hasGarbage;
  }

  get hasWork(): boolean {
    return this.isWriting || this.hasGarbage;
  }

  /** Freezes the state machine's current state as a checkpoint. `point` is the last entry that it has applied. */
  begin(point: SnapshotPoint): void {
    invariant(!this.isRunning, 'a checkpoint must end before the next one begins');
    invariant(this.#condition.state === 'sound', 'a state that is being replaced must not be saved');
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

  /** Resolves when the pages of the latest root can be read: the root is on disk, and the disk doesn't stall. */
  async rootIsReadable(): Promise<void> {
    while (!this.isRootReadable) {
      await (this.#gate.whenOpen() ?? new Promise<void>((resolve) => this.#waiting.push(resolve)));
    }
  }

  /** Prevents the deletion of the entries and pages of a checkpoint while a transfer reads them. */
  pin(root: CheckpointRoot): void {
    this.#pinned.push(root);
  }

  unpin(root: CheckpointRoot): void {
    invariant(this.#pinned.includes(root), 'a transfer must release only its own checkpoint');
    this.#pinned.splice(this.#pinned.indexOf(root), 1);
  }

  /**
   * Adds the next slice to `batch`. Returns true if it completes the checkpoint: call `durable` once the batch is on
   * disk.
   */
  write(batch: DiskBatch): boolean {
    const { checkpoints } = this.#storage;
    const data = this.#storage.dataBatch(batch);
    if (this.hasGarbage) checkpoints.collectGarbage(data);
    if (!this.isWriting) return false;
    const startMs = this.#runtime.monotonicMs();
    const isLast = this.#machine.writePages(checkpoints.writeInto(data), SLICE_BYTES);
    if (isLast) checkpoints.complete(data, { ...this.#point!, digest: this.#digest });
    this.#composeMs += this.#runtime.monotonicMs() - startMs;
    if (!isLast) return false;
    this.#costMs = checkpointMs(this.#composeMs, checkpoints.writtenBytes);
    this.#phase = 'rootWritten';
    return true;
  }

  /** The batch with the root page is on disk. Returns the last entry that the checkpoint covers. */
  durable(): LogIndex {
    invariant(this.isRootInFlight, 'a checkpoint must have a root before it is durable');
    this.#phase = 'idle';
    // The checkpoint may have been deleted meanwhile.
    this.#durableIndex = this.#storage.checkpoints.root === undefined ? (0 as LogIndex) : this.#point!.index;
    this.#machine.endCheckpoint(true);
    this.#settle();
    return this.#durableIndex;
  }

  /** Abandons the checkpoint being written, because a received one replaces it. One with a root is complete. */
  abandon(): void {
    if (this.#phase !== 'writing') return;
    this.#phase = 'idle';
    this.#storage.checkpoints.abandon();
    this.#machine.endCheckpoint(false);
    this.#settle();
  }

  /** A received checkpoint replaced the state. */
  replaced(index: LogIndex): void {
    this.#durableIndex = index;
  }

  /** Deletes all checkpoints with `batch`, because they are not trustworthy. */
  forget(batch: DiskBatch): void {
    this.abandon();
    this.#storage.checkpoints.forget(this.#storage.dataBatch(batch));
    this.#durableIndex = 0 as LogIndex;
  }

  /** The group is closed, and writes nothing more. */
  close(): void {
    this.#phase = 'idle';
    this.#settle();
  }

  #settle(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const done of waiting) done();
  }
}
