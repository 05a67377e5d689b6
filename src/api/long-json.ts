/**
 * Writes the fields of an API answer that are too long to be built as objects and converted to JSON in one piece. Their
 * text is written in slices, and put into the answer in place of a short marker.
 */
import type { Sliced } from '../base/concurrency/slices.ts';

const SLICE_ITEMS = 4096;
const SLICE_CHARACTERS = 128 * 1024;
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

/** The size of the text that `writeLongJson` would write. */
export function* measureLongJson(items: Iterable<string>): Sliced<number> {
  let bytes = 0;
  for (const text of joinedSlices(items)) {
    bytes += Buffer.byteLength(text) + 1;
    yield;
  }
  return bytes;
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
  for (const text of joinedSlices(items)) {
    if (text !== '') pieces.push(Buffer.from((pieces.length === 0 ? brackets.charAt(0) : ',') + text));
    yield;
  }
  return pieces.length === 0 ? undefined : new LongJson(name, [...pieces, Buffer.from(brackets.charAt(1))]);
}

/** The items of each slice, with commas between them. */
function* joinedSlices(items: Iterable<string | undefined>): Iterable<string> {
  let texts: string[] = [];
  let count = 0;
  let characters = 0;
  for (const item of items) {
    if (item !== undefined) texts.push(item);
    characters += item?.length ?? 0;
    if (++count < SLICE_ITEMS && characters < SLICE_CHARACTERS) continue;
    yield texts.join(',');
    [texts, count, characters] = [[], 0, 0];
  }
  yield texts.join(',');
}
