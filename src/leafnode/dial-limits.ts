/**
 * The time limits for the steps of dialling one remote, which start at the configured values. Work that runs out of time
 * fails its attempt, but continues for a while, and the limits grow only if it then succeeds. So a dead or silent address
 * delays neither the next one, nor the first attempt after an outage. All steps grow together, because a long round trip
 * delays them all.
 */
import type { Runtime } from '../base/runtime.ts';
import { GrowingLimit } from '../base/time/growing-limit.ts';
import { MAX_DIAL_STEP_MS } from './time-limits.ts';

/** Times one step. The callback of its timer must make the step fail. */
export type StepTimers = Pick<Runtime, 'after'>;

export class DialLimits {
  readonly #runtime: Runtime;
  readonly #least = new GrowingLimit(0, MAX_DIAL_STEP_MS);

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Returns the present limit for a step. */
  ms(configuredMs: number): number {
    return Math.max(configuredMs, this.#least.ms);
  }

  /** Rejects as soon as a step of `work` is late. `discard` gets a result that comes after that. */
  run<T>(work: (step: (name: string) => StepTimers) => Promise<T>, discard: (late: T) => void): Promise<T> {
    const runtime = this.#runtime;
    const startMs = runtime.monotonicMs();
    return new Promise((resolve, reject) => {
      let isLate = false;
      const step = (name: string): StepTimers => ({
        after: (configuredMs, expired) => {
          let timer = runtime.after(this.ms(configuredMs), () => {
            isLate = true;
            timer = runtime.after(MAX_DIAL_STEP_MS, expired);
            reject(new Error(`no ${name} in time`));
          });
          const cancel = (): void => {
            timer.cancel();
          };
          return { cancel, [Symbol.dispose]: cancel };
        },
      });
      work(step).then((result) => {
        resolve(result);
        if (!isLate) return;
        this.#least.exceeded(runtime.monotonicMs() - startMs);
        discard(result);
      }, reject);
    });
  }

  reset(): void {
    this.#least.reset();
  }
}
