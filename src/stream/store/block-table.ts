/**
 * Keeps the blocks that index a stream's messages in the order of their sequences, so that removing, counting and
 * filtering never need the messages themselves. Every block has a live message, except for the one that an entry is
 * filling. A block that has lost half of its messages is rebuilt without them, and joined with a small neighbour.
 * Replicas may divide their messages into blocks differently, so the result of an entry must never depend on that.
 *
 * Checkpoint: one page per block, which changes only while the block is open or when it is rebuilt; and one small page
 * per block with removals, which is all that a removal changes.
 */
import { invariant } from '../../base/errors.ts';
import { SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import { lowerBound } from '../../base/collections/lower-bound.ts';
import { IndexRanges } from '../../storage/index.ts';
import type { LogIndex } from '../../raft/index.ts';
import { Block, Slot, type BlockHome } from './block.ts';
import { BLOCK_PAGES, REMOVAL_PAGES } from './page-prefixes.ts';
import { PageTracker } from './page-tracker.ts';

/**
 * Maximum number of blocks rebuilt after one entry: each takes about 0.5 ms, and several times that before its code is
 * compiled.
 */
const REBUILDS_AT_ONCE = 4;
const RETIREMENT_EFFORT = 8;
/** The entries of a block are reported as released when this share of its live bytes was removed. */
const WORTH_REPORTING = 1 / 16;
/** In a block of large messages that share would be a good part of a small volume, so this much is enough. */
const WORTH_REPORTING_BYTES = 4 * 1024 * 1024;

export class BlockTable {
  readonly blockPages: PageTracker;
  readonly removalPages: PageTracker;
  /** Size of the messages that were removed since the last `takeReleased`. */
  releasedBytes = 0;
  readonly #home: BlockHome;
  #blocks: Block[] = [];
  /** Result of the last search. The next one is often for the same block. */
  #found: Block | undefined;
  /** Closed blocks that are worth rebuilding. */
  readonly #sparse = new Set<Block>();
  /** Blocks that have lost messages since the last `takeReleased`. */
  readonly #thinned = new Set<Block>();
  #released = new IndexRanges();

  constructor(home: BlockHome) {
    this.#home = home;
    this.blockPages = new PageTracker(BLOCK_PAGES, (id) => this.withId(id)?.page());
    this.removalPages = new PageTracker(REMOVAL_PAGES, (id) => this.withId(id)?.removalsPage());
  }

  get blocks(): readonly Block[] {
    return this.#blocks;
  }

  // --- Finding blocks ---

  /** The first block that ends at or after `seq`. */
  from(seq: number): Block | undefined {
    const found = this.#found;
    if (found?.isHeld === true && seq >= found.firstSeq && seq <= found.lastSeq) return found;
    const position = this.positionFrom(seq);
    return position < this.#blocks.length ? (this.#found = this.#blocks[position]) : undefined;
  }

  /** The position of that block in `blocks`; their number if there is none. */
  positionFrom(seq: number): number {
    const blocks = this.#blocks;
    let low = 0;
    let high = blocks.length;
    // Most searches are for one of the two ends of the stream.
    if (high > 0 && blocks[0]!.lastSeq >= seq) high = 0;
    else if (high > 1 && blocks[high - 2]!.lastSeq < seq) low = high - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (blocks[middle]!.lastSeq < seq) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The position of the last block that starts at or before `seq`; -1 if there is none. */
  positionUpTo(seq: number): number {
    const blocks = this.#blocks;
    return lowerBound(blocks.length, (at) => blocks[at]!.firstSeq <= seq) - 1;
  }

  /** The first block with a message from `timestampUs` or later. */
  fromTime(timestampUs: number): Block | undefined {
    const blocks = this.#blocks;
    return blocks[lowerBound(blocks.length, (at) => blocks[at]!.latestUs < timestampUs)];
  }

  after(block: Block): Block | undefined {
    return this.#blocks[this.#positionOf(block.id) + 1];
  }

  before(block: Block): Block | undefined {
    return this.#blocks[this.#positionOf(block.id) - 1];
  }

  withId(id: number): Block | undefined {
    const block = this.#blocks[this.#positionOf(id)];
    return block?.id === id ? block : undefined;
  }

  // --- Changes ---

  /** Returns the block for up to `count` messages of the entry at `index`. The caller appends at least one. */
  open(index: LogIndex, count: number): Block {
    const { blockSlots } = this.#home.cache;
    let block = this.#blocks.at(-1);
    if (block?.isOpen === true && block.slots + count <= blockSlots) {
      this.blockPages.touch(block.id);
      block.reserve(count);
      return block;
    }
    invariant(block === undefined || block.id < index, 'blocks must follow the order of their entries');
    // A stream that has filled one block will probably fill the next one.
    const isBusy = block?.isOpen === true;
    if (isBusy) this.#close(block!);
    this.blockPages.created(index);
    block = new Block(index, this.#home);
    block.reserve(isBusy ? Math.max(count, blockSlots) : count);
    this.#blocks.push(block);
    return block;
  }

  /** Removes the live message in `slot`. If it was the last one, the caller must `drop` the block. */
  remove(block: Block, slot: number): void {
    this.removalPages.touch(block.id);
    if (block.removedBytes === 0) this.#thinned.add(block);
    const before = block.liveBytes;
    block.remove(slot);
    this.releasedBytes += before - block.liveBytes;
    if (block.live === block.slots >>> 1 && !block.isOpen) this.#sparse.add(block);
  }

  /** Removes a block with all its messages. */
  drop(block: Block): void {
    const position = this.#positionOf(block.id);
    invariant(this.#blocks[position] === block, 'a dropped block must be in the table');
    this.#release(position);
    this.releasedBytes += block.liveBytes;
    this.#retire(block);
    this.#blocks.splice(position, 1);
  }

  /** Removes all blocks. They can be read until the last slice. */
  *clear(): Sliced<void> {
    const meter = new SliceMeter();
    for (const block of this.#blocks) {
      this.#prepareRetirement(block);
      spend(RETIREMENT_EFFORT);
      if (meter.isOver) yield* meter.pause();
    }
    this.#released.addRange(1, Infinity);
    for (const block of this.#blocks) {
      this.releasedBytes += block.liveBytes;
      block.isHeld = false;
    }
    this.#blocks = [];
  }

  /** Rebuilds some sparse blocks. Call it between entries: the former blocks leave the table. */
  compact(): void {
    if (this.#sparse.size === 0) return;
    let left = REBUILDS_AT_ONCE;
    for (const block of this.#sparse) {
      this.#sparse.delete(block);
      // The oldest block usually loses its other messages soon.
      if (block !== this.#blocks[0]) this.#rebuild(block);
      if (--left === 0) return;
    }
  }

  /** The table is no longer used, so the node's cache must not keep its blocks alive. */
  leaveCache(): void {
    for (const block of this.#blocks) this.#home.cache.left(block);
  }

  // --- Checkpoints ---

  /** Returns the entries that have lost messages since the last call, if that is worth a look at their records. */
  takeReleased(): IndexRanges {
    for (const block of this.#thinned) {
      if (block.removedBytes < Math.min(block.liveBytes * WORTH_REPORTING, WORTH_REPORTING_BYTES)) continue;
      this.#release(this.#positionOf(block.id));
      this.#thinned.delete(block);
      block.removedBytes = 0;
    }
    const released = this.#released;
    this.#released = new IndexRanges();
    this.releasedBytes = 0;
    return released;
  }

  /** A checkpoint is durable. Call it before the trackers end it. */
  checkpointed(): void {
    for (const id of this.blockPages.writtenAndUnchanged()) this.withId(id)?.stored();
  }

  /** Adds a block from its pages, after all others. Undefined if the pages are invalid. */
  restore(id: LogIndex, page: Buffer, removals: Uint8Array | undefined): Block | undefined {
    const block = Block.restore(id, this.#home, page, removals);
    if (block === undefined || block.firstSeq <= (this.#blocks.at(-1)?.lastSeq ?? 0)) return undefined;
    this.#blocks.push(block);
    if (block.live * 2 <= block.slots) this.#sparse.add(block);
    return block;
  }

  #positionOf(id: number): number {
    const blocks = this.#blocks;
    return lowerBound(blocks.length, (at) => blocks[at]!.id < id);
  }

  #close(block: Block): void {
    block.close();
    if (block.live * 2 <= block.slots) this.#sparse.add(block);
  }

  #release(position: number): void {
    this.#released.addRange(this.#blocks[position]!.id, (this.#blocks[position + 1]?.id ?? Infinity) - 1);
  }

  /** Call it while the block is still in the table, so that a checkpoint in progress can preserve its pages. */
  #retire(block: Block): void {
    block.isHeld = false;
    this.#prepareRetirement(block);
  }

  #prepareRetirement(block: Block): void {
    this.blockPages.touch(block.id);
    if (block.hasRemovals) this.removalPages.touch(block.id);
    this.#sparse.delete(block);
    this.#thinned.delete(block);
    block.unload();
  }

  #rebuild(sparse: Block): void {
    let first = this.#positionOf(sparse.id);
    let end = first + 1;
    const fits = (block: Block | undefined): boolean =>
      block?.isOpen === false && block.live + sparse.live <= this.#home.cache.blockSlots / 2;
    if (fits(this.#blocks[first - 1])) first--;
    else if (fits(this.#blocks[end])) end++;
    const parts = this.#blocks.slice(first, end);
    const rebuilt = new Block(parts[0]!.id, this.#home);
    const live = parts.reduce((sum, part) => sum + part.live, 0);
    rebuilt.reserve(live);
    for (const part of parts) copyLive(part, rebuilt);
    invariant(rebuilt.live === live, 'a rebuilt block must keep every live message');
    rebuilt.close();
    for (const part of parts) this.#retire(part);
    this.#blocks.splice(first, parts.length, rebuilt);
    this.#release(first);
  }
}

function copyLive(from: Block, to: Block): void {
  const values = new Slot();
  for (let slot = from.liveFrom(0); slot < from.slots; slot = from.liveFrom(slot + 1)) {
    to.append(from.read(slot, values));
    if (from.linkAt(slot) !== 0) to.setLink(to.slots - 1, from.linkAt(slot));
  }
}
