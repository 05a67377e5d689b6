/** Waits for a condition by polling it. `ConditionWaits` won't do where no single owner sees the condition change. */
import { afterReads, type Runtime } from '../runtime.ts';

export interface Polling {
  readonly pollMs: number;
  /** The deadline, on the monotonic clock. Undefined: there is none. */
  readonly untilMs?: number;
  /** Ends the wait early when the other side has stopped working on the condition. */
  readonly patience?: {
    /** Asked at each poll. */
    readonly seesProgress: () => boolean;
    /** Counted in polls, so that a stall of this process doesn't look like the other side's. */
    readonly ms: number;
  };
}

/** Resolves with true once `isMet` returns true, and with false when the deadline or the patience is over. */
export function waitUntil(runtime: Runtime, isMet: () => boolean, polling: Polling): Promise<boolean> {
  const { pollMs, untilMs = Infinity, patience } = polling;
  let idleMs = 0;
  return new Promise((resolve) => {
    const check = (): void => {
      if (isMet()) resolve(true);
      else if (runtime.monotonicMs() >= untilMs || idleMs >= (patience?.ms ?? Infinity)) resolve(false);
      else afterReads(runtime, pollMs, poll);
    };
    const poll = (): void => {
      idleMs = patience?.seesProgress() === true ? 0 : idleMs + pollMs;
      check();
    };
    check();
  });
}
