/** Collects a group's changes for the next disk batch, and returns the actions that follow once they are durable. */
import { clearArray, takeAll } from '../../base/collections/collections.ts';
import { invariant } from '../../base/errors.ts';
import type { Checkpointer } from './checkpoints/checkpointer.ts';
import type { Effects } from '../core/effects.ts';
import type { PeerMessage } from '../messages.ts';
import type { GroupStorage, WriteBatch } from '../../storage/index.ts';
import type { LogIndex, Term } from '../types.ts';

/** One group's part of a batch, and the actions that follow when the batch is durable. */
export interface GroupWrite {
  readonly index: LogIndex;
  readonly term: Term;
  readonly hardState: Effects['hardState'];
  readonly install: Effects['install'];
  readonly send: readonly PeerMessage[];
  readonly checkpointComplete: boolean;
  /** True if the write counts as done before it is synced. */
  readonly syncMayLag: boolean;
  readonly whenDurable: readonly (() => void)[];
}

/** Adds a change to a batch. */
export type BatchChange = (batch: WriteBatch) => void;

export type InstallCheckpoint = (batch: WriteBatch, received: NonNullable<Effects['install']>) => void;

export class GroupDisk {
  readonly #storage: GroupStorage;
  readonly #effects: Effects;
  readonly #checkpointer: Checkpointer;
  readonly #puts: BatchChange[] = [];
  readonly #whenDurable: (() => void)[] = [];
  #writesInFlight = 0;
  /** True if the latest write has nothing but entries. */
  #wroteOnlyEntries = false;
  /** True if a power cut could still take entries that count as committed. */
  hasUnsyncedCommits = false;

  constructor(storage: GroupStorage, effects: Effects, checkpointer: Checkpointer) {
    this.#storage = storage;
    this.#effects = effects;
    this.#checkpointer = checkpointer;
  }

  get hasWork(): boolean {
    return this.#effects.needsDisk || this.#puts.length > 0 || this.#checkpointer.hasWork;
  }

  /** True while a batch with changes of this group is being written. */
  get isWriting(): boolean {
    return this.#writesInFlight > 0;
  }

  /**
   * Bytes of entries that the group would add to a batch while another one is in flight. Undefined if it must wait: of
   * one group, only writes of entries overlap. Checkpoints and repairs build on the end of their previous write.
   */
  get overlappingBytes(): number | undefined {
    if (this.isWriting && !(this.#wroteOnlyEntries && this.#hasOnlyEntries())) return undefined;
    let bytes = 0;
    if (this.#storage.storage === 'file') for (const { record } of this.#effects.append) bytes += record.length;
    return bytes;
  }

  #hasOnlyEntries(): boolean {
    const { hardState, install, repaired } = this.#effects;
    if (hardState !== undefined || install !== undefined || repaired) return false;
    return this.#puts.length === 0 && !this.#checkpointer.hasWork;
  }

  put(change: BatchChange, durable?: () => void): void {
    this.#puts.push(change);
    if (durable !== undefined) this.#whenDurable.push(durable);
  }

  /**
   * Adds everything that must be stored to `batch`. `install` adds a received checkpoint, which takes effect with it.
   * `entriesMayLag`: entries need not wait for a sync.
   */
  collect(batch: WriteBatch, entriesMayLag: boolean, install: InstallCheckpoint): GroupWrite {
    const effects = this.#effects;
    invariant(
      !this.isWriting || (this.#wroteOnlyEntries && this.#hasOnlyEntries()),
      'only writes of entries may overlap',
    );
    this.#writesInFlight++;
    this.#wroteOnlyEntries = this.#storage.storage === 'file' && this.#hasOnlyEntries();
    // Before the other changes: one of them may mark a new loss, which was found after this repair and must not be
    // overwritten.
    if (effects.repaired) this.#storage.setRepairing(batch, false);
    for (const put of this.#puts) put(batch);
    clearArray(this.#puts);
    const { install: received, hardState } = effects;
    if (received !== undefined) install(batch, received);
    if (hardState !== undefined) this.#storage.putHardState(batch, hardState);
    if (effects.append.length > 0) this.#storage.append(batch, effects.append);
    const last = effects.append[effects.append.length - 1] ?? received?.snapshot;
    const checkpointComplete = this.#checkpointer.hasWork && this.#checkpointer.write(batch);
    const write: GroupWrite = {
      index: last?.index ?? (0 as LogIndex),
      term: last?.term ?? (0 as Term),
      hardState,
      install: received,
      send: takeAll(effects.sendOncePersisted),
      checkpointComplete,
      syncMayLag: entriesMayLag && this.#wroteOnlyEntries,
      whenDurable: takeAll(this.#whenDurable),
    };
    clearArray(effects.append);
    effects.hardState = undefined;
    effects.install = undefined;
    effects.repaired = false;
    return write;
  }

  /** The changes of the oldest write in flight are on disk. */
  written({ index, syncMayLag }: GroupWrite): void {
    invariant(this.isWriting, 'a write must be reported only once');
    if (index > 0) this.hasUnsyncedCommits = syncMayLag;
    this.#writesInFlight--;
  }
}
