/**
 * The clock of a stream on this node. It follows the system clock but never goes back. If the clock is set back, or if
 * a new leader's clock is behind that of the previous one, the stream's time continues from where it was, a little
 * slower than real time, until the clock has caught up. So the order by time stays the order by sequence, and ages,
 * times to live and time windows continue to count.
 *
 * If the clock is set forward, or if a new leader's clock is ahead, the stream's time follows at once. Existing
 * messages must not become older by that, so the step is remembered and excluded from ages. A restart forgets it.
 */
import type { TimestampUs } from '../base/brand.ts';
import { elapsedMs, type Runtime } from '../base/runtime.ts';
import { US_PER_MS } from '../base/time/units.ts';
import { FRESH_AFTER_MS, HISTORY_US, MIN_CLOCK_STEP_US } from './time-limits.ts';

/** Speed of the stream's time while it is ahead of the clock: an hour is made up for in ten hours. */
const PACE_AHEAD = 0.9;

const MAX_STEPS = 16;

/** A jump of the stream's time from `beforeUs` to `afterUs`. */
interface Step {
  readonly beforeUs: number;
  readonly afterUs: number;
}

export class StreamClock {
  readonly #runtime: Runtime;
  /** The stream's time at the last reading, and the monotonic clock at that moment. */
  #lastUs = 0;
  #lastMs = 0;
  /** Time of the entry since which no entry has arrived faster than it was created. */
  #runUs = -Infinity;
  #runMs = 0;
  #isFresh = false;
  /** Time of the last entry. */
  #entryUs = 0;
  #entryMs = 0;
  /** Remembered steps, oldest first. */
  readonly #steps: Step[] = [];

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  nowUs(): TimestampUs {
    const nowMs = elapsedMs(this.#runtime);
    this.#lastUs = Math.max(this.#runtime.wallUs(), this.#steadyUs(nowMs));
    this.#lastMs = nowMs;
    if (this.#isFresh) this.#noticeStep(nowMs);
    return Math.floor(this.#lastUs) as TimestampUs;
  }

  /** The stream's time `ageUs` of real time ago. */
  timeAgoUs(ageUs: number): number {
    let atUs: number = this.nowUs();
    let leftUs = ageUs;
    for (let at = this.#steps.length - 1; at >= 0; at--) {
      const { beforeUs, afterUs } = this.#steps[at]!;
      if (leftUs <= atUs - afterUs) break;
      leftUs -= atUs - afterUs;
      atUs = beforeUs;
    }
    return atUs - leftUs;
  }

  /** The stream's time `ageUs` of real time after it was `sinceUs`. */
  timeAfterUs(sinceUs: number, ageUs: number): number {
    let atUs = sinceUs;
    let leftUs = ageUs;
    for (const { beforeUs, afterUs } of this.#steps) {
      if (beforeUs < atUs) continue;
      if (leftUs <= beforeUs - atUs) break;
      leftUs -= beforeUs - atUs;
      atUs = afterUs;
    }
    return atUs + leftUs;
  }

  /** True if the time has jumped since it was `sinceUs`, and less than `withinUs` of real time has passed since then. */
  hasStepped(sinceUs: number, withinUs: number): boolean {
    const step = this.#steps.at(-1);
    return step !== undefined && step.beforeUs >= sinceUs && this.timeAfterUs(sinceUs, withinUs) > this.#lastUs;
  }

  /** An entry with the leader's time `timestampUs` was just applied. */
  applied(timestampUs: TimestampUs): void {
    const nowMs = elapsedMs(this.#runtime);
    if (timestampUs > this.#steadyUs(nowMs)) {
      this.#lastUs = timestampUs;
      this.#lastMs = nowMs;
    }
    this.#entryUs = timestampUs;
    this.#entryMs = nowMs;
    const passedMs = nowMs - this.#runMs;
    const isFaster = timestampUs - this.#runUs > passedMs * US_PER_MS + HISTORY_US;
    if (isFaster) {
      this.#runUs = timestampUs;
      this.#runMs = nowMs;
    }
    this.#isFresh = !isFaster && passedMs >= FRESH_AFTER_MS;
  }

  /** The system clock was moved ahead on purpose. Unlike other steps, this one makes messages older. */
  skipped(): void {
    this.#runUs = -Infinity;
    this.#isFresh = false;
  }

  /** The stream's last message has the time `timestampUs`, perhaps from another stream whose clock was ahead. */
  reached(timestampUs: TimestampUs): void {
    if (timestampUs > this.#entryUs) this.applied(timestampUs);
  }

  /** The state was restored from a checkpoint, whose last entry had the time `timestampUs`. */
  restored(timestampUs: TimestampUs): void {
    this.#runUs = -Infinity;
    this.applied(timestampUs);
  }

  /**
   * Age of something that was recorded at `timestampUs` and is applied now. For fresh entries it is 0, whatever the
   * leader's clock was. For history, possibly from before a restart, it depends on the clocks.
   */
  ageMs(timestampUs: TimestampUs): number {
    return this.#isFresh ? 0 : Math.max(0, Math.floor((this.nowUs() - timestampUs) / US_PER_MS));
  }

  /** Fresh entries show what the stream's time would be without a change of the clock. */
  #noticeStep(nowMs: number): void {
    const beforeUs = this.#entryUs + (nowMs - this.#entryMs) * US_PER_MS;
    if (this.#lastUs - beforeUs < MIN_CLOCK_STEP_US) return;
    this.#steps.push({ beforeUs, afterUs: this.#lastUs });
    if (this.#steps.length > MAX_STEPS) this.#steps.shift();
    // Until new entries arrive, there is nothing to compare the clock with.
    this.#isFresh = false;
  }

  #steadyUs(nowMs: number): number {
    return this.#lastUs + (nowMs - this.#lastMs) * US_PER_MS * PACE_AHEAD;
  }
}
