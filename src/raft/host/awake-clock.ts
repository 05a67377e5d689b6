/**
 * The one answer to "did this process stand still?". A blocked or suspended process hears nothing, so its silence and
 * that of its peers prove nothing. This clock ticks only after the sockets were read, and counts a stall of any length
 * as one tick. It drives all groups, measures the silence of peers, and remembers the last long stall.
 */
import { afterReads, type Runtime, type Timer } from '../../base/runtime.ts';
import { TICKS_PER_HEARTBEAT, type Timing } from '../timing.ts';

/** Weight of each tick in the average tick duration. */
const PACE_GAIN = 1 / 4;
/** Tick duration, in intervals, that is normal on a machine with free processor time. */
const USUAL_INTERVALS = 1.5;
const SLOWEST = 4;

export class AwakeClock {
  readonly tickMs: number;
  readonly #runtime: Runtime;
  readonly #longStallMs: number;
  readonly #ticked: (tick: number, delayMs: number) => void;
  #timer: Timer | undefined;
  #tick = 0;
  #lastTickMs = 0;
  #tickBeforeMs: number | undefined;
  /** Average duration of recent ticks, in intervals. */
  #pace = 1;
  #stallEndedMs = -Infinity;
  #stopped = false;

  /** `ticked` also gets the time by which the tick is late. */
  constructor(runtime: Runtime, timing: Timing, ticked: (tick: number, delayMs: number) => void) {
    this.#runtime = runtime;
    this.tickMs = timing.heartbeatMs / TICKS_PER_HEARTBEAT;
    // The last heartbeat may have left one interval before the stall began.
    this.#longStallMs = timing.electionTimeoutMinMs - timing.heartbeatMs;
    this.#ticked = ticked;
  }

  /** Starts the timer, unless it is running. */
  start(): void {
    if (this.#timer !== undefined || this.#stopped) return;
    this.#lastTickMs = this.#runtime.monotonicMs();
    this.#timer = afterReads(this.#runtime, this.tickMs, () => {
      this.#count();
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /**
   * Input that is read now has waited in its socket since this time at most. It is two ticks back, because a stall can
   * also fall between a read and its tick.
   */
  get unreadSinceMs(): number {
    return this.#tickBeforeMs ?? this.#runtime.monotonicMs();
  }

  /** A clock that excludes time in which the event loop was blocked, because nothing could be received then. */
  get listenedMs(): number {
    return this.tickIn(0) * this.tickMs;
  }

  /**
   * 1 while this node gets enough processor time; higher as soon as its ticks are late, and until they are punctual
   * again.
   */
  get slowness(): number {
    return Math.min(SLOWEST, Math.max(1, this.#pace / USUAL_INTERVALS));
  }

  /** The time `delayMs` from now, in ticks with a fraction. Time in which the event loop was blocked doesn't count. */
  tickIn(delayMs: number): number {
    const sinceTickMs = Math.min(this.#runtime.monotonicMs() - this.#lastTickMs, this.tickMs);
    return this.#tick + (sinceTickMs + delayMs) / this.tickMs;
  }

  /** When the last stall ended that was long enough for other leaders to be elected. Now, if no tick has followed it. */
  get stallEndedMs(): number {
    const nowMs = this.#runtime.monotonicMs();
    return nowMs - this.#lastTickMs > this.tickMs + this.#longStallMs ? nowMs : this.#stallEndedMs;
  }

  #count(): void {
    if (this.#stopped) return;
    this.#stallEndedMs = this.stallEndedMs;
    const durationMs = this.#runtime.monotonicMs() - this.#lastTickMs;
    this.#tickBeforeMs = this.#lastTickMs;
    this.#pace += (durationMs / this.tickMs - this.#pace) * PACE_GAIN;
    this.#ticked(++this.#tick, durationMs - this.tickMs);
    this.#timer = undefined;
    this.start();
  }
}
