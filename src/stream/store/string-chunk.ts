/**
 * A chunk of interned strings with up to 1,024 consecutive ids: their bytes, and columns of numbers with a row for
 * each. A chunk is the unit in which memory is taken, compacted and given back, so none of these steps takes long.
 */
import { copyBytes } from '../../base/bytes/byte-writing.ts';

export const CHUNK_BITS = 10;
export const IDS_PER_CHUNK = 1 << CHUNK_BITS;

/** Columns of `words`. The owner's own columns follow. A free row has no bytes, and the next free row as HASH. */
export const HASH = 0;
export const START = 1;
export const LENGTH = 2;
export const OWN_WORDS = 3;

const NO_ROW = IDS_PER_CHUNK;
/** Maximum bytes that are set aside for strings that don't exist yet. */
const MAX_BYTES_AHEAD = 64 * 1024;
/** Bytes of removed strings that are always tolerated. */
const MIN_DEAD_BYTES = 4096;
const NO_BYTES = Buffer.alloc(0);

/** How many numbers the owner keeps for each string: unsigned integers of 32 bits, and doubles. */
export interface Columns {
  readonly words: number;
  readonly floats: number;
}

export class StringChunk {
  /** There is room for `1 << rowBits` rows. A value is at `(column << rowBits) + row`. */
  rowBits: number;
  words: Uint32Array;
  floats: Float64Array;
  bytes: Buffer = NO_BYTES;
  /** Number of strings. */
  size = 0;
  /** Rows from this one on were never used. */
  rowLimit = 0;
  #firstFree = NO_ROW;
  #fill = 0;
  #liveBytes = 0;

  constructor(columns: Columns, rowBits: number) {
    this.rowBits = rowBits;
    this.words = new Uint32Array((OWN_WORDS + columns.words) << rowBits);
    this.floats = new Float64Array(columns.floats << rowBits);
  }

  get memoryBytes(): number {
    return this.words.byteLength + this.floats.byteLength + this.bytes.length;
  }

  word(column: number, row: number): number {
    return this.words[(column << this.rowBits) + row]!;
  }

  setWord(column: number, row: number, value: number): void {
    this.words[(column << this.rowBits) + row] = value;
  }

  /** Stores buffer[start, end) and returns its row. The chunk must not be full. */
  add(hash: number, buffer: Buffer, start: number, end: number): number {
    const row = this.#firstFree === NO_ROW ? this.#newRow() : this.#firstFree;
    if (row === this.#firstFree) this.#firstFree = this.word(HASH, row);
    this.#put(row, hash, buffer, start, end);
    return row;
  }

  /** Stores buffer[start, end) in a row at or above `rowLimit`. */
  addAt(row: number, hash: number, buffer: Buffer, start: number, end: number): void {
    while (this.rowLimit < row) this.#free(this.#newRow());
    this.#put(this.#newRow(), hash, buffer, start, end);
  }

  remove(row: number): void {
    this.#liveBytes -= this.word(LENGTH, row);
    this.size--;
    this.#free(row);
    if (this.#fill - this.#liveBytes > Math.max(MIN_DEAD_BYTES, 2 * this.#liveBytes)) this.#repack(0);
  }

  #free(row: number): void {
    this.setWord(HASH, row, this.#firstFree);
    this.setWord(START, row, 0);
    this.setWord(LENGTH, row, 0);
    this.#firstFree = row;
  }

  #newRow(): number {
    if (this.rowLimit === 1 << this.rowBits) {
      this.words = widened(this.words, new Uint32Array(this.words.length * 2), this.rowLimit);
      this.floats = widened(this.floats, new Float64Array(this.floats.length * 2), this.rowLimit);
      this.rowBits++;
    }
    return this.rowLimit++;
  }

  #put(row: number, hash: number, buffer: Buffer, start: number, end: number): void {
    const length = end - start;
    if (this.#fill + length > this.bytes.length) {
      const freeRows = (1 << this.rowBits) - this.size;
      this.#repack(length + Math.min(length * freeRows, MAX_BYTES_AHEAD));
    }
    this.setWord(HASH, row, hash);
    this.setWord(START, row, this.#fill);
    this.setWord(LENGTH, row, length);
    this.#fill = copyBytes(this.bytes, this.#fill, buffer, start, end);
    this.#liveBytes += length;
    this.size++;
  }

  /**
   * Copies the strings into a new buffer with at least `availableBytes` to spare. That reserve grows with the strings,
   * so that copying costs a constant amount for each byte added.
   */
  #repack(availableBytes: number): void {
    const bytes = Buffer.allocUnsafeSlow(this.#liveBytes + Math.max(availableBytes, this.#liveBytes >>> 2));
    let fill = 0;
    for (let row = 0; row < this.rowLimit; row++) {
      const start = this.word(START, row);
      this.setWord(START, row, fill);
      fill = copyBytes(bytes, fill, this.bytes, start, start + this.word(LENGTH, row));
    }
    this.bytes = bytes;
    this.#fill = fill;
  }
}

/** Copies columns of `rows` rows into columns of twice that many. */
function widened<T extends Uint32Array | Float64Array>(narrow: T, wide: T, rows: number): T {
  for (let at = 0; at < narrow.length; at += rows) wide.set(narrow.subarray(at, at + rows), at * 2);
  return wide;
}
