/**
 * Decodes text files written by people, such as configurations and credentials, in whatever encoding their editor uses.
 * UTF-8 and UTF-16 are supported, with and without a byte order mark. Other encodings are refused, or their bytes are
 * marked.
 */
import { isUtf8 } from 'node:buffer';

/** The encoding is unknown or not supported. */
export class EncodingError extends Error {
  override readonly name = 'EncodingError';
  /** Line of the error, counted from 1. */
  readonly line: number;

  constructor(line: number, message: string) {
    super(`${message}: save the file as UTF-8`);
    this.line = line;
  }
}

/** A byte that is not UTF-8 becomes this lone surrogate plus the byte, because no valid text contains those. */
const FOREIGN_BYTE = 0xdc00;

/** Finds the bytes that `decodeText` marked as unreadable. */
export const FOREIGN_BYTES = /[\udc80-\udcff]/u;

/**
 * Decodes a text and removes its byte order mark. Single bytes that are not UTF-8 are marked for `foreignByte`, because
 * they do no harm in comments.
 * @throws {EncodingError}
 */
export function decodeText(bytes: Buffer): string {
  const [first = 0, second = 0, third = 0, fourth = 0] = bytes;
  // UTF-32 characters have four bytes, of which two are zero in all usual text, and also in the byte order mark.
  if (bytes.length >= 4 && (first + second === 0 || third + fourth === 0)) {
    throw new EncodingError(1, 'the encoding is UTF-32');
  }
  if (first === 0xff && second === 0xfe) return decodeUtf16(bytes, 'utf-16le');
  if (first === 0xfe && second === 0xff) return decodeUtf16(bytes, 'utf-16be');
  // Files start with an option, a brace, white space or a comment. In UTF-16 one of the two bytes of these characters
  // is zero.
  if (bytes.length >= 2 && (first === 0) !== (second === 0)) {
    return unmarkedUtf16(bytes, second === 0 ? 'utf-16le' : 'utf-16be');
  }
  return isUtf8(bytes) ? new TextDecoder().decode(bytes) : withForeignBytes(bytes);
}

/** The original byte if `char` marks one that is not UTF-8; otherwise undefined. */
export function foreignByte(char: string): number | undefined {
  const byte = char.charCodeAt(0) - FOREIGN_BYTE;
  return char.length === 1 && byte >= 0x80 && byte <= 0xff ? byte : undefined;
}

function decodeUtf16(bytes: Buffer, encoding: 'utf-16le' | 'utf-16be'): string {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const readable = new TextDecoder(encoding).decode(bytes).split('\uFFFD', 1)[0]!;
    throw new EncodingError(readable.split('\n').length, `a character is cut off (${encoding.toUpperCase()})`);
  }
}

function unmarkedUtf16(bytes: Buffer, encoding: 'utf-16le' | 'utf-16be'): string {
  const text = decodeUtf16(bytes, encoding);
  let ascii = 0;
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) < 0x80) ascii++;
  if (ascii * 2 >= text.length && !text.includes('\0')) return text;
  throw new EncodingError(1, `the encoding is unclear, possibly ${encoding.toUpperCase()} without a byte order mark`);
}

function withForeignBytes(bytes: Buffer): string {
  let text = '';
  let at = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0;
  while (at < bytes.length) {
    const byte = bytes[at]!;
    const length = byte < 0x80 ? 1 : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
    const character = bytes.subarray(at, at + length);
    const isCharacter = isUtf8(character);
    text += isCharacter ? character.toString('utf8') : String.fromCharCode(FOREIGN_BYTE + byte);
    at += isCharacter ? length : 1;
  }
  return text;
}
