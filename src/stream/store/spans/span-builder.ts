/** Builds the pages of a span (span.ts) from the blocks of a stream, in slices. */
import { unpooledCopy, writeVarint } from '../../../base/bytes/byte-writing.ts';
import { SliceMeter, spend, type Sliced } from '../../../base/concurrency/slices.ts';
import type { Block } from '../block.ts';
import { setBit } from '../block-subjects.ts';
import type { BlockTable } from '../block-table.ts';
import { CELL_SET_BYTES, MAX_CELLS, type SpanLayout } from './span.ts';

/** A page ends with the id that reaches this size. A search reads and decodes one page of each span. */
const PAGE_BYTES = 8 * 1024;
/** Room for the entries of one id. */
const MAX_ID_BYTES = 64;
/** With this many cells, a set takes less memory than a list. */
const CELLS_FOR_A_SET = CELL_SET_BYTES / 2;
/** Size of the table by which most repetitions of an id within a block are left out early. */
const RECENT_IDS = 4096;
const DIGIT_BITS = 11;
const DIGIT_MASK = (1 << DIGIT_BITS) - 1;
const PAIRS_PER_STEP = 16_384;
const PAIRS_PER_EFFORT = 8;
const FIRST_PAIRS = 1024;

export interface SeqRange {
  readonly firstSeq: number;
  readonly lastSeq: number;
}

export interface BuiltSpan {
  readonly layout: SpanLayout;
  /** From page 0 on. */
  readonly pages: readonly Buffer[];
}

/**
 * Indexes the messages of `range` that are still live when their block is read. So the result is right for the state at
 * the end of the work and for all later ones, but not for an earlier one. Undefined if there is no such message.
 */
export function* buildSpan(table: BlockTable, range: SeqRange): Sliced<BuiltSpan | undefined> {
  const meter = new SliceMeter();
  const pairs = new Pairs();
  const starts: number[] = [];
  let messages = 0;
  for (let next = range.firstSeq, block = table.from(next); block !== undefined; block = table.from(next)) {
    if (next > range.lastSeq || block.firstSeq > range.lastSeq) break;
    if (starts.length < MAX_CELLS) starts.push(next);
    messages += pairs.addBlock(block, { firstSeq: next, lastSeq: range.lastSeq }, starts.length - 1);
    next = block.lastSeq + 1;
    if (meter.isOver) yield* meter.pause();
  }
  if (messages === 0) return undefined;
  yield* pairs.sort(meter);
  const pages = new SpanPages();
  for (let at = 0; at < pairs.size;) {
    at = pages.addSome(pairs, at);
    if (meter.isOver) yield* meter.pause();
  }
  const layout = { starts, lastSeq: range.lastSeq, messages, firstIds: pages.firstIds };
  return { layout, pages: [Buffer.from(JSON.stringify(layout)), ...pages.finish()] };
}

/** Pairs of a subject id and a cell in which it occurs. */
class Pairs {
  ids = new Uint32Array(FIRST_PAIRS);
  cells = new Uint8Array(FIRST_PAIRS);
  size = 0;
  #highestId = 0;
  /** The position of the latest pair, by the low bits of its id. */
  readonly #recent = new Uint32Array(RECENT_IDS);

