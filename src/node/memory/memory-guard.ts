/**
 * Decides when this node is so close to a memory limit that it must refuse to grow. Below each limit lies a reserve for
 * reads, acks and purges, and for opening the store again. The pressure is high once the reserve is touched, and
 * critical once half of it is gone.
 *
 * The guard measures, and so covers what the memory budget doesn't count: indexes, consumers, caches and garbage. It
 * looks regularly, and whenever the budget reports that much was allocated. Garbage must not count, so the pressure
 * rises only after a collection that the guard has asked for. Neither the kernel nor V8's limit waits for one, so a
 * process that is far into either reserve stops for a collection, and what is left then counts at once.
 *
 * The kernel counts a buffer until V8 has collected it, and V8 doesn't know the cgroup's limit. So the guard asks for a
 * collection when memory has grown quickly, and near the limit it measures every 10 ms. Only a process with a small
 * heap stops for one, once a quarter of its reserve is used. That threshold counts all resident memory, whereas the
 * pressure leaves out part of what the allocator retains. If the heap has shrunk, V8 then also returns its unused
 * pages.
 *
 * Memory that glibc has once added to its heap tends to stay resident, so bin/millrace has more buffers mapped
 * separately. Compression runs in small pieces on the main thread, because buffers that other threads allocate are
 * freed too late.
 */
import type { MemoryBudget } from '../../base/memory/memory-budget.ts';
import type { Logger } from '../../base/logger.ts';
import {
  higherPressure,
  type MemoryAmounts,
  type MemoryPressure,
  type NodeMemory,
} from '../../base/memory/memory-pressure.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { COLLECTION_PAUSE, MEMORY_POLLS } from '../time-limits.ts';
import { LARGE_NODE_BYTES, type MemoryMeter, type MemoryReading } from './process-memory.ts';

const MIB = 2 ** 20;
const KINDS = ['process', 'heap'] as const;
/** Shares of the reserve in use. */
const STOP_FOR_COLLECTION_AT = 0.25;
const CRITICAL_AT = 0.5;
const CRITICAL_AT_ONCE = 0.65;
/** The pressure falls only this far below where it rose, so that it doesn't change with every reading. */
const HYSTERESIS = 0.1;
const HEAP_RESERVE_SHARE = 0.3;
/** The process stops for another collection only when it has grown by this share of the reserve. */
const GROWTH_WORTH_STOPPING = 0.15;
/**
 * Stopping for a larger heap would take so long that other nodes might replace this one. Its reserve is larger, too.
 */
const LARGEST_HEAP_TO_STOP_FOR = 192 * MIB;
/** From this depth on, a collection in steps begins whenever memory has grown by this share of the reserve. */
const EARLY_COLLECTION = { from: -1, growth: 0.5 };
/** Requests for less memory than this are never refused. */
const SMALL_BYTES = MIB;
/**
 * V8 may put off collections only on a large node that uses a small share of its limit, garbage included. So the extra
 * garbage is gone well before half of the limit is used, where a restore begins to save memory.
 */
const GARBAGE_BELOW_SHARE = 1 / 3;

export interface MemoryGuardOptions {
  readonly meter: MemoryMeter;
  readonly budget: MemoryBudget;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Called after each reading, with whether V8 may let dead buffers pile up. */
  readonly allowGarbage?: ((hasRoom: boolean) => void) | undefined;
}

export class MemoryGuard implements NodeMemory {
  readonly #options: MemoryGuardOptions;
  readonly #reserves: MemoryAmounts;
  /** The measured pressure. */
  #pressure: MemoryPressure = 'normal';
  /** `done`: the next reading is the first after a collection. */
  #collection: 'none' | 'running' | 'done' = 'none';
  #collected = { atMs: -Infinity, tookMs: 0, depth: 0 };
  /** Bytes promised to requests in progress. */
  #lentBytes = 0;
  /** The lowest depth since the last collection in steps. */
  #lowestDepth = Infinity;
  /** The lowest depths since the process last stopped for a collection. */
  readonly #leastDepths = { process: -Infinity, heap: -Infinity };
  /** The pressure with which `#changed` was last called. */
  #announced: MemoryPressure = 'normal';
  #isLookDue = false;
  /** True if little was allocated since the last collection in steps began. */
  #isCalm = false;
  #changed: (() => void) | undefined;
  #timer: Timer | undefined;

