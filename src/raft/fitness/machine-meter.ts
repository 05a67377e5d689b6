/** Measures how promptly this node's disk and processor serve it, and how much work it asks of them. */
import type { ProcessUsage, Runtime } from '../../base/runtime.ts';
import { DISK_PAUSE_MS } from '../../base/time-limits.ts';
import { SECOND_MS } from '../../base/time/units.ts';
import {
  LATE_TICK_MS,
  LONG_LATENESS_MS,
  SHORT_LATENESS_MS,
  SLOW_DISK_WAIT_MS,
  USAGE_PERIOD_MS,
} from '../time-limits.ts';
import { Samples } from './samples.ts';
import type { MachineVitals } from './vitals.ts';

/** Two seconds with the default timing. */
const DISK_BEATS = 20;
const PEAK_BEATS = 10;
/** As long as link-meter.ts counts late beats. */
const TICKS = 60;
const LATEST_TICKS = 8;
const NO_USAGE: ProcessUsage = { processorMs: 0, diskBytes: 0 };

export interface MachineReadings extends MachineVitals {
  /** For how long a request has been waiting for the disk, without the time in which this process stood still. */
  readonly diskWaitMs: number;
  /** The share of the recent beats at which a request had been waiting for long. */
  readonly slowDiskShare: number;
  readonly lateTicks: number;
  /** The share of the latest few ticks that were late. */
  readonly lateTickShare: number;
  /** The share of about the last second in which a tick was overdue. */
  readonly lateTimeShare: number;
  /** The part of one core that the process uses. */
  readonly processorShare: number;
}

export class MachineMeter implements MachineReadings {
  diskWaitMs = 0;
  diskKibPerSecond = 0;
  processorShare = 0;
  lateTimeShare = 0;
  #longLateTimeShare = 0;
  readonly #tickMs: number;
  readonly #runtime: Runtime;
  readonly #diskWaits = new Samples(DISK_BEATS);
  readonly #tickDelays = new Samples(TICKS);
  #usage: ProcessUsage;
  #usageAtMs: number;
  /** The sum of the delays of ticks since the last beat. */
  #stoodStillMs = 0;
  #beatAtMs: number;
  /** The latest series of long waits for the disk. It ends when the disk has been quick for the time of a pause. */
  #slowSpell = { fromMs: 0, untilMs: -Infinity, longestWaitMs: 0 };

  constructor(runtime: Runtime, tickMs: number) {
    this.#tickMs = tickMs;
    this.#runtime = runtime;
    this.#usage = runtime.usage?.() ?? NO_USAGE;
    this.#usageAtMs = this.#beatAtMs = runtime.monotonicMs();
  }

  get diskPeakMs(): number {
    return this.#diskWaits.max(PEAK_BEATS);
  }

  get diskMeanMs(): number {
    return Math.round(this.#diskWaits.sum / DISK_BEATS);
  }

  get slowDiskShare(): number {
    return this.#diskWaits.countAtLeast(SLOW_DISK_WAIT_MS) / DISK_BEATS;
  }

  get tickDelayMs(): number {
    return Math.round(this.#longLateTimeShare * LONG_LATENESS_MS);
  }

  get lateTickShare(): number {
    return this.#tickDelays.countAtLeast(LATE_TICK_MS, LATEST_TICKS) / LATEST_TICKS;
  }

  get lateTicks(): number {
    return this.#tickDelays.countAtLeast(LATE_TICK_MS);
  }

  /** True if one wait for the disk has lasted `ms`, or a series of waits that is not mostly a single pause. */
  hasDiskBeenSlowFor(ms: number): boolean {
    const { fromMs, untilMs, longestWaitMs } = this.#slowSpell;
    return this.diskWaitMs >= ms || untilMs - fromMs >= Math.max(ms, longestWaitMs + ms / 2);
  }

  /** A tick came `delayMs` after its time. */
  ticked(delayMs: number): void {
    const countedMs = delayMs < LATE_TICK_MS ? 0 : Math.round(delayMs);
    this.#tickDelays.add(countedMs);
    this.#stoodStillMs += countedMs;
    const durationMs = this.#tickMs + countedMs;
    const share = countedMs / durationMs;
    this.lateTimeShare += (share - this.lateTimeShare) * Math.min(1, durationMs / SHORT_LATENESS_MS);
    this.#longLateTimeShare += (share - this.#longLateTimeShare) * Math.min(1, durationMs / LONG_LATENESS_MS);
  }

  /** Call it with every beat, with the age of the oldest request that the disk has not answered. */
  beat(requestAgeMs: number): void {
    const nowMs = this.#runtime.monotonicMs();
    // A write has several steps, and each needs the event loop. So a late loop must not pass for a late disk.
    const waitMs = Math.min(requestAgeMs, this.diskWaitMs + nowMs - this.#beatAtMs) - this.#stoodStillMs;
    this.diskWaitMs = Math.max(0, Math.round(waitMs));
    this.#diskWaits.add(this.diskWaitMs);
    if (this.diskWaitMs >= SLOW_DISK_WAIT_MS) this.#extendSlowSpell(nowMs);
    this.#stoodStillMs = 0;
    this.#beatAtMs = nowMs;
    if (nowMs - this.#usageAtMs >= USAGE_PERIOD_MS) this.#measureUsage(nowMs);
  }

  #extendSlowSpell(nowMs: number): void {
    const { fromMs, untilMs, longestWaitMs } = this.#slowSpell;
    const beganMs = nowMs - this.diskWaitMs;
    // The disk was quick until the wait became a long one: the request may have begun before the pause did.
    const quickMs = beganMs + SLOW_DISK_WAIT_MS - untilMs;
    this.#slowSpell =
      quickMs < DISK_PAUSE_MS
        ? { fromMs, untilMs: nowMs, longestWaitMs: Math.max(longestWaitMs, this.diskWaitMs) }
        : { fromMs: beganMs, untilMs: nowMs, longestWaitMs: this.diskWaitMs };
  }

  #measureUsage(nowMs: number): void {
    const usage = this.#runtime.usage?.() ?? NO_USAGE;
    const periodMs = nowMs - this.#usageAtMs;
    this.processorShare = (usage.processorMs - this.#usage.processorMs) / periodMs;
    this.diskKibPerSecond = Math.round((usage.diskBytes - this.#usage.diskBytes) / 1024 / (periodMs / SECOND_MS));
    this.#usage = usage;
    this.#usageAtMs = nowMs;
  }
}
