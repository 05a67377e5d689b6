/**
 * The clock for ack deadlines. The leader counts milliseconds, and sends them to the other replicas in progress
 * entries. It follows a monotonic clock, so that neither a jump of the system clock nor different clocks of two leaders
 * make deadlines expire early or never. Time during which all servers were down is added from the system clock: a delay
 * of an hour ends an hour later.
 *
 * A suspend of the machine doesn't count. No client could use a consumer meanwhile, so it must not become inactive by
 * that. And the timer for the deadlines has stopped too: if this clock passed it, later deadlines would wait for it.
 */
import { awakeMs, type Runtime } from '../../base/runtime.ts';
import { US_PER_MS } from '../../base/time/units.ts';
import { FAR_AHEAD_MS } from '../time-limits.ts';

/** The leader's clock showed `ms` at the stream's time `atUs`, which was `ageMs` ago. */
export interface ClockReading {
  readonly ms: number;
  /** Undefined: an old checkpoint does not say. */
  readonly atUs: number | undefined;
  readonly ageMs: number;
}

export class ReplicatedClock {
  readonly #runtime: Runtime;
  #baseMs = 0;
  #monotonicAtBaseMs: number;
  /** The stream's time at which this clock showed zero, by the last entry that it has followed. */
  #zeroUs: number;
  /** True if the clock may be wrong: it rests on the system clock, or the last entry was far behind it. */
  #mayBeWrong = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#zeroUs = runtime.wallUs();
    this.#monotonicAtBaseMs = awakeMs(runtime);
  }

  /**
   * Current time in whole milliseconds. It never decreases on a leader, nor across leaders as far as the log was
   * applied.
   */
  nowMs(): number {
    return this.#baseMs + Math.max(0, Math.floor(awakeMs(this.#runtime) - this.#monotonicAtBaseMs));
  }

  /**
   * Sets the clock by an entry that a leader has stamped. The clock of the leader itself (`isOwn`)
   * never goes back. Other nodes go back only if they are far ahead, which happens when the age was computed from a
   * wrong system clock. One entry alone proves nothing: it may have waited for a majority during a long outage.
   */
  observe({ ms, atUs, ageMs }: ClockReading, isOwn = false): void {
    const aheadMs = this.nowMs() - (ms + ageMs);
    const isFarAhead = !isOwn && aheadMs >= FAR_AHEAD_MS;
    const follows = aheadMs < 0 || (isFarAhead && this.#mayBeWrong);
    this.#mayBeWrong = ageMs >= FAR_AHEAD_MS || (isFarAhead && !follows);
    if (!follows) return;
    this.#zeroUs = (atUs ?? this.#runtime.wallUs()) - ms * US_PER_MS;
    this.#set(ms + ageMs);
  }

  /**
   * The stream's time was moved ahead on purpose, to `nowUs`: follows it, and returns by how much. A follower may have
   * done so already, by an entry from a leader that skipped first.
   */
  skipped(nowUs: number): number {
    const targetMs = Math.floor((nowUs - this.#zeroUs) / US_PER_MS);
    const movedMs = Math.max(0, targetMs - this.nowMs());
    if (movedMs > 0) this.#set(targetMs);
    return movedMs;
  }

  #set(ms: number): void {
    this.#baseMs = ms;
    this.#monotonicAtBaseMs = awakeMs(this.#runtime);
  }
}
