/**
 * Lets the files of accounts follow their claims, which are already in force. It writes one account at a time, retries
 * until the disk takes it, and keeps only the names of those that wait.
 */
import type { Logger } from '../../base/logger.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { CLAIMS_RETRY_MS, CLAIMS_WRITE_TIMEOUT_MS } from '../time-limits.ts';

export interface ClaimsWriterOptions {
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Makes the account's files match its present claims. */
  readonly write: (account: string) => Promise<void>;
}

interface Change {
  /** Oldest first. A later change of the account shares this list. */
  readonly waiters: ((isWritten: boolean) => void)[];
  isReported: boolean;
}

export class ClaimsWriter {
  readonly #options: ClaimsWriterOptions;
  /** The last change of each account whose files are out of date, oldest first. */
  readonly #changes = new Map<string, Change>();
  #state: 'idle' | 'writing' | 'stalled' = 'idle';
  #retry: Timer | undefined;
  #isStopped = false;

  constructor(options: ClaimsWriterOptions) {
    this.#options = options;
  }

  /** The accounts whose files are out of date. */
  unwritten(): Iterable<string> {
    return this.#changes.keys();
  }

  isUnwritten(account: string): boolean {
    return this.#changes.has(account);
  }

  /** Resolves with true when the change is on disk, or with false if the disk has failed or stalled before that. */
  changed(account: string): Promise<boolean> {
    return new Promise((resolve) => {
      const waiters = this.#changes.get(account)?.waiters ?? [];
      const change = { waiters, isReported: false };
      waiters.push(resolve);
      // As a new entry, the account is written again even if the present round has passed it.
      this.#changes.delete(account);
      this.#changes.set(account, change);
      if (this.#state === 'stalled') this.#reportStall(account, change);
      else if (this.#state === 'idle') void this.#writeAll();
    });
  }

  /** Ends the retries. */
  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
  }

  async #writeAll(): Promise<void> {
    this.#retry?.cancel();
    for (const [account, change] of this.#changes) await this.#write(account, change);
    this.#state = 'idle';
    if (this.#changes.size === 0 || this.#isStopped) return;
    this.#retry = this.#options.runtime.after(CLAIMS_RETRY_MS, () => void this.#writeAll());
  }

  async #write(account: string, change: Change): Promise<void> {
    const { runtime, logger, write } = this.#options;
    const covered = change.waiters.length;
    this.#state = 'writing';
    using _deadline = runtime.after(CLAIMS_WRITE_TIMEOUT_MS, () => {
      this.#state = 'stalled';
      for (const waiting of this.#changes) this.#reportStall(...waiting);
    });
    try {
      await write(account);
      for (const resolve of change.waiters.splice(0, covered)) resolve(true);
      if (this.#changes.get(account) !== change) return;
      this.#changes.delete(account);
      if (change.isReported) logger.info({ account }, 'account.claimsKept');
    } catch (error) {
      this.#report(account, change, String(error));
    }
  }

  #reportStall(account: string, change: Change): void {
    this.#report(account, change, `a write takes more than ${CLAIMS_WRITE_TIMEOUT_MS} ms`);
  }

  #report(account: string, change: Change, error: string): void {
    for (const resolve of change.waiters.splice(0)) resolve(false);
    if (!change.isReported) this.#options.logger.error({ account, error }, 'account.claimsNotKept');
    change.isReported = true;
  }
}
