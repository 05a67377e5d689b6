/** Decodes the text files that people write, such as configurations and credentials. */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * The "decode" of the WHATWG Encoding Standard: a byte order mark chooses between UTF-8 and UTF-16 and is removed, and a
 * text without one is UTF-8. Invalid bytes become U+FFFD, so a caller must check the parts that it uses.
 */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}

/** Matches the traces of another encoding: U+FFFD, or the zero bytes of UTF-32 and of UTF-16 without a mark. */
export const UNREADABLE = /[\0\uFFFD]/;
export const UNREADABLE_PROBLEM = 'unreadable character: save the text as UTF-8';
