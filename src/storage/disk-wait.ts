/**
 * Measures for how long the disk has kept a node waiting, and holds back the work that a stall would turn against the
 * whole node: calls that wait on the event loop, and reads that would take the last threads of Node's pool. A write
 * costs two looks at the clock, and no timer.
 */
import { Fifo } from '../base/collections/fifo.ts';
import type { Runtime } from '../base/runtime.ts';
import { DISK_PAUSE_MS } from '../base/time-limits.ts';
import { DISK_PROBE_MS } from './time-limits.ts';

/** Ask it before a call that could wait for the disk on the event loop. */
export interface DiskGate {
  /** True while the disk has paused. Each late answer opens the gate for a while, so a disk that is only slow starves no work. */
  readonly isClosed: boolean;
  /** Returns true if the gate is closed, and then calls `onOpen` once when it opens. */
  turnsAway(onOpen: () => void): boolean;
  /** Undefined if the gate is open. */
  whenOpen(): Promise<void> | undefined;
}

/** The gate of data in memory. */
export const OPEN_GATE: DiskGate = { isClosed: false, turnsAway: () => false, whenOpen: () => undefined };

/** Two batches, the zeros ahead of them, a sync, and the creation of the next segment. */
const WRITES_AT_ONCE = 5;

interface Read {
  readonly sinceMs: number;
}

export class DiskWait implements DiskGate {
  /** How long the latest synced write took. */
  latestSyncMs = 0;
  readonly #runtime: Runtime;
  readonly #readsAtOnce: number;
  /** When each write or sync in flight began. Infinity marks a free slot. */
  readonly #writesSinceMs = Array.from({ length: WRITES_AT_ONCE }, () => Infinity);
  #writes = 0;
  /** When the first read after the disk's last answer began; Infinity if there is none. */
  #silentSinceMs = Infinity;
  readonly #reads = new Set<Read>();
  readonly #queuedReads = new Fifo<(read: Read) => void>();
  #openedMs = -Infinity;
  /** Defined once a caller has found the gate closed. A set, because a caller may ask many times while it waits. */
  #turnedAway: Set<() => void> | undefined;

  constructor(runtime: Runtime, readsAtOnce = Infinity) {
    this.#runtime = runtime;
    this.#readsAtOnce = readsAtOnce;
  }

  /**
   * Age of the oldest unanswered write or sync; 0 if nothing waits. A read counts only until the disk answers any
   * request, because a single read that hangs shows a bad place, and not a stall.
   */
  get ms(): number {
    const slots = this.#writesSinceMs;
    let sinceMs = this.#silentSinceMs;
    for (let slot = 0; slot < slots.length; slot++) sinceMs = Math.min(sinceMs, slots[slot]!);
    return sinceMs === Infinity ? 0 : this.#runtime.monotonicMs() - sinceMs;
  }

  get isPaused(): boolean {
    return this.ms >= DISK_PAUSE_MS;
  }

  /** True if only reads are unanswered. A synced write would tell a stall from a bad place. */
  get needsProbe(): boolean {
    return this.#writes === 0 && this.ms >= DISK_PROBE_MS;
  }

  // --- The gate ---

  /** Only the end of a write opens the gate, so it closes only while one is in flight. */
  get isClosed(): boolean {
    if (this.#turnedAway !== undefined) return true;
    if (this.#writes === 0 || !this.isPaused) return false;
    if (this.#runtime.monotonicMs() - this.#openedMs < DISK_PAUSE_MS) return false;
    this.#turnedAway = new Set();
    return true;
  }

  turnsAway(onOpen: () => void): boolean {
    if (!this.isClosed) return false;
    this.#turnedAway!.add(onOpen);
    return true;
  }

  whenOpen(): Promise<void> | undefined {
    return this.isClosed ? new Promise((resolve) => this.turnsAway(resolve)) : undefined;
  }

  #open(turnedAway: ReadonlySet<() => void>): void {
    this.#turnedAway = undefined;
    this.#openedMs = this.#runtime.monotonicMs();
    for (const onOpen of turnedAway) this.#runtime.soon(onOpen);
  }

  // --- Requests ---

  /** Call it before a write or sync. Returns the slot for `endWrite`. */
  beginWrite(): number {
    const slots = this.#writesSinceMs;
    let slot = 0;
    while (slot < slots.length && slots[slot] !== Infinity) slot++;
    slots[slot] = this.#runtime.monotonicMs();
    this.#writes++;
    return slot;
  }

  /** An error is an answer too. `isSynced`: false if the system's cache may have given the answer. */
  endWrite(slot: number, isSynced = true): void {
    if (isSynced) this.latestSyncMs = this.#runtime.monotonicMs() - this.#writesSinceMs[slot]!;
    this.#writesSinceMs[slot] = Infinity;
    if (isSynced) this.#silentSinceMs = Infinity;
    if (--this.#writes > 0 && !isSynced) return;
    if (this.#turnedAway !== undefined) this.#open(this.#turnedAway);
    if (isSynced && this.#queuedReads.first !== undefined) this.#passHangingReads();
  }

  /** Runs a read when fewer than `readsAtOnce` others are in flight. Each takes a thread until the disk answers. */
  async read<T>(task: () => Promise<T>): Promise<T> {
    this.beginSilence();
    const read =
      this.#reads.size < this.#readsAtOnce
        ? this.#beginRead()
        : await new Promise<Read>((start) => {
            this.#queuedReads.push(start);
          });
    try {
      return await task();
    } finally {
      this.endSilence();
      this.#reads.delete(read);
      this.#startQueuedReads();
    }
  }

  /** The node waits for other work of the disk, which counts like a read. */
  beginSilence(): void {
    if (this.#silentSinceMs === Infinity) this.#silentSinceMs = this.#runtime.monotonicMs();
  }

  endSilence(): void {
    this.#silentSinceMs = Infinity;
  }

  #beginRead(): Read {
    const read = { sinceMs: this.#runtime.monotonicMs() };
    this.#reads.add(read);
    return read;
  }

  #startQueuedReads(): void {
    if (this.#queuedReads.first !== undefined) this.beginSilence();
    while (this.#reads.size < this.#readsAtOnce && this.#queuedReads.first !== undefined) {
      this.#queuedReads.shift()!(this.#beginRead());
    }
  }

  /** The disk works, so reads that hang in bad places must not keep others from it. */
  #passHangingReads(): void {
    const nowMs = this.#runtime.monotonicMs();
    for (const read of this.#reads) if (nowMs - read.sinceMs >= DISK_PAUSE_MS) this.#reads.delete(read);
    this.#startQueuedReads();
  }
}
