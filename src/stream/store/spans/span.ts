/**
 * A span: the index from subjects to blocks for up to 256 consecutive blocks. It stays on disk, and a search reads one of
 * its pages instead of the blocks. Its *cells* are the ranges of sequences that those blocks had when it was built. A span
 * never changes, so it may name a cell whose messages are gone, but it leaves out none.
 *
 * Page 0 has the `SpanLayout` as JSON. The others list ascending ids, each with one cell or a set of cells:
 *
 *     varint (id - previous id) * 2 | u8 cell        repeated for each cell of the id
 *     varint (id - previous id) * 2 + 1 | 32 bytes    a bit for each cell
 */
import { ByteReader } from '../../../base/bytes/byte-cursors.ts';
import { lowerBound } from '../../../base/collections/lower-bound.ts';
import { hasBit, setBit } from '../block-subjects.ts';

export const MAX_CELLS = 256;
export const CELL_SET_BYTES = MAX_CELLS / 8;

export interface SpanLayout {
  /** The first sequence of each cell. */
  readonly starts: readonly number[];
  readonly lastSeq: number;
  /** Number of live messages when the span was built. */
  readonly messages: number;
  /** The lowest id on each page, from page 1 on. It also counts as the previous id of that page's first entry. */
  readonly firstIds: readonly number[];
}

export class Span {
  /** Unique among the spans of a replica. */
  readonly number: number;
  readonly layout: SpanLayout;
  /** All pages, until a checkpoint has them. */
  unstored: readonly Buffer[] | undefined;
  /** True once a page could not be read. */
  isDamaged = false;
  /** The cells of the id that was last asked for alone. A subject's reader asks again for each message, and ahead. */
  latest: { readonly id: number; readonly cells: Uint8Array } | undefined;

  constructor(number: number, layout: SpanLayout, unstored?: readonly Buffer[]) {
    this.number = number;
    this.layout = layout;
    this.unstored = unstored;
  }

  get firstSeq(): number {
    return this.layout.starts[0]!;
  }

  get lastSeq(): number {
    return this.layout.lastSeq;
  }

  get pageCount(): number {
    return 1 + this.layout.firstIds.length;
  }

  get residentBytes(): number {
    const { starts, firstIds } = this.layout;
    const numberBytes = (starts.length + firstIds.length) * Float64Array.BYTES_PER_ELEMENT;
    return (this.unstored ?? []).reduce((sum, page) => sum + page.length, numberBytes);
  }

  /** The page on which the id would be; 0 if there is none. */
  pageOf(id: number): number {
    const { firstIds } = this.layout;
    return lowerBound(firstIds.length, (at) => firstIds[at]! <= id);
  }

  /** Adds to `cells` those that `page`, with the given content, names for the ascending `ids`. */
  addCells(page: number, content: Buffer, ids: readonly number[], cells: Uint8Array): void {
    const reader = new ByteReader(content);
    let id = this.layout.firstIds[page - 1]!;
    for (let wanted = 0; reader.at < content.length;) {
      const step = reader.varint();
      const isSet = step % 2 === 1;
      id += Math.floor(step / 2);
      while (ids[wanted]! < id) if (++wanted === ids.length) return;
      if (ids[wanted] === id) {
        if (isSet) for (let at = 0; at < CELL_SET_BYTES; at++) cells[at]! |= content[reader.at + at]!;
        else setBit(cells, content[reader.at]!);
      }
      reader.at += isSet ? CELL_SET_BYTES : 1;
    }
  }

  /** True if one of `cells` overlaps the sequences [firstSeq, lastSeq]. */
  overlaps(cells: Uint8Array, firstSeq: number, lastSeq: number): boolean {
    const { starts } = this.layout;
    let cell = Math.max(0, lowerBound(starts.length, (at) => starts[at]! <= firstSeq) - 1);
    for (; cell < starts.length && starts[cell]! <= lastSeq; cell++) if (hasBit(cells, cell)) return true;
    return false;
  }
}
