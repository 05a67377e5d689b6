/**
 * A time limit for attempts that are repeated. No fixed one suits every disk, processor and link, and an attempt that
 * always needs a little longer would never succeed. So the limit doubles whenever it has ended an attempt.
 */

export class GrowingLimit {
  readonly #firstMs: number;
  readonly #maxMs: number;
  #ms: number;

  /** By default the limit grows to sixteen times its first value. */
  constructor(firstMs: number, maxMs = 16 * firstMs) {
    this.#firstMs = this.#ms = firstMs;
    this.#maxMs = maxMs;
  }

  get ms(): number {
    return this.#ms;
  }

  /** An attempt that began with the limit `givenMs` has run out of time. Attempts side by side double it only once. */
  exceeded(givenMs = this.#ms): void {
    this.#ms = Math.max(this.#ms, Math.min(2 * givenMs, this.#maxMs));
  }

  reset(): void {
    this.#ms = this.#firstMs;
  }
}
