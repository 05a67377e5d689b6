/**
 * Keeps the spans of a stream, which cover all its blocks but the newest ones. A covered block needs no summary in memory,
 * and a start need not decode it. Spans are local pages of the checkpoint, and never change the result of a search.
 */
import { lowerBound } from '../../../base/collections/lower-bound.ts';
import { spend, type Sliced } from '../../../base/concurrency/slices.ts';
import type { Block, BlockHome } from '../block.ts';
import type { BlockTable } from '../block-table.ts';
import { SPAN_PAGES } from '../page-prefixes.ts';
import { PageTracker } from '../page-tracker.ts';
import { CELL_SET_BYTES, Span, type SpanLayout } from './span.ts';
import { buildSpan, type SeqRange } from './span-builder.ts';

/** The numbers of a span's pages begin at this multiple of its own number. */
const PAGE_NUMBERS = 4096;
/** A span of unusually large blocks ends at this multiple of the usual number of messages, which bounds its build. */
const MAX_OVERSIZE = 2;
/** A span is built again when no more than this share of its messages is left. */
const THIN_SHARE = 1 / 4;
/** No further span is built while this many wait in memory for a checkpoint. */
const MAX_UNSTORED = 8;
const PAGE_EFFORT = 1024;

export class SpanIndex {
  readonly pages: PageTracker;
  readonly #table: BlockTable;
  readonly #home: BlockHome;
  /** Ascending. No live message lies between two of them. */
  #spans: Span[] = [];
  #nextNumber = 0;
  #clears = 0;
  /** The spans that the current checkpoint writes. */
  #frozen: readonly Span[] = [];
  /** True if spans may be worth dropping or building again. */
  #needsReview = false;

  constructor(table: BlockTable, home: BlockHome) {
    this.#table = table;
    this.#home = home;
    this.pages = new PageTracker(SPAN_PAGES, (page) => {
      const number = Math.floor(page / PAGE_NUMBERS);
      return this.#spans.find((span) => span.number === number)?.unstored?.[page % PAGE_NUMBERS];
    });
  }

  /** The spans cover every live message up to this sequence. */
  get through(): number {
    return this.#spans.at(-1)?.lastSeq ?? 0;
  }

  get residentBytes(): number {
    return this.#spans.reduce((sum, span) => sum + span.residentBytes, 0);
  }

  /** The first span that ends at or after `seq`. */
  from(seq: number): Span | undefined {
    const spans = this.#spans;
    return spans[lowerBound(spans.length, (at) => spans[at]!.lastSeq < seq)];
  }

  /** A bit for each cell of the span that may have a message of the ascending `ids`. */
  cellsOf(span: Span, ids: readonly number[]): Uint8Array {
    if (ids.length === 1 && span.latest?.id === ids[0]) return span.latest!.cells;
    const cells = new Uint8Array(CELL_SET_BYTES);
    for (let from = 0, to = 0; from < ids.length; from = to) {
      const page = span.pageOf(ids[from]!);
      while (to < ids.length && span.pageOf(ids[to]!) === page) to++;
      if (page === 0) continue;
      const content = span.unstored?.[page] ?? this.#home.readPage(SPAN_PAGES, span.number * PAGE_NUMBERS + page);
      if (content === undefined) {
        span.isDamaged = this.#needsReview = true;
        return cells.fill(0xff);
      }
      span.addCells(page, content, ids.slice(from, to), cells);
      spend(PAGE_EFFORT);
    }
    if (ids.length === 1) span.latest = { id: ids[0]!, cells };
    return cells;
  }

  // --- Building ---

