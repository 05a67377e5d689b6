/**
 * Ends the API's reads that wait for this node's stalled disk, so that their senders ask another node. Each holds memory
 * for its answer, so a few dozen would otherwise stop the reads of all streams.
 */
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import { REPLACED_WATCH_MS } from '../time-limits.ts';

interface OpenRead {
  readonly sort: string;
  readonly reject: (error: Error) => void;
  /** True once a review has seen it. A younger read may need no disk. */
  isOld: boolean;
}

export class StalledReads {
  readonly #runtime: Runtime;
  readonly #isStalled: () => boolean;
  readonly #open = new Set<OpenRead>();
  /** The sorts of which a read was given up in this stall. That read still waits for the disk, and no others may pile up. */
  readonly #stuck = new Set<string>();
  #isReviewDue = false;

  constructor(runtime: Runtime, isStalled: () => boolean) {
    this.#runtime = runtime;
    this.#isStalled = isStalled;
  }

  /** See `ApiReplicas.unlessStalled`. */
  run<T>(sort: string, read: () => Promise<T>): Promise<T> {
    if (this.#stuck.has(sort)) return Promise.reject(stalled());
    return new Promise((resolve, reject) => {
      const open = { sort, reject, isOld: false };
      this.#open.add(open);
      this.#reviewLater();
      void read()
        .then(resolve, reject)
        .then(() => this.#open.delete(open));
    });
  }

  #reviewLater(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;
    this.#runtime.after(REPLACED_WATCH_MS, this.#review).unref?.();
  }

  readonly #review = (): void => {
    this.#isReviewDue = false;
    if (this.#isStalled()) for (const open of this.#open) this.#giveUpIfOld(open);
    else this.#stuck.clear();
    if (this.#open.size + this.#stuck.size > 0) this.#reviewLater();
  };

  #giveUpIfOld(open: OpenRead): void {
    if (open.isOld) {
      this.#open.delete(open);
      this.#stuck.add(open.sort);
      open.reject(stalled());
    }
    open.isOld = true;
  }
}

function stalled(): UnavailableError {
  return new UnavailableError('notReady', 'the disk of this node has stalled');
}
