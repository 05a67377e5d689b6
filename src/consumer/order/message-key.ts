/**
 * Extracts the key of a message, as `order_by` defines it. A missing header or token counts as empty, so messages
 * without one share a key and keep their order.
 */
import { HeaderCursor } from '../../base/headers/header-cursor.ts';
import { shortHash } from '../../base/text/short-hash.ts';
import type { MessageView } from '../../stream/index.ts';
import type { OrderKey } from '../types.ts';

const DOT = 0x2e;
const SPACE = 0x20;
/** A longer key is kept as its beginning and a hash. Two keys with the same hash would only wait for each other. */
const MAX_KEY_BYTES = 256;
const cursor = new HeaderCursor();

/** The parts of a message in which a key may be. */
export type KeyParts = Pick<MessageView, 'buffer' | 'subjectStart' | 'headersStart' | 'payloadStart'>;

/** Returns the key as a byte string. */
export function messageKey(by: OrderKey, message: KeyParts): string {
  const key = wholeKey(by, message);
  if (key.length <= MAX_KEY_BYTES) return key;
  // The copy through a buffer keeps the long text from staying in memory as the parent of a slice.
  return Buffer.from(key.slice(0, MAX_KEY_BYTES) + shortHash(key), 'latin1').toString('latin1');
}

function wholeKey(by: OrderKey, message: KeyParts): string {
  switch (by.kind) {
    case 'subject':
      return message.buffer.toString('latin1', message.subjectStart, message.headersStart);
    case 'tokens': {
      let key = token(message, by.positions[0]!);
      for (let at = 1; at < by.positions.length; at++) key += `.${token(message, by.positions[at]!)}`;
      return key;
    }
    case 'header':
      return headerValue(message, by.name);
  }
}

/** The subject's token at `position`, counted from 1. */
function token({ buffer, subjectStart, headersStart: end }: KeyParts, position: number): string {
  let start = subjectStart;
  for (let skipped = 1; skipped < position && start < end; skipped++) start = find(buffer, DOT, start, end) + 1;
  return start < end ? buffer.toString('latin1', start, find(buffer, DOT, start, end)) : '';
}

/** The first value of the header `name`, without the space around it. Names are case-sensitive. */
function headerValue({ buffer, headersStart, payloadStart: end }: KeyParts, name: string): string {
  if (!cursor.open(buffer, headersStart, end).find(name)) return '';
  cursor.close();
  let { valueStart: from, valueEnd: to } = cursor;
  while (from < to && buffer[from]! <= SPACE) from++;
  while (to > from && buffer[to - 1]! <= SPACE) to--;
  return buffer.toString('latin1', from, to);
}

/** Position of the first `byte` in buffer[start, end); `end` if there is none. */
function find(buffer: Buffer, byte: number, start: number, end: number): number {
  let at = start;
  while (at < end && buffer[at] !== byte) at++;
  return at;
}
