/** Measures the output of a sender over a whole turn, in which any number of frames or log entries may bring messages. */
import type { MemoryBudget, MemoryShare } from '../base/memory/memory-budget.ts';
import { OutputMeter, SHARED_SENDER_BYTES } from '../base/memory/output-meter.ts';
import type { Runtime } from '../base/runtime.ts';
import { REPAYMENT_MS } from './time-limits.ts';
import type { Flushable, TurnEnd } from './turn-end.ts';

/** Readers that together take their pages this fast would keep up with single deliveries on a busy machine. */
export const REPAID_BYTES_PER_MS = 160 * 1024;

export class TurnMeter implements Flushable {
  readonly #meter: OutputMeter;
  readonly #turnEnd: TurnEnd;
  readonly #runtime: Runtime;
  readonly #output: MemoryShare;
  #hasBegun = false;
  /** The share's `repaidBytes` that `#waitsUntilMs` includes. */
  #repaidBytes = 0;
  #waitsUntilMs = -Infinity;

  constructor(budget: MemoryBudget, { turnEnd, runtime }: { readonly turnEnd: TurnEnd; readonly runtime: Runtime }) {
    this.#runtime = runtime;
    this.#output = budget.shares.output;
    this.#meter = new OutputMeter(budget, SHARED_SENDER_BYTES);
    this.#turnEnd = turnEnd;
  }

  /** Call this before each message. False: it must wait for the next turn. The first one of a turn rarely does. */
  maySend(): boolean {
    if (this.#hasBegun) return !this.#meter.mustFlush;
    if (this.#awaitsRepayment()) return false;
    this.#hasBegun = true;
    this.#meter.begin();
    this.#turnEnd.add(this);
    return true;
  }

  /**
   * Output behind a burst's pages is freed only when those are written. If it has used up the share, more of it would
   * close readers that take all they get. So the sender waits while they do, as it would have for the burst itself.
   * Each byte that they take earns them time. That adds up, because full sockets accept output in lumps, far apart.
   */
  #awaitsRepayment(): boolean {
    const { loanedBytes, repaidBytes, fullBytes } = this.#output;
    if (repaidBytes > this.#repaidBytes) {
      const nowMs = this.#runtime.monotonicMs();
      const earnedMs = (repaidBytes - this.#repaidBytes) / REPAID_BYTES_PER_MS;
      this.#waitsUntilMs = Math.min(Math.max(this.#waitsUntilMs, nowMs) + earnedMs, nowMs + REPAYMENT_MS);
      this.#repaidBytes = repaidBytes;
    }
    return loanedBytes > fullBytes && this.#output.isUsedUp && this.#runtime.monotonicMs() < this.#waitsUntilMs;
  }

  flush(): void {
    this.#hasBegun = false;
  }
}
