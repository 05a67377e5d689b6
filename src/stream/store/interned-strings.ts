/**
 * Stores each distinct byte string once, and identifies it by a small number. Streams use it for subjects and message
 * ids. The owner may keep some numbers with each string.
 *
 * Ids never change, because other structures hold them. A new string gets an id in the lowest chunk with room, and a
 * chunk without strings is dropped. So after a peak, memory shrinks as the strings of the peak go.
 */
import { NONE, SlotTable } from './slot-table.ts';
import {
  HASH,
  IDS_PER_CHUNK,
  LENGTH,
  OWN_WORDS,
  CHUNK_BITS,
  START,
  StringChunk,
  type Columns,
} from './string-chunk.ts';

const ROW_MASK = IDS_PER_CHUNK - 1;
/** The first chunk starts with 8 rows, because most streams have few subjects. */
const FIRST_ROW_BITS = 3;
const NO_COLUMNS: Columns = { words: 0, floats: 0 };
const NO_BYTES = Buffer.alloc(0);

/** FNV-1a with a final mix, so that the low bits depend on all bytes. */
function hashBytes(buffer: Buffer, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ buffer[i]!, 0x01000193);
  hash ^= hash >>> 15;
  return Math.imul(hash, 0x2c1b3c6d) >>> 0;
}

function equalBytes(a: Buffer, aStart: number, b: Buffer, bStart: number, length: number): boolean {
  for (let i = 0; i < length; i++) if (a[aStart + i] !== b[bStart + i]) return false;
  return true;
}

export class InternedStrings {
  readonly #columns: Columns;
  readonly #table = new SlotTable(this);
  /** The last chunk always exists. */
  readonly #chunks: (StringChunk | undefined)[];
  /** All chunks before this one are full. */
  #firstOpen = 0;

  constructor(columns = NO_COLUMNS) {
    this.#columns = columns;
    this.#chunks = [new StringChunk(columns, FIRST_ROW_BITS)];
  }

  /** Number of strings. */
  get size(): number {
    return this.#table.size;
  }

  /** All ids in use are below this number. */
  get idLimit(): number {
    const last = this.#chunks.length - 1;
    return last * IDS_PER_CHUNK + this.#chunks[last]!.rowLimit;
  }

  get memoryBytes(): number {
    return this.#chunks.reduce((bytes, chunk) => bytes + (chunk?.memoryBytes ?? 0), this.#table.memoryBytes);
  }

  /** The lowest id in use at or above `from`; -1 if there is none. Empty strings are passed over. */
  nextId(from: number): number {
    for (let number = from >>> CHUNK_BITS, row = from & ROW_MASK; number < this.#chunks.length; number++, row = 0) {
      const chunk = this.#chunks[number];
      if (chunk === undefined) continue;
      for (; row < chunk.rowLimit; row++) if (chunk.word(LENGTH, row) > 0) return (number << CHUNK_BITS) | row;
    }
    return -1;
  }

  /** Id of the string buffer[start, end); -1 if it is not stored. */
  find(buffer: Buffer, start: number, end: number): number {
    return this.#probe(hashBytes(buffer, start, end), buffer, start, end - start);
  }

