/** Reads all the text that a Node.js stream has buffered. */
import type { Readable } from 'node:stream';

/** Without a size, `read` returns only the first chunk. */
export function bufferedText(stream: Readable): string {
  return String(stream.read(stream.readableLength) ?? '');
}
