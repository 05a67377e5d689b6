/**
 * Decides whether senders wait for the readers of a burst (protocol/page-loan.ts).
 *
 * Output behind a burst's pages is freed only when those are written, so more of it would use up the share, and close
 * readers that take all they get. When memory runs short, its senders therefore wait for as long as they would have
 * waited for copies of the burst. Each byte that the readers take earns them time. That adds up, because full sockets
 * accept output in lumps, far apart.
 */
import type { MemoryShare } from '../base/memory/memory-budget.ts';
import type { Runtime } from '../base/runtime.ts';
import { SHORT_WRITE_DEADLINE_MS, STALL_MS } from '../base/time-limits.ts';
import { LIGHT_SENDER_LEAD_MS } from './time-limits.ts';

/** Readers that together take their pages this fast would keep up with single deliveries on a busy machine. */
export const REPAID_BYTES_PER_MS = 160 * 1024;

export class Repayment {
  readonly #output: MemoryShare;
  readonly #runtime: Runtime;
  /** The share's `repaidBytes` that `#waitsUntilMs` includes. */
  #repaidBytes: number;
  #waitsUntilMs = -Infinity;
  /** While the loans exceed the share: when each publisher's broadcasts would be done if it were stalled for each. */
  #dueMs: WeakMap<object, number> | undefined;

  constructor(output: MemoryShare, runtime: Runtime) {
    this.#output = output;
    this.#runtime = runtime;
    this.#repaidBytes = output.repaidBytes;
  }

  /** Counts a broadcast, and returns true if its publisher is *heavy*: far ahead of the pace that copies would set. */
  countBroadcast(publisher: object): boolean {
    if (!this.#output.isOverlent) {
      this.#dueMs = undefined;
      return false;
    }
    const nowMs = this.#runtime.monotonicMs();
    const dueMs = Math.max((this.#dueMs ??= new WeakMap()).get(publisher) ?? nowMs, nowMs) + STALL_MS;
    this.#dueMs.set(publisher, dueMs);
    return dueMs - nowMs > LIGHT_SENDER_LEAD_MS;
  }

  /** True while the loans exceed the share, and their readers have time left. */
  get isAwaited(): boolean {
    const { isOverlent, repaidBytes } = this.#output;
    if (!isOverlent) {
      this.#repaidBytes = repaidBytes;
      return false;
    }
    const nowMs = this.#runtime.monotonicMs();
    const earnedMs = (repaidBytes - this.#repaidBytes) / REPAID_BYTES_PER_MS;
    this.#waitsUntilMs = Math.min(Math.max(this.#waitsUntilMs, nowMs) + earnedMs, nowMs + SHORT_WRITE_DEADLINE_MS);
    this.#repaidBytes = repaidBytes;
    return nowMs < this.#waitsUntilMs;
  }
}
