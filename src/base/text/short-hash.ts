/** Derives the eight-character names that the protocol uses for longer texts, such as server names. */
import { createHash } from 'node:crypto';
import { ALPHABET } from './random-token.ts';

const HASH_BYTES = 8;

/** Hash of a text, as eight letters and digits. */
export function shortHash(text: string): string {
  const digest = createHash('sha256').update(text).digest().subarray(0, HASH_BYTES);
  return Array.from(digest, (byte) => ALPHABET[byte % ALPHABET.length]!).join('');
}
