/**
 * Allocates the memory for the large values of all in-memory groups of a node. A freed buffer stays resident in the
 * system's allocator as long as any later one lives. So values are copied into slabs that are resizable array buffers:
 * V8 maps these itself, and returns their pages as soon as they shrink. No view of a slab leaves this file.
 */
import { Cache } from '../../base/collections/cache.ts';
import { type Charges, MemoryBudget } from '../../base/memory/memory-budget.ts';
import { cacheBytes } from '../../base/platform/memory-limit.ts';

const SLAB_BYTES = 2 * 1024 * 1024;
/** Empty slabs that are kept for reuse, because the first write to each new page is slow. */
const MAX_IDLE_SLABS = 2;
/** Garbage that may stay: this much, plus a share of the values in use. */
const SLACK_BYTES = 2 * SLAB_BYTES;
const GARBAGE_SHARE = 1 / 8;
/** Copies of the values that were read last: readers often want several messages of one record. */
const MAX_COPIES_BYTES = Math.max(2 * SLAB_BYTES, cacheBytes(8));

interface Slab {
  readonly memory: ArrayBuffer;
  readonly values: Set<ArenaValue>;
  usedBytes: number;
  liveBytes: number;
}

/** Where a value is. Only the arena reads and changes it. */
export class ArenaValue {
  readonly length: number;
  slab: Slab | undefined;
  offset = 0;

  constructor(length: number) {
    this.length = length;
  }
}

export class MemoryArena {
  readonly #slabs = new Set<Slab>();
  readonly #idle: ArrayBuffer[] = [];
  #open: Slab | undefined;
  #usedBytes = 0;
  #liveBytes = 0;
  readonly #copies = new Cache<ArenaValue, Buffer>(MAX_COPIES_BYTES, { sizeOf: (copy) => copy.length });

  readonly #charges: Charges;

  constructor(charges: Charges = new MemoryBudget().kept) {
    this.#charges = charges;
  }

  /** Memory that the slabs take. */
  get bytes(): number {
    return this.#usedBytes + this.#idle.length * SLAB_BYTES;
  }

  store(bytes: Buffer): ArenaValue {
    const value = new ArenaValue(bytes.length);
    this.#store(value, bytes);
    return value;
  }

  /** Returns a copy, which the caller must not change. */
  read(value: ArenaValue): Buffer {
    const known = this.#copies.get(value);
    if (known !== undefined) return known;
    const copy = Buffer.allocUnsafeSlow(value.length);
    copy.set(viewOf(value));
    return this.#copies.set(value, copy);
  }

  release(value: ArenaValue): void {
    this.#copies.delete(value);
    this.#leave(value.slab!, value);
  }

  /** Empties up to `maxCount` slabs with much garbage, while there is too much. Each takes about half a millisecond. */
  compact(maxCount: number): void {
    const garbageOf = ({ usedBytes, liveBytes }: Slab): number => usedBytes - liveBytes;
    for (let left = maxCount; left > 0 && this.#hasTooMuchGarbage(); left--) {
      const slab = [...this.#slabs].reduce((a, b) => (garbageOf(a) >= garbageOf(b) ? a : b));
      if (slab === this.#open) this.#open = undefined;
      for (const value of slab.values) {
        this.#store(value, viewOf(value));
        this.#leave(slab, value);
      }
    }
  }

  #hasTooMuchGarbage(): boolean {
    return this.#usedBytes - this.#liveBytes > SLACK_BYTES + this.#liveBytes * GARBAGE_SHARE;
  }

  #store(value: ArenaValue, bytes: Uint8Array): void {
    const slab = this.#slabFor(value.length);
    value.slab = slab;
    value.offset = slab.usedBytes;
    viewOf(value).set(bytes);
    slab.values.add(value);
    slab.usedBytes += value.length;
    slab.liveBytes += value.length;
    this.#usedBytes += value.length;
    this.#charges.charge(value.length);
    this.#liveBytes += value.length;
  }

  #slabFor(length: number): Slab {
    if (this.#open !== undefined && this.#open.usedBytes + length <= SLAB_BYTES) return this.#open;
    const bytes = Math.max(SLAB_BYTES, length);
    const memory =
      (bytes === SLAB_BYTES ? this.#idle.pop() : undefined) ?? new ArrayBuffer(bytes, { maxByteLength: bytes });
    this.#open = { memory, values: new Set(), usedBytes: 0, liveBytes: 0 };
    this.#slabs.add(this.#open);
    return this.#open;
  }

  #leave(slab: Slab, value: ArenaValue): void {
    slab.values.delete(value);
    slab.liveBytes -= value.length;
    this.#liveBytes -= value.length;
    if (slab.values.size > 0) return;
    this.#slabs.delete(slab);
    this.#usedBytes -= slab.usedBytes;
    this.#charges.release(slab.usedBytes);
    if (slab === this.#open) this.#open = undefined;
    if (slab.memory.byteLength === SLAB_BYTES && this.#idle.length < MAX_IDLE_SLABS) this.#idle.push(slab.memory);
    else slab.memory.resize(0);
  }
}

function viewOf({ slab, offset, length }: ArenaValue): Uint8Array {
  return new Uint8Array(slab!.memory, offset, length);
}
