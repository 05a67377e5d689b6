/**
 * Reads a replica's log again that the start could only follow to some entry, although more are stored.
 *
 * If the disk has failed to return that entry, nothing is known to be lost. The replica stays out of the quorum, but
 * only in memory, and keeps reading. Once it has the whole log, it votes as if it had just started. If the others elect
 * a leader first, that leader has every committed entry, and repairs this replica like a damaged one.
 *
 * If the entry's bytes were wrong, the replica is marked on disk, and only a rescue has the log read again.
 */
import { unlessReadFails } from '../../../base/errors.ts';
import type { Runtime, Timer } from '../../../base/runtime.ts';
import { HEARTBEAT_MS } from '../../../base/time-limits.ts';
import type { RecoveredGroup } from '../../../storage/index.ts';
import { FIRST_REREAD_MS, HOPELESS_READS_MS, MAX_REREAD_MS, OWN_DISK_FIRST_MS } from '../../time-limits.ts';
import type { Standing, Term } from '../../types.ts';

export interface CutLogOptions {
  readonly runtime: Runtime;
  readonly cause: RecoveredGroup['cut'];
  /** See `NodeStorage.hasCutFiles`. */
  readonly hasCutFiles: boolean;
  readonly read: () => Promise<RecoveredGroup>;
  /** Undefined if the group has nothing left to write. Otherwise it resolves after the next write. */
  readonly pendingWrite: () => Promise<void> | undefined;
  /** Continues with the log that was found. Returns false if that is shorter than the present one. */
  readonly adopt: (found: RecoveredGroup) => boolean;
  readonly failed: (error: unknown) => void;
}

export class CutLog {
  readonly #options: CutLogOptions;
  readonly #foundMs: number;
  /** Undefined once the log is whole, or its rest was given up. */
  #cause: RecoveredGroup['cut'];
  #lastReadMs: number;
  #leader: { readonly term: Term; readonly sinceMs: number; declinedMs: number } | undefined;
  #reading: Promise<void> | undefined;
  #timer: Timer | undefined;

  constructor(options: CutLogOptions) {
    this.#options = options;
    this.#cause = options.cause;
    this.#foundMs = this.#lastReadMs = options.runtime.monotonicMs();
    this.#readLater(FIRST_REREAD_MS);
  }

  get unread(): Standing['unread'] {
    if (this.#cause !== 'unreadable') return undefined;
    return { isLasting: this.#options.hasCutFiles || this.#lastReadMs - this.#foundMs >= HOPELESS_READS_MS };
  }

  /**
   * Call it for each message of a leader. One that has no majority without this replica could never end its repair. So
   * a leader is first told, now and then, that the replica doesn't count, and is only followed if it stays in office.
   */
  answerTo(term: Term): 'follow' | 'decline' | 'ignore' {
    if (this.unread?.isLasting !== false) return 'follow';
    const nowMs = this.#options.runtime.monotonicMs();
    if (this.#leader?.term !== term) this.#leader = { term, sinceMs: nowMs, declinedMs: -Infinity };
    if (nowMs - this.#leader.sinceMs >= OWN_DISK_FIRST_MS) return 'follow';
    if (nowMs - this.#leader.declinedMs < HEARTBEAT_MS) return 'ignore';
    this.#leader.declinedMs = nowMs;
    return 'decline';
  }

  /** Waits as long as the disk takes. Never rejects. */
  readAgain(): Promise<void> {
    if (this.#cause === undefined) return Promise.resolve();
    return (this.#reading ??= this.#read()
      .catch(this.#options.failed)
      .finally(() => (this.#reading = undefined)));
  }

  /** Call it before the log changes. A read in progress then has no effect. */
  end(): void {
    this.#cause = undefined;
    this.#timer?.cancel();
  }

  async #read(): Promise<void> {
    const { runtime, read, pendingWrite, adopt } = this.#options;
    const found = await unlessReadFails<RecoveredGroup | undefined>(read(), undefined);
    // A new core takes its term for durable.
    for (let write = pendingWrite(); write !== undefined && this.#cause !== undefined; write = pendingWrite())
      await write;
    this.#lastReadMs = runtime.monotonicMs();
    if (found !== undefined && this.#cause !== undefined && adopt(found)) this.#cause = found.cut;
  }

  #readLater(pauseMs: number): void {
    if (this.#cause !== 'unreadable') return;
    this.#timer = this.#options.runtime.after(pauseMs, () => {
      void this.readAgain().then(() => {
        this.#readLater(Math.min(MAX_REREAD_MS, 2 * pauseMs));
      });
    });
  }
}
