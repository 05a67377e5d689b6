/**
 * A map that evicts its oldest entries beyond a limit, in number or in bytes. Reading an entry costs one look-up and
 * does not renew it; setting it again does.
 *
 * `lru-cache` would add 2.5 ms to every start, and take 1.4 KB for each cache, of which a stream has several. It also
 * refuses an entry above its limit, which a reader needs to make progress.
 */

/** Finding the oldest entry of a `Map` is slow after many deletions, so an eviction frees this part of the limit too. */
const FREED_PART = 1 / 16;

export interface CacheOptions<K, V> {
  /** Must not change while the value is cached. Without it, each entry counts as one. */
  readonly sizeOf?: (value: V) => number;
  /** Called after an entry has made room for others, but not after `delete` or `clear`. */
  readonly onEvicted?: (key: K, value: V) => void;
}

/** No value may be undefined. */
export class Cache<K, V> {
  /** A change takes effect with the next `set`. */
  limit: number;
  readonly #options: CacheOptions<K, V> | undefined;
  /** Oldest first. */
  readonly #entries = new Map<K, V>();
  #size = 0;
  /** `onEvicted` may set entries. If that evicted as well, two entries could evict each other without end. */
  #isEvicting = false;

  constructor(limit: number, options?: CacheOptions<K, V>) {
    this.limit = limit;
    this.#options = options;
  }

  /** In the unit of the limit. */
  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  has(key: K): boolean {
    return this.#entries.has(key);
  }

  /** Returns `value`. The newest entry is kept until the next is set, whatever its size. */
  set(key: K, value: V): V {
    this.delete(key);
    this.#entries.set(key, value);
    this.#size += this.#sizeOf(value);
    if (this.#size > this.limit && !this.#isEvicting) this.#evictBefore(key);
    return value;
  }

  /** Returns false if the key was not there. */
  delete(key: K): boolean {
    const value = this.#entries.get(key);
    if (value === undefined) return false;
    this.#size -= this.#sizeOf(value);
    return this.#entries.delete(key);
  }

  clear(): void {
    // Clearing allocates a table, also for an empty map.
    if (this.#entries.size > 0) this.#entries.clear();
    this.#size = 0;
  }

  /** Oldest first. */
  keys(): Iterable<K> {
    return this.#entries.keys();
  }

  #sizeOf(value: V): number {
    return this.#options?.sizeOf?.(value) ?? 1;
  }

  #evictBefore(newest: K): void {
    const keptSize = this.limit - Math.floor(this.limit * FREED_PART);
    this.#isEvicting = true;
    for (const [key, value] of this.#entries) {
      if (this.#size <= keptSize || key === newest) break;
      this.#entries.delete(key);
      this.#size -= this.#sizeOf(value);
      this.#options?.onEvicted?.(key, value);
    }
    this.#isEvicting = false;
  }
}
