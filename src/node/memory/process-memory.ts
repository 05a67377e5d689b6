/** Measures the memory of this process, and asks V8 to collect its garbage. */
import { readFileSync } from 'node:fs';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { measureMemory, runInNewContext } from 'node:vm';
import type { MemoryAmounts } from '../../base/memory/memory-pressure.ts';
import { memoryLimitBytes } from '../../base/platform/memory-limit.ts';
import { memoryUsage } from '../../base/platform/memory-usage.ts';

const MIB = 2 ** 20;
/** From this limit on, speed matters more than room. `bin/millrace` has the same number. */
export const LARGE_NODE_BYTES = 1024 * MIB;
/** Allowance for memory that V8 doesn't count: LevelDB, stacks, and gaps between allocations. */
const UNCOUNTED_BYTES = 64 * MIB;
const UNCOUNTED_SHARE = 0.25;
/** If no option sets the limit of the old generation, V8 gives it at least this share of the whole heap's limit. */
const OLD_SHARE = 0.95;
/**
 * V8 keeps the pages that its heap no longer needs, where buffers can't use them. Only its most thorough
 * collection returns them, which takes twice as long as a usual one. So that runs for this much, and for a small heap.
 */
const POOL_RELEASE = { minPooledBytes: 12 * MIB, maxHeapBytes: 64 * MIB };

type Collector = (options?: { readonly type: 'minor' | 'major'; readonly flavor?: 'last-resort' }) => void;

export interface MemoryReading extends MemoryAmounts {
  /** The process as the kernel counts it, which may be more than `process`. Undefined: not known. */
  readonly resident?: number | undefined;
}

export interface MemoryMeter {
  readonly limits: MemoryAmounts;
  /** The memory in use now, including garbage. `slabBytes`: at least the memory that memory streams have mapped. */
  read(slabBytes: number): MemoryReading;
  /** Resolves after a full collection, most of which runs in small steps. */
  collect(): Promise<unknown>;
  /** Like `collect`, but also moves objects together, so that some half empty pages of the heap are returned. */
  compact(): Promise<unknown>;
  /** Stops the process for a full collection, and frees the buffers and pages that it finds unused. */
  collectNow?(): void;
  /** Returns to the system the pages of freed buffers, which the allocator of a large node keeps for reuse. */
  trim?(): void;
}

export class ProcessMemory implements MemoryMeter {
  readonly limits = { process: memoryLimitBytes(), heap: heapLimitBytes() };
  #gc: Collector | undefined;
  /** The largest size of the heap since V8 last had to return its unused pages. */
  #largestHeapBytes = 0;

  read(slabBytes: number): MemoryReading {
    const { heapUsed, heapTotal, arrayBuffers, rss } = memoryUsage();
    this.#largestHeapBytes = Math.max(this.#largestHeapBytes, heapTotal);
    // V8 doesn't count the slabs of memory streams as array buffers.
    const buffers = arrayBuffers + slabBytes;
    // Memory that was freed may stay resident in the allocator, which uses it again. Counting all of that could keep a node
    // refusing after a purge.
    const upperBound = (heapTotal + buffers) * (1 + UNCOUNTED_SHARE) + UNCOUNTED_BYTES;
    const resident = anonymousBytes();
    return { process: Math.min(resident ?? rss, upperBound), heap: heapUsed, resident };
  }

  /** No other interface of Node.js starts an incremental collection. */
  collect(): Promise<unknown> {
    return withoutWarnings(() => measureMemory({ execution: 'eager' }));
  }

  /** By itself, glibc returns only what lies above the last allocation in use. */
  trim(): void {
    if (this.limits.process < LARGE_NODE_BYTES) return;
    try {
      const ffi = withoutWarnings(() => process.getBuiltinModule('node:ffi'));
      using libc = ffi.dlopen('libc.so.6', { malloc_trim: { arguments: ['u64'], return: 'i32' } });
      libc.functions.malloc_trim(0n);
    } catch {
      // The system has no glibc, or Node.js has no FFI, like its first releases of version 26. The pages then stay.
    }
  }

  compact(): Promise<unknown> {
    setFlagsFromString('--optimize-for-size');
    return this.collect().finally(() => {
      setFlagsFromString('--no-optimize-for-size');
    });
  }

  collectNow(): void {
    if (this.#gc === undefined) {
      setFlagsFromString('--expose-gc');
      // V8 would end a process whose heap is four fifths full after four such collections in quick succession.
      setFlagsFromString('--no-detect-ineffective-gcs-near-heap-limit');
      this.#gc = runInNewContext('gc') as Collector;
    }
    this.#gc();
    this.#releasePool(this.#gc);
    // Another thread frees the buffers. The next collection, even a small one, waits until it has finished.
    this.#gc({ type: 'minor' });
  }

  #releasePool(gc: Collector): void {
    const { heapUsed, heapTotal } = memoryUsage();
    if (this.#largestHeapBytes - heapTotal < POOL_RELEASE.minPooledBytes || heapUsed > POOL_RELEASE.maxHeapBytes)
      return;
    gc({ type: 'major', flavor: 'last-resort' });
    this.#largestHeapBytes = 0;
  }
}

/** Drops the warning that Node.js prints at the first use of an experimental feature. */
function withoutWarnings<T>(use: () => T): T {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => undefined;
  try {
    return use();
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** Resident memory without the pages of files, which the kernel can take back. Undefined on systems other than Linux. */
function anonymousBytes(): number | undefined {
  try {
    const kibibytes = /^RssAnon:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1];
    return kibibytes === undefined ? undefined : Number(kibibytes) * 1024;
  } catch {
    return undefined;
  }
}

/** The limit of the old generation. V8 reports only its sum with that of the young one. */
function heapLimitBytes(): number {
  const options = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  const mebibytes = [...options.matchAll(/--max[-_]old[-_]space[-_]size=([1-9]\d*)/g)].at(-1)?.[1];
  return mebibytes === undefined ? getHeapStatistics().heap_size_limit * OLD_SHARE : Number(mebibytes) * MIB;
}
