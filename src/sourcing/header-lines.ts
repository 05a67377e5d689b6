/** Rewrites a message's headers when a mirror or source copies it from another stream. */
import { hasHeaders, isConsumed, withHeader, withoutHeaders } from '../base/headers/header-block.ts';
import type { HeaderCursor } from '../base/headers/header-cursor.ts';

const NO_HEADERS = Buffer.alloc(0);

/** Returns the header block in `buffer[start, end)` as a mirror stores it: a view if nothing changes. */
export function mirroredHeaders(buffer: Buffer, start: number, end: number): Buffer {
  const block = buffer.subarray(start, end);
  const kept = withoutHeaders(block, isConsumed);
  return kept === block || hasHeaders(kept) ? kept : NO_HEADERS;
}

/** Returns the header block as a source stores it. `line`: the header that names the message's origin. */
export function sourcedHeaders(buffer: Buffer, start: number, end: number, line: string): Buffer {
  return withHeader(withoutHeaders(buffer.subarray(start, end), isConsumedOrSource), line, 'latin1');
}

function isConsumedOrSource(header: HeaderCursor): boolean {
  return isConsumed(header) || header.isNamed('Nats-Stream-Source');
}