  /** Returns the id of buffer[start, end). A new string is copied. */
  intern(buffer: Buffer, start: number, end: number): number {
    const hash = hashBytes(buffer, start, end);
    const known = this.#probe(hash, buffer, start, end - start);
    if (known >= 0) return known;
    while (this.#chunks[this.#firstOpen]?.size === IDS_PER_CHUNK) this.#firstOpen++;
    const id = this.#firstOpen * IDS_PER_CHUNK + this.#claimChunk(this.#firstOpen).add(hash, buffer, start, end);
    this.#table.insert(id, hash);
    return id;
  }

  /**
   * Stores buffer[start, end) with the given id, which must be higher than all ids so far. Returns false if the id or
   * the string is not new.
   */
  restore(id: number, buffer: Buffer, start: number, end: number): boolean {
    const hash = hashBytes(buffer, start, end);
    if (id < this.idLimit || this.#probe(hash, buffer, start, end - start) >= 0) return false;
    this.#claimChunk(id >>> CHUNK_BITS).addAt(id & ROW_MASK, hash, buffer, start, end);
    this.#table.insert(id, hash);
    return true;
  }

  /** Removes a string. Its id may be used for another one, which finds the numbers of this one or zeros. */
  release(id: number): void {
    const number = id >>> CHUNK_BITS;
    const chunk = this.#chunks[number]!;
    this.#table.remove(id, this.hashOf(id));
    chunk.remove(id & ROW_MASK);
    if (number < this.#firstOpen) this.#firstOpen = number;
    if (chunk.size > 0 || number === 0) return;
    this.#chunks[number] = undefined;
    while (this.#chunks.at(-1) === undefined) this.#chunks.pop();
  }

  hashOf(id: number): number {
    return this.#chunks[id >>> CHUNK_BITS]!.word(HASH, id & ROW_MASK);
  }

  /**
   * The bytes of string `id` are in segment(id)[startOf(id), startOf(id) + lengthOf(id)). Ask for all three together:
   * they change when strings are added or removed. An unused id has the length 0.
   */
  segment(id: number): Buffer {
    return this.#chunks[id >>> CHUNK_BITS]?.bytes ?? NO_BYTES;
  }

  startOf(id: number): number {
    return this.#word(id, START);
  }

  lengthOf(id: number): number {
    return this.#word(id, LENGTH);
  }

  /** `id` must be in use. */
  matches(id: number, filter: { matches(buffer: Buffer, start: number, end: number): boolean }): boolean {
    const chunk = this.#chunks[id >>> CHUNK_BITS]!;
    const start = chunk.word(START, id & ROW_MASK);
    return filter.matches(chunk.bytes, start, start + chunk.word(LENGTH, id & ROW_MASK));
  }

  toString(id: number): string {
    const start = this.startOf(id);
    return this.segment(id).toString('utf8', start, start + this.lengthOf(id));
  }

  /** One of the owner's integers. */
  word(id: number, column: number): number {
    return this.#word(id, OWN_WORDS + column);
  }

  setWord(id: number, column: number, value: number): void {
    this.#chunks[id >>> CHUNK_BITS]!.setWord(OWN_WORDS + column, id & ROW_MASK, value);
  }

  /** One of the owner's doubles. `id` must be in use. */
  float(id: number, column: number): number {
    const chunk = this.#chunks[id >>> CHUNK_BITS]!;
    return chunk.floats[(column << chunk.rowBits) + (id & ROW_MASK)]!;
  }

  setFloat(id: number, column: number, value: number): void {
    const chunk = this.#chunks[id >>> CHUNK_BITS]!;
    chunk.floats[(column << chunk.rowBits) + (id & ROW_MASK)] = value;
  }

  /** 0 for an id that has no row. */
  #word(id: number, column: number): number {
    const chunk = this.#chunks[id >>> CHUNK_BITS];
    const row = id & ROW_MASK;
    return chunk === undefined || row >= chunk.rowLimit ? 0 : chunk.word(column, row);
  }

  #probe(hash: number, buffer: Buffer, start: number, length: number): number {
    const slots = this.#table.shardOf(hash);
    const mask = slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const id = slots[slot]!;
      if (id === NONE) return -1;
      const chunk = this.#chunks[id >>> CHUNK_BITS]!;
      const row = id & ROW_MASK;
      if (chunk.word(HASH, row) !== hash || chunk.word(LENGTH, row) !== length) continue;
      if (equalBytes(chunk.bytes, chunk.word(START, row), buffer, start, length)) return id;
    }
  }

  #claimChunk(number: number): StringChunk {
    while (this.#chunks.length < number) this.#chunks.push(undefined);
    return (this.#chunks[number] ??= new StringChunk(this.#columns, CHUNK_BITS));
  }
}
