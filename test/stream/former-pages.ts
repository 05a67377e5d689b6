/** Writes a stream's checkpoint as versions before store format 4 did, for the test that reads one. */
import type { LogIndex, Pages } from '../../src/raft/index.ts';
import { ERASURE_PAGES } from '../../src/stream/removal/erasures.ts';
import { Block, Slot } from '../../src/stream/store/block.ts';
import { BlockCache } from '../../src/stream/store/block-cache.ts';
import { setBit } from '../../src/stream/store/block-subjects.ts';
import { type FormerPages, ROW_BYTES } from '../../src/stream/former/index-row.ts';
import {
  BLOCK_PAGES,
  FORMER_REMOVAL_PAGES,
  FORMER_ROW_PAGES,
  FORMER_SIDE_PAGES,
  REMOVAL_PAGES,
} from '../../src/stream/store/page-prefixes.ts';
import { pageKey, pageNumber } from '../../src/stream/store/page-tracker.ts';

const ROWS_PER_PAGE = 256;
const WIDEST = 8;

type Column = readonly number[] | undefined;

/** Converts the pages of a checkpoint, which come in key order. */
export async function* inFormerFormat(pages: Pages): Pages {
  const removals = new Map<number, Buffer>();
  for await (const [key, value] of pages) {
    const id = pageNumber(key) as LogIndex;
    if (key[0] === REMOVAL_PAGES) removals.set(id, value);
    else if (key[0] === BLOCK_PAGES) yield* formerPagesOf(id, value, removals.get(id));
    else if (key[0] !== ERASURE_PAGES) yield [key, value];
  }
}

/** The former pages, in any order, for the block with the given pages. */
function* formerPagesOf(
  id: LogIndex,
  page: Buffer,
  removals: Uint8Array | undefined,
): Iterable<readonly [Buffer, Buffer]> {
  const block = Block.restore(id, { cache: new BlockCache(Infinity), readPage: () => page }, page, removals)!;
  const rows: Buffer[] = [];
  for (let slot = block.liveFrom(0); slot < block.slots;) {
    const entry = block.columns.entries[slot]!;
    const messages: Slot[] = [];
    for (const end = block.slotAfterEntry(entry); slot < end; slot = block.liveFrom(slot + 1)) {
      messages.push(block.read(slot, new Slot()));
    }
    const former = encodeFormerRow(messages);
    rows.push(former.row);
    if (former.side !== undefined) yield [pageKey(FORMER_SIDE_PAGES, entry), former.side];
    if (former.removals !== undefined) yield [pageKey(FORMER_REMOVAL_PAGES, entry), former.removals];
  }
  for (let at = 0; at < rows.length; at += ROWS_PER_PAGE) {
    // Any ascending numbers will do for these pages.
    yield [pageKey(FORMER_ROW_PAGES, rows[at]!.readDoubleBE(0)), Buffer.concat(rows.slice(at, at + ROWS_PER_PAGE))];
  }
}

/** Encodes the live messages of one entry, in order. */
function encodeFormerRow(messages: readonly Slot[]): FormerPages {
  const first = messages[0]!;
  const count = messages.at(-1)!.seq - first.seq + 1;
  // A sequence without a live message is a removed one, with the values of the first message.
  const bySeq = new Array<Slot | undefined>(count).fill(undefined);
  const refused: number[] = [];
  for (const message of messages) {
    const ordinal = message.seq - first.seq;
    const missing = message.position - ordinal - refused.length;
    for (let position = message.position - missing; position < message.position; position++) refused.push(position);
    bySeq[ordinal] = message;
  }
  const [subjects, sizes, times, ttls] = (['subject', 'size', 'timeUs', 'ttl'] as const).map((field) =>
    aboveLeast(bySeq.map((message) => (message ?? first)[field])),
  );
  const columns = [subjects!.above, sizes!.above, refused.length > 0 ? refused : undefined, times!.above, ttls!.above];
  const hasSide = columns.some((column) => column !== undefined);
  const row = Buffer.allocUnsafe(ROW_BYTES);
  let at = 0;
  for (const value of [first.entry, first.seq, times!.least]) at = row.writeDoubleBE(value, at);
  for (const value of [count, subjects!.least, sizes!.least, ttls!.least, Number(hasSide)]) {
    at = row.writeUInt32BE(value, at);
  }
  const removals = count > messages.length ? Buffer.alloc((count + 7) >>> 3) : undefined;
  for (const [ordinal, message] of bySeq.entries()) if (message === undefined) setBit(removals!, ordinal);
  return { row, side: hasSide ? Buffer.concat(columns.map(encodeColumn)) : undefined, removals };
}

function aboveLeast(values: readonly number[]): { readonly least: number; readonly above: Column } {
  const least = values.reduce((a, b) => Math.min(a, b));
  return { least, above: values.every((value) => value === least) ? undefined : values.map((value) => value - least) };
}

function encodeColumn(column: Column): Buffer {
  if (column === undefined) return Buffer.of(0);
  const width = column.some((value) => value > 0xffff_ffff) ? WIDEST : 4;
  const encoded = Buffer.allocUnsafe(5 + column.length * width);
  let at = encoded.writeUInt32BE(column.length, encoded.writeUInt8(width));
  for (const value of column)
    at = width === WIDEST ? encoded.writeDoubleBE(value, at) : encoded.writeUInt32BE(value, at);
  return encoded;
}
