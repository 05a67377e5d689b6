/**
 * Counts the output that waits on shared pages for one connection. The share is charged once for each page, and for the
 * connection only with the objects that describe its ranges.
 *
 * Pages let a burst arrive far sooner than the node can write it, so even the fastest reader gets a backlog. Up to a
 * limit, that backlog is *excused*: it doesn't count against the reader's `max_pending`.
 */
import type { ChunkPool } from './chunk-pool.ts';

const MAX_EXCUSED_BYTES = 12 * 1024 * 1024;
/** The excused backlog is also at most this part of the share for output. */
const EXCUSED_SHARE = 1 / 4;
/** Memory of the objects that describe one range of a page. */
export const RANGE_BYTES = 160;

export class SharedBacklog {
  bytes = 0;
  readonly #pool: ChunkPool;
  #ranges = 0;

  constructor(pool: ChunkPool) {
    this.#pool = pool;
  }

  get maxExcusedBytes(): number {
    return Math.min(MAX_EXCUSED_BYTES, this.#pool.share.fullBytes * EXCUSED_SHARE);
  }

  /** What the share is charged for this connection, apart from the pages. */
  get chargedBytes(): number {
    return this.#ranges * RANGE_BYTES;
  }

  /** Both numbers are negative for output that is being written. */
  add(bytes: number, ranges: number): void {
    this.#pool.readersBehind += Math.sign(this.bytes + bytes) - Math.sign(this.bytes);
    this.bytes += bytes;
    this.#ranges += ranges;
    this.#pool.share.sharedBacklogBytes += bytes;
    this.#pool.adjust(ranges * RANGE_BYTES);
  }

  clear(): void {
    this.add(-this.bytes, -this.#ranges);
  }
}
