/**
 * Detects acks for messages of an earlier stream with the same name. A stream that was deleted and created again, or
 * that lost its memory storage, assigns the same sequences again. Ack subjects carry the message's time, which differs
 * between two messages with the same sequence.
 */
import type { Seq } from '../../base/brand.ts';
import type { StreamIndex } from '../../stream/index.ts';
import type { AckPending } from './ack-pending.ts';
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
const FIRST_PLAUSIBLE_US = 1e13;

/** True if the ack is for another message than the one that has its sequence now. False if that is unknown. */
export function isStaleAck(
  { seq, timeUs }: AckTokens,
  pending: AckPending,
  stream: Pick<StreamIndex, 'timeOf'>,
): boolean {
  const at = pending.find(seq);
  // Only the leader that delivered the message has its time in memory.
  const messageUs = (at < 0 ? 0 : pending.messageUsAt(at)) || stream.timeOf(seq as Seq);
  if (messageUs > 0) return !isTimeOf(timeUs, messageUs);
  // The message was removed. With `ack_policy: all` its ack also covers earlier messages, so it must not be older than
  // the oldest pending one.
  if (pending.size === 0 || pending.lowest > seq) return false;
  const lowestUs = pending.messageUsAt(pending.head) || stream.timeOf(pending.lowest as Seq);
  return timeUs < lowestUs && !isTimeOf(timeUs, lowestUs);
}

/** True if a client may have written `messageUs` as `timeUs`: some clients cut times to milliseconds or seconds. */
function isTimeOf(timeUs: number, messageUs: number): boolean {
  const isExact = Math.abs(timeUs - messageUs) <= ROUNDING_US;
  if (isExact || timeUs === 0) return true;
  if (timeUs < FIRST_PLAUSIBLE_US && messageUs >= FIRST_PLAUSIBLE_US) return true;
  return timeUs === cut(messageUs, MILLISECOND_US) || timeUs === cut(messageUs, SECOND_US);
}

function cut(timeUs: number, unitUs: number): number {
  return timeUs - (timeUs % unitUs);
}