  /** Adds the live messages of the block that lie in `range`, and returns their number. */
  addBlock(block: Block, range: SeqRange, cell: number): number {
    const end = block.slotFrom(range.lastSeq + 1);
    const start = block.slotFrom(range.firstSeq);
    if (this.size + block.slots > this.ids.length) this.#grow(2 * (this.size + block.slots));
    const subjects = block.peekSubjects();
    const { ids, cells } = this;
    const first = this.size;
    let live = 0;
    for (let slot = start; slot < end; slot++) {
      if (!block.isLive(slot)) continue;
      live++;
      const id = subjects[slot]!;
      const latest = this.#recent[id % RECENT_IDS]!;
      if (latest >= first && latest < this.size && ids[latest] === id) continue;
      this.#recent[id % RECENT_IDS] = this.size;
      ids[this.size] = id;
      cells[this.size++] = cell;
      if (id > this.#highestId) this.#highestId = id;
    }
    spend(block.slots / PAIRS_PER_EFFORT);
    return live;
  }

  /** Sorts by id, a digit at a time. The cells of an id keep their order. */
  *sort(meter: SliceMeter): Sliced<void> {
    let spare = { ids: new Uint32Array(this.size), cells: new Uint8Array(this.size) };
    for (let shift = 0; 2 ** shift <= this.#highestId; shift += DIGIT_BITS) {
      const places = new Uint32Array(DIGIT_MASK + 2);
      yield* this.#inSteps(meter, (from, to) => {
        for (let at = from, { ids } = this; at < to; at++) places[((ids[at]! >>> shift) & DIGIT_MASK) + 1]!++;
      });
      for (let digit = 1; digit < places.length; digit++) places[digit]! += places[digit - 1]!;
      const sorted = spare;
      yield* this.#inSteps(meter, (from, to) => {
        for (let at = from, { ids, cells } = this; at < to; at++) {
          const place = places[(ids[at]! >>> shift) & DIGIT_MASK]!++;
          sorted.ids[place] = ids[at]!;
          sorted.cells[place] = cells[at]!;
        }
      });
      spare = { ids: this.ids, cells: this.cells };
      ({ ids: this.ids, cells: this.cells } = sorted);
    }
  }

  *#inSteps(meter: SliceMeter, step: (from: number, to: number) => void): Sliced<void> {
    for (let from = 0; from < this.size; from += PAIRS_PER_STEP) {
      const to = Math.min(this.size, from + PAIRS_PER_STEP);
      step(from, to);
      spend((to - from) / PAIRS_PER_EFFORT);
      if (meter.isOver) yield* meter.pause();
    }
  }

  #grow(capacity: number): void {
    const { ids, cells } = this;
    (this.ids = new Uint32Array(capacity)).set(ids);
    (this.cells = new Uint8Array(capacity)).set(cells);
  }
}

/** Encodes sorted pairs. */
class SpanPages {
  readonly firstIds: number[] = [];
  readonly #pages: Buffer[] = [];
  readonly #page = Buffer.allocUnsafeSlow(PAGE_BYTES + MAX_ID_BYTES);
  #length = 0;
  #previousId = 0;

  /** Adds the pairs from position `from` on, for about one step. Returns the position of the next one. */
  addSome({ ids, cells, size }: Pairs, from: number): number {
    let start = from;
    for (let end = start; start < size && start < from + PAIRS_PER_STEP; start = end) {
      while (end < size && ids[end] === ids[start]) end++;
      this.#add(ids[start]!, cells, start, end);
    }
    spend((start - from) / (PAIRS_PER_EFFORT / 2));
    return start;
  }

  finish(): Buffer[] {
    this.#endPage();
    return this.#pages;
  }

  #add(id: number, cells: Uint8Array, start: number, end: number): void {
    const page = this.#page;
    if (this.#length === 0) this.firstIds.push((this.#previousId = id));
    let step = (id - this.#previousId) * 2;
    this.#previousId = id;
    if (end - start >= CELLS_FOR_A_SET) {
      const setStart = writeVarint(page, this.#length, step + 1);
      this.#length = setStart + CELL_SET_BYTES;
      page.fill(0, setStart, this.#length);
      for (let at = start; at < end; at++) setBit(page, setStart * 8 + cells[at]!);
    } else {
      for (let at = start; at < end; at++, step = 0) {
        this.#length = writeVarint(page, this.#length, step);
        page[this.#length++] = cells[at]!;
      }
    }
    if (this.#length >= PAGE_BYTES) this.#endPage();
  }

  #endPage(): void {
    if (this.#length > 0) this.#pages.push(unpooledCopy(this.#page, 0, this.#length));
    this.#length = 0;
  }
}
