/**
 * Reads one row of a checkpoint that was written before store format 4. That format describes each log entry with
 * messages by a row, and by up to two pages of its own. All numbers are big-endian:
 *
 * - Row: `f64 entry | f64 firstSeq | f64 timeUs | u32 count | u32 subject | u32 size | u32 ttl | u32 hasSide`, for
 *   `count` consecutive sequences. A page has up to 256 rows.
 * - Side page, by entry: `u8 width | u32 length | numbers` for each of subjects, sizes, refused, times and ttls; only
 *   the width 0 for a column that is missing. Its numbers are added to the value in the row. `refused` lists the
 *   positions in the record of messages that have no sequence.
 * - Removals page, by entry: one bit per sequence.
 */
import type { Slot } from '../store/block.ts';
import { hasBit } from '../store/block-subjects.ts';

export const ROW_BYTES = 44;

const [AT_FIRST_SEQ, AT_TIME, AT_COUNT, AT_SUBJECT, AT_SIZE, AT_TTL, AT_HAS_SIDE] = [8, 16, 24, 28, 32, 36, 40];
const SIDE_COLUMNS = 5;
const WIDEST = 8;

export interface FormerPages {
  readonly row: Buffer;
  readonly side: Buffer | undefined;
  readonly removals: Buffer | undefined;
}

type Column = readonly number[] | undefined;

export class FormerRow {
  readonly count: number;
  readonly #row: Buffer;
  readonly #side: readonly Column[];
  readonly #removals: Buffer | undefined;
  /** Number of refused messages before the last one that was read. */
  #refusedBefore = 0;

  private constructor({ row, removals }: FormerPages, side: readonly Column[]) {
    this.count = row.readUInt32BE(AT_COUNT);
    this.#row = row;
    this.#side = side;
    this.#removals = removals;
  }

  /** Undefined if the pages don't fit together. */
  static open(pages: FormerPages): FormerRow | undefined {
    const { row, side, removals } = pages;
    const columns = side === undefined ? [] : decodeSide(side);
    if (columns === undefined || (side === undefined) !== (row.readUInt32BE(AT_HAS_SIDE) === 0)) return undefined;
    const count = row.readUInt32BE(AT_COUNT);
    const [subjects, sizes, , times, ttls] = columns;
    if ([subjects, sizes, times, ttls].some((column) => column !== undefined && column.length !== count))
      return undefined;
    return removals === undefined || removals.length === (count + 7) >>> 3 ? new FormerRow(pages, columns) : undefined;
  }

  /** Reads the message with sequence number `ordinal`, in ascending order. Returns false if it was removed. */
  read(ordinal: number, into: Slot): boolean {
    if (this.#removals !== undefined && hasBit(this.#removals, ordinal)) return false;
    const row = this.#row;
    const [subjects, sizes, refused, times, ttls] = this.#side;
    while ((refused?.[this.#refusedBefore] ?? Infinity) <= ordinal + this.#refusedBefore) this.#refusedBefore++;
    into.entry = row.readDoubleBE(0);
    into.position = ordinal + this.#refusedBefore;
    into.seq = row.readDoubleBE(AT_FIRST_SEQ) + ordinal;
    into.timeUs = row.readDoubleBE(AT_TIME) + (times?.[ordinal] ?? 0);
    into.subject = row.readUInt32BE(AT_SUBJECT) + (subjects?.[ordinal] ?? 0);
    into.size = row.readUInt32BE(AT_SIZE) + (sizes?.[ordinal] ?? 0);
    into.ttl = row.readUInt32BE(AT_TTL) + (ttls?.[ordinal] ?? 0);
    return true;
  }
}

/** Undefined if the page is cut short. */
function decodeSide(page: Buffer): Column[] | undefined {
  const columns: Column[] = [];
  for (let at = 0; columns.length < SIDE_COLUMNS;) {
    const width = page[at++];
    if (width === 0) {
      columns.push(undefined);
      continue;
    }
    if (width === undefined || at + 4 > page.length) return undefined;
    const end = at + 4 + page.readUInt32BE(at) * width;
    if (end > page.length) return undefined;
    const column: number[] = [];
    for (at += 4; at < end; at += width)
      column.push(width === WIDEST ? page.readDoubleBE(at) : page.readUIntBE(at, width));
    columns.push(column);
  }
  return columns;
}
