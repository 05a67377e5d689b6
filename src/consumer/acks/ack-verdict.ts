/**
 * Decides whether an ack counts for the consumer that it names. Other consumers may have written the same names and
 * numbers: one of another stream with this name, which the message's time tells apart, and an earlier epoch or one of a
 * copy, which the leading zeros do (ack-epoch.ts).
 */
import type { AckEpoch } from './ack-epoch.ts';
import type { AckTokens } from './ack-subject.ts';

const MILLISECOND_US = 1000;
const SECOND_US = 1_000_000;
/**
 * Largest rounding error of a time: some clients keep times as floating-point numbers, and some servers keep
 * nanoseconds.
 */
const ROUNDING_US = 1;
/**
 * A time below this, in the first months of 1970, is made up or in another unit, unless the message is that old itself.
 */
export const FIRST_PLAUSIBLE_US = 1e13;

/**
 * - `counts`: it answers a delivery in the consumer's ledger.
 * - `proves`: it answers a delivery that the ledger lacks, so a failed leader has made that.
 * - `stale`: it changes no message, but may come from one of the consumer's workers.
 * - `foreign`: it is for another stream.
 */
export type AckVerdict = 'counts' | 'proves' | 'stale' | 'foreign';

/** The consumer's knowledge of the message and the delivery that an ack names. */
export interface AckFacts {
  readonly ackEpoch: AckEpoch;
  /** When the message was stored; 0 if it was removed. */
  readonly messageUs: number;
  /** If it was removed: the time of the oldest pending message before it, or else 0. */
  readonly earlierUs: number;
  /** True if the consumer's position has reached the message. */
  readonly isReached: boolean;
  /** True if the ack has the numbers of a delivery whose message is not finished. */
  readonly isOpen: boolean;
  /**
   * True if the delivery may have had no leading zeros: version 0.10 has made it, or the original of a restored
   * consumer.
   */
  readonly mayLackZeros: boolean;
  /**
   * True if the subject would be the same in an earlier epoch of the consumer. That takes an epoch from before apply
   * level 9, which has no number.
   */
  readonly mayBeOfEarlierEpoch: boolean;
}

export function judgeAck(ack: AckTokens, facts: AckFacts): AckVerdict {
  const { seq, timeUs, epochZeros, copyZeros } = ack;
  const { ackEpoch, messageUs, earlierUs } = facts;
  const hasSameTime = messageUs > 0 && isTimeOf(timeUs, messageUs);
  // A subject without a time was built by hand, as the console's are, and means whichever epoch and copy there is.
  const isHandMade = !hasSameTime && timeUs < FIRST_PLAUSIBLE_US && !isComparable(timeUs, messageUs || earlierUs);
  if (seq === 0) return 'foreign';
  if (!hasSameTime && !isHandMade) {
    if (messageUs > 0) return 'foreign';
    // With `ack_policy: all`, the ack of a removed message still covers earlier ones, so it can't be older than they are.
    if (timeUs < earlierUs && !isTimeOf(timeUs, earlierUs)) return 'foreign';
  }
  if (epochZeros + copyZeros > 0 || !(isHandMade || facts.mayLackZeros)) {
    if (copyZeros !== ackEpoch.copyZeros(messageUs || timeUs)) return 'foreign';
    if (epochZeros !== ackEpoch.epochZeros(seq, messageUs || timeUs)) return 'stale';
  }
  // Other servers write no zeros for their copies. Where one may have the stream's name, all numbers must match too.
  if (ack.isAmbiguous === true && !(hasSameTime && facts.isOpen)) return 'stale';
  if (facts.isReached) return 'counts';
  return hasSameTime && !facts.mayBeOfEarlierEpoch ? 'proves' : 'stale';
}

/** True if the stream's own times are so early that an ack's can be compared with them. */
function isComparable(timeUs: number, storedUs: number): boolean {
  return timeUs > 0 && storedUs > 0 && storedUs < FIRST_PLAUSIBLE_US;
}

/** True if a client may have written `messageUs` as `timeUs`: some clients cut times to milliseconds or seconds. */
function isTimeOf(timeUs: number, messageUs: number): boolean {
  if (Math.abs(timeUs - messageUs) <= ROUNDING_US) return true;
  return timeUs === cut(messageUs, MILLISECOND_US) || timeUs === cut(messageUs, SECOND_US);
}

function cut(timeUs: number, unitUs: number): number {
  return timeUs - (timeUs % unitUs);
}
