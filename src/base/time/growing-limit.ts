/**
 * A time limit for attempts that are repeated. No fixed one suits every disk, processor and link, and an attempt that
 * always needs a little longer would never succeed. So the limit doubles whenever it has ended an attempt.
 */
import { type Runtime, waitAtMost } from '../runtime.ts';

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

  /**
   * Lets an attempt that has run out of time continue, and grows only if it then succeeds: a dead address must not slow
   * down the next attempt. Resolves when the attempt has ended, or after the longest limit. The caller then closes it.
   */
  learnFrom(attempt: Promise<unknown>, runtime: Runtime, startMs: number): Promise<void> {
    const learnt = attempt.then(
      () => {
        this.exceeded(runtime.monotonicMs() - startMs);
      },
      () => undefined,
    );
    return waitAtMost(runtime, this.#maxMs, learnt);
  }

  reset(): void {
    this.#ms = this.#firstMs;
  }
}
