/**
 * The clock of a stream on this node. It follows the node's time (base/time/node-clock.ts), but no entry's time is
 * before that of the last one. If the node's time is behind, the stream's time continues from where it was, a little
 * slower than real time, until the other has caught up. So the order by time stays the order by sequence, and ages,
 * times to live and time windows continue to count.
 *
 * If the node's time jumps forward, the stream's time follows at once. What it has jumped since the last entry is the
 * *lead*, and doesn't count towards ages. A leader writes its lead into the log as a step (clock-steps.ts), before the
 * first entry that has the new time. The moment at which an entry arrives only limits a lead, and never causes one.
 */
import type { TimestampUs } from '../base/brand.ts';
import { elapsedMs, type Runtime } from '../base/runtime.ts';
import { MIN_CLOCK_STEP_US } from '../base/time-limits.ts';
import { NodeClock } from '../base/time/node-clock.ts';
import { US_PER_MS } from '../base/time/units.ts';
import { type ClockStep, timeAfterUs, timeBeforeUs } from './clock-steps.ts';
import { FRESH_AFTER_MS, HISTORY_US } from './time-limits.ts';

/** Speed of the stream's time while it is ahead of the clock: an hour is made up for in ten hours. */
const PACE_AHEAD = 0.9;

/** The part of the replicated state on which ages depend. */
interface AgedState {
  readonly clockSteps: readonly ClockStep[];
  readonly config: { readonly mirror?: unknown };
  readonly store: { readonly lastTimestampUs: number };
}

export class StreamClock {
  readonly node: NodeClock;
  readonly #state: () => AgedState;
  /** Time of the last entry; 0 if there is none. */
  #entryUs = 0;
  /** The latest time that is known to need no step, which is never before `#entryUs`, and the monotonic clock then. */
  #knownUs = 0;
  #knownMs = 0;
  /** The last reading, and its lead: 0, or at least a step. */
  #readUs = 0;
  #leadUs = 0;
  /** Time of the last entry that this node has proposed in its term, and the part of the lead that is on its way. */
  #proposedUs = 0;
  #proposedLeadUs = 0;
  /** See `reached`. */
  #reachedUs = 0;
  /** True while messages have times from this node's system clock, which its cluster has not confirmed. */
  #isUnconfirmed = false;
  /** Time of the entry since which no entry has arrived faster than it was created. */
  #runUs = -Infinity;
  #runMs = 0;
  #isFresh = false;

  constructor(runtime: Runtime, state: () => AgedState) {
    this.node = NodeClock.of(runtime);
    this.#state = state;
  }

