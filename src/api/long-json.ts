/**
 * Owns fields of an answer that are too long to be built as objects and converted in one piece. Their text is written
 * in slices, and put into the answer in place of a short marker.
 */
import type { Sliced } from '../base/slices.ts';

const ITEMS_PER_SLICE = 4096;
/** Half a surrogate pair, which can't occur in a client's text. */
const MARK = '\ud801';

export class LongJson {
  readonly #name: string;
  readonly #pieces: readonly Buffer[];

  /** `name`: differs from those of the answer's other long fields. */
  constructor(name: string, pieces: readonly Buffer[]) {
    this.#name = name;
    this.#pieces = pieces;
  }

  toJSON(): string {
    return MARK + this.#name;
  }

  /** Replaces the marker in the text of an answer, which may already consist of several parts. */
  putInto(parts: readonly (string | Buffer)[]): (string | Buffer)[] {
    return parts.flatMap((part) => {
      if (typeof part !== 'string') return [part];
      const [before = '', after] = part.split(JSON.stringify(this));
      return after === undefined ? [part] : [before, ...this.#pieces, after];
    });
  }
}

/**
 * Writes an array or object from the texts of its items. An item that is undefined counts as work, but is left out.
 * Returns undefined if there are no items.
 */
export function* writeLongJson(
  name: string,
  brackets: '[]' | '{}',
  items: Iterable<string | undefined>,
): Sliced<LongJson | undefined> {
  const pieces: Buffer[] = [];
  let texts: string[] = [];
  const flush = (): void => {
    if (texts.length > 0) pieces.push(Buffer.from((pieces.length === 0 ? brackets.charAt(0) : ',') + texts.join(',')));
    texts = [];
  };
  let count = 0;
  for (const item of items) {
    if (item !== undefined) texts.push(item);
    if (++count % ITEMS_PER_SLICE !== 0) continue;
    flush();
    yield;
  }
  flush();
  return pieces.length === 0 ? undefined : new LongJson(name, [...pieces, Buffer.from(brackets.charAt(1))]);
}
