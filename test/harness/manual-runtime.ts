/** A runtime whose clock only moves when a test advances it. Deferred work runs in the event loop as usual. */
import type { TimestampUs } from '../../src/base/brand.ts';
import type { Runtime, Timer } from '../../src/base/runtime.ts';
import { Random } from '../sim/random.ts';

interface PendingTimer {
  readonly dueMs: number;
  readonly task: () => void;
}

/** A timer that calls `cancel` when it is cancelled. */
export function timerOf(cancel: () => unknown = () => undefined): Timer {
  return { cancel, [Symbol.dispose]: cancel };
}

export class ManualRuntime implements Runtime {
  #nowMs = 1_000;
  readonly #random: Random;
  readonly #timers = new Set<PendingTimer>();

  constructor(seed = 1) {
    this.#random = new Random(seed);
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallUs(): TimestampUs {
    return (this.#nowMs * 1000) as TimestampUs;
  }

  soon(task: () => void): void {
    queueMicrotask(task);
  }

  defer(task: () => void): void {
    setImmediate(task);
  }

  after(delayMs: number, task: () => void): Timer {
    const timer = { dueMs: this.#nowMs + delayMs, task };
    this.#timers.add(timer);
    return timerOf(() => this.#timers.delete(timer));
  }

  /** The numbers are always the same, so a failing test fails again. */
  random(): number {
    return this.#random.next();
  }

  /** Advances the clock, and runs everything that becomes due, in order. */
  advance(ms: number): void {
    const untilMs = this.#nowMs + ms;
    for (let next = this.#nextUntil(untilMs); next !== undefined; next = this.#nextUntil(untilMs)) {
      this.#timers.delete(next);
      this.#nowMs = next.dueMs;
      next.task();
    }
    this.#nowMs = untilMs;
  }

  #nextUntil(untilMs: number): PendingTimer | undefined {
    let first: PendingTimer | undefined;
    for (const timer of this.#timers) {
      if (timer.dueMs <= untilMs && (first === undefined || timer.dueMs < first.dueMs)) first = timer;
    }
    return first;
  }
}
