/**
 * Accounts for the output that waits on shared pages for one connection.
 *
 * Pages let a burst arrive far sooner than the node can write it, so even the fastest reader gets a backlog. Up to a
 * limit, that backlog is a *loan*: it doesn't count against the reader, and only the pages themselves are charged. Beyond
 * the limit the reader is charged as if it had copies, so that senders are slowed down before it is overrun.
 */
import type { ChunkPool } from './chunk-pool.ts';

export const MAX_LOAN_BYTES = 12 * 1024 * 1024;
/** A loan is also at most this part of the share for output. */
const LOAN_SHARE = 1 / 4;
/** Memory of the objects that describe one range of a page. */
export const RANGE_BYTES = 160;

export class PageLoan {
  /** Bytes that wait on pages. */
  bytes = 0;
  /** What the share is charged for this connection, apart from the pages. */
  chargedBytes = 0;
  readonly #pool: ChunkPool;
  #ranges = 0;
  /** The memory that `bytes` would take without pages. */
  #weight = 0;

  constructor(pool: ChunkPool) {
    this.#pool = pool;
  }

  get limitBytes(): number {
    return Math.min(MAX_LOAN_BYTES, this.#pool.share.fullBytes * LOAN_SHARE);
  }

  /** True if further output would be charged as copies, and too few readers are behind to share its pages as well. */
  get isOutgrownByFew(): boolean {
    return this.bytes >= this.limitBytes && !this.#pool.share.isOverlent;
  }

  add(bytes: number, weight: number, ranges: number): void {
    if (this.bytes === 0) this.#pool.borrowers++;
    this.#weight += weight;
    this.#change(bytes, ranges);
  }

  /** Call this for bytes that are being written. */
  repay(bytes: number, ranges: number): void {
    this.#pool.share.repaidBytes += bytes;
    this.#remove(bytes, ranges);
  }

  clear(): void {
    this.#remove(this.bytes, this.#ranges);
  }

  #remove(bytes: number, ranges: number): void {
    if (bytes === 0) return;
    if (bytes === this.bytes) this.#pool.borrowers--;
    this.#weight *= 1 - bytes / this.bytes;
    this.#change(-bytes, -ranges);
  }

  #change(bytes: number, ranges: number): void {
    this.bytes += bytes;
    this.#ranges += ranges;
    this.#pool.share.loanedBytes += bytes;
    const excessBytes = this.bytes - this.limitBytes;
    const asCopies = excessBytes > 0 ? Math.floor((this.#weight * excessBytes) / this.bytes) : 0;
    const chargedBytes = asCopies + this.#ranges * RANGE_BYTES;
    this.#pool.adjust(chargedBytes - this.chargedBytes);
    this.chargedBytes = chargedBytes;
  }
}
