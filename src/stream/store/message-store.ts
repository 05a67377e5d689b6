/**
 * Owns the list of messages in a stream: sequences, subjects, sizes and totals. The messages themselves are in the
 * records of the log, which are never read here.
 *
 * A batch is stored between `beginBatch` and `endBatch`. Meanwhile its block is open, with its data per message in
 * scratch arrays that `endBatch` packs. Rows of the block table move only in `tidy`, at the end of an entry.
 */
import type { TimestampUs } from '../../base/brand.ts';
import type { LogIndex } from '../../raft/index.ts';
import { bloomOf, hasSidePage, pack, packTimes, type BlockSide } from './block-side.ts';
import type { BlockChunk } from './block-chunk.ts';
import { BlockRef, BlockTable, NearRef } from './block-table.ts';
import { NO_TTL } from '../expiry/message-ttl.ts';
import { SubjectIndex } from './subject-index.ts';
import { SubjectPositions } from './subject-positions.ts';

/** First bytes of the keys of this store's checkpoint pages, in the order in which `restore` needs them. */
export const SUBJECT_PAGES = 0x30;
export const ROW_PAGES = 0x31;
export const SIDE_PAGES = 0x32;
export const DEAD_PAGES = 0x33;

/** Called for every removal, before the store forgets the message. */
export interface RemovalListener {
  removed(seq: number, subject: Buffer, start: number, end: number): void;
  /** The entry's record contains no live messages any more. */
  blockEmptied(entryIndex: LogIndex): void;
  /** Half, or seven eighths, of the messages in the block that starts at `blockSeq` are now dead. */
  blockThinned(blockSeq: number): void;
}

export class MessageStore {
  readonly table = new BlockTable({ rows: ROW_PAGES, sides: SIDE_PAGES, dead: DEAD_PAGES });
  readonly subjects = new SubjectIndex(SUBJECT_PAGES);
  readonly positions = new SubjectPositions(this.table, this.subjects);
  #messages = 0;
  #bytes = 0;
  #firstSeq = 1;
  #lastSeq = 0;
  #lastTimestampUs = 0 as TimestampUs;
  #removalHash = 0;
  #hasLinks = false;
  #lastSubject = 0;
  readonly #listener: RemovalListener;
  readonly #ref = new BlockRef();
  readonly #linkRef = new BlockRef();
  readonly #removalRef = new NearRef();
  readonly #liveRef = new NearRef();

  /** The open block. */
  readonly #open = new BlockRef();
  #openFirst = Infinity;
  #entryIndex = 0 as LogIndex;
  #timestampUs = 0 as TimestampUs;
  #capacity = 0;
  #subjectIds = new Uint32Array(64);
  #sizes = new Uint32Array(64);
  /** Times of the messages in a placed batch; undefined for other batches. */
  #times: Float64Array | undefined;
  /** Times to live of the messages in the batch; undefined if none has one. */
  #ttls: Uint32Array | undefined;
  #rejected: number[] = [];

  constructor(listener: RemovalListener) {
    this.#listener = listener;
  }

