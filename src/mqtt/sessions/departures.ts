/**
 * Charges the memory budget for closed MQTT connections until the end of their session is stored. They no longer count
 * as connections, and devices can come and go much faster than a slow disk ends their sessions.
 */
import type { MemoryBudget } from '../../base/memory/memory-budget.ts';

/** The closed connection, its record, and its requests that are still queued. */
const DEPARTURE_BYTES = 16 * 1024;
/** So many are normal, and keep no device out. */
const FEW = 256;

export class Departures {
  readonly #budget: MemoryBudget;
  #count = 0;

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  /** True if no further device should be let in until some of these sessions have ended. */
  get areTooMany(): boolean {
    return this.#count > FEW && this.#budget.isShort;
  }

  add(): void {
    this.#count++;
    this.#budget.kept.charge(DEPARTURE_BYTES);
  }

  remove(): void {
    this.#count--;
    this.#budget.kept.release(DEPARTURE_BYTES);
  }
}
