/** Measures the output of a sender over a whole turn, in which any number of frames or log entries may bring messages. */
import type { MemoryBudget, MemoryShare } from '../base/memory/memory-budget.ts';
import { OutputMeter, SHARED_SENDER_BYTES } from '../base/memory/output-meter.ts';
import type { Runtime } from '../base/runtime.ts';
import { Repayment } from './repayment.ts';
import type { Flushable, TurnEnd } from './turn-end.ts';

export class TurnMeter implements Flushable {
  readonly #meter: OutputMeter;
  readonly #turnEnd: TurnEnd;
  readonly #output: MemoryShare;
  readonly #repayment: Repayment;
  #hasBegun = false;

  constructor(budget: MemoryBudget, { turnEnd, runtime }: { readonly turnEnd: TurnEnd; readonly runtime: Runtime }) {
    this.#output = budget.shares.output;
    this.#repayment = new Repayment(this.#output, runtime);
    this.#meter = new OutputMeter(budget, SHARED_SENDER_BYTES);
    this.#turnEnd = turnEnd;
  }

  /** Call this before each message. False: it must wait for the next turn. The first one of a turn rarely does. */
  maySend(): boolean {
    if (this.#hasBegun) return !this.#meter.mustFlush;
    // This sender carries the traffic of many clients, so it waits later than one client does.
    if (this.#repayment.isAwaited && this.#output.isUsedUp) return false;
    this.#hasBegun = true;
    this.#meter.begin();
    this.#turnEnd.add(this);
    return true;
  }

  flush(): void {
    this.#hasBegun = false;
  }
}
