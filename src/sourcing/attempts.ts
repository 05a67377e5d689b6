/** Schedules the attempts of a mirror or source to connect to its origin, with longer pauses the longer they fail. */
import type { Runtime, Timer } from '../base/runtime.ts';
import {
  FAILURE_PAUSE_MS,
  JITTER_SPREAD_MS,
  MAX_FAILURE_PAUSE_MS,
  MIN_JITTER_MS,
  MIN_PAUSE_AFTER_CHANGE_MS,
  MIN_PAUSE_MS,
} from './time-limits.ts';

export class Attempts {
  readonly #runtime: Runtime;
  readonly #attempt: () => void;
  #timer: Timer | undefined;
  #dueMs = 0;
  #lastMs: number | undefined;
  #failures = 0;

  constructor(runtime: Runtime, attempt: () => void) {
    this.#runtime = runtime;
    this.#attempt = attempt;
  }

  /** Schedules the next attempt as early as allowed. */
  schedule(): void {
    if (this.#timer !== undefined) return;
    this.#after(this.#delayMs());
  }

  /** The situation has improved: tries again without a pause. */
  hurry(): void {
    this.#failures = 0;
    this.cancel();
    this.#after(this.#jitterMs());
  }

  /** Tries again in the next turn. The caller limits how often. */
  now(): void {
    this.cancel();
    this.#after(0);
  }

  /** The way to the origin may work now. Like `hurry`, but for changes that may come many times a second. */
  retrySoon(): void {
    this.#failures = 0;
    const leftMs = (this.#lastMs ?? -Infinity) + MIN_PAUSE_AFTER_CHANGE_MS - this.#runtime.monotonicMs();
    const delayMs = Math.max(0, leftMs) + this.#jitterMs();
    if (this.#timer !== undefined && this.#dueMs <= this.#runtime.monotonicMs() + delayMs) return;
    this.cancel();
    this.#after(delayMs);
  }

  failed(): void {
    this.#failures++;
  }

  succeeded(): void {
    this.cancel();
    this.#failures = 0;
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #after(delayMs: number): void {
    this.#dueMs = this.#runtime.monotonicMs() + delayMs;
    this.#timer = this.#runtime.after(delayMs, () => {
      this.#timer = undefined;
      this.#lastMs = this.#runtime.monotonicMs();
      this.#attempt();
    });
  }

  #delayMs(): number {
    if (this.#lastMs === undefined) return 0;
    const failurePauseMs = Math.min(FAILURE_PAUSE_MS * this.#failures, MAX_FAILURE_PAUSE_MS);
    const due = this.#lastMs + MIN_PAUSE_MS + failurePauseMs;
    return Math.max(0, due - this.#runtime.monotonicMs()) + this.#jitterMs();
  }

  #jitterMs(): number {
    return MIN_JITTER_MS + this.#runtime.random() * JITTER_SPREAD_MS;
  }
}