  constructor(options: MemoryGuardOptions) {
    this.#options = options;
    const { process, heap } = options.meter.limits;
    this.#reserves = { process: Math.min(process / 4, 64 * MIB + process / 10), heap: heap * HEAP_RESERVE_SHARE };
  }

  get pressure(): MemoryPressure {
    return this.#pressure === 'normal' && this.#options.budget.kept.isLow ? 'high' : this.#pressure;
  }

  get limits(): MemoryAmounts {
    return this.#options.meter.limits;
  }

  used(): MemoryAmounts {
    const { process, heap } = this.#read();
    return { process, heap };
  }

  #read(): MemoryReading {
    return this.#options.meter.read(this.#options.budget.kept.heldBytes);
  }

  onChange(listener: () => void): void {
    this.#changed = listener;
  }

  start(): void {
    this.#options.budget.onAllocated(this.#lookSoon);
    this.#lookRegularly();
  }

  readonly #lookSoon = (): void => {
    this.#isCalm = false;
    if (this.#isLookDue) return;
    this.#isLookDue = true;
    this.#options.runtime.soon(() => {
      this.#isLookDue = false;
      this.#look();
    });
  };

  #lookRegularly(): void {
    const depth = this.#look();
    this.#timer = this.#options.runtime.after(MEMORY_POLLS.find(({ above }) => depth >= above)!.ms, () => {
      this.#lookRegularly();
    });
  }

  stop(): void {
    this.#options.budget.onAllocated(undefined);
    this.#timer?.cancel();
  }

  lend<T>(bytes: number, task: () => Promise<T>, heapBytes = 0): Promise<T> | undefined {
    if (bytes < SMALL_BYTES) return task();
    const used = this.used();
    const freeOf = (kind: keyof MemoryAmounts): number =>
      (CRITICAL_AT - this.#depthOf(kind, used)) * this.#reserves[kind];
    if (this.pressure !== 'normal' || this.#lentBytes + bytes > freeOf('process')) return undefined;
    if (heapBytes >= SMALL_BYTES && this.#lentBytes + heapBytes > freeOf('heap')) return undefined;
    this.#lentBytes += bytes;
    this.#options.budget.allocated(bytes);
    return task().finally(() => (this.#lentBytes -= bytes));
  }

  /** Takes a reading and returns its depth. */
  #look(): number {
    const before = this.#read();
    const used = this.#stopForCollection(before) ?? before;
    const depth = this.#depth(used);
    if (this.#collection === 'done') {
      // Buffers are freed shortly after a collection, while new garbage begins to pile up.
      this.#collection = 'none';
      this.#pressure = this.#pressureAt(Math.min(depth, this.#collected.depth));
    }
    const wanted = this.#pressureAt(depth);
    const isRise = higherPressure(wanted, this.#pressure) !== this.#pressure;
    if (this.#depthOf('process', used) >= CRITICAL_AT_ONCE) this.#pressure = 'critical';
    else if (!isRise || used !== before) this.#pressure = wanted;
    if (isRise || this.#hasGrownMuch(depth)) this.#collectIfDue(COLLECTION_PAUSE.rise);
    else if (this.#pressure !== 'normal') this.#collectIfDue(COLLECTION_PAUSE.fall);
    this.#options.budget.pressure = this.#pressure;
    this.#options.allowGarbage?.(this.#hasRoomForGarbage(used));
    this.#announce(used);
    return depth;
  }

  #hasRoomForGarbage(used: MemoryAmounts): boolean {
    const limit = this.limits.process;
    return limit >= LARGE_NODE_BYTES && used.process < limit * GARBAGE_BELOW_SHARE;
  }

  /**
   * Garbage that has once filled the allocator's heap stays resident, so it is collected before the reserve is reached.
   */
  #hasGrownMuch(depth: number): boolean {
    this.#lowestDepth = Math.min(this.#lowestDepth, depth);
    return depth > EARLY_COLLECTION.from && depth > this.#lowestDepth + EARLY_COLLECTION.growth;
  }

  /** Returns the memory in use afterwards, or undefined if there was no need or no way to stop. */
  #stopForCollection(before: MemoryReading): MemoryReading | undefined {
    const { meter } = this.#options;
    const least = this.#leastDepths;
    const counted = asKernelCounts(before);
    let isDue = false;
    for (const kind of KINDS) {
      const depth = this.#depthOf(kind, counted);
      least[kind] = Math.min(least[kind], depth);
      isDue ||= depth >= Math.max(STOP_FOR_COLLECTION_AT, least[kind] + GROWTH_WORTH_STOPPING);
    }
    if (!isDue || before.heap > LARGEST_HEAP_TO_STOP_FOR || meter.collectNow === undefined) return undefined;
    meter.collectNow();
    const after = this.#read();
    const left = asKernelCounts(after);
    for (const kind of KINDS) least[kind] = this.#depthOf(kind, left);
    return after;
  }

  /** The share of a reserve that is in use; negative while it is untouched. */
  #depthOf(kind: keyof MemoryAmounts, used: MemoryAmounts): number {
    return 1 - (this.limits[kind] - used[kind]) / this.#reserves[kind];
  }

  #depth(used: MemoryAmounts): number {
    return Math.max(this.#depthOf('process', used), this.#depthOf('heap', used));
  }

  #pressureAt(depth: number): MemoryPressure {
    if (depth >= CRITICAL_AT - (this.#pressure === 'critical' ? HYSTERESIS : 0)) return 'critical';
    return depth >= (this.#pressure === 'normal' ? 0 : -HYSTERESIS) ? 'high' : 'normal';
  }

  #collectIfDue(pause: { readonly ms: number; readonly times: number }): void {
    const { runtime, meter } = this.#options;
    const beginMs = runtime.monotonicMs();
    const dueMs = this.#collected.atMs + Math.max(pause.ms, pause.times * this.#collected.tookMs);
    if (this.#collection !== 'none' || beginMs < dueMs) return;
    this.#collection = 'running';
    // The gaps that a flood leaves in the heap can keep the pressure high. Closing them takes memory, so it must be over.
    const mayCompact = this.#pressure !== 'normal' && this.#isCalm;
    this.#isCalm = true;
    void (mayCompact ? meter.compact() : meter.collect()).then(() => {
      const atMs = runtime.monotonicMs();
      this.#collected = { atMs, tookMs: atMs - beginMs, depth: this.#depth(this.used()) };
      this.#collection = 'done';
      this.#lowestDepth = Infinity;
    });
  }

  #announce(used: MemoryAmounts): void {
    const { pressure } = this;
    if (pressure === this.#announced) return;
    this.#announced = pressure;
    const { logger } = this.#options;
    const held = Object.entries(this.#options.budget.held()).filter(([, bytes]) => bytes > 0);
    const fields = {
      usedBytes: used.process,
      limitBytes: this.limits.process,
      heapBytes: used.heap,
      heapLimitBytes: this.limits.heap,
      ...Object.fromEntries(held.map(([share, bytes]) => [`${share}Bytes`, bytes])),
    };
    if (pressure === 'normal') logger.info(fields, 'memory.normal');
    else logger.warn(fields, pressure === 'high' ? 'memory.high' : 'memory.critical');
    this.#changed?.();
  }
}

/** Large buffers and V8's heap get new pages, so they add to whatever the allocator keeps resident. */
function asKernelCounts({ process, heap, resident = process }: MemoryReading): MemoryAmounts {
  return { process: resident, heap };
}