  /** True if `work` may have something to do. */
  get hasWork(): boolean {
    return (this.#needsReview || this.#newRange() !== undefined) && !this.awaitsCheckpoint;
  }

  get awaitsCheckpoint(): boolean {
    return this.#spans.filter(({ unstored }) => unstored !== undefined).length >= MAX_UNSTORED;
  }

  /** Builds one span, if any is due. */
  *work(): Sliced<void> {
    const range = this.#newRange() ?? this.#review();
    if (range === undefined) return;
    const clears = this.#clears;
    const built = yield* buildSpan(this.#table, range);
    if (clears !== this.#clears) return;
    this.#dropWithin(range);
    if (built === undefined) return;
    const span = new Span(this.#nextNumber++, built.layout, built.pages);
    for (let page = 0; page < span.pageCount; page++) this.pages.created(span.number * PAGE_NUMBERS + page);
    this.#insert(span);
    for (const block of this.#blocksOf(range)) if (block.lastSeq <= this.through) block.dropSummary();
  }

  clear(): void {
    this.#clears++;
    this.#dropWithin({ firstSeq: 0, lastSeq: Infinity });
  }

  /** The closed blocks after the last span, if they are enough for a new one. */
  #newRange(): SeqRange | undefined {
    const { blocks } = this.#table;
    const { spanBlocks, blockSlots } = this.#home.cache;
    if (blocks.length <= spanBlocks) return undefined;
    const first = this.#table.positionFrom(this.through + 1);
    if (first + spanBlocks >= blocks.length) return undefined;
    let last = first;
    let slots = blocks[first]!.slots;
    while (last + 1 < first + spanBlocks && slots < MAX_OVERSIZE * spanBlocks * blockSlots)
      slots += blocks[++last]!.slots;
    return { firstSeq: Math.max(this.through + 1, blocks[first]!.firstSeq), lastSeq: blocks[last]!.lastSeq };
  }

  /** Drops the spans without messages. Returns the range of a thin or damaged one, with the neighbours that fit. */
  #review(): SeqRange | undefined {
    const spans = [...this.#spans];
    for (const [at, span] of spans.entries()) {
      const live = this.#blocksOf(span).reduce((sum, block) => sum + block.live, 0);
      if (live === 0) this.#dropWithin(span);
      else if (span.isDamaged || live <= span.layout.messages * THIN_SHARE) return this.#widened(spans, at);
    }
    this.#needsReview = false;
    return undefined;
  }

  #widened(spans: readonly Span[], at: number): SeqRange {
    const rangeOf = (first: number, last: number): SeqRange => ({
      firstSeq: spans[first]!.firstSeq,
      lastSeq: spans[last]!.lastSeq,
    });
    const fits = (first: number, last: number): boolean =>
      first >= 0 && last < spans.length && this.#blocksOf(rangeOf(first, last)).length <= this.#home.cache.spanBlocks;
    let [first, last] = [at, at];
    while (fits(first - 1, last)) first--;
    while (fits(first, last + 1)) last++;
    return rangeOf(first, last);
  }

  #blocksOf({ firstSeq, lastSeq }: SeqRange): Block[] {
    const { blocks } = this.#table;
    return blocks.slice(this.#table.positionFrom(firstSeq), this.#table.positionUpTo(lastSeq) + 1);
  }

  #insert(span: Span): void {
    const spans = this.#spans;
    const position = lowerBound(spans.length, (at) => spans[at]!.lastSeq < span.firstSeq);
    spans.splice(position, 0, span);
  }

  #dropWithin({ firstSeq, lastSeq }: SeqRange): void {
    const isWithin = (span: Span): boolean => span.firstSeq >= firstSeq && span.lastSeq <= lastSeq;
    for (const span of this.#spans.filter(isWithin)) {
      for (let page = 0; page < span.pageCount; page++) this.pages.touch(span.number * PAGE_NUMBERS + page);
    }
    this.#spans = this.#spans.filter((span) => !isWithin(span));
  }

  // --- Checkpoints ---

  /** Call it when the tracker freezes its pages. */
  beginCheckpoint(): void {
    this.#frozen = this.#spans.filter(({ unstored }) => unstored !== undefined);
  }

  endCheckpoint(durable: boolean): void {
    if (durable) for (const span of this.#frozen) span.unstored = undefined;
    this.#frozen = [];
    this.#needsReview = this.#spans.length > 0;
  }

  /** Takes the next page of a checkpoint. Only the layouts are kept. */
  restorePage(page: number, value: Buffer): void {
    if (page % PAGE_NUMBERS !== 0) return;
    const span = new Span(page / PAGE_NUMBERS, JSON.parse(value.toString()) as SpanLayout);
    this.#insert(span);
    this.#nextNumber = span.number + 1;
  }
}
