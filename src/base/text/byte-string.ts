/**
 * Converts between text and byte strings, the form in which subjects are held as strings. A subject is a sequence of
 * bytes, not necessarily UTF-8. Where a string is needed, as the key of a map, each byte becomes one UTF-16 unit
 * (latin1), so that even invalid UTF-8 is preserved. Configurations contain ordinary text, which is only converted
 * where it is compared with subjects.
 */

/** Converts text to a byte string: its UTF-8 bytes, one character per byte. */
export function byteString(text: string): string {
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 0x7f) return Buffer.from(text, 'utf8').toString('latin1');
  }
  return text;
}

/** The reverse of `byteString`. */
export function fromByteString(bytes: string): string {
  for (let i = 0; i < bytes.length; i++) {
    if (bytes.charCodeAt(i) > 0x7f) return Buffer.from(bytes, 'latin1').toString('utf8');
  }
  return bytes;
}
