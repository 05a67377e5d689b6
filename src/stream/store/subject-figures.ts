/**
 * Saves the count and the bounds of each subject with the checkpoints of a long stream, so that a start need not count its
 * messages. A checkpoint appends rows for the subjects that have changed, and the last row of a subject counts. When the
 * rows are twice as many as the subjects, a checkpoint writes all subjects and deletes the earlier pages.
 *
 * A row is `varint id | varint count * 2 + (last is only a limit) | varint first | varint last - first`.
 */
import { ByteReader } from '../../base/bytes/byte-cursors.ts';
import { unpooledCopy, writeVarint } from '../../base/bytes/byte-writing.ts';
import { runAtOnce, spend, type Sliced } from '../../base/concurrency/slices.ts';
import type { PageSink } from '../../raft/index.ts';
import { IdSet } from './id-set.ts';
import { FIGURE_PAGES } from './page-prefixes.ts';
import { pageKey, type WriteBudget } from './page-tracker.ts';
import type { SubjectIndex } from './subject-index.ts';

const PAGE_BYTES = 32 * 1024;
const MAX_ROW_BYTES = 32;
const MAX_ROWS_PER_SUBJECT = 2;
/** A page costs as much as this many rows, so that many small ones are replaced too. */
const ROWS_PER_PAGE = 64;

/** The figures in a checkpoint: the pages [first, end), with the weight of `rows`. */
export interface FigurePages {
  readonly first: number;
  readonly end: number;
  readonly rows: number;
}

export class SubjectFigures {
  readonly #subjects: SubjectIndex;
  /** The pages of the last durable checkpoint. They are valid while `subjects.changed` is set. */
  #stored: FigurePages = { first: 0, end: 0, rows: 0 };
  #writing: RowWriter | undefined;
  /** The next stored page that the current checkpoint deletes, and the end of those. */
  #deleting = { next: 0, end: 0 };

  constructor(subjects: SubjectIndex) {
    this.#subjects = subjects;
  }

  /** True if the last checkpoint, or the one being written, has figures that later ones can add to. */
  get isSaved(): boolean {
    return this.#subjects.changed !== undefined;
  }

  /** Freezes the figures. Without `isWanted`, the checkpoint gets none. */
  begin(isWanted: boolean): void {
    const subjects = this.#subjects;
    const { changed } = subjects;
    const { first, end, rows } = this.#stored;
    const appends = isWanted && changed !== undefined && rows + changed.size < subjects.size * MAX_ROWS_PER_SUBJECT;
    this.#deleting = { next: first, end: appends ? first : end };
    const before = appends ? this.#stored : { first: end, end, rows: 0 };
    this.#writing = isWanted ? new RowWriter(subjects, appends ? changed : undefined, before) : undefined;
    subjects.changed = isWanted ? new IdSet() : undefined;
  }

  /** Returns true when all pages are written. */
  write(sink: PageSink, budget: WriteBudget): boolean {
    const deleting = this.#deleting;
    while (deleting.next < deleting.end) sink.delete(pageKey(FIGURE_PAGES, deleting.next++));
    return this.#writing?.write(sink, budget) ?? true;
  }

  /** After `write`: the pages of the current checkpoint. Undefined if it has no valid figures. */
  get written(): FigurePages | undefined {
    return this.#writing?.isValid === true ? this.#writing.pages : undefined;
  }

  end(durable: boolean): void {
    const writing = this.#writing;
    this.#writing = undefined;
    writing?.abandon();
    if (!durable || writing?.isValid !== true) this.#subjects.changed = undefined;
    if (durable) this.#stored = writing?.pages ?? { first: this.#stored.end, end: this.#stored.end, rows: 0 };
  }

  /** Notes a page of the checkpoint that is being restored. Unless `restored` follows, the next checkpoint deletes it. */
  found(page: number): void {
    const { first, end } = this.#stored;
    this.#stored = { first: first === end ? page : first, end: page + 1, rows: 0 };
  }

  /** Call it for each page in order, when the index has all subjects. Rows of subjects that have gone are left out. */
  restorePage(value: Buffer): void {
    const subjects = this.#subjects;
    for (const reader = new ByteReader(value); reader.at < value.length;) {
      const id = reader.varint();
      const marked = reader.varint();
      const first = reader.varint();
      const last = first + reader.varint();
      spend(1);
      if (subjects.generationOf(id) === 0) continue;
      subjects.restoreFigures(id, Math.floor(marked / 2), first, marked % 2 === 0 ? last : -last);
    }
  }

  restored(pages: FigurePages): void {
    this.#stored = pages;
    this.#subjects.changed = new IdSet();
  }
}

/** Writes the rows of one checkpoint. */
class RowWriter {
  pages: FigurePages;
  /** False if the stream was emptied before all subjects were visited. */
  isValid = true;
  readonly #subjects: SubjectIndex;
  readonly #clears: number;
  #visit: Sliced<void> | undefined;
  #page: Buffer | undefined = Buffer.allocUnsafeSlow(PAGE_BYTES + MAX_ROW_BYTES);
  #length = 0;
  #rows = 0;
  readonly #full: Buffer[] = [];

  /** `ids`: undefined for all subjects. */
  constructor(subjects: SubjectIndex, ids: IdSet | undefined, before: FigurePages) {
    this.pages = before;
    this.#subjects = subjects;
    this.#clears = subjects.clears;
    this.#visit = subjects.visitNow(ids, (id) => {
      this.#add(id);
    });
  }

  write(sink: PageSink, budget: WriteBudget): boolean {
    if (this.#full.length === 0 && this.#visit?.next().done === true) {
      this.#visit = undefined;
      this.isValid = this.#clears === this.#subjects.clears;
      this.#endPage();
    }
    while (this.#full.length > 0 && budget.left > 0) {
      const page = this.#full.shift()!;
      const { first, end, rows } = this.pages;
      sink.put(pageKey(FIGURE_PAGES, end), page);
      budget.left -= page.length;
      this.pages = { first, end: end + 1, rows: rows + this.#rows + ROWS_PER_PAGE };
      this.#rows = 0;
    }
    return this.#visit === undefined && this.#full.length === 0;
  }

  abandon(): void {
    this.#page = undefined;
    if (this.#visit !== undefined) runAtOnce(this.#visit);
  }

  #add(id: number): void {
    const [page, subjects] = [this.#page, this.#subjects];
    if (page === undefined) return;
    const last = subjects.lastBound(id);
    const first = Math.min(subjects.firstBound(id), last);
    let at = writeVarint(page, this.#length, id);
    at = writeVarint(page, at, subjects.countOf(id) * 2 + (subjects.exactLast(id) === 0 ? 1 : 0));
    at = writeVarint(page, at, first);
    this.#length = writeVarint(page, at, last - first);
    this.#rows++;
    if (this.#length >= PAGE_BYTES) this.#endPage();
  }

  #endPage(): void {
    if (this.#length > 0) this.#full.push(unpooledCopy(this.#page!, 0, this.#length));
    this.#length = 0;
  }
}
