/**
 * Flags messages for which the account or the leader's server had no room. A flagged message is stored only if it leaves
 * its stream no larger. The flag has two bits, which name the error with which it is refused otherwise.
 */
import {
  ACCOUNT_RESOURCES_EXCEEDED,
  INSUFFICIENT_RESOURCES,
  NO_LIMITS_FOR_TIER,
  type ApiError,
} from '../../base/api/api-errors.ts';
import { readUint32 } from '../../base/bytes/big-endian.ts';
import { invariant } from '../../base/errors.ts';
import { AT_LOW_FLAGS } from './message-format.ts';

/** The errors by their number in the flags. Stored entries refer to these numbers, so they never change. */
const ERRORS = [undefined, INSUFFICIENT_RESOURCES, ACCOUNT_RESOURCES_EXCEEDED, NO_LIMITS_FOR_TIER];
const SHIFT = 1;
const MASK = 0b11 << SHIFT;

/** The error in the shortage flag of the message at `offset`; undefined if it has none. */
export function shortageOf(messages: Buffer, offset: number): ApiError | undefined {
  return ERRORS[(messages[offset + AT_LOW_FLAGS]! & MASK) >> SHIFT];
}

/** Flags all of `messages`, which must be whole, in place. Returns the same buffer. */
export function flagShortage(messages: Buffer, error: ApiError): Buffer {
  const number = ERRORS.indexOf(error);
  invariant(number > 0, 'a shortage must have an error that the flag can name');
  for (let at = 0; at < messages.length; at += readUint32(messages, at)) {
    messages[at + AT_LOW_FLAGS] = (messages[at + AT_LOW_FLAGS]! & ~MASK) | (number << SHIFT);
  }
  return messages;
}

/** The length of the messages that have no shortage flag, and so may make their stream larger. All must be whole. */
export function unflaggedBytes(messages: Buffer): number {
  let bytes = 0;
  for (let at = 0, length; at < messages.length; at += length) {
    length = readUint32(messages, at);
    if ((messages[at + AT_LOW_FLAGS]! & MASK) === 0) bytes += length;
  }
  return bytes;
}
