/**
 * The index of a stream's subjects that have live messages. For each it keeps the number of messages, and bounds for
 * the first and last sequence.
 *
 * A subject takes its own bytes and about 45 bytes of columns and hash slots. `first` is exact until that message is
 * removed. Then it is a lower limit, and the store finds the exact value when needed. `last` marks which of the two it
 * is. Checkpoints contain the strings (a page per 256 ids). Counts and limits follow from the messages, but a long stream
 * saves them too (subject-figures.ts).
 *
 * A subject that loses its last message is removed, unless it has one of the first 1,024 ids. Then it becomes dormant:
 * it keeps its id, so that its next message costs little. Dormant subjects give way when new ones need their ids.
 */
import { copyBytes } from '../../base/bytes/byte-writing.ts';
import { invariant } from '../../base/errors.ts';
import { SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import { IdSet, type Ids } from './id-set.ts';
import { InternedStrings } from './interned-strings.ts';
import { SUBJECT_PAGES } from './page-prefixes.ts';
import { PageTracker } from './page-tracker.ts';
import { SubjectSearch } from './subject-search.ts';
import type { SubjectFilter } from '../types.ts';

/** Only subjects with ids below this number stay without messages. */
const DORMANT_IDS = 1024;
/** Ids checked for dormant subjects when a new subject gets a higher id. */
const IDS_PER_BIRTH = 8;
const PAGE_BITS = 8;
export const IDS_PER_PAGE = 1 << PAGE_BITS;

/** Number of live messages. */
const COUNT = 0;
/**
 * A number that changes whenever an id is given to another subject, which makes cached results for the id invalid. 0: the
 * id is unused.
 */
const GENERATION = 1;
/** No live message of the subject is below this sequence. */
const FIRST = 0;
/** Sequence of the subject's last live message. Negative: only a limit, above which there is no live message. */
const LAST = 1;
const COLUMNS = { words: 2, floats: 2 };

/** A call of `SubjectIndex.visit` in progress. */
interface Visit {
  readonly includes: (id: number) => boolean;
  readonly each: (id: number) => void;
  /** The ids in [next, end) are still to be visited, except those in `changed`. */
  next: number;
  end: number;
  readonly changed: IdSet;
}

export class SubjectIndex {
  readonly pages = new PageTracker(SUBJECT_PAGES, (page) => this.#encodePage(page));
  /** Number of calls of `clear`. */
  clears = 0;
  /** While this is set, it gets the id of each subject whose messages change. */
  changed: IdSet | undefined;
  #strings = new InternedStrings(COLUMNS);
  #search = new SubjectSearch(this.#strings);
  #visits: Visit[] = [];
  #nextGeneration = 1;
  #live = 0;
  /** Id at which the search for dormant subjects continues. */
  #sweepAt = 0;

  /** Number of subjects with live messages. */
  get size(): number {
    return this.#live;
  }

  get idLimit(): number {
    return this.#strings.idLimit;
  }

  get memoryBytes(): number {
    return this.#strings.memoryBytes + this.#search.memoryBytes;
  }

  /** Id of a subject with live messages; -1 if there is none. */
  find(subject: Buffer, start: number, end: number): number {
    const id = this.#strings.find(subject, start, end);
    return id < 0 || this.countOf(id) === 0 ? -1 : id;
  }

  /** Returns the subject's id, a new one if necessary. The caller must then add a message to it. */
  intern(subject: Buffer, start: number, end: number): number {
    const id = this.#strings.intern(subject, start, end);
    if (this.generationOf(id) === 0) {
      this.#bear(id, subject, start, end);
      if (id >= DORMANT_IDS && this.#strings.size > this.#live + 1) this.#releaseSomeDormant();
    }
    return id;
  }

  added(id: number, seq: number): void {
    if (this.#visits.length > 0) this.#beforeChange(id);
    this.changed?.add(id);
    if (this.countOf(id) === 0) this.pages.touch(id >>> PAGE_BITS);
    this.#count(id, 1, seq, seq);
  }

  /** Counts a removed message. If it was the subject's last one, the id must not be used any more. */
  removed(id: number): void {
    if (this.#visits.length > 0) this.#beforeChange(id);
    this.changed?.add(id);
    const left = this.countOf(id) - 1;
    invariant(left >= 0, 'a subject must not lose more messages than it has');
    if (left === 0) {
      this.pages.touch(id >>> PAGE_BITS);
      this.#live--;
    }
    this.#strings.setWord(id, COUNT, left);
    if (left === 0 && id >= DORMANT_IDS) this.#release(id);
  }

  countOf(id: number): number {
    return this.#strings.word(id, COUNT);
  }

  firstBound(id: number): number {
    return this.#strings.float(id, FIRST);
  }

  /** Like `firstBound`, and often closer. */
  lowestSeq(id: number): number {
    return (this.countOf(id) === 1 && this.exactLast(id)) || this.firstBound(id);
  }

  setFirst(id: number, seq: number): void {
    if (this.#visits.length > 0) this.#beforeChange(id);
    this.#strings.setFloat(id, FIRST, seq);
  }

  /** No live message of the subject is above this sequence. */
  lastBound(id: number): number {
    return Math.abs(this.#strings.float(id, LAST));
  }

  /** Sequence of the subject's last live message; 0 if only a limit is known. */
  exactLast(id: number): number {
    return Math.max(0, this.#strings.float(id, LAST));
  }

  setLast(id: number, seq: number): void {
    this.#strings.setFloat(id, LAST, seq);
  }

  /** The message at `seq` is removed, while others of the subject stay. */
  lostLast(id: number, seq: number): void {
    if (this.#visits.length > 0) this.#beforeChange(id);
    if (this.#strings.float(id, LAST) === seq) this.#strings.setFloat(id, LAST, -seq);
  }

  generationOf(id: number): number {
    return this.#strings.word(id, GENERATION);
  }

  /** True if the id belongs to a subject with live messages. */
  isLive(id: number): boolean {
    return this.countOf(id) !== 0;
  }

  segment(id: number): Buffer {
    return this.#strings.segment(id);
  }

  startOf(id: number): number {
    return this.#strings.startOf(id);
  }

  lengthOf(id: number): number {
    return this.#strings.lengthOf(id);
  }

  /** A view of the subject's bytes. */
  bytesOf(id: number): Buffer {
    const start = this.#strings.startOf(id);
    return this.#strings.segment(id).subarray(start, start + this.#strings.lengthOf(id));
  }

  toString(id: number): string {
    return this.#strings.toString(id);
  }

  matches(id: number, filter: SubjectFilter): boolean {
    return this.#strings.matches(id, filter);
  }

  /** The matching subjects, which may include dormant ones. The first filter of its kind passes over all subjects. */
  select(filter: SubjectFilter | undefined): Ids {
    return filter === undefined ? this.#search.all : this.#search.findAtOnce(filter);
  }

  /** Like `select`, but undefined if that would take more than a slice. */
  selectIfCheap(filter: SubjectFilter | undefined): Ids | undefined {
    return filter === undefined ? this.#search.all : this.#search.findIfCheap(filter);
  }

  /** Like `selectIfCheap`, but it does no work towards a lookup that is missing. */
  selectIfKnown(filter: SubjectFilter): Ids | undefined {
    return this.#search.findIfKnown(filter);
  }

  /** Like `select`, in slices. Afterwards `select` is cheap. */
  *prepare(filter: SubjectFilter | undefined): Sliced<Ids> {
    return filter === undefined ? this.#search.all : yield* this.#search.find(filter);
  }

  /** True if these are all subjects. May be false although those with live messages are among them. */
  isAll(ids: Ids): boolean {
    return ids.size === this.#strings.size;
  }

  /** No more subjects than this match. */
  maxMatching(filter: SubjectFilter | undefined): number {
    return Math.min(this.#live, this.selectIfCheap(filter)?.size ?? Infinity);
  }

  /**
   * Calls `each` once for every subject that matches and has messages when the first slice runs. A subject that is about
   * to change is visited early, so `each` sees all of them as they were then. After `clear`, none is visited. The caller
   * must run all slices.
   */
  *visit(filter: SubjectFilter | undefined, each: (id: number) => void): Sliced<void> {
    const includes = (id: number): boolean => filter === undefined || this.matches(id, filter);
    const visit = this.#beginVisit(includes, each);
    yield* this.#finishVisit(visit, yield* this.prepare(filter));
  }

  /** Like `visit`, for the subjects in a set that doesn't change, or for all. It sees them as they are at this call. */
  visitNow(ids: Ids | undefined, each: (id: number) => void): Sliced<void> {
    const wanted = ids ?? this.#search.all;
    return this.#finishVisit(
      this.#beginVisit((id) => wanted.has(id), each),
      wanted,
    );
  }

  /** Ids of the matching subjects that have live messages; at most `limit` of them. */
  matching(filter: SubjectFilter | undefined, limit = Infinity): number[] {
    const ids = this.select(filter);
    const live: number[] = [];
    for (let id = ids.next(0); id >= 0 && live.length < limit; id = ids.next(id + 1)) {
      if (this.isLive(id)) live.push(id);
    }
    return live;
  }

  /** Number of live messages of these subjects. */
  messagesOf(ids: Ids): number {
    let messages = 0;
    for (let id = ids.next(0); id >= 0; id = ids.next(id + 1)) messages += this.countOf(id);
    spend(ids.size);
    return messages;
  }

  /** Removes all subjects. */
  clear(): void {
    for (let id = 0; id < this.idLimit; id += IDS_PER_PAGE) this.pages.touch(id >>> PAGE_BITS);
    for (const visit of this.#visits) visit.end = 0;
    this.#strings = new InternedStrings(COLUMNS);
    this.#search = new SubjectSearch(this.#strings);
    this.clears++;
    this.#live = 0;
  }

  /** Restores one page of a checkpoint; pages come in order. Returns false if the page is invalid. */
  restorePage(page: number, value: Buffer): boolean {
    let at = 0;
    while (at < value.length) {
      if (at + 4 > value.length) return false;
      const start = at + 4;
      const end = start + value.readUInt16BE(at + 2);
      if (end > value.length) return false;
      const id = page * IDS_PER_PAGE + value.readUInt16BE(at);
      if (!this.#strings.restore(id, value, start, end)) return false;
      this.#bear(id, value, start, end);
      at = end;
    }
    return true;
  }

  /** Adds the subject's next `count` messages during a restore, without marking its page as changed. */
  restored(id: number, count: number, first: number, last: number): void {
    this.#count(id, count, first, last);
  }

  /** Sets the figures of a subject during a restore. `last` is negative if it is only a limit. */
  restoreFigures(id: number, count: number, first: number, last: number): void {
    if (this.countOf(id) === 0) this.#live++;
    this.#strings.setWord(id, COUNT, count);
    this.#strings.setFloat(id, FIRST, first);
    this.#strings.setFloat(id, LAST, last);
  }

  /** Removes the subjects of a checkpoint that have no messages. Resolves with the number of messages of the others. */
  *finishRestore(): Sliced<number> {
    const meter = new SliceMeter();
    let messages = 0;
    for (let id = 0; id < this.#strings.idLimit; id++) {
      if (this.#isDormant(id)) this.#release(id);
      else messages += this.countOf(id);
      spend(1);
      if (meter.isOver) yield* meter.pause();
    }
    return messages;
  }

  #count(id: number, count: number, first: number, last: number): void {
    const before = this.countOf(id);
    if (before === 0) {
      this.#strings.setFloat(id, FIRST, first);
      this.#live++;
    }
    this.#strings.setWord(id, COUNT, before + count);
    this.#strings.setFloat(id, LAST, last);
  }

  #beginVisit(includes: Visit['includes'], each: Visit['each']): Visit {
    const visit: Visit = { includes, each, next: 0, end: this.idLimit, changed: new IdSet() };
    this.#visits.push(visit);
    return visit;
  }

  *#finishVisit(visit: Visit, ids: Ids): Sliced<void> {
    const meter = new SliceMeter();
    while (this.#visitSome(visit, ids, meter)) yield* meter.pause();
    this.#visits = this.#visits.filter((other) => other !== visit);
  }

  /** Returns true if subjects are left. */
  #visitSome(visit: Visit, ids: Ids, meter: SliceMeter): boolean {
    for (let id = ids.next(visit.next); id >= 0 && id < visit.end; id = ids.next(visit.next)) {
      if (meter.isOver) return true;
      visit.next = id + 1;
      if (this.isLive(id) && !visit.changed.has(id)) visit.each(id);
      spend(2);
    }
    return false;
  }

  #beforeChange(id: number): void {
    for (const { includes, each, next, end, changed } of this.#visits) {
      if (id < next || id >= end || changed.has(id)) continue;
      changed.add(id);
      if (this.countOf(id) !== 0 && includes(id)) each(id);
    }
  }

  #bear(id: number, subject: Buffer, start: number, end: number): void {
    this.#strings.setWord(id, GENERATION, this.#nextGeneration);
    this.#search.born(id, subject, start, end);
    this.#nextGeneration = Math.max(1, (this.#nextGeneration + 1) >>> 0);
  }

  #isDormant(id: number): boolean {
    return this.countOf(id) === 0 && this.generationOf(id) !== 0;
  }

  #releaseSomeDormant(): void {
    for (let looked = 0; looked < IDS_PER_BIRTH; looked++) {
      this.#sweepAt = (this.#sweepAt + 1) % DORMANT_IDS;
      if (this.#isDormant(this.#sweepAt)) this.#release(this.#sweepAt);
    }
  }

  #release(id: number): void {
    this.#strings.setWord(id, GENERATION, 0);
    this.#strings.release(id);
    this.#search.released(id);
  }

  /** Encodes `u16 id within the page | u16 length | bytes` for each subject with messages. */
  #encodePage(page: number): Buffer | undefined {
    const first = page * IDS_PER_PAGE;
    const end = Math.min(first + IDS_PER_PAGE, this.#strings.idLimit);
    let bytes = 0;
    for (let id = first; id < end; id++) if (this.countOf(id) !== 0) bytes += 4 + this.#strings.lengthOf(id);
    if (bytes === 0) return undefined;
    const value = Buffer.allocUnsafeSlow(bytes);
    let at = 0;
    for (let id = first; id < end; id++) {
      if (this.countOf(id) === 0) continue;
      const start = this.#strings.startOf(id);
      const length = this.#strings.lengthOf(id);
      at = value.writeUInt16BE(id - first, at);
      at = value.writeUInt16BE(length, at);
      at = copyBytes(value, at, this.#strings.segment(id), start, start + length);
    }
    return value;
  }
}
