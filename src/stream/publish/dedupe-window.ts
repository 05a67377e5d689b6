/**
 * Remembers the message ids within a stream's duplicate window, with the sequences of their messages. Time comes from
 * log entries. An id is kept until the window has passed since its message was stored, or until a purge of the
 * message begins: a purged message can be published again. If the message is removed in any other way, its id stays.
 *
 * Millions of ids may expire with one entry. They are forgotten at once, but their memory is freed a few thousand at a
 * time, or all at once if no id is left.
 */
import { copyBytes } from '../../base/bytes/byte-writing.ts';
import { invariant } from '../../base/errors.ts';
import { InternedStrings } from '../store/interned-strings.ts';
import { PageTracker } from '../store/page-tracker.ts';

export const DEDUPE_PAGES = 0x34;
const PAGE_BITS = 9;
const IDS_PER_PAGE = 1 << PAGE_BITS;
/**
 * Maximum number of ids. If there are more, the oldest are forgotten early. Differs from the reference server, which
 * has no limit.
 */
const MAX_DEDUPE_IDS = 8 * 1024 * 1024;
/** Forgotten ids freed with each entry, and with each new id. */
const FREED_PER_ENTRY = 4096;
const FREED_PER_ID = 2;
/** The size of an encoded entry without its id. */
export const ENTRY_BYTES = 18;

/** The numbers of an entry of the queue. Sequences are ascending; a negative one means that the id was forgotten early. */
const SEQ = 0;
const TIME_US = 1;
const ID = 2;
const FIELDS = 3;
const FIRST_ENTRIES = 16;
/** With each interned id, the ordinal of its latest entry. */
const ORDINAL = 0;
const COLUMNS = { words: 0, floats: 1 };

export class DedupeWindow {
  readonly pages: PageTracker;
  /** Time of the log in which ids did not age. The queue's times leave it out. Part of the checkpoint. */
  pausedUs = 0;
  readonly #maxIds: number;
  #ids = new InternedStrings(COLUMNS);
  /**
   * The queue of ids in order of time, a page of entries each. Entries are numbered by ordinals, which only grow: those in
   * [#freed, #head) are forgotten and not yet freed, and those in [#head, #tail) are the window.
   */
  #queue: Float64Array[] = [];
  /** Ordinal of the first entry of `#queue[0]`. */
  #base = 0;
  #freed = 0;
  #head = 0;
  #tail = 0;

