/**
 * Accounts for the output that waits on shared pages for one connection.
 *
 * Pages let a burst arrive sooner than the node can write it, so even the fastest reader gets a backlog. Up to a limit,
 * that backlog is a *loan*: it doesn't count against the reader, and only the pages themselves are charged.
 *
 * Whatever follows a loan stays in memory until the loan is read, and may need a copy for each reader. So all loans
 * together are kept so small that the share for output could hold them as copies.
 */
import type { ChunkPool } from './chunk-pool.ts';

export const MAX_LOAN_BYTES = 12 * 1024 * 1024;
/** A loan is also at most this part of the share for output. */
const LOAN_SHARE = 1 / 4;
/** Runs may fill this part of the share for output, with every reader's backlog counted as copies. */
export const MAX_USAGE_FOR_RUNS = 1 / 4;
/** Memory of the objects that describe one range of a page. */
export const RANGE_BYTES = 160;

export class PageLoan {
  /** Bytes that wait on pages. */
  bytes = 0;
  readonly #pool: ChunkPool;
  #ranges = 0;

  constructor(pool: ChunkPool) {
    this.#pool = pool;
  }

  /** What the share is charged for this connection, apart from the pages. */
  get chargedBytes(): number {
    return this.#ranges * RANGE_BYTES;
  }

  get limitBytes(): number {
    return Math.min(MAX_LOAN_BYTES, this.#pool.share.fullBytes * LOAN_SHARE);
  }

  add(bytes: number, ranges: number): void {
    if (this.bytes === 0) this.#pool.borrowers++;
    this.#change(bytes, ranges);
  }

  remove(bytes: number, ranges: number): void {
    if (bytes === 0) return;
    if (bytes === this.bytes) this.#pool.borrowers--;
    this.#change(-bytes, -ranges);
  }

  clear(): void {
    this.remove(this.bytes, this.#ranges);
  }

  #change(bytes: number, ranges: number): void {
    this.bytes += bytes;
    this.#ranges += ranges;
    this.#pool.share.loanedBytes += bytes;
    this.#pool.adjust(ranges * RANGE_BYTES);
  }
}
