/**
 * Applies committed entries to a state machine, in order and in slices, and takes a digest of the state after each
 * slice. Slices end at fixed positions, so that replicas have digests of the same indexes to compare.
 */
import { clearArray } from '../../base/collections/collections.ts';
import { InvariantError } from '../../base/errors.ts';
import type { Sliced } from '../../base/concurrency/slices.ts';
import { LogSizes } from './log-sizes.ts';
import { DigestRing } from './repair/digest-ring.ts';
import type { Entry, LogIndex, StateMachine } from '../types.ts';

/** Every slice ends at a multiple of this index, or earlier. */
const DIGEST_EVERY = 64;
/** Bytes of one slice: a state machine applies them in a few milliseconds. */
const SLICE_BYTES = 512 * 1024;

interface Waiter {
  readonly index: LogIndex;
  readonly done: () => void;
}

/** The entries that the state machine has got with one call. */
interface Slice {
  readonly last: LogIndex;
  readonly bytes: number;
  /** True if the last entry is Raft's own. */
  readonly endsUnseen: boolean;
}

/** A follower that restores a large checkpoint applies nothing for minutes, while its leader commits more. */
const MAX_QUEUED_BYTES = 32 * 1024 * 1024;
/** Memory of the objects that describe an entry, while it waits here or is not packed yet in a memory group. */
export const ENTRY_MEMORY_BYTES = 400;

const isNormal = ({ kind }: Entry): boolean => kind === 'normal';

export class Applier {
  readonly #machine: StateMachine;
  readonly #digests = new DigestRing();
  #queue: Entry[] = [];
  #head = 0;
  #queuedBytes = 0;
  #lastApplied: LogIndex;
  #waiters: Waiter[] = [];
  /** The slice that the state machine has not finished, and its remaining work. */
  #unfinished: { readonly slice: Slice; readonly work: Sliced<void> } | undefined;
  #expected: { readonly index: LogIndex; readonly digest: number } | undefined;
  /** Bytes and number of the entries applied since the last checkpoint. */
  bytesSinceCheckpoint = 0;
  entriesSinceCheckpoint = 0;
  /** Time that the state machine spent on these entries. */
  msSinceCheckpoint = 0;
  sizes: LogSizes;

  constructor(machine: StateMachine, lastApplied: LogIndex) {
    this.#machine = machine;
    this.#lastApplied = lastApplied;
    this.sizes = new LogSizes(lastApplied);
  }

  get lastApplied(): LogIndex {
    return this.#lastApplied;
  }

  get hasWork(): boolean {
    return this.#head < this.#queue.length || this.#unfinished !== undefined;
  }

  /** True while the state is somewhere after `lastApplied`, because a slice takes several turns. */
  get isUnfinished(): boolean {
    return this.#unfinished !== undefined;
  }

  get hasCapacity(): boolean {
    return this.#queuedBytes + (this.#queue.length - this.#head) * ENTRY_MEMORY_BYTES < MAX_QUEUED_BYTES;
  }