  get messages(): number {
    return this.#messages;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Lowest live sequence; last + 1 if the stream is empty. */
  get firstSeq(): number {
    return this.#firstSeq;
  }

  get lastSeq(): number {
    return this.#lastSeq;
  }

  get lastTimestampUs(): TimestampUs {
    return this.#lastTimestampUs;
  }

  /** Hash over the sequences of all removed messages, for the digest. */
  get removalHash(): number {
    return this.#removalHash;
  }

  /** Subject id of the last message added. */
  get lastSubject(): number {
    return this.#lastSubject;
  }

  /** True if messages with the same subject are linked. */
  get hasLinks(): boolean {
    return this.#hasLinks;
  }

  /**
   * Sets whether new messages are linked to the previous one of their subject, which is useful when subjects are
   * limited to more than one message.
   */
  linkSubjects(wanted: boolean): void {
    this.#hasLinks = wanted;
  }

  /** Continues after the last message of a checkpoint. Call it before the blocks are restored. */
  restoreEnd(end: {
    readonly lastSeq: number;
    readonly lastTimestampUs: TimestampUs;
    readonly removalHash: number;
  }): void {
    this.#lastSeq = end.lastSeq;
    this.#firstSeq = end.lastSeq + 1;
    this.#lastTimestampUs = end.lastTimestampUs;
    this.#removalHash = end.removalHash;
  }

  /** Sets the totals over all restored blocks. `firstSeq`: undefined if there are no messages. */
  restoreTotals(totals: {
    readonly messages: number;
    readonly bytes: number;
    readonly firstSeq: number | undefined;
  }): void {
    this.#messages = totals.messages;
    this.#bytes = totals.bytes;
    this.#firstSeq = totals.firstSeq ?? this.#lastSeq + 1;
  }

  /** Starts a batch of at most `count` messages. */
  beginBatch(entryIndex: LogIndex, timestampUs: TimestampUs, count: number): void {
    this.#entryIndex = entryIndex;
    this.#timestampUs = timestampUs;
    this.#capacity = count;
    this.#times = undefined;
    this.#ttls = undefined;
    this.#rejected = [];
    if (this.#subjectIds.length < count) {
      this.#subjectIds = new Uint32Array(count);
      this.#sizes = new Uint32Array(count);
    }
  }

  /** Starts a batch whose sequences continue at `firstSeq` or later. Call `placeAt` with the time of each message. */
  beginPlacedBatch(entryIndex: LogIndex, firstSeq: number, count: number): void {
    this.beginBatch(entryIndex, this.#lastTimestampUs, count);
    this.#times = new Float64Array(count);
    this.skipTo(firstSeq);
  }

  placeAt(timestampUs: TimestampUs): void {
    this.#timestampUs = timestampUs;
  }

  /**
   * Stores the next message of the batch and returns its sequence. `size`: its size as the stream counts it. `ttl`: see
   * message-ttl.ts.
   */
  add(subject: Buffer, start: number, end: number, size: number, ttl: number = NO_TTL): number {
    const seq = this.#take();
    const { chunk, row } = this.#open;
    const ordinal = chunk.count[row]!++;
    const id = this.subjects.intern(subject, start, end);
    this.#lastSubject = id;
    this.#subjectIds[ordinal] = id;
    this.#sizes[ordinal] = size;
    if (ttl !== NO_TTL) {
      this.#ttls ??= new Uint32Array(this.#capacity);
      this.#ttls[ordinal] = ttl;
    }
    chunk.live[row]!++;
    chunk.liveMessages++;
    if (this.#hasLinks && this.subjects.countOf(id) !== 0) this.link(this.subjects.lastBound(id), seq);
    this.subjects.added(id, seq);
    if (this.#messages++ === 0) this.#firstSeq = seq;
    this.#bytes += size;
    return seq;
  }

  /** Assigns a sequence to the next message of the batch without storing it. */
  skip(): number {
    const seq = this.#take();
    const { chunk, row } = this.#open;
    const ordinal = chunk.count[row]!++;
    this.#subjectIds[ordinal] = 0;
    this.#sizes[ordinal] = 0;
    const side = chunk.side[row]!;
    side.dead ??= new Uint8Array((this.#capacity + 7) >>> 3);
    side.dead[ordinal >>> 3]! |= 1 << (ordinal & 7);
    if (this.#messages === 0) this.#firstSeq = seq + 1;
    return seq;
  }

  /** Message number `ordinal` of the batch gets no sequence. */
  reject(ordinal: number): void {
    this.#rejected.push(ordinal);
  }

  /** Closes the block. Returns false if the batch's record contains nothing that is needed. */
  endBatch(): boolean {
    if (this.#openFirst === Infinity) return false;
    this.#openFirst = Infinity;
    const { chunk, row } = this.#open;
    const count = chunk.count[row]!;
    if (chunk.live[row] === 0) {
      chunk.side[row] = undefined;
      this.table.drop(this.#open);
      return false;
    }
    const subjects = pack(this.#subjectIds, count);
    const sizes = pack(this.#sizes, count);
    chunk.subjectBase[row] = subjects.base;
    chunk.sizeBase[row] = sizes.base;
    const times = this.#times && packTimes(this.#times, count);
    if (times !== undefined) chunk.timestampUs[row] = times.base;
    const ttls = this.#ttls && pack(this.#ttls, count);
    if (ttls !== undefined) chunk.ttlBase[row] = ttls.base;
    const open = chunk.side[row]!;
    const side: BlockSide = {
      subjects: subjects.above,
      sizes: sizes.above,
      dead: open.dead?.slice(0, (count + 7) >>> 3),
      links: subjects.above === undefined ? undefined : open.links?.slice(0, count),
      rejected: this.#rejected.length === 0 ? undefined : Uint32Array.from(this.#rejected),
      bloom: subjects.above && bloomOf(subjects.base, subjects.above),
      times: times?.above,
      ttls: ttls?.above,
    };
    chunk.side[row] = hasSidePage(side) || side.dead !== undefined ? side : undefined;
    this.table.seal(this.#open);
    return true;
  }

  /** Calls `announce` for each run of live sequences in first..last, all of which are in the last closed block. */
  announceLive(first: number, last: number, announce: (first: number, last: number) => void): void {
    if (!this.table.find(last, this.#ref)) return;
    const { chunk, row } = this.#ref;
    const blockFirst = chunk.firstSeq[row]!;
    if (chunk.side[row]?.dead === undefined) {
      announce(first, last);
      return;
    }
    let runStart = 0;
    for (let seq = first; seq <= last + 1; seq++) {
      const live = seq <= last && chunk.isLive(row, seq - blockFirst);
      if (live && runStart === 0) runStart = seq;
      if (live || runStart === 0) continue;
      announce(runStart, seq - 1);
      runStart = 0;
    }
  }

  /** Removes a message. `tell`: whether to notify the listener. Returns false if the message doesn't exist. */
  remove(seq: number, tell: boolean): boolean {
    const ref = this.#removalRef;
    if (!this.table.findNear(seq, ref)) return false;
    const { chunk, row } = ref;
    const ordinal = seq - chunk.firstSeq[row]!;
    if (!chunk.isLive(row, ordinal)) return false;
    const open = seq >= this.#openFirst;
    const id = chunk.subjectAt(row, ordinal);
    const size = chunk.sizeAt(row, ordinal);
    if (tell && !open) {
      this.#tellRemoved(seq, id);
      // The listener may have removed other messages meanwhile.
      ref.chunk = chunk;
      ref.row = row;
    }
    // The link is lost with its block, so the subject's first message is updated now. Otherwise it would need a search
    // later.
    if (this.#hasLinks && this.subjects.firstBound(id) === seq) {
      this.subjects.setFirst(id, seq + ref.chunk.linkAt(ref.row, ordinal));
    }
    this.subjects.lostLast(id, seq);
    this.#forget(seq, id, size);
    const live = chunk.live[row]!;
    if (open) {
      const side = chunk.side[row]!;
      side.dead ??= new Uint8Array((this.#capacity + 7) >>> 3);
      this.table.markDead(ref, ordinal, true);
    } else if (live === 1) {
      this.table.drop(ref);
      this.#listener.blockEmptied(chunk.entryIndex[row] as LogIndex);
    } else {
      this.table.markDead(ref, ordinal, false);
      const count = chunk.count[row]!;
      if (live - 1 === count >>> 1 || live - 1 === count >>> 3) this.#listener.blockThinned(chunk.firstSeq[row]!);
    }
    if (seq === this.#firstSeq) this.#advanceFirst(ref, ordinal);
    return true;
  }

  /** Removes all messages below `seq` without a notification for each. Returns their number. */
  removeBelow(seq: number): number {
    const before = this.#messages;
    if (seq > this.#lastSeq && this.#openFirst === Infinity) this.#clear();
    const ref = this.#ref;
    while (this.#messages > 0 && this.#firstSeq < seq && this.table.seek(this.#firstSeq, ref)) {
      const { chunk, row } = ref;
      if (chunk.endSeq(row) <= seq && chunk.firstSeq[row]! < this.#openFirst) this.#dropBlock(ref);
      else this.remove(this.#firstSeq, false);
    }
    return before - this.#messages;
  }

  /** Removes all messages and restarts the sequences at 1. Not allowed while a batch is open. */
  startAgain(): void {
    this.#clear();
    this.#lastSeq = 0;
    this.#firstSeq = 1;
    this.#lastTimestampUs = 0 as TimestampUs;
  }

  /** Makes the sequences continue at `nextSeq` or later. No live message may be below it. */
  skipTo(nextSeq: number): void {
    this.#lastSeq = Math.max(this.#lastSeq, nextSeq - 1);
    if (this.#messages === 0) this.#firstSeq = this.#lastSeq + 1;
  }

  isLive(seq: number): boolean {
    const ref = this.#liveRef;
    return this.table.findNear(seq, ref) && ref.chunk.isLive(ref.row, seq - ref.chunk.firstSeq[ref.row]!);
  }

  /** When the live message was stored; 0 if it doesn't exist. */
  timeOf(seq: number): number {
    if (!this.isLive(seq)) return 0;
    const { chunk, row } = this.#liveRef;
    return chunk.timeAt(row, seq - chunk.firstSeq[row]!);
  }

  /** Subject id of a live message; -1 if it doesn't exist. */
  subjectOf(seq: number): number {
    const ref = this.#ref;
    if (!this.table.find(seq, ref)) return -1;
    const ordinal = seq - ref.chunk.firstSeq[ref.row]!;
    return ref.chunk.isLive(ref.row, ordinal) ? ref.chunk.subjectAt(ref.row, ordinal) : -1;
  }

  /** Size of a live message as the stream counts it; 0 if it doesn't exist. */
  sizeOf(seq: number): number {
    const ref = this.#ref;
    return this.table.find(seq, ref) ? ref.chunk.sizeAt(ref.row, seq - ref.chunk.firstSeq[ref.row]!) : 0;
  }

  /** Time of a sequence whose block still has live messages; otherwise 0. */
  timestampOf(seq: number): number {
    if (!this.table.find(seq, this.#ref)) return 0;
    const { chunk, row } = this.#ref;
    return chunk.timeAt(row, seq - chunk.firstSeq[row]!);
  }

  /** Lowest live sequence stored at or after `timestampUs`; last + 1 if there is none. */
  seqAtTime(timestampUs: number): number {
    const ref = this.#ref;
    const found = this.table.seekTime(timestampUs, ref);
    const seq = found ? this.nextLive(ref.chunk.firstSeq[ref.row]!) : this.#lastSeq + 1;
    // The previous block started earlier, but if it was placed, some of its messages may have later times.
    if (!this.table.seekBack(seq - 1, ref)) return seq;
    const { chunk, row } = ref;
    if (chunk.side[row]?.times === undefined) return seq;
    for (let ordinal = 0; ordinal < chunk.count[row]!; ordinal++) {
      if (chunk.timeAt(row, ordinal) >= timestampUs && chunk.isLive(row, ordinal))
        return chunk.firstSeq[row]! + ordinal;
    }
    return seq;
  }

  /** Lowest live sequence at or after `from`; last + 1 if there is none. */
  nextLive(from: number): number {
    const ref = this.#ref;
    if (!this.table.seek(from, ref)) return this.#lastSeq + 1;
    for (;;) {
      const { chunk, row } = ref;
      const first = chunk.firstSeq[row]!;
      const end = chunk.endSeq(row);
      for (let seq = Math.max(from, first); seq < end; seq++) if (chunk.isLive(row, seq - first)) return seq;
      if (!this.table.next(ref)) return this.#lastSeq + 1;
    }
  }

  /** Highest live sequence; 0 if the stream is empty. */
  lastLive(): number {
    const ref = this.#ref;
    if (this.#messages === 0 || !this.table.seekBack(this.#lastSeq, ref)) return 0;
    const { chunk, row } = ref;
    let ordinal = chunk.count[row]! - 1;
    while (!chunk.isLive(row, ordinal)) ordinal--;
    return chunk.firstSeq[row]! + ordinal;
  }

  #take(): number {
    const seq = ++this.#lastSeq;
    if (this.#openFirst === Infinity) {
      this.table.append({ entryIndex: this.#entryIndex, firstSeq: seq, timestampUs: this.#timestampUs }, this.#open);
      this.#openFirst = seq;
      this.#open.chunk.side[this.#open.row] = {
        subjects: this.#subjectIds,
        sizes: this.#sizes,
        dead: undefined,
        links: this.#hasLinks ? new Uint32Array(this.#capacity) : undefined,
        rejected: undefined,
        bloom: undefined,
        times: undefined,
        ttls: undefined,
      };
      this.#open.chunk.subjectBase[this.#open.row] = 0;
      this.#open.chunk.sizeBase[this.#open.row] = 0;
    }
    this.#lastTimestampUs = this.#timestampUs;
    if (this.#times !== undefined) this.#times[this.#open.chunk.count[this.#open.row]!] = this.#timestampUs;
    return seq;
  }

  #tellRemoved(seq: number, id: number): void {
    const start = this.subjects.startOf(id);
    this.#listener.removed(seq, this.subjects.segment(id), start, start + this.subjects.lengthOf(id));
  }

  #forget(seq: number, id: number, size: number): void {
    this.#messages--;
    this.#bytes -= size;
    this.#removalHash = (Math.imul(this.#removalHash ^ seq, 0x01000193) + 1) >>> 0;
    this.subjects.removed(id);
  }

  /** Removes all messages in a single step, whatever their number. */
  #clear(): void {
    this.table.clear((entryIndex) => {
      this.#listener.blockEmptied(entryIndex);
    });
    this.subjects.clear();
    this.#removalHash = (Math.imul(this.#removalHash ^ this.#messages, 0x01000193) + 1) >>> 0;
    this.#messages = 0;
    this.#bytes = 0;
    this.#firstSeq = this.#lastSeq + 1;
  }

  /**
   * Updates `firstSeq` after the first message was removed: number `ordinal` of the block at `ref`, which may have been
   * removed, too.
   */
  #advanceFirst({ chunk, row }: BlockRef, ordinal: number): void {
    const first = chunk.firstSeq[row]!;
    const count = chunk.live[row] === 0 ? 0 : chunk.count[row]!;
    for (let next = ordinal + 1; next < count; next++) {
      if (!chunk.isLive(row, next)) continue;
      this.#firstSeq = first + next;
      return;
    }
    this.#firstSeq = this.#messages === 0 ? this.#lastSeq + 1 : this.nextLive(this.#firstSeq + 1);
  }

  #dropBlock(ref: BlockRef): void {
    const { chunk, row } = ref;
    this.#forgetBlock(chunk, row);
    this.table.drop(ref);
    this.#listener.blockEmptied(chunk.entryIndex[row] as LogIndex);
    this.#firstSeq = this.#messages === 0 ? this.#lastSeq + 1 : this.nextLive(chunk.endSeq(row));
  }

  /**
   * Removes a whole block from all totals. All messages before it are dead, so its messages were not the last ones of
   * their subjects.
   */
  #forgetBlock(chunk: BlockChunk, row: number): void {
    const first = chunk.firstSeq[row]!;
    const count = chunk.count[row]!;
    for (let ordinal = 0; ordinal < count; ordinal++) {
      if (!chunk.isLive(row, ordinal)) continue;
      this.#forget(first + ordinal, chunk.subjectAt(row, ordinal), chunk.sizeAt(row, ordinal));
    }
  }

  /** Links the message `from` to `to`, the next message with the same subject. */
  link(from: number, to: number): void {
    const ref = this.#linkRef;
    if (!this.table.find(from, ref)) return;
    ref.chunk.setLink(ref.row, from - ref.chunk.firstSeq[ref.row]!, to - from);
  }
}
