/** Measures for how long the disk has kept a node waiting. A request costs a look at the clock, and no timer. */
import type { Runtime } from '../base/runtime.ts';
import { DISK_STALL_MS } from './time-limits.ts';

export class DiskWait {
  readonly #runtime: Runtime;
  /** When each write or sync in flight began. Infinity marks a free slot. */
  readonly #writesSinceMs: number[] = [];
  /** When the first read after the disk's last answer began; Infinity if there is none. */
  #silentSinceMs = Infinity;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /**
   * Age of the oldest unanswered write or sync; 0 if nothing waits. A read counts only until the disk answers any
   * request, because a single read that hangs shows a bad place, and not a stall.
   */
  get ms(): number {
    let sinceMs = this.#silentSinceMs;
    for (const beganMs of this.#writesSinceMs) sinceMs = Math.min(sinceMs, beganMs);
    return sinceMs === Infinity ? 0 : this.#runtime.monotonicMs() - sinceMs;
  }

  get isStalled(): boolean {
    return this.ms >= DISK_STALL_MS;
  }

  /** Call it before a write or sync. Returns the slot for `endWrite`. */
  beginWrite(): number {
    const slots = this.#writesSinceMs;
    let slot = 0;
    while (slot < slots.length && slots[slot] !== Infinity) slot++;
    slots[slot] = this.#runtime.monotonicMs();
    return slot;
  }

  /** An error is an answer too. */
  endWrite(slot: number): void {
    this.#writesSinceMs[slot] = this.#silentSinceMs = Infinity;
  }

  beginRead(): void {
    if (this.#silentSinceMs === Infinity) this.#silentSinceMs = this.#runtime.monotonicMs();
  }

  endRead(): void {
    this.#silentSinceMs = Infinity;
  }
}
