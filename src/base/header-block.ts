/** Owns changes to a header block before it is sent: `NATS/1.0`, one line per header, and a blank line. */
import { startsWith } from './bytes/starts-with.ts';

const LF = 0x0a;
const FORM_FEED = 0x0c;
const COMMA = 0x2c;
const DASH = 0x2d;
const CAPITAL_N = 0x4e;
const LINE_END = Buffer.from('\r\n');
/**
 * This header may contain form feeds, which separate several filters or destinations of the message's source. Servers
 * need them, but client libraries refuse messages with control characters in headers. For clients they are replaced by
 * commas.
 */
const SOURCE = Buffer.from('Nats-Stream-Source:');

/**
 * Headers that this server adds to messages. All names start with `Nats-`. The original message may already contain
 * some of them.
 */
export class AddedHeaders {
  readonly #names: readonly Buffer[];

  constructor(names: readonly string[]) {
    this.#names = names.map((name) => Buffer.from(`${name}:`));
  }

  /** True if the block in buffer[start, end) must be changed before the server's headers can be added to it. */
  mustChange(buffer: Buffer, start: number, end: number): boolean {
    for (let at = start; at < end; at++) {
      const byte = buffer[at]!;
      if (byte === FORM_FEED) return true;
      if (byte !== LF || buffer[at + 1] !== CAPITAL_N || buffer[at + 5] !== DASH) continue;
      if (this.#isAdded(buffer, at + 1, end)) return true;
    }
    return false;
  }

  /**
   * Returns a copy of the block without the headers that will be added, and with a source header that clients can read.
   */
  changed(buffer: Buffer, start: number, end: number): Buffer {
    const kept: Buffer[] = [];
    for (let line = start; line < end;) {
      const found = buffer.indexOf(LF, line);
      const next = found < 0 || found >= end ? end : found + 1;
      if (!this.#isAdded(buffer, line, next)) kept.push(buffer.subarray(line, next));
      line = next;
    }
    return withReadableSource(Buffer.concat(kept));
  }

  #isAdded(buffer: Buffer, start: number, end: number): boolean {
    return this.#names.some((name) => startsWith(buffer, start, end, name));
  }
}

/**
 * Returns the block with a source header that clients can read: the same buffer if nothing changes, otherwise a copy of
 * the same length.
 */
export function withReadableSource(block: Buffer): Buffer {
  if (!block.includes(FORM_FEED)) return block;
  const at = block.indexOf(SOURCE);
  if (at < LINE_END.length || block[at - 1] !== LF) return block;
  const copy = Buffer.from(block);
  const end = copy.indexOf(LINE_END, at);
  for (let each = at; each < end; each++) if (copy[each] === FORM_FEED) copy[each] = COMMA;
  return copy;
}
