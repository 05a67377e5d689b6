/**
 * Tells the acks for a stream beyond a leaf link from those for a stream of the same name on this side. The short layout
 * of ack subjects names no domain, and the zeros of ack-epoch.ts won't do: two originals have none, and other servers
 * neither write nor read them. So a link must know which acks may cross it.
 *
 * Our own times are whole microseconds. The hop tag is an odd last digit of the nanoseconds, which keeps the length of
 * the subject and every permission for it. Each domain on a delivery's way that has such a stream raises the digit to
 * the next odd one, and lowers it when the ack returns, so the ack is untagged only in the domain that delivered.
 */
import { startsWith } from '../../base/bytes/starts-with.ts';

export const ACK_PREFIX = Buffer.from('$JS.ACK.');
const DOT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
/** The digit 3. Clients add one nanosecond to a time to start after its message, so 1 is no tag. */
const FIRST_TAG = 0x33;
/** Digits of the nanoseconds since 1970. A shorter time is made up, and has no tag. */
const TIME_DIGITS = 19;
/** Stream, consumer, attempts and two sequences. */
const TOKENS_BEFORE_TIME = 5;

/** Returns the position of the digit that holds the hop tag; -1 unless the subject is an ack's in the short layout. */
export function hopTagPosition(subject: Buffer, start: number, end: number): number {
  if (!startsWith(subject, start, end, ACK_PREFIX)) return -1;
  const last = endOfTime(subject, start, end) - 1;
  let at = start + ACK_PREFIX.length;
  for (let tokens = 0; tokens < TOKENS_BEFORE_TIME && at < end;) if (subject[at++] === DOT) tokens++;
  if (last - at + 1 !== TIME_DIGITS) return -1;
  for (; at <= last; at++) if (subject[at]! < ZERO || subject[at]! > NINE) return -1;
  return last;
}

export function isForeignAck(subject: Buffer, start: number, end: number): boolean {
  return isHopTag(subject[endOfTime(subject, start, end) - 1]!) && hopTagPosition(subject, start, end) >= 0;
}

/** `digit` is a byte of text, here and below. */
export function isHopTag(digit: number): boolean {
  return digit >= FIRST_TAG && (digit & 1) === 1;
}

/** The times of the reference server end in any digit, which may not be restored. That server ignores them in acks. */
export function raisedHopTag(digit: number): number {
  return Math.min(NINE, Math.max(FIRST_TAG, (digit + 1) | 1));
}

export function loweredHopTag(digit: number): number {
  return digit > FIRST_TAG ? digit - 2 : ZERO;
}

function endOfTime(subject: Buffer, start: number, end: number): number {
  let at = end - 1;
  while (at > start + 1 && subject[at] !== DOT) at--;
  return at;
}
