/**
 * Tells a consumer's acks from those for another stream with the same name and sequences: an earlier one that was
 * deleted or lost its memory storage, or one in another domain or account. Ack subjects carry the message's time, which
 * differs unless one stream is a copy of the other, and the numbers of the delivery.
 */
import type { Seq } from '../../base/brand.ts';
import type { StreamIndex } from '../../stream/index.ts';
import type { Ledger } from '../state/ledger.ts';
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

type Times = Pick<StreamIndex, 'timeOf'>;

/** True if the ack is for another message than the one that has its sequence now. False if that is unknown. */
export function isStaleAck({ seq, timeUs }: AckTokens, pending: AckPending, stream: Times): boolean {
  const messageUs = storedUs(seq, pending, stream);
  if (messageUs > 0) return !mayBeTimeOf(timeUs, messageUs);
  // The message was removed. With `ack_policy: all` its ack also covers earlier messages, so it must not be older than
  // the oldest pending one.
  if (pending.size === 0 || pending.lowest > seq) return false;
  const lowestUs = storedUs(pending.lowest, pending, stream);
  return timeUs < lowestUs && !mayBeTimeOf(timeUs, lowestUs);
}

/** True if the ack has the time and the numbers of a delivery in the ledger, whose message is not finished. */
export function isOfOpenDelivery(
  { seq, consumerSeq, attempts, timeUs }: AckTokens,
  ledger: Ledger,
  stream: Times,
): boolean {
  const { pending, exhausted, deliveredConsumerSeq } = ledger.state;
  const messageUs = storedUs(seq, pending, stream);
  if (messageUs === 0 || !isTimeOf(timeUs, messageUs) || consumerSeq > deliveredConsumerSeq) return false;
  const at = pending.find(seq);
  if (at < 0) return exhausted.has(seq);
  if (attempts > ledger.attemptsMadeAt(at) || consumerSeq < pending.firstDeliveryAt(at)) return false;
  // The ledger doesn't keep the consumer sequence of every further attempt.
  return attempts > 1 || consumerSeq <= pending.lastDeliveryAt(at);
}

/** True if the consumer has already done all that the ack asks for. */
export function isSettled({ seq, timeUs }: AckTokens, { state }: Ledger): boolean {
  if (timeUs < FIRST_PLAUSIBLE_US) return false;
  if (state.config.ackPolicy === 'all') return !state.tracksBelow(seq + 1);
  return !state.tracks(seq) || state.isDead(seq);
}

/** When the message was stored; 0 if it was removed. Only the leader that delivered it has the time in memory. */
function storedUs(seq: number, pending: AckPending, stream: Times): number {
  const at = pending.find(seq);
  return (at < 0 ? 0 : pending.messageUsAt(at)) || stream.timeOf(seq as Seq);
}

/** Like `isTimeOf`, but also true for a time that can't be compared. */
function mayBeTimeOf(timeUs: number, messageUs: number): boolean {
  if (isTimeOf(timeUs, messageUs) || timeUs === 0) return true;
  return timeUs < FIRST_PLAUSIBLE_US && messageUs >= FIRST_PLAUSIBLE_US;
}

/** True if a client may have written `messageUs` as `timeUs`: some clients cut times to milliseconds or seconds. */
function isTimeOf(timeUs: number, messageUs: number): boolean {
  if (Math.abs(timeUs - messageUs) <= ROUNDING_US) return true;
  return timeUs === cut(messageUs, MILLISECOND_US) || timeUs === cut(messageUs, SECOND_US);
}

function cut(timeUs: number, unitUs: number): number {
  return timeUs - (timeUs % unitUs);
}
