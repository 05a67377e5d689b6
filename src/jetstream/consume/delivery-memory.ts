/** Keeps the deliveries of all consumers on a node within its memory for output. */
import { BACKLOG_BYTES, type MemoryBudget, type MemoryShare } from '../../base/memory/memory-budget.ts';
import { OutputMeter, SHARED_SENDER_BYTES } from '../../base/memory/output-meter.ts';
import type { OutputCapacity } from '../../consumer/index.ts';

/** Part of the share for output that may wait for records. Slow readers stop at a half, so both fit. */
const HELD_SHARE = 1 / 4;

export class DeliveryMemory implements OutputCapacity {
  heldBytes = 0;
  readonly #output: MemoryShare;
  readonly #meter: OutputMeter;

  constructor(budget: MemoryBudget) {
    this.#output = budget.shares.output;
    this.#meter = new OutputMeter(budget, SHARED_SENDER_BYTES);
  }

  beginSlice(): void {
    this.#meter.begin();
  }

  get mustPause(): boolean {
    return this.#meter.mustFlush || this.#output.isUsedUp;
  }

  mayHoldMore(ownBytes: number): boolean {
    return ownBytes <= BACKLOG_BYTES || this.heldBytes <= this.#output.limitBytes * HELD_SHARE;
  }
}
