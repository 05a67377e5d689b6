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
import { REPAYMENT_MS } from './time-limits.ts';

/** Readers that together take their pages this fast would keep up with single deliveries on a busy machine. */
export const REPAID_BYTES_PER_MS = 160 * 1024;

export class Repayment {
  readonly #output: MemoryShare;
  readonly #runtime: Runtime;
  /** The share's `repaidBytes` that `#waitsUntilMs` includes. */
  #repaidBytes: number;
  #waitsUntilMs = -Infinity;

  constructor(output: MemoryShare, runtime: Runtime) {
    this.#output = output;
    this.#runtime = runtime;
    this.#repaidBytes = output.repaidBytes;
  }

  /** True while the loans exceed the share, and their readers have time left. */
  get isAwaited(): boolean {
    const { loanedBytes, repaidBytes, fullBytes } = this.#output;
    if (loanedBytes <= fullBytes) {
      this.#repaidBytes = repaidBytes;
      return false;
    }
    const nowMs = this.#runtime.monotonicMs();
    const earnedMs = (repaidBytes - this.#repaidBytes) / REPAID_BYTES_PER_MS;
    this.#waitsUntilMs = Math.min(Math.max(this.#waitsUntilMs, nowMs) + earnedMs, nowMs + REPAYMENT_MS);
    this.#repaidBytes = repaidBytes;
    return nowMs < this.#waitsUntilMs;
  }
}
