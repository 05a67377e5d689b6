/**
 * Owns deciding when this node is so close to a memory limit that it must refuse to grow. Below each limit lies a reserve
 * for reads, acks and purges, and for opening the store again. The pressure is high once the reserve is touched, and
 * critical once half of it is gone.
 *
 * Garbage must not count, so the pressure rises only after a collection that the guard has asked for. The exception: a
 * process far into its reserve is critical at once, because the kernel doesn't wait for a collection.
 */
import type { Logger } from '../../../base/logger.ts';
import { higherPressure, type MemoryPressure } from '../../../base/memory-pressure.ts';
import type { Runtime, Timer } from '../../../base/runtime.ts';
import type { MemoryAmounts, MemoryMeter } from './process-memory.ts';

const MIB = 2 ** 20;
/** Time between two readings, while less than `NEAR` reserves are free below the reserve, and otherwise. */
const NEAR_LOOK_MS = 100;
const FAR_LOOK_MS = 1000;
const NEAR = 2;
/** Shares of the reserve in use. */
const CRITICAL_AT = 0.5;
const CRITICAL_AT_ONCE = 0.65;
/** The pressure falls only this far below where it rose, so that it doesn't change with every reading. */
const HYSTERESIS = 0.1;
const HEAP_RESERVE_SHARE = 0.3;
/** Least pause after a collection, also as a multiple of its duration: if the pressure may have to rise, or to fall. */
const PAUSE = { rise: { ms: 200, times: 2 }, fall: { ms: 2000, times: 20 } };
/** Requests for less memory than this are never refused. */
const SMALL_BYTES = MIB;

export interface MemoryGuardOptions {
  readonly meter: MemoryMeter;
  readonly runtime: Runtime;
  readonly logger: Logger;
}

export class MemoryGuard {
  readonly #options: MemoryGuardOptions;
  readonly #reserves: MemoryAmounts;
  #pressure: MemoryPressure = 'normal';
  /** `done`: the next reading is the first after a collection. */
  #collection: 'none' | 'running' | 'done' = 'none';
  #collected = { atMs: -Infinity, tookMs: 0, depth: 0 };
  /** Bytes promised to requests in progress. */
  #lentBytes = 0;
  #changed: (() => void) | undefined;
  #timer: Timer | undefined;

  constructor(options: MemoryGuardOptions) {
    this.#options = options;
    const { process, heap } = options.meter.limits;
    this.#reserves = { process: Math.min(process / 4, 64 * MIB + process / 10), heap: heap * HEAP_RESERVE_SHARE };
  }

  get pressure(): MemoryPressure {
    return this.#pressure;
  }

  get limits(): MemoryAmounts {
    return this.#options.meter.limits;
  }

  used(): MemoryAmounts {
    return this.#options.meter.read();
  }

  /** `listener` is called when `pressure` has changed. */
  onChange(listener: () => void): void {
    this.#changed = listener;
  }

  start(): void {
    const isNear = this.#look() > -NEAR;
    this.#timer = this.#options.runtime.after(isNear ? NEAR_LOOK_MS : FAR_LOOK_MS, () => {
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /**
   * Runs `task`, which needs about `bytes` outside the heap. Returns undefined instead if the pressure isn't normal, or if
   * the tasks in progress could together make it critical.
   */
  lend<T>(bytes: number, task: () => Promise<T>): Promise<T> | undefined {
    if (bytes < SMALL_BYTES) return task();
    const freeBytes = this.limits.process - this.#reserves.process * (1 - CRITICAL_AT) - this.used().process;
    if (this.#pressure !== 'normal' || this.#lentBytes + bytes > freeBytes) return undefined;
    this.#lentBytes += bytes;
    return task().finally(() => (this.#lentBytes -= bytes));
  }

  /** Takes a reading and returns its depth. */
  #look(): number {
    const used = this.used();
    const depth = this.#depth(used);
    if (this.#collection === 'done') {
      // Buffers are freed shortly after a collection, while new garbage begins to pile up.
      this.#collection = 'none';
      this.#change(this.#pressureAt(Math.min(depth, this.#collected.depth)), used);
    }
    const wanted = this.#pressureAt(depth);
    const isRise = higherPressure(wanted, this.#pressure) !== this.#pressure;
    if (this.#depthOf('process', used) >= CRITICAL_AT_ONCE) this.#change('critical', used);
    else if (!isRise) this.#change(wanted, used);
    if (isRise || this.#pressure !== 'normal') this.#collectIfDue(isRise ? PAUSE.rise : PAUSE.fall);
    return depth;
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
    void meter.collect().then(() => {
      const atMs = runtime.monotonicMs();
      this.#collected = { atMs, tookMs: atMs - beginMs, depth: this.#depth(this.used()) };
      this.#collection = 'done';
    });
  }

  #change(pressure: MemoryPressure, used: MemoryAmounts): void {
    if (pressure === this.#pressure) return;
    this.#pressure = pressure;
    const { logger } = this.#options;
    const fields = {
      usedBytes: used.process,
      limitBytes: this.limits.process,
      heapBytes: used.heap,
      heapLimitBytes: this.limits.heap,
    };
    if (pressure === 'normal') logger.info(fields, 'memory.normal');
    else logger.warn(fields, pressure === 'high' ? 'memory.high' : 'memory.critical');
    this.#changed?.();
  }
}
