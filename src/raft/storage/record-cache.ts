/**
 * Owns the cache of recent records, shared by all groups of a node and limited in bytes, so that consumers at the end
 * of a stream need no disk access.
 */
import type { LogIndex } from '../types.ts';

export type CachedGroup = Map<LogIndex, Buffer>;

interface Slot {
  readonly group: CachedGroup;
  readonly index: LogIndex;
  readonly record: Buffer;
}

/** Memory of the objects that describe a record. For a small record these are the larger part. */
const OVERHEAD_BYTES = 512;
/** Number of removed entries after which the array is shortened. */
const COMPACT_AFTER = 1024;

export class RecordCache {
  readonly #maxBytes: number;
  #bytes = 0;
  /**
   * Records in order of arrival; the oldest are evicted first. Tracking their use would cost more, and mostly the
   * newest are read.
   */
  #queue: (Slot | undefined)[] = [];
  #head = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(group: CachedGroup, index: LogIndex, record: Buffer): void {
    group.set(index, record);
    this.#queue.push({ group, index, record });
    this.#bytes += record.length + OVERHEAD_BYTES;
    while (this.#bytes > this.#maxBytes && this.#queue.length - this.#head > 1) this.#dropOldest();
  }

  #dropOldest(): void {
    const { group, index, record } = this.#queue[this.#head]!;
    // The array is shortened later, but the record must be released now.
    this.#queue[this.#head++] = undefined;
    this.#bytes -= record.length + OVERHEAD_BYTES;
    // The record may have been replaced by one of a newer leader, which has its own slot.
    if (group.get(index) === record) group.delete(index);
    if (this.#head < COMPACT_AFTER || this.#head * 2 < this.#queue.length) return;
    this.#queue = this.#queue.slice(this.#head);
    this.#head = 0;
  }
}
