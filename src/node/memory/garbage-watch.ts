/**
 * Triggers garbage collections, so that the process's memory stays in line with its load. The launcher lets the heap
 * grow far before V8 collects it, which suits a flood. A node with less to do would keep minutes of garbage, and a node
 * that falls idle the buffers of its last messages. It looks once in each round of the upkeep schedule, in this node's
 * slot.
 */
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { UPKEEP_ROUND_MS } from '../../base/time-limits.ts';
import type { UpkeepSchedule } from '../../base/time/upkeep-schedule.ts';
import { GARBAGE_WORK_MS } from '../time-limits.ts';

/** A node is idle while it uses less than this share of a core. */
const IDLE_SHARE = 0.05;
/**
 * A node that works collects when it has grown by this much since the last time. Each collection delays some messages.
 */
const GROWTH_BYTES = 24 * 2 ** 20;
/** An idle node collects when it has grown by this much, however large it is and however brief its work was. */
const IDLE_GROWTH_BYTES = 64 * 2 ** 20;
/** A working node that holds more is left to V8, whose own limit then follows the heap. Its collections take longer, too. */
const MAX_HELD_BYTES = 128 * 2 ** 20;

export interface GarbageWatchOptions {
  readonly runtime: Runtime;
  readonly upkeepSchedule: UpkeepSchedule;
  readonly collect: () => Promise<unknown>;
  /** Returns freed memory to the system. */
  readonly trim: () => void;
  /** Processor time that the process has used. */
  readonly usedMs: () => number;
  /** Bytes of objects and buffers, including garbage. */
  readonly heldBytes: () => number;
}

export class GarbageWatch {
  readonly #options: GarbageWatchOptions;
  /** Processor time of the busy periods since the node was last idle. */
  #workMs = 0;
  /** The least that the node has held since the last collection began. */
  #leastBytes = Infinity;
  /** A trim follows a round after the collection of an idle node, because V8 frees the buffers with a delay. */
  #isTrimDue = false;
  #timer: Timer | undefined;

  constructor(options: GarbageWatchOptions) {
    this.#options = options;
  }

  start(): void {
    const { runtime, upkeepSchedule, usedMs } = this.#options;
    const beforeMs = usedMs();
    this.#noteBytes();
    // A timer that fires a little early must not find the same slot again.
    const periodMs = upkeepSchedule.untilSlotMs(UPKEEP_ROUND_MS / 2) ?? UPKEEP_ROUND_MS;
    this.#timer = runtime.after(periodMs, () => {
      this.#look({ spentMs: usedMs() - beforeMs, periodMs });
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #look({ spentMs, periodMs }: { readonly spentMs: number; readonly periodMs: number }): void {
    const isIdle = spentMs < periodMs * IDLE_SHARE;
    if (!isIdle) this.#workMs += spentMs;
    const fellIdle = isIdle && (this.#workMs >= GARBAGE_WORK_MS || this.#grownBytes() > IDLE_GROWTH_BYTES);
    if (isIdle && this.#isTrimDue) {
      this.#isTrimDue = false;
      this.#options.trim();
    }
    if (fellIdle) {
      this.#workMs = 0;
      this.#isTrimDue = true;
    }
    if (fellIdle || this.#hasGrown()) this.#collect();
  }

  #hasGrown(): boolean {
    return this.#leastBytes <= MAX_HELD_BYTES && this.#grownBytes() > GROWTH_BYTES;
  }

  #grownBytes(): number {
    return this.#options.heldBytes() - this.#leastBytes;
  }

  #collect(): void {
    this.#leastBytes = Infinity;
    void this.#options.collect().then(() => {
      this.#noteBytes();
    });
  }

  #noteBytes(): void {
    this.#leastBytes = Math.min(this.#leastBytes, this.#options.heldBytes());
  }
}

export function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Leaves out the young generation, which V8 empties many times between two looks. */
export function heldBytes(): number {
  const old = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith('new_'));
  return old.reduce((sum, space) => sum + space.space_used_size, getHeapStatistics().external_memory);
}
