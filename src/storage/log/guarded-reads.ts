/**
 * Watches the reads of the batch log. A read that fails is reported, and has no result. So has one that hangs, if its
 * caller can turn to another replica. A caller that decides where a log ends can't, and waits as long as the disk takes.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import { afterReads, type Runtime } from '../../base/runtime.ts';
import { READ_FAILURE_REPORT_MS, READ_TIMEOUT_MS } from '../time-limits.ts';
import type { Location } from './batch-record.ts';

/** A read with fewer than this many before it has a thread, so any further delay is the disk's. */
const SURE_THREADS = 4;

type Read = () => Promise<Buffer | undefined>;

export type ReadFailureListener = (location: Location, reason: string) => void;

export class GuardedReads {
  readonly #runtime: Runtime;
  #onFailure: ReadFailureListener | undefined;
  /** Reads that are overdue, and that the disk has still not ended. */
  readonly #hanging = new Set<Location>();
  #begun = 0;
  /** The positions of the reads that have not ended, ascending. */
  readonly #pending = new Set<number>();
  #isLimited = false;
  #reportedMs = -Infinity;

  constructor(runtime: Runtime, onFailure?: ReadFailureListener) {
    this.#runtime = runtime;
    this.#onFailure = onFailure;
  }

  get isAnyHanging(): boolean {
    return this.#hanging.size > 0;
  }

  /** Call it when the log is open. Until then, every read is patient. */
  beginLimits(): void {
    this.#isLimited = true;
  }

  /** Call it before the log's files are closed. Leftover reads then fail, which says nothing about the disk. */
  endReports(): void {
    this.#onFailure = undefined;
  }

  /** Resolves with the result of `read`, or with undefined if that fails. Unless `isPatient`, so does a hang. */
  run(location: Location, read: Read, isPatient = false): Promise<Buffer | undefined> {
    if (isPatient || !this.#isLimited) return this.#watch(location, read, true);
    // Each read that hangs keeps one of the few threads that writes need too, so it is not repeated.
    for (const hanging of this.#hanging) if (overlap(hanging, location)) return Promise.resolve(undefined);
    return this.#watch(location, read, false);
  }

  #watch(location: Location, read: Read, isPatient: boolean): Promise<Buffer | undefined> {
    return new Promise((resolve) => {
      const position = this.#begun++;
      let ahead = this.#pending.size;
      this.#pending.add(position);
      const review = (): void => {
        if (!this.#pending.has(position)) return;
        const stillAhead = [...this.#pending].indexOf(position);
        if (ahead >= SURE_THREADS && stillAhead < ahead) {
          ahead = stillAhead;
          limit = afterReads(this.#runtime, READ_TIMEOUT_MS, review);
          return;
        }
        this.#hanging.add(location);
        this.#report(location, `no answer in ${READ_TIMEOUT_MS} ms${isPatient ? '; still waiting' : ''}`);
        if (!isPatient) resolve(undefined);
      };
      let limit = afterReads(this.#runtime, READ_TIMEOUT_MS, review);
      const end = (value: Buffer | undefined): void => {
        this.#pending.delete(position);
        limit.cancel();
        this.#hanging.delete(location);
        resolve(value);
      };
      read().then(end, (error: unknown) => {
        reportIfBug(error);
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
