/**
 * The time limits for the steps of dialling one remote, which start at the configured values. They grow if an
 * attempt succeeds late, and all together, because a long round trip delays every step.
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
    const late = Promise.withResolvers<never>();
    const attempt: Promise<T> = work((name) => ({
      after: (configuredMs, expired) => {
        let isOpen = true;
        const timer = runtime.after(this.ms(configuredMs), () => {
          late.reject(new Error(`no ${name} in time`));
          void this.#least.learnFrom(attempt.then(discard), runtime, startMs).then(() => {
            if (isOpen) expired();
          });
        });
        const cancel = (): void => {
          isOpen = false;
          timer.cancel();
        };
        return { cancel, [Symbol.dispose]: cancel };
      },
    }));
    return Promise.race([attempt, late.promise]);
  }

  reset(): void {
    this.#least.reset();
  }
}
