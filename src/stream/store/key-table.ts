/**
 * A hash table from keys to subject ids, in which any number of ids may share a key. It takes 7 bytes for each id.
 *
 * The ids are divided into ranges of 32,768, each with a table of its own. So links fit into 16 bits, no table is ever
 * resized, and a range without ids gives its memory back. A search looks at one bucket in each range.
 */
const RANGE_BITS = 15;
const IDS_PER_RANGE = 1 << RANGE_BITS;

/** The three numbers of a row. The rows of a bucket form a doubly linked list. */
const NEXT = 0;
/** For the first row of a bucket: `FIRST` and the bucket. */
const PREVIOUS = 1;
/** The high bits of the key. */
const TAG = 2;
const PER_ROW = 3;
const FIRST = 0x8000;
const NONE = 0xffff;
const TAG_SHIFT = 14;

interface Range {
  /** The first row of each bucket. */
  readonly buckets: Uint16Array;
  readonly rows: Uint16Array;
  size: number;
}

export class KeyTable {
  /** The table takes only ids below this number. */
  readonly idLimit: number;
  readonly #rowsPerRange: number;
  readonly #ranges: (Range | undefined)[] = [];
  /** The last range that became empty. One short-lived subject after another would otherwise allocate one each. */
  #spare: Range | undefined;

  /** `ids`: the number of ids so far. A table for few is smaller, and must be replaced when they outgrow it. */
  constructor(ids: number) {
    let rows = 2;
    while (rows <= ids && rows < IDS_PER_RANGE) rows *= 2;
    this.#rowsPerRange = rows;
    this.idLimit = rows < IDS_PER_RANGE ? rows : Infinity;
  }

  get memoryBytes(): number {
    const ranges = [...this.#ranges, this.#spare].filter((range) => range !== undefined);
    return ranges.reduce((sum, { buckets, rows }) => sum + buckets.byteLength + rows.byteLength, 0);
  }

  /** Adds an id that is not in the table. `key` has 30 bits. */
  add(id: number, key: number): void {
    const range = this.#ranges[id >>> RANGE_BITS] ?? this.#claimRange(id >>> RANGE_BITS);
    const { buckets, rows } = range;
    const row = id & (IDS_PER_RANGE - 1);
    const bucket = key & (buckets.length - 1);
    const next = buckets[bucket]!;
    if (next !== NONE) rows[next * PER_ROW + PREVIOUS] = row;
    rows[row * PER_ROW + NEXT] = next;
    rows[row * PER_ROW + PREVIOUS] = FIRST | bucket;
    rows[row * PER_ROW + TAG] = key >>> TAG_SHIFT;
    buckets[bucket] = row;
    range.size++;
  }

  /** Removes an id, if it is in the table. */
  delete(id: number): void {
    const range = this.#ranges[id >>> RANGE_BITS];
    if (range === undefined) return;
    const { buckets, rows } = range;
    const at = (id & (IDS_PER_RANGE - 1)) * PER_ROW;
    const next = rows[at + NEXT]!;
    const previous = rows[at + PREVIOUS]!;
    if (previous === NONE) return;
    if (previous >= FIRST) buckets[previous - FIRST] = next;
    else rows[previous * PER_ROW + NEXT] = next;
    if (next !== NONE) rows[next * PER_ROW + PREVIOUS] = previous;
    rows[at + PREVIOUS] = NONE;
    if (--range.size > 0) return;
    this.#ranges[id >>> RANGE_BITS] = undefined;
    this.#spare = range;
  }

  /** The ids with this key, and rarely one with another. Undefined if there are more than `limit`. */
  find(key: number, limit: number): number[] | undefined {
    const ids: number[] = [];
    const tag = key >>> TAG_SHIFT;
    for (let number = 0; number < this.#ranges.length; number++) {
      const range = this.#ranges[number];
      if (range === undefined) continue;
      const { buckets, rows } = range;
      for (let row = buckets[key & (buckets.length - 1)]!; row !== NONE; row = rows[row * PER_ROW + NEXT]!) {
        if (rows[row * PER_ROW + TAG] === tag && ids.push(number * IDS_PER_RANGE + row) > limit) return undefined;
      }
    }
    return ids;
  }

  #claimRange(number: number): Range {
    while (this.#ranges.length < number) this.#ranges.push(undefined);
    const spare = this.#spare;
    this.#spare = undefined;
    return (this.#ranges[number] = spare ?? {
      buckets: new Uint16Array(this.#rowsPerRange / 2).fill(NONE),
      rows: new Uint16Array(this.#rowsPerRange * PER_ROW).fill(NONE),
      size: 0,
    });
  }
}
