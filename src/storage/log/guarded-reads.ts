/**
 * Gives every read of the batch log an end. A read that fails, or takes too long, is reported and has no result, so that
 * its caller can turn to another replica.
 */
import { afterReads, type Runtime } from '../../base/runtime.ts';
import { READ_FAILURE_REPORT_MS, READ_TIMEOUT_MS } from '../time-limits.ts';
import type { Location } from './batch-record.ts';

export type ReadFailureListener = (location: Location, reason: string) => void;

export class GuardedReads {
  readonly #runtime: Runtime;
  readonly #onFailure: ReadFailureListener | undefined;
  /** Reads that were given up, and that the disk has still not ended. */
  readonly #hanging = new Set<Location>();
  #reportedMs = -Infinity;

  constructor(runtime: Runtime, onFailure?: ReadFailureListener) {
    this.#runtime = runtime;
    this.#onFailure = onFailure;
  }

  get isAnyHanging(): boolean {
    return this.#hanging.size > 0;
  }

  /** Resolves with the result of `read`, or with undefined if that fails or hangs. */
  run(location: Location, read: () => Promise<Buffer | undefined>): Promise<Buffer | undefined> {
    // Each read that hangs keeps one of the few threads that writes need too, so it is not repeated.
    for (const hanging of this.#hanging) if (overlap(hanging, location)) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      let hasEnded = false;
      const limit = afterReads(this.#runtime, READ_TIMEOUT_MS, () => {
        if (hasEnded) return;
        this.#hanging.add(location);
        this.#report(location, `no answer in ${READ_TIMEOUT_MS} ms`);
        resolve(undefined);
      });
      const end = (value: Buffer | undefined): void => {
        hasEnded = true;
        limit.cancel();
        this.#hanging.delete(location);
        resolve(value);
      };
      read().then(end, (error: unknown) => {
        this.#report(location, error instanceof Error ? error.message : String(error));
        end(undefined);
      });
    });
  }

  #report(location: Location, reason: string): void {
    const nowMs = this.#runtime.monotonicMs();
    if (nowMs - this.#reportedMs < READ_FAILURE_REPORT_MS) return;
    this.#reportedMs = nowMs;
    this.#onFailure?.(location, reason);
  }
}

function overlap(a: Location, b: Location): boolean {
  return a.segment === b.segment && a.offset < b.offset + b.bytes && b.offset < a.offset + a.bytes;
}
