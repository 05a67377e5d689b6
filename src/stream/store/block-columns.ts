/**
 * The data that a block keeps about each of its messages, as columns with one slot per message, and the checkpoint page
 * that stores them. Columns are decoded from the page one by one, when they are first needed.
 *
 * The page, big-endian: `u32 slots | f64 firstSeq | f64 lastSeq | f64 earliestUs | f64 latestUs | f64 dueUs | f64
 * bytes`, then `u32 end` of each column, then the columns (number-runs.ts).
 */
import { MAX_BYTES_PER_NUMBER, readRuns, writeRuns, type Numbers } from './number-runs.ts';

/** The facts of a block that stay in memory. */
export interface BlockHeader {
  readonly slots: number;
  readonly firstSeq: number;
  readonly lastSeq: number;
  /** Times of the oldest and the newest message. */
  readonly earliestUs: number;
  readonly latestUs: number;
  /** No message expires by its own time to live before this time. */
  readonly dueUs: number;
  /** Size of all messages, removed ones included. */
  readonly bytes: number;
}

const HEADER_FIELDS = ['firstSeq', 'lastSeq', 'earliestUs', 'latestUs', 'dueUs', 'bytes'] as const;
const [SEQS, SUBJECTS, SIZES, TIMES, TTLS, ENTRIES, POSITIONS] = [0, 1, 2, 3, 4, 5, 6];
const COLUMNS = 7;
const AT_ENDS = 4 + HEADER_FIELDS.length * 8;
const AT_COLUMNS = AT_ENDS + COLUMNS * 4;
/** Memory of the objects that describe a column. */
const COLUMN_OVERHEAD_BYTES = 200;

/** Pages are encoded here and then copied, because their length is only known afterwards. */
const scratch = Buffer.allocUnsafeSlow(256 * 1024);
let peeked = new Uint32Array(0);

/**
 * Returns the same whole number, as a small integer of V8 where possible. Code that is not optimised yet reads a float as
 * a boxed number, which makes slow array indexes and changes the layout of every object that it is stored in.
 */
export function asInteger(value: number): number {
  return Math.trunc(value);
}

/** Undefined if the page is cut short. */
export function readBlockHeader(page: Buffer): BlockHeader | undefined {
  if (page.length < AT_COLUMNS || page.readUInt32BE(AT_COLUMNS - 4) !== page.length) return undefined;
  const field = (number: number): number => page.readDoubleBE(4 + number * 8);
  return {
    slots: page.readUInt32BE(0),
    firstSeq: asInteger(field(0)),
    lastSeq: asInteger(field(1)),
    earliestUs: field(2),
    latestUs: field(3),
    dueUs: field(4),
    bytes: field(5),
  };
}

/** Decodes the subjects of a page into an array that the next call overwrites. It may be longer than the column. */
export function peekSubjects(page: Buffer): Uint32Array {
  const slots = page.readUInt32BE(0);
  if (peeked.length < slots) peeked = new Uint32Array(slots);
  readRuns(page, startOfColumn(page, SUBJECTS), peeked, slots);
  return peeked;
}

function startOfColumn(page: Buffer, column: number): number {
  return column === 0 ? AT_COLUMNS : page.readUInt32BE(AT_ENDS + (column - 1) * 4);
}

export class BlockColumns {
  readonly #page: Buffer | undefined;
  readonly #capacity: number;
  readonly #grew: ((bytes: number) => void) | undefined;
  #seqs: Float64Array | undefined;
  #subjects: Uint32Array | undefined;
  #sizes: Uint32Array | undefined;
  #times: Float64Array | undefined;
  #ttls: Uint32Array | undefined;
  #entries: Float64Array | undefined;
  #positions: Uint32Array | undefined;

  /** `content`: a page, or the number of empty slots. `grew` is called with the bytes of each column. */
  constructor(content: Buffer | number, grew?: (bytes: number) => void) {
    this.#page = typeof content === 'number' ? undefined : content;
    this.#capacity = typeof content === 'number' ? content : content.readUInt32BE(0);
    this.#grew = grew;
  }

  /** Ascending. Sequences without a message have no slot. */
  get seqs(): Float64Array {
    return (this.#seqs ??= this.#filled(SEQS, new Float64Array(this.#capacity)));
  }

  /** Ids in the stream's `SubjectIndex`. */
  get subjects(): Uint32Array {
    return (this.#subjects ??= this.#filled(SUBJECTS, new Uint32Array(this.#capacity)));
  }

  /** Sizes as the stream counts them. */
  get sizes(): Uint32Array {
    return (this.#sizes ??= this.#filled(SIZES, new Uint32Array(this.#capacity)));
  }

  get times(): Float64Array {
    return (this.#times ??= this.#filled(TIMES, new Float64Array(this.#capacity)));
  }

  /** Times to live (message-ttl.ts). */
  get ttls(): Uint32Array {
    return (this.#ttls ??= this.#filled(TTLS, new Uint32Array(this.#capacity)));
  }

  /** Index of the log entry whose record contains the message. Never decreases. */
  get entries(): Float64Array {
    return (this.#entries ??= this.#filled(ENTRIES, new Float64Array(this.#capacity)));
  }

  /** Number of messages before this one in its record, refused ones included. */
  get positions(): Uint32Array {
    return (this.#positions ??= this.#filled(POSITIONS, new Uint32Array(this.#capacity)));
  }

  /** Copies the first `slots` slots of `other`. */
  copy(other: BlockColumns, slots: number): void {
    const own = this.#all();
    for (const [column, values] of other.#all().entries()) own[column]!.set(values.subarray(0, slots));
  }

  encode(header: BlockHeader): Buffer {
    const maxBytes = AT_COLUMNS + header.slots * COLUMNS * MAX_BYTES_PER_NUMBER;
    const target = maxBytes <= scratch.length ? scratch : Buffer.allocUnsafeSlow(maxBytes);
    // First, because a new column may evict another block, whose encoding uses `scratch`.
    const columns = this.#all();
    target.writeUInt32BE(header.slots, 0);
    for (const [number, field] of HEADER_FIELDS.entries()) target.writeDoubleBE(header[field], 4 + number * 8);
    let end = AT_COLUMNS;
    for (const [column, values] of columns.entries()) {
      end = writeRuns(target, end, values, header.slots);
      target.writeUInt32BE(end, AT_ENDS + column * 4);
    }
    const page = Buffer.allocUnsafeSlow(end);
    target.copy(page, 0, 0, end);
    return page;
  }

  #all(): Numbers[] {
    return [this.seqs, this.subjects, this.sizes, this.times, this.ttls, this.entries, this.positions];
  }

  #filled<T extends Numbers>(column: number, values: T): T {
    const page = this.#page;
    if (page !== undefined) readRuns(page, startOfColumn(page, column), values, values.length);
    this.#grew?.(values.byteLength + COLUMN_OVERHEAD_BYTES);
    return values;
  }
}
