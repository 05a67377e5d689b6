/** Derives short stand-ins for longer texts, such as the eight-character names that the protocol uses for servers. */
import { hash } from 'node:crypto';
import { ALPHABET } from './random-token.ts';

const HASH_BYTES = 8;
/** As many as a number holds exactly. */
const NUMBER_BYTES = 6;

/** Hash of a text, as eight letters and digits. */
export function shortHash(text: string): string {
  const digest = hash('sha256', text, 'buffer').subarray(0, HASH_BYTES);
  return Array.from(digest, (byte) => ALPHABET[byte % ALPHABET.length]!).join('');
}

/** Hash of a text, as a whole number of 48 bits. */
export function numericHash(text: string): number {
  return hash('sha256', text, 'buffer').readUIntBE(0, NUMBER_BYTES);
}