  enqueue(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#queue.push(entry);
      this.#queuedBytes += entry.record.length;
    }
  }

  applySlice(): void {
    const unfinished = this.#unfinished;
    if (unfinished === undefined) this.#beginSlice();
    else if (unfinished.work.next().done === true) this.#endSlice(unfinished.slice);
  }

  #beginSlice(): void {
    const start = this.#head;
    let bytes = 0;
    let last = this.#lastApplied;
    while (this.#head < this.#queue.length && bytes < SLICE_BYTES) {
      const entry = this.#queue[this.#head++]!;
      if (entry.index !== last + 1) throw new InvariantError(`entry ${entry.index} is to be applied after ${last}`);
      last = entry.index;
      bytes += entry.record.length;
      if (last % DIGEST_EVERY === 0) break;
    }
    this.#queuedBytes -= bytes;
    const entries = this.#queue.slice(start, this.#head);
    const normal = entries.every(isNormal) ? entries : entries.filter(isNormal);
    this.#dropTaken();
    const slice = { last, bytes, endsUnseen: normal.at(-1)?.index !== last };
    const work = normal.length > 0 ? this.#machine.apply(normal) : undefined;
    if (work === undefined) this.#endSlice(slice);
    else this.#unfinished = { slice, work };
  }

  /** A queue that never runs empty must free its entries too. */
  #dropTaken(): void {
    if (2 * this.#head < this.#queue.length) return;
    if (this.#head === this.#queue.length) clearArray(this.#queue);
    else this.#queue.splice(0, this.#head);
    this.#head = 0;
  }

  #endSlice({ last, bytes, endsUnseen }: Slice): void {
    this.#unfinished = undefined;
    if (endsUnseen) this.#machine.passed?.(last);
    this.bytesSinceCheckpoint += bytes;
    this.entriesSinceCheckpoint += last - this.#lastApplied;
    this.#lastApplied = last;
    this.sizes.applied(last, bytes);
    this.#digests.add(last, this.#machine.digest());
    this.#wakeWaiters();
  }

  /** True if the latest digest is worth sending: other replicas have one at the same position. */
  get digestIsComparable(): boolean {
    return !this.hasWork || this.#lastApplied % DIGEST_EVERY === 0;
  }

  /** This replica's digest after `index`; undefined if it has none. */
  digestAt(index: LogIndex): number | undefined {
    return this.#digests.at(index);
  }

  /**
   * Digests at positions where other replicas have one as well, oldest first. The last is that of the current state,
   * which others share when the group is idle.
   */
  comparableDigests(): (readonly [LogIndex, number])[] {
    const digests = [...this.#digests.all()].filter(([index]) => index % DIGEST_EVERY === 0);
    if (!this.isUnfinished && digests.at(-1)?.[0] !== this.#lastApplied)
      digests.push([this.#lastApplied, this.#machine.digest()]);
    return digests;
  }

  /** Compares this replica's digest at `index` with the leader's. Returns false if they differ. */
  compare(index: LogIndex, digest: number): boolean {
    if (index > this.#lastApplied) {
      this.#expected ??= { index, digest };
      return true;
    }
    const own = this.#digests.at(index);
    return own === undefined || own === digest >>> 0;
  }

  /**
   * Compares a digest that the leader sent before this replica had applied its index. Returns that index if the digests
   * differ.
   */
  compareExpected(): LogIndex | undefined {
    if (this.#expected === undefined || this.#expected.index > this.#lastApplied) return undefined;
    const { index, digest } = this.#expected;
    this.#expected = undefined;
    return this.compare(index, digest) ? undefined : index;
  }

  whenApplied(index: LogIndex, done: () => void): void {
    if (index <= this.#lastApplied) done();
    else this.#waiters.push({ index, done });
  }

  /** The state machine's state was replaced by a checkpoint at `index`: drops the entries that it covers. */
  reset(index: LogIndex): void {
    const later = this.#queue.slice(this.#head).filter((entry) => entry.index > index);
    this.#queue = [];
    this.#head = this.#queuedBytes = 0;
    this.enqueue(later);
    this.#unfinished = undefined;
    this.#lastApplied = index;
    this.sizes = new LogSizes(index);
    this.#digests.clear();
    this.#expected = undefined;
    this.checkpointed();
    this.#wakeWaiters();
  }

  /** The state machine starts again from its initial state, before the first entry. */
  restart(): void {
    this.#queue = [];
    this.reset(0 as LogIndex);
  }

  checkpointed(): void {
    this.sizes.applied(this.#lastApplied, 0);
    this.bytesSinceCheckpoint = 0;
    this.entriesSinceCheckpoint = 0;
    this.msSinceCheckpoint = 0;
  }

  #wakeWaiters(): void {
    if (this.#waiters.length === 0) return;
    const due = this.#waiters.filter((waiter) => waiter.index <= this.#lastApplied);
    if (due.length === 0) return;
    this.#waiters = this.#waiters.filter((waiter) => waiter.index > this.#lastApplied);
    for (const waiter of due) waiter.done();
  }
}
