/**
 * Limits the memory that all streams of a node use for reading: records loaded from disk, of which the oldest are
 * evicted first, records loaded ahead of readers, and the columns of blocks.
 */
import { Cache } from '../../base/collections/cache.ts';
import { cacheBytes, memoryLimitBytes } from '../../base/platform/memory-limit.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import type { LogIndex } from '../../raft/index.ts';
import { BlockCache } from '../store/block-cache.ts';
import { IDLE_READER_MS } from '../time-limits.ts';

const MAX_LOADED_BYTES = cacheBytes(24);
const MAX_AHEAD_BYTES = cacheBytes(8);
const MAX_BLOCK_BYTES = cacheBytes(64);
/** Records that are loaded at once for waiting readers. A record's size is not known before, and may be a megabyte. */
const MAX_LOADS = Math.max(4, Math.floor(memoryLimitBytes() / 2 ** 25));
/** Memory of the objects that describe a loaded record. For a small record these are the larger part. */
const OVERHEAD_BYTES = 512;

type ReadLimit = 'loadedBytes' | 'aheadBytes' | 'blockBytes' | 'blockSlots';

export type Loaded = Buffer | 'lost';

/** The loaded records of one stream, by log index. */
export type LoadedRecords = Map<LogIndex, KeptRecord>;

interface KeptRecord {
  readonly loaded: LoadedRecords;
  readonly index: LogIndex;
  readonly record: Loaded;
}

/** A reader for which records are loaded ahead. */
export interface AheadReader {
  /** Stops read-ahead and returns its memory. */
  stop(): void;
}

export class ReadBudget {
  readonly blocks: BlockCache;
  readonly loads = new Semaphore(MAX_LOADS);
  readonly #maxAheadBytes: number;
  /** The loaded records of all streams. */
  readonly #records: Cache<KeptRecord, Loaded>;
  /** When each reader last made progress, longest ago first. */
  readonly #readers = new Map<AheadReader, number>();
  #aheadBytes = 0;

  /** Tests choose smaller limits. */
  constructor(limits: Partial<Record<ReadLimit, number>> = {}) {
    this.blocks = new BlockCache(limits.blockBytes ?? MAX_BLOCK_BYTES, limits.blockSlots);
    this.#records = new Cache(limits.loadedBytes ?? MAX_LOADED_BYTES, {
      sizeOf: bytesOf,
      onEvicted: ({ loaded, index }) => loaded.delete(index),
    });
    this.#maxAheadBytes = limits.aheadBytes ?? MAX_AHEAD_BYTES;
  }

  /** Adds a loaded record. The newest one is kept until the next is added, whatever its size. */
  keep(loaded: LoadedRecords, index: LogIndex, record: Loaded): void {
    this.forget(loaded, index);
    const slot: KeptRecord = { loaded, index, record };
    loaded.set(index, slot);
    this.#records.set(slot, record);
  }

  forget(loaded: LoadedRecords, index: LogIndex): void {
    const slot = loaded.get(index);
    if (slot === undefined) return;
    loaded.delete(index);
    this.#records.delete(slot);
  }

  clear(loaded: LoadedRecords): void {
    for (const index of loaded.keys()) this.forget(loaded, index);
  }

  /** Notes that `reader` made progress, which protects its read-ahead. */
  moved(reader: AheadReader, nowMs: number): void {
    this.#readers.delete(reader);
    this.#readers.set(reader, nowMs);
  }

  /** Notes that read-ahead for `reader` has stopped. */
  left(reader: AheadReader): void {
    this.#readers.delete(reader);
  }

  /** Reserves memory for read-ahead. Returns false if there is not enough. */
  takeAhead(bytes: number, nowMs: number): boolean {
    for (const [reader, movedMs] of this.#readers) {
      if (this.#aheadBytes + bytes <= this.#maxAheadBytes || nowMs - movedMs < IDLE_READER_MS) break;
      reader.stop();
    }
    if (this.#aheadBytes + bytes > this.#maxAheadBytes) return false;
    this.#aheadBytes += bytes;
    return true;
  }

  giveBackAhead(bytes: number): void {
    this.#aheadBytes -= bytes;
  }
}

function bytesOf(record: Loaded): number {
  return OVERHEAD_BYTES + (record === 'lost' ? 0 : record.length);
}