  constructor(maxIds = MAX_DEDUPE_IDS) {
    this.#maxIds = maxIds;
    this.pages = new PageTracker(DEDUPE_PAGES, (page) => this.#encodePage(page));
  }

  get size(): number {
    return this.#tail - this.#head;
  }

  /** Number of ids that take memory, including forgotten ones. */
  get held(): number {
    return this.#tail - this.#freed;
  }

  get memoryBytes(): number {
    return this.#queue.reduce((bytes, page) => bytes + page.byteLength, this.#ids.memoryBytes);
  }

  /** When the message of the latest id was stored. The window must not be empty. */
  get newestUs(): number {
    return this.#get(this.#tail - 1, TIME_US) + this.pausedUs;
  }

  /** The sequence of the oldest id. The window must not be empty. */
  get firstSeq(): number {
    return Math.abs(this.#get(this.#head, SEQ));
  }

  /** The sequence of the latest id. The window must not be empty. */
  get lastSeq(): number {
    return Math.abs(this.#get(this.#tail - 1, SEQ));
  }

  /** Ordinal of the oldest id. Part of the checkpoint, because its pages may still contain older ids. */
  get head(): number {
    return this.#head;
  }

  /** Sequence of a message with the id buffer[start, end) that was stored after `afterUs`; 0 if there is none. */
  find(buffer: Buffer, start: number, end: number, afterUs = -Infinity): number {
    if (this.#head === this.#tail) return 0;
    const id = this.#ids.find(buffer, start, end);
    if (id < 0) return 0;
    const ordinal = this.#ids.float(id, ORDINAL);
    const isInWindow = ordinal >= this.#head && this.#get(ordinal, TIME_US) > afterUs - this.pausedUs;
    return isInWindow ? Math.max(0, this.#get(ordinal, SEQ)) : 0;
  }

  /** Adds an id that is not in the window. `timeUs` must not decrease. */
  add(buffer: Buffer, start: number, end: number, seq: number, timeUs: number): void {
    if (this.size >= this.#maxIds) this.#forgetUpTo(this.#head + 1);
    this.#free(FREED_PER_ID);
    const ordinal = this.#tail;
    if (ordinal % IDS_PER_PAGE === 0) this.pages.created(pageOf(ordinal));
    else this.pages.touch(pageOf(ordinal));
    this.#append(this.#ids.intern(buffer, start, end), seq, timeUs - this.pausedUs);
  }

  /** Forgets the ids of messages stored at or before `timeUs`. */
  expire(timeUs: number): void {
    this.#forgetUpTo(this.#firstAbove(TIME_US, timeUs - this.pausedUs));
    this.#free(FREED_PER_ENTRY);
  }

  /** All messages below `seq` were purged: forgets their ids. */
  forgetBelow(seq: number): void {
    this.#forgetUpTo(this.#firstAbove(SEQ, seq - 1));
    this.#free(FREED_PER_ENTRY);
  }

  /** Message `seq` was purged: forgets its id. */
  forget(seq: number): void {
    const ordinal = this.#firstAbove(SEQ, seq - 1);
    if (ordinal === this.#tail || this.#get(ordinal, SEQ) !== seq) return;
    this.pages.touch(pageOf(ordinal));
    this.#queue[pageOf(ordinal - this.#base)]![(ordinal % IDS_PER_PAGE) * FIELDS + SEQ] = -seq;
  }

  /** The sequence of an entry of the window; negative if its id was forgotten early. */
  seqAt(ordinal: number): number {
    return this.#get(ordinal, SEQ);
  }

  /** The size of an encoded entry. */
  bytesAt(ordinal: number): number {
    return ENTRY_BYTES + this.#ids.lengthOf(this.#get(ordinal, ID));
  }

  /** Writes an entry as `f64 seq | f64 timeUs | u16 length | id`, and returns its end. Adds `laterUs` to its time. */
  encode(ordinal: number, target: Buffer, at: number, laterUs = 0): number {
    const id = this.#get(ordinal, ID);
    const [start, length] = [this.#ids.startOf(id), this.#ids.lengthOf(id)];
    target.writeDoubleBE(this.#get(ordinal, SEQ), at);
    target.writeDoubleBE(this.#get(ordinal, TIME_US) + laterUs, at + 8);
    target.writeUInt16BE(length, at + 16);
    return copyBytes(target, at + ENTRY_BYTES, this.#ids.segment(id), start, start + length);
  }

  /** Restores one page of a checkpoint; pages come in order. Returns false if the page is invalid. */
  restorePage(page: number, value: Buffer): boolean {
    if (value.length < 2) return false;
    let at = 2;
    const first = page * IDS_PER_PAGE + value.readUInt16BE(0);
    if (this.#head === this.#tail) this.#restartAt(first);
    if (first !== this.#tail) return false;
    while (at < value.length) {
      if (at + ENTRY_BYTES > value.length) return false;
      const start = at + ENTRY_BYTES;
      const end = start + value.readUInt16BE(at + 16);
      if (end > value.length) return false;
      this.#append(this.#ids.intern(value, start, end), value.readDoubleBE(at), value.readDoubleBE(at + 8));
      at = end;
    }
    return true;
  }

  /**
   * Called after all pages were restored: removes the ids that were already forgotten when the checkpoint was written.
   */
  restoreHead(head: number): void {
    this.#forgetUpTo(Math.min(head, this.#tail));
  }

  #get(ordinal: number, field: number): number {
    const position = ordinal - this.#base;
    return this.#queue[position >>> PAGE_BITS]![(position & (IDS_PER_PAGE - 1)) * FIELDS + field]!;
  }

  /** First ordinal of the window whose sequence or time is above `value`; `#tail` if there is none. */
  #firstAbove(field: typeof SEQ | typeof TIME_US, value: number): number {
    let low = this.#head;
    let high = this.#tail;
    if (low === high || Math.abs(this.#get(low, field)) > value) return low;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (Math.abs(this.#get(middle, field)) <= value) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #append(id: number, seq: number, timeUs: number): void {
    const ordinal = this.#tail++;
    this.#ids.setFloat(id, ORDINAL, ordinal);
    const position = ordinal - this.#base;
    const at = (position & (IDS_PER_PAGE - 1)) * FIELDS;
    let page = this.#queue[position >>> PAGE_BITS];
    if (page === undefined || at >= page.length) {
      // The first page starts small, because there may be thousands of streams with a few ids each.
      const before = page;
      page = new Float64Array(Math.min(IDS_PER_PAGE, FIRST_ENTRIES + position * 2) * FIELDS);
      if (before !== undefined) page.set(before);
      this.#queue[position >>> PAGE_BITS] = page;
    }
    page[at + SEQ] = seq;
    page[at + TIME_US] = timeUs;
    page[at + ID] = id;
  }

  /** Forgets the ids below the ordinal `head`. */
  #forgetUpTo(head: number): void {
    if (head <= this.#head) return;
    invariant(head <= this.#tail, 'only ids in the window can be forgotten');
    // A frozen page must keep its ids, because replay from that checkpoint needs them. A page is deleted when all of its
    // ids are forgotten.
    for (let page = pageOf(this.#head); page <= pageOf(head - 1); page++) {
      if (page < pageOf(head) || head === this.#tail) this.pages.touch(page);
      else this.pages.preserve(page);
    }
    if (head === this.#tail) this.#restartAt(head);
    else this.#head = head;
  }

  /** Frees all memory. The next id gets `ordinal`. */
  #restartAt(ordinal: number): void {
    this.#ids = new InternedStrings(COLUMNS);
    this.#queue = [];
    this.#base = pageOf(ordinal) * IDS_PER_PAGE;
    this.#freed = this.#head = this.#tail = ordinal;
  }

  #free(maxCount: number): void {
    for (const end = Math.min(this.#head, this.#freed + maxCount); this.#freed < end;) {
      const id = this.#get(this.#freed, ID);
      // A later message may use the same id, which must then stay.
      if (this.#ids.float(id, ORDINAL) === this.#freed) this.#ids.release(id);
      if (++this.#freed - this.#base < IDS_PER_PAGE) continue;
      this.#queue.shift();
      this.#base = this.#freed;
    }
  }

  /** Encodes a page: `u16 first within the page`, then its entries. */
  #encodePage(page: number): Buffer | undefined {
    const first = Math.max(this.#head, page * IDS_PER_PAGE);
    const end = Math.min(this.#tail, (page + 1) * IDS_PER_PAGE);
    if (first >= end) return undefined;
    let bytes = 2;
    for (let ordinal = first; ordinal < end; ordinal++) bytes += this.bytesAt(ordinal);
    const value = Buffer.allocUnsafeSlow(bytes);
    let at = value.writeUInt16BE(first - page * IDS_PER_PAGE, 0);
    for (let ordinal = first; ordinal < end; ordinal++) at = this.encode(ordinal, value, at);
    return value;
  }
}

function pageOf(ordinal: number): number {
  return Math.floor(ordinal / IDS_PER_PAGE);
}
