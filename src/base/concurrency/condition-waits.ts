/** Lets callers wait, for a limited time, until a condition holds. The owner says when a condition may have changed. */
import type { Runtime } from '../runtime.ts';

interface Wait {
  isMet(): boolean;
  finish(isMet: boolean): void;
}

export class ConditionWaits {
  readonly #runtime: Runtime;
  readonly #waits = new Set<Wait>();
  #isClosed = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Resolves with true if the condition holds now or at a `review`; with false after `timeoutMs`, or after `close`. */
  until(isMet: () => boolean, timeoutMs: number): Promise<boolean> {
    if (isMet()) return Promise.resolve(true);
    if (this.#isClosed) return Promise.resolve(false);
    return new Promise((resolve) => {
      const finish = (outcome: boolean): void => {
        timer.cancel();
        this.#waits.delete(wait);
        resolve(outcome);
      };
      const timer = this.#runtime.after(timeoutMs, () => {
        finish(false);
      });
      const wait: Wait = { isMet, finish };
      this.#waits.add(wait);
    });
  }

  /** Ends the waits whose conditions hold. */
  review(): void {
    for (const wait of this.#waits) if (wait.isMet()) wait.finish(true);
  }

  close(): void {
    this.#isClosed = true;
    for (const wait of this.#waits) wait.finish(false);
  }
}
