/**
 * Owns the memory for the columns of blocks, shared by all streams of a node. The blocks that were loaded first are
 * unloaded first: loading one again takes some 30 µs, which is not worth tracking each use.
 */

export interface CachedBlock {
  /** Drops the columns. The block loads them again when they are needed. */
  unload(): void;
}

export const BLOCK_SLOTS = 2048;
/** Share of the limit that an eviction leaves. Finding the oldest member of a map is slow, so many go at once. */
const SHARE_KEPT = 15 / 16;

export class BlockCache {
  /** A block is closed before an entry that would give it more slots. An entry is never divided between blocks. */
  readonly blockSlots: number;
  readonly #maxBytes: number;
  /** Memory of each loaded block, oldest first. */
  readonly #blocks = new Map<CachedBlock, number>();
  #bytes = 0;
  #isEvicting = false;

  constructor(maxBytes: number, blockSlots = BLOCK_SLOTS) {
    this.blockSlots = blockSlots;
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Counts more memory for `block`, and unloads other blocks if the limit is exceeded. */
  grew(block: CachedBlock, bytes: number): void {
    this.#blocks.set(block, (this.#blocks.get(block) ?? 0) + bytes);
    this.#bytes += bytes;
    // A block may grow while it is unloaded, to encode its page. Two such blocks would evict each other without end.
    if (this.#bytes <= this.#maxBytes || this.#isEvicting) return;
    this.#isEvicting = true;
    for (const oldest of this.#blocks.keys()) {
      if (this.#bytes <= this.#maxBytes * SHARE_KEPT) break;
      if (oldest !== block) oldest.unload();
    }
    this.#isEvicting = false;
  }

  /** The block has dropped its columns. */
  left(block: CachedBlock): void {
    this.#bytes -= this.#blocks.get(block) ?? 0;
    this.#blocks.delete(block);
  }
}
