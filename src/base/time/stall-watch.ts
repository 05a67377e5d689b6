/** Measures for how long this process stands still during a wait, as when it is suspended or gets no processor. */
import type { Runtime, Timer } from '../runtime.ts';

export class StallWatch {
  readonly #runtime: Runtime;
  readonly #intervalMs: number;
  #timer: Timer;
  #dueMs = 0;
  #longestMs = 0;

  /** A stall may be measured too short by up to `intervalMs`. */
  constructor(runtime: Runtime, intervalMs: number) {
    this.#runtime = runtime;
    this.#intervalMs = intervalMs;
    this.#timer = this.#arm();
  }

  /** Returns the longest stall. */
  end(): number {
    this.#timer.cancel();
    this.#measure();
    return this.#longestMs;
  }

  #arm(): Timer {
    this.#dueMs = this.#runtime.monotonicMs() + this.#intervalMs;
    return this.#runtime.after(this.#intervalMs, () => {
      this.#measure();
      this.#timer = this.#arm();
    });
  }

  #measure(): void {
    this.#longestMs = Math.max(this.#longestMs, this.#runtime.monotonicMs() - this.#dueMs);
  }
}
