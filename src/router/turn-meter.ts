/** Measures the output of a sender over a whole turn, in which any number of frames or log entries may bring messages. */
import type { MemoryBudget, MemoryShare } from '../base/memory/memory-budget.ts';
import { OutputMeter, SHARED_SENDER_BYTES } from '../base/memory/output-meter.ts';
import type { Runtime } from '../base/runtime.ts';
import { REPAYMENT_MS } from './time-limits.ts';
import type { Flushable, TurnEnd } from './turn-end.ts';

/** Readers that take this much of their pages within `REPAYMENT_MS` wait for the node, rather than the node for them. */
const REPAYMENT_BYTES = 8 * 1024 * 1024;

export class TurnMeter implements Flushable {
  readonly #meter: OutputMeter;
  readonly #turnEnd: TurnEnd;
  readonly #runtime: Runtime;
  readonly #output: MemoryShare;
  #hasBegun = false;
  /** The most that was on loan since the last repayment, and when that was. */
  #loanedBytes = 0;
  #repaidMs = -Infinity;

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
   */
  #awaitsRepayment(): boolean {
    const { loanedBytes, fullBytes } = this.#output;
    if (loanedBytes <= this.#loanedBytes - REPAYMENT_BYTES) {
      this.#repaidMs = this.#runtime.monotonicMs();
      this.#loanedBytes = loanedBytes;
    }
    this.#loanedBytes = Math.max(this.#loanedBytes, loanedBytes);
    if (loanedBytes <= fullBytes || !this.#output.isUsedUp) return false;
    return this.#runtime.monotonicMs() - this.#repaidMs < REPAYMENT_MS;
  }

  flush(): void {
    this.#hasBegun = false;
  }
}
