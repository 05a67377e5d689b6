/**
 * Limits the memory that the loaded columns of blocks take, across all streams of a node. The blocks that were loaded
 * first are unloaded first: loading one again takes some 30 µs, which is not worth tracking each use.
 */
import { Cache } from '../../base/collections/cache.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';

export interface CachedBlock {
  /** Drops the columns. The block loads them again when they are needed. */
  unload(): void;
}

export const BLOCK_SLOTS = 2048;
/** Spans shrink with the blocks, so that a test with small blocks has many of both. */
const SLOTS_PER_SPAN_BLOCK = 8;

export class BlockCache {
  /** A block is closed before an entry that would give it more slots. An entry is never divided between blocks. */
  readonly blockSlots: number;
  /** Number of blocks in a new span. A stream with more blocks counts as long, and saves what it has derived. */
  readonly spanBlocks: number;
  /** Building a span, or a stream's links, takes some megabytes, so the node builds one at a time. */
  readonly spanBuilds = new Semaphore(1);
  /** Memory of each loaded block. */
  readonly #blocks: Cache<CachedBlock, number>;

  constructor(maxBytes: number, blockSlots = BLOCK_SLOTS) {
    this.blockSlots = blockSlots;
    this.spanBlocks = Math.max(2, Math.floor(blockSlots / SLOTS_PER_SPAN_BLOCK));
    this.#blocks = new Cache(maxBytes, {
      sizeOf: (bytes) => bytes,
      onEvicted: (block) => {
        block.unload();
      },
    });
  }

  get bytes(): number {
    return this.#blocks.size;
  }

  /** Counts more memory for `block`, and unloads other blocks if the limit is exceeded. */
  grew(block: CachedBlock, bytes: number): void {
    this.#blocks.set(block, (this.#blocks.get(block) ?? 0) + bytes);
  }

  /** The block has dropped its columns. */
  left(block: CachedBlock): void {
    this.#blocks.delete(block);
  }
}
