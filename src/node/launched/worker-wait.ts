/** Waits in real time until workers have answered the deliveries that are out, before the launcher skips more time. */
import { pause, type Runtime } from '../../base/runtime.ts';
import { US_PER_MS } from '../../base/time/units.ts';
import type { ConsumerTerm } from '../../consumer/index.ts';
import { DUE_WORK_POLL_MS } from '../time-limits.ts';

/** The consumers' clock and the time of day are read one after the other, and the former in whole milliseconds. */
const CLOCK_SLACK_MS = 2;

export class WorkerWait {
  readonly #runtime: Runtime;
  readonly #terms: () => readonly ConsumerTerm[];
  /** Deliveries up to this time of day have been waited for in vain. */
  #givenUpThroughMs = -Infinity;

  constructor(runtime: Runtime, terms: () => readonly ConsumerTerm[]) {
    this.#runtime = runtime;
    this.#terms = terms;
  }

  /** Call it when the time of day goes back. */
  forget(): void {
    this.#givenUpThroughMs = -Infinity;
  }

  /** Each answer gives the others `timeoutMs` anew. Later deliveries don't count, because steady traffic never ends. */
  async run(timeoutMs: number): Promise<'none' | 'complete' | 'missing'> {
    const throughMs = this.#nowMs() + CLOCK_SLACK_MS;
    let open = timeoutMs > 0 ? this.#unanswered(throughMs) : 0;
    if (open === 0) return 'none';
    for (let untilMs = this.#runtime.monotonicMs() + timeoutMs; this.#runtime.monotonicMs() < untilMs;) {
      await pause(this.#runtime, DUE_WORK_POLL_MS);
      const before = open;
      open = this.#unanswered(throughMs);
      if (open === 0) return 'complete';
      if (open < before) untilMs = this.#runtime.monotonicMs() + timeoutMs;
    }
    this.#givenUpThroughMs = throughMs + CLOCK_SLACK_MS;
    return 'missing';
  }

  #unanswered(throughMs: number): number {
    const nowMs = this.#nowMs();
    return this.#terms().reduce(
      (sum, term) => sum + term.unanswered(nowMs - throughMs, nowMs - this.#givenUpThroughMs),
      0,
    );
  }

  #nowMs(): number {
    return this.#runtime.wallUs() / US_PER_MS;
  }
}
