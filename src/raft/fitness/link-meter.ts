/**
 * Counts the beats of one peer that the network has held up, as it does when it loses packets or has a growing queue.
 * It compares the interval at which two beats arrive with the one at which they left, like the jitter of RFC 3550. So
 * neither distance, nor a pause of the sender, nor a difference between the clocks counts.
 */
import { LATE_BEAT_MS } from '../time-limits.ts';
import { Samples } from './samples.ts';

/** Three seconds with the default timing. */
const BEATS = 30;
/** The part of a delay that is remembered with each beat. Forgetting the rest cancels the drift of the clocks. */
const KEPT_PER_BEAT = 0.9;
/**
 * A delay counts only while it grows by this part of the limit, so that one hold-up counts once. It is more than a clock
 * gains in one beat if it runs a quarter faster than the peer's, which is the most that a lease allows. A queue in the
 * network that grows by less than 30 ms for each beat therefore makes a leader look distant rather than sick.
 */
const LEAST_GROWTH = 1 / 2;
/** Half a minute with the default timing. */
const EARLIER_BEATS = 300;
/** A peer is unsteady if so many of its recent beats were held up, or were missing when they were due. */
const UNSTEADY = { lateBeats: 3, missedBeats: 6 };

export class LinkMeter {
  readonly #missed = new Samples(BEATS);
  readonly #late = new Samples(BEATS);
  /** The time of arrival minus the time of departure, for the previous beat. */
  #transitMs: number | undefined;
  #delayMs = 0;
  #earlier = 0;

  get lateBeats(): number {
    return this.#late.sum;
  }

  /** See `LateBeats.earlier`. */
  get earlierLateBeats(): number {
    return Math.round(this.#earlier);
  }

  get isUnsteady(): boolean {
    return this.#late.sum >= UNSTEADY.lateBeats || this.#missed.sum >= UNSTEADY.missedBeats;
  }

  /** Call it with each beat of this node. `isMissing`: the peer's beat is overdue, for whatever reason. */
  expected(isMissing: boolean): void {
    this.#missed.add(isMissing ? 1 : 0);
  }

  /**
   * A beat has arrived. `transitMs` includes the unknown difference between the two clocks. `isExplained`: one end of the
   * link is unfit, so its late beats say nothing about the network as a whole.
   */
  beat(transitMs: number, isExplained = false): void {
    this.#earlier += (isExplained ? 0 : this.#late.at(BEATS - 1)) - this.#earlier / EARLIER_BEATS;
    const growthMs = transitMs - (this.#transitMs ?? transitMs);
    this.#transitMs = transitMs;
    this.#delayMs = Math.max(0, this.#delayMs * KEPT_PER_BEAT + growthMs);
    this.#late.add(this.#delayMs >= LATE_BEAT_MS && growthMs >= LATE_BEAT_MS * LEAST_GROWTH ? 1 : 0);
  }
}
