/**
 * Implements `allow_responses`: a connection may publish to the reply subject of a request that it received, for a
 * limited number of answers and a limited time.
 */
import type { Runtime } from '../base/runtime.ts';

/** The most open requests per connection. Beyond that, the oldest can no longer be answered. */
const MAX_OPEN = 16_384;

export interface AnswerSettings {
  readonly max: number;
  readonly expiresMs: number;
}

interface Open {
  answers: number;
  untilMs: number;
}

export class AllowedAnswers {
  readonly #runtime: Runtime;
  #settings: AnswerSettings;
  /** Oldest first, which is also the order in which they expire. */
  readonly #open = new Map<string, Open>();

  constructor(runtime: Runtime, settings: AnswerSettings) {
    this.#runtime = runtime;
    this.#settings = settings;
  }

  /** Applies new limits. Open requests may still be answered, but no more often and no later than a new one. */
  change(settings: AnswerSettings): this {
    this.#settings = settings;
    const latestMs = this.#runtime.monotonicMs() + settings.expiresMs;
    for (const open of this.#open.values()) {
      open.answers = Math.min(open.answers, settings.max);
      open.untilMs = Math.min(open.untilMs, latestMs);
    }
    return this;
  }

  /** A message with this reply subject was delivered to the connection. */
  requested(reply: string): void {
    const nowMs = this.#runtime.monotonicMs();
    this.#open.delete(reply);
    this.#open.set(reply, { answers: this.#settings.max, untilMs: nowMs + this.#settings.expiresMs });
    for (const [oldest, { untilMs }] of this.#open) {
      if (untilMs > nowMs && this.#open.size <= MAX_OPEN) break;
      this.#open.delete(oldest);
    }
  }

  /** Returns whether the connection may publish another answer to `subject`, and counts it. */
  take(subject: string): boolean {
    const open = this.#open.get(subject);
    if (open === undefined) return false;
    const isInTime = this.#runtime.monotonicMs() < open.untilMs;
    if (!isInTime || --open.answers === 0) this.#open.delete(subject);
    return isInTime;
  }
}
