/**
 * The index of all messages in a stream: their sequences, subjects and sizes, and the totals. The messages themselves
 * are in the records of the log, which are never read here. A batch is stored between `beginBatch` and `endBatch`.
 */
import type { TimestampUs } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import { runAtOnce, SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import type { LogIndex } from '../../raft/index.ts';
import { NO_TTL } from '../expiry/message-ttl.ts';
import { Slot, type Block, type BlockHome } from './block.ts';
import { BlockTable } from './block-table.ts';
import { FilterCounts } from './counts/filter-counts.ts';
import { DerivedPages } from './derived-pages.ts';
import { SpanIndex } from './spans/span-index.ts';
import type { StoreView } from './store-view.ts';
import { SubjectIndex } from './subject-index.ts';
import { SubjectPositions } from './subject-positions.ts';

const REMOVAL_EFFORT = 3;

/** Called for every removal, before the store forgets the message. */
export interface RemovalListener {
  removed(seq: number, subject: Buffer, start: number, end: number): void;
}

export class MessageStore implements StoreView {
  readonly table: BlockTable;
  readonly subjects = new SubjectIndex();
  readonly spans: SpanIndex;
  readonly positions: SubjectPositions;
  readonly counts = new FilterCounts(this);
  readonly derived: DerivedPages;
  readonly blockSlots: number;
  readonly spanBlocks: number;
  /** Whether earlier messages lack their links, and whether a removal has missed one (subject-links.ts). */
  missingLinks: 'none' | 'unused' | 'wanted' = 'none';
  #messages = 0;
  #bytes = 0;
  #firstSeq = 1;
  #lastSeq = 0;
  #lastTimestampUs = 0 as TimestampUs;
  #removalHash = 0;
  #hasLinks = false;
  #lastSubject = 0;
  readonly #listener: RemovalListener;

  /** The next message of the batch. */
  readonly #next = new Slot();
  /** Maximum number of messages of the batch. */
  #batchCount = 0;
  #hasOwnTimes = false;
  /** First sequence of the batch; Infinity until it has one. */
  #batchFirst = Infinity;
  /** The block that the batch is filling. */
  #open: Block | undefined;

  constructor(listener: RemovalListener, home: BlockHome) {
    this.#listener = listener;
    ({ blockSlots: this.blockSlots, spanBlocks: this.spanBlocks } = home.cache);
    this.table = new BlockTable(home);
    this.spans = new SpanIndex(this.table, home);
    this.positions = new SubjectPositions(this.table, this.subjects, this.spans);
    this.derived = new DerivedPages(this, this.counts);
  }

  get isLong(): boolean {
    return this.table.blocks.length > this.spanBlocks;
  }

  get messages(): number {
    return this.#messages;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get firstSeq(): number {
    return this.#firstSeq;
  }

  get lastSeq(): number {
    return this.#lastSeq;
  }

  get lastTimestampUs(): TimestampUs {
    return this.#lastTimestampUs;
  }

  /** Time of the oldest message; 0 if the stream is empty. Reads no page unless older ones were removed. */
  get firstTimestampUs(): TimestampUs {
    const block = this.table.blocks[0];
    return (block?.firstSeq === this.#firstSeq ? block.earliestUs : this.timeOf(this.#firstSeq)) as TimestampUs;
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
    if (wanted && !this.#hasLinks && this.#messages > 0) this.missingLinks = 'unused';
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

  /**
   * Starts a batch of at most `count` messages. `hasOwnTimes`: each message is at least a microsecond later than the
   * one before it. Otherwise all have the time of the batch.
   */
  beginBatch(entryIndex: LogIndex, timestampUs: TimestampUs, count: number, hasOwnTimes = false): void {
    invariant(!this.#isInBatch, 'a batch must end before the next one begins');
    this.#next.entry = entryIndex;
    this.#next.timeUs = timestampUs;
    this.#next.position = 0;
    this.#batchCount = count;
    this.#hasOwnTimes = hasOwnTimes;
  }

  /**
   * Starts a batch whose sequences continue at `firstSeq` or later. Call `setNextTimestamp` with the time of each
   * message.
   */
  beginSequencedBatch(entryIndex: LogIndex, firstSeq: number, count: number): void {
    this.beginBatch(entryIndex, this.#lastTimestampUs, count);
    this.skipTo(firstSeq);
  }

  setNextTimestamp(timestampUs: TimestampUs): void {
    this.#next.timeUs = timestampUs;
  }

  /**
   * Stores the next message of the batch and returns its sequence. `size`: its size as the stream counts it. `ttl`: see
   * message-ttl.ts.
   */
  add(subject: Buffer, start: number, end: number, size: number, ttl: number = NO_TTL): number {
    const next = this.#next;
    const seq = this.#take();
    const id = this.subjects.intern(subject, start, end);
    next.seq = seq;
    next.subject = this.#lastSubject = id;
    next.size = size;
    next.ttl = ttl;
    this.#open ??= this.table.open(next.entry as LogIndex, Math.max(1, this.#batchCount - next.position));
    this.#open.append(next);
    next.position++;
    if (this.#hasLinks && this.subjects.countOf(id) !== 0) this.#link(this.subjects.lastBound(id), seq);
    this.subjects.added(id, seq);
    if (this.counts.isActive) this.counts.added(id, seq);
    if (this.#messages++ === 0) this.#firstSeq = seq;
    this.#bytes += size;
    return seq;
  }

  /** Assigns a sequence to the next message of the batch without storing it. */
  skip(): number {
    const seq = this.#take();
    this.#next.position++;
    if (this.#messages === 0) this.#firstSeq = seq + 1;
    return seq;
  }

  /** The next message of the batch gets no sequence. */
  reject(): void {
    this.#next.position++;
  }

  /** Ends the batch. Returns the block with its messages; undefined if there is none. */
  endBatch(): Block | undefined {
    const block = this.#open;
    this.#open = undefined;
    this.#batchFirst = Infinity;
    if (block?.live !== 0) return block;
    this.table.drop(block);
    return undefined;
  }

  /** Calls `announce` for each run of live sequences from `first` on, all of which are in the last batch. */
  announceLive(first: number, announce: (first: number, last: number) => void): void {
    const block = this.table.from(first);
    if (block === undefined) return;
    for (let slot = block.liveFrom(block.slotFrom(first)); slot < block.slots; slot = block.liveFrom(slot)) {
      const runFirst = block.seqAt(slot);
      const end = block.runEnd(slot);
      announce(runFirst, runFirst + end - slot - 1);
      slot = end;
    }
  }

  /** Removes a message. `tell`: whether to notify the listener. Returns false if the message doesn't exist. */
  remove(seq: number, tell: boolean): boolean {
    const block = this.table.from(seq);
    const slot = block?.slotOf(seq) ?? -1;
    if (block === undefined || slot < 0) return false;
    const id = block.columns.subjects[slot]!;
    if (tell && seq < this.#batchFirst) this.#notifyRemoved(seq, id);
    // The link is lost with its slot, so the subject's first message is updated now. Otherwise it would need a search
    // later.
    if (this.#hasLinks && this.subjects.firstBound(id) === seq) {
      this.subjects.setFirst(id, seq + block.linkAt(slot));
      if (this.missingLinks === 'unused' && this.subjects.countOf(id) > 1) this.missingLinks = 'wanted';
    }
    this.subjects.lostLast(id, seq);
    this.#forget(seq, id, block.columns.sizes[slot]!);
    this.table.remove(block, slot);
    if (block.live === 0 && block !== this.#open) this.table.drop(block);
    if (seq === this.#firstSeq) this.#firstSeq = this.nextLive(seq + 1);
    return true;
  }

  /** Removes all messages below `seq` without a notification for each. Returns their number. */
  *removeBelow(seq: number): Sliced<number> {
    const before = this.#messages;
    const meter = new SliceMeter();
    if (seq > this.#lastSeq && !this.#isInBatch) yield* this.#clear();
    while (this.#messages > 0 && this.#firstSeq < seq) {
      if (meter.isOver) yield* meter.pause();
      const block = this.table.from(this.#firstSeq)!;
      if (block.lastSeq < seq && block !== this.#open) this.#dropBlock(block);
      else this.remove(this.#firstSeq, false);
    }
    return before - this.#messages;
  }

  /** Removes all messages and restarts the sequences at 1. Not allowed while a batch is open. */
  restartSequences(): void {
    invariant(!this.#isInBatch, 'sequences must not restart within a batch');
    runAtOnce(this.#clear());
    this.#lastSeq = 0;
    this.#firstSeq = 1;
    this.#lastTimestampUs = 0 as TimestampUs;
  }

  /** Makes the sequences continue at `nextSeq` or later. No live message may be below it. */
  skipTo(nextSeq: number): void {
    this.#lastSeq = Math.max(this.#lastSeq, nextSeq - 1);
    if (this.#messages === 0) this.#firstSeq = this.#lastSeq + 1;
  }

  /** Asserts that the totals agree with each other and with the blocks. Call it between entries. */
  checkTotals(): void {
    const { blocks } = this.table;
    const messages = this.#messages;
    const isEmpty = messages === 0;
    invariant(!this.#isInBatch, 'a batch must end with its entry');
    invariant(isEmpty === (blocks.length === 0), 'a stream must have blocks exactly if it has messages');
    invariant(isEmpty ? this.#bytes === 0 : this.#bytes > 0, 'a stream must count bytes exactly if it has messages');
    invariant(this.subjects.size <= messages, 'every counted subject must have a message');
    // The origin of a mirror chooses its sequences, and may take them to where numbers are no longer exact.
    if (this.#lastSeq >= Number.MAX_SAFE_INTEGER) return;
    invariant(messages <= this.#lastSeq - this.#firstSeq + 1, 'every message must have a sequence of its own');
    if (isEmpty) {
      invariant(this.#firstSeq === this.#lastSeq + 1, 'an empty stream must begin after its last sequence');
      return;
    }
    const oldest = blocks[0]!;
    invariant(
      oldest.firstSeq <= this.#firstSeq && this.#firstSeq <= oldest.lastSeq,
      'the oldest block must hold the first message',
    );
    invariant(blocks[blocks.length - 1]!.lastSeq <= this.#lastSeq, 'no message may lie beyond the last sequence');
  }

  isLive(seq: number): boolean {
    return (this.table.from(seq)?.slotOf(seq) ?? -1) >= 0;
  }

  /** When the live message was stored; 0 if it doesn't exist. */
  timeOf(seq: number): number {
    return this.#valueOf(seq, 'times') ?? 0;
  }

  /** Time to live of a live message, as expiry/message-ttl.ts encodes it. */
  ttlOf(seq: number): number {
    return this.#valueOf(seq, 'ttls') ?? 0;
  }

  /** Subject id of a live message; -1 if it doesn't exist. */
  subjectOf(seq: number): number {
    return this.#valueOf(seq, 'subjects') ?? -1;
  }

  /** Size of a live message as the stream counts it; 0 if it doesn't exist. */
  sizeOf(seq: number): number {
    return this.#valueOf(seq, 'sizes') ?? 0;
  }

  /** Index of the entry whose record contains a live message; undefined if it doesn't exist. */
  entryOf(seq: number): LogIndex | undefined {
    return this.#valueOf(seq, 'entries') as LogIndex | undefined;
  }

  /** Lowest live sequence stored at or after `timestampUs`; last + 1 if there is none. */
  seqAtTime(timestampUs: number): number {
    for (let block = this.table.fromTime(timestampUs); block !== undefined; block = this.table.after(block)) {
      const { times } = block.columns;
      for (let slot = 0; slot < block.slots; slot++) {
        if (times[slot]! >= timestampUs && block.isLive(slot)) return block.seqAt(slot);
      }
    }
    return this.#lastSeq + 1;
  }

  /** Lowest live sequence at or after `from`; last + 1 if there is none. */
  nextLive(from: number): number {
    for (let block = this.table.from(from); block !== undefined; block = this.table.after(block)) {
      const slot = block.liveFrom(block.slotFrom(from));
      if (slot < block.slots) return block.seqAt(slot);
    }
    return this.#lastSeq + 1;
  }

  /** Sequence of the live message that has `count` others between `from` and itself; last + 1 if there are fewer. */
  liveAt(from: number, count: number): number {
    let left = count;
    for (let at = this.table.positionFrom(from), { blocks } = this.table; at < blocks.length; at++) {
      const block = blocks[at]!;
      if (from <= block.firstSeq && left >= block.live) {
        left -= block.live;
        continue;
      }
      for (let slot = block.liveFrom(block.slotFrom(from)); slot < block.slots; slot = block.liveFrom(slot + 1)) {
        if (left-- === 0) return block.seqAt(slot);
      }
    }
    return this.#lastSeq + 1;
  }

  /** Highest live sequence; 0 if the stream is empty. */
  lastLive(): number {
    for (let block = this.table.blocks.at(-1); block !== undefined; block = this.table.before(block)) {
      for (let slot = block.slots - 1; slot >= 0; slot--) if (block.isLive(slot)) return block.seqAt(slot);
    }
    return 0;
  }

  #valueOf(seq: number, column: 'times' | 'subjects' | 'sizes' | 'entries' | 'ttls'): number | undefined {
    const block = this.table.from(seq);
    const slot = block?.slotOf(seq) ?? -1;
    return slot < 0 ? undefined : block!.columns[column][slot];
  }

  /** True from the first sequence of a batch until its end. */
  get #isInBatch(): boolean {
    return this.#batchFirst !== Infinity;
  }

  #take(): number {
    const seq = ++this.#lastSeq;
    const next = this.#next;
    if (!this.#isInBatch) this.#batchFirst = seq;
    if (this.#hasOwnTimes && next.timeUs <= this.#lastTimestampUs) next.timeUs = this.#lastTimestampUs + 1;
    this.#lastTimestampUs = next.timeUs as TimestampUs;
    return seq;
  }

  #notifyRemoved(seq: number, id: number): void {
    const start = this.subjects.startOf(id);
    this.#listener.removed(seq, this.subjects.segment(id), start, start + this.subjects.lengthOf(id));
  }

  #forget(seq: number, id: number, size: number): void {
    this.#messages--;
    this.#bytes -= size;
    this.#removalHash = (Math.imul(this.#removalHash ^ seq, 0x01000193) + 1) >>> 0;
    if (this.counts.isActive) this.counts.removed(id, seq);
    this.subjects.removed(id);
    spend(REMOVAL_EFFORT);
  }

  /** Removes all messages in a single step, whatever their number. */
  *#clear(): Sliced<void> {
    yield* this.table.clear();
    this.subjects.clear();
    this.spans.clear();
    this.counts.cleared();
    this.#removalHash = (Math.imul(this.#removalHash ^ this.#messages, 0x01000193) + 1) >>> 0;
    this.#messages = 0;
    this.#bytes = 0;
    this.#firstSeq = this.#lastSeq + 1;
  }

  /** Removes the oldest block. A subject that has later messages keeps its last one. */
  #dropBlock(block: Block): void {
    const { subjects, sizes } = block.columns;
    for (let slot = 0; slot < block.slots; slot++) {
      if (block.isLive(slot)) this.#forget(block.seqAt(slot), subjects[slot]!, sizes[slot]!);
    }
    this.table.drop(block);
    this.#firstSeq = this.nextLive(block.lastSeq + 1);
  }

  /** Links the message `from` to `to`, the next message with the same subject. */
  #link(from: number, to: number): void {
    const block = this.table.from(from);
    const slot = block?.slotOf(from) ?? -1;
    if (slot >= 0) block!.setLink(slot, to - from);
  }
}
