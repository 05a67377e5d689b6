/** Prepares a stored message's headers before the server adds its own and sends it to a client. */
import { withoutHeaders } from './header-block.ts';
import { HeaderCursor } from './header-cursor.ts';

const FORM_FEED = 0x0c;
const COMMA = 0x2c;
/**
 * This header may contain form feeds, which separate several filters or destinations of the message's source. Servers
 * need them, but client libraries refuse messages with control characters in headers. For clients they are replaced by
 * commas.
 */
const SOURCE = 'Nats-Stream-Source';

/** Headers that this server adds to messages. The original message may already contain some of them. */
export class AddedHeaders {
  readonly #names: readonly string[];
  readonly #isDropped: ((header: HeaderCursor) => boolean) | undefined;
  readonly #cursor = new HeaderCursor();

  /** `isDropped` selects further headers to remove, which are not added again. */
  constructor(names: readonly string[], isDropped?: (header: HeaderCursor) => boolean) {
    this.#names = names;
    this.#isDropped = isDropped;
  }

  /** True if the block in buffer[start, end) must be changed before the server's headers can be added to it. */
  mustChange(buffer: Buffer, start: number, end: number): boolean {
    const header = this.#cursor.open(buffer, start, end);
    while (header.next()) {
      if (!this.#isRemoved(header) && !(header.isNamed(SOURCE) && hasFormFeed(buffer, header))) continue;
      header.close();
      return true;
    }
    return false;
  }

  /** Returns the block without the headers that will be added, and with a source header that clients can read. */
  changed(buffer: Buffer, start: number, end: number): Buffer {
    return withReadableSource(withoutHeaders(buffer.subarray(start, end), (header) => this.#isRemoved(header)));
  }

  #isRemoved(header: HeaderCursor): boolean {
    for (const name of this.#names) if (header.isNamed(name)) return true;
    return this.#isDropped?.(header) === true;
  }
}

/**
 * Returns the block with a source header that clients can read: the same buffer if nothing changes, otherwise a copy of
 * the same length.
 */
export function withReadableSource(block: Buffer): Buffer {
  if (!block.includes(FORM_FEED)) return block;
  const source = new HeaderCursor().open(block);
  if (!source.find(SOURCE)) return block;
  const copy = Buffer.from(block);
  for (let at = source.valueStart; at < source.valueEnd; at++) if (copy[at] === FORM_FEED) copy[at] = COMMA;
  return copy;
}

function hasFormFeed(buffer: Buffer, { valueStart, valueEnd }: HeaderCursor): boolean {
  for (let at = valueStart; at < valueEnd; at++) if (buffer[at] === FORM_FEED) return true;
  return false;
}