  nowUs(): TimestampUs {
    const nowMs = elapsedMs(this.node);
    const wallUs = this.node.wallUs();
    const { isAgreed } = this.node;
    const floorUs = Math.max(this.#reachedUs, this.#proposedUs);
    if (this.#knownUs === 0) return (this.#readUs = Math.max(wallUs, floorUs)) as TimestampUs;
    // Until the cluster has a time, the stream's continues from its last entry.
    const nodeUs = isAgreed || this.#isUnconfirmed ? wallUs : 0;
    const passedUs = (nowMs - this.#knownMs) * US_PER_MS;
    const readUs = (this.#readUs = Math.max(nodeUs, floorUs, this.#knownUs + passedUs * PACE_AHEAD));
    let leadUs = readUs - this.#knownUs - passedUs;
    if (leadUs >= MIN_CLOCK_STEP_US && !this.#isUnconfirmed) {
      // In a stream without steps, each message has the time that the cluster had when it was stored.
      const isTrue = this.#state().clockSteps.length === 0 && this.#proposedUs <= this.#entryUs;
      leadUs = Math.min(leadUs, this.node.jumpedBeyondUs(this.#entryUs, isTrue) + readUs - nodeUs);
    }
    // A jump is not carried along, because the clock may be corrected before any entry is written.
    if (leadUs >= MIN_CLOCK_STEP_US) this.#leadUs = leadUs;
    else {
      this.#know(readUs, nowMs);
      this.#isUnconfirmed &&= !isAgreed;
    }
    return Math.floor(readUs) as TimestampUs;
  }

  /**
   * The time for an entry with new messages. They need a time of day even before the cluster has one, or the next
   * process would add this one's downtime to their age.
   */
  stampUs(): TimestampUs {
    this.#isUnconfirmed ||= !this.node.isAgreed;
    return this.nowUs();
  }

  /** The node's time, which may be before the stream's. Until the cluster has a time, it is not after it. */
  timeOfDayUs(): number {
    return this.node.isAgreed ? this.node.wallUs() : Math.min(this.node.wallUs(), this.nowUs());
  }

  /** The stream's time without the lead, for an entry that no step can precede. */
  logUs(): TimestampUs {
    return Math.floor(this.nowUs() - this.#leadUs) as TimestampUs;
  }

  /** True if the last reading had a lead that the leader has yet to propose. */
  get needsStep(): boolean {
    return this.#leadUs - this.#proposedLeadUs >= MIN_CLOCK_STEP_US;
  }

  /**
   * The step that the leader must propose before an entry with the time of the last reading, if there is one. Messages
   * whose time is not the node's get an empty one, since a correction of the clock must not make them older.
   */
  stepBefore(hasMessages: boolean): ClockStep | undefined {
    const afterUs = Math.floor(this.#readUs);
    if (this.needsStep) return { beforeUs: Math.floor(afterUs - this.#leadUs + this.#proposedLeadUs), afterUs };
    if (!hasMessages || this.#state().clockSteps.length > 0) return undefined;
    return afterUs - this.node.wallUs() < MIN_CLOCK_STEP_US ? undefined : { beforeUs: afterUs - 1, afterUs };
  }

  /** This node has proposed an entry with the time of the last reading, `timestampUs`, and before it its step. */
  proposed(timestampUs: TimestampUs): void {
    if (this.#knownUs === 0) this.#know(timestampUs);
    this.#proposedUs = timestampUs;
    if (this.needsStep) this.#proposedLeadUs = this.#leadUs;
  }

  /** This node's term as the leader is over, and its last proposals may be lost. */
  termEnded(): void {
    this.#proposedUs = this.#proposedLeadUs = 0;
  }

  /** The stream's time `ageUs` of real time ago. */
  timeAgoUs(ageUs: number): number {
    const agoUs = timeBeforeUs(this.#state().clockSteps, this.logUs(), ageUs);
    return this.#mayHaveLeftOrigin ? Math.min(agoUs, this.#originUs - ageUs) : agoUs;
  }

  /** The stream's time `ageUs` of real time after it was `sinceUs`, as of the last reading. */
  timeAfterUs(sinceUs: number, ageUs: number): number {
    const afterUs = timeAfterUs(this.#state().clockSteps, sinceUs, ageUs) + this.#leadUs;
    if (!this.#mayHaveLeftOrigin) return afterUs;
    return Math.max(afterUs, sinceUs + ageUs + this.nowUs() - this.#originUs);
  }

  /**
   * A mirror's messages have the times of its origin, which need not have made the same step. When the clock is right
   * again, the mirror's own time stays ahead for long. So its messages must be old by `#originUs` too.
   */
  get #mayHaveLeftOrigin(): boolean {
    const { config, clockSteps } = this.#state();
    return config.mirror !== undefined && clockSteps.length > 0;
  }

  /** The origin's time, as far as a mirror can tell. */
  get #originUs(): number {
    return Math.max(this.node.wallUs(), this.#state().store.lastTimestampUs);
  }

  /** True if the last reading had a lead, and less than `withinUs` of real time had passed since the entry of `sinceUs`. */
  hasStepped(sinceUs: number, withinUs: number): boolean {
    return this.#leadUs > 0 && this.#readUs - this.#leadUs - sinceUs < withinUs;
  }

  /** An entry with the leader's time `timestampUs` is applied. */
  applied(timestampUs: TimestampUs): void {
    const nowMs = elapsedMs(this.node);
    // A leader has read its clock since it proposed the entry. Any other node goes by the log.
    if (timestampUs > Math.min(this.#knownUs, this.#proposedUs)) this.#know(timestampUs, nowMs);
    this.#entryUs = timestampUs;
    const passedMs = nowMs - this.#runMs;
    const isFaster = timestampUs - this.#runUs > passedMs * US_PER_MS + HISTORY_US;
    if (isFaster) {
      this.#runUs = timestampUs;
      this.#runMs = nowMs;
    }
    this.#isFresh = !isFaster && passedMs >= FRESH_AFTER_MS;
  }

  #know(timeUs: number, nowMs = elapsedMs(this.node)): void {
    this.#knownUs = timeUs;
    this.#knownMs = nowMs;
    this.#leadUs = this.#proposedLeadUs = 0;
  }

  /** The system clock was moved ahead on purpose, so entries that are on their way have an earlier time. */
  skipped(): void {
    this.#runUs = -Infinity;
    this.#isFresh = false;
  }

  /**
   * The stream's last message has the time `timestampUs`, perhaps from another stream whose clock was ahead. The
   * difference is a lead, and makes no message older.
   */
  reached(timestampUs: TimestampUs): void {
    this.#reachedUs = timestampUs;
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
    if (this.#isFresh) return 0;
    return Math.max(0, Math.floor((Math.max(this.nowUs(), this.node.wallUs()) - timestampUs) / US_PER_MS));
  }
}
