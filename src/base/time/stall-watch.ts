/**
 * Measures the longest time that this process stands still during one wait, as when it is suspended. Raft's `TickTimer`
 * only leaves stalls out of its clock, which can't tell one long stall from many short ones.
 */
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
