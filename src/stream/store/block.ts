/**
 * A block: the index of about 2,000 consecutive messages of a stream, whichever log entries brought them. Each message
 * has a slot. Only totals and the removals stay in memory, and a summary of the subjects until a span covers the block.
 * The columns are in the node's cache while they are used, and otherwise in the block's checkpoint page, which is read
 * synchronously.
 */
import { invariant } from '../../base/errors.ts';
import { spend } from '../../base/concurrency/slices.ts';
import type { LogIndex } from '../../raft/index.ts';
import { NEVER_EXPIRES, NO_TTL } from '../expiry/message-ttl.ts';
import type { BlockCache, CachedBlock } from './block-cache.ts';
import { BlockColumns, peekSubjects, readBlockHeader, type BlockHeader } from './block-columns.ts';
import { BlockSubjects, hasBit, setBit } from './block-subjects.ts';
import { BLOCK_PAGES } from './page-prefixes.ts';

export const US_PER_SECOND = 1_000_000;
const FIRST_SLOTS = 8;
/** Largest distance that a link can store. A message farther away is found by searching. */
const MAX_LINK = 0xffff_ffff;
/** Memory of the objects that describe a block and its page. */
const OVERHEAD_BYTES = 500;

/** Where the blocks of one stream keep their columns. */
export interface BlockHome {
  readonly cache: BlockCache;
  /** Reads a page of the last checkpoint: see `PageReader`. */
  readPage(prefix: number, page: number): Buffer | undefined;
}

/** The values of one slot (see `BlockColumns`). One object is reused for many messages. */
export class Slot {
  seq = 0;
  subject = 0;
  size = 0;
  timeUs = 0;
  ttl = NO_TTL;
  entry = 0;
  position = 0;
}

export class Block implements BlockHeader, CachedBlock {
  /** The block has the messages of the entries from this index on, up to the id of the next block. */
  readonly id: LogIndex;
  slots = 0;
  firstSeq = 0;
  lastSeq = 0;
  earliestUs = Infinity;
  latestUs = 0;
  dueUs = Infinity;
  bytes = 0;
  /** Number and size of the messages that were not removed. */
  live = 0;
  liveBytes = 0;
  /** Size of the messages that were removed since the table last reported this block. */
  removedBytes = 0;
  /** False once the block has left its table. */
  isHeld = true;
  readonly #home: BlockHome;
  /** One bit per slot, set if its message was removed. */
  #removed: Uint8Array | undefined;
  /** Distance from each message to the next one with the same subject; 0 if unknown. Never stored. */
  #links: Uint32Array | undefined;
  #isOpen = true;
  /** Undefined while the block is open for more messages, and when a span covers it. */
  #subjects: BlockSubjects | undefined;
  #columns: BlockColumns | undefined;
  /** Number of free slots in `#columns`. */
  #freeSlots = 0;
  /** The encoded columns, until a checkpoint has them. */
  #page: Buffer | undefined;
  #isStored = false;

  constructor(id: LogIndex, home: BlockHome) {
    this.id = id;
    this.#home = home;
  }

  /** A closed block without a summary from its checkpoint pages. Its columns are loaded. Undefined if the pages are invalid. */
  static restore(id: LogIndex, home: BlockHome, page: Buffer, removals: Uint8Array | undefined): Block | undefined {
    const header = readBlockHeader(page);
    if (header === undefined || (removals?.length ?? 0) > bitBytes(header.slots)) return undefined;
    const block = Object.assign(new Block(id, home), header, { live: header.slots, liveBytes: header.bytes });
    block.#isStored = true;
    block.#isOpen = false;
    block.#load(page);
    for (let slot = 0; removals !== undefined && slot < Math.min(header.slots, removals.length * 8); slot++) {
      if (hasBit(removals, slot)) block.remove(slot);
    }
    block.removedBytes = 0;
    return block.live > 0 ? block : undefined;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** False if `columns` would read the block's page. */
  get isInMemory(): boolean {
    return this.#columns !== undefined || this.#page !== undefined;
  }

  get hasRemovals(): boolean {
    return this.live < this.slots;
  }

  /** Memory that the block takes outside the cache. */
  get residentBytes(): number {
    const arrays = (this.#removed?.length ?? 0) + (this.#links?.byteLength ?? 0) + (this.#page?.length ?? 0);
    return OVERHEAD_BYTES + arrays + (this.#subjects?.bytes ?? 0);
  }

  /** The arrays may be longer than `slots`. Get them again after the block has changed. */
  get columns(): BlockColumns {
    return this.#columns ?? this.#load(this.#readPage());
  }

  /** The column of subjects, for a pass over many blocks, which must not fill the cache. Valid until the next call. */
  peekSubjects(): Uint32Array {
    return this.#columns?.subjects ?? peekSubjects(this.#readPage());
  }

  // --- Finding messages ---

  seqAt(slot: number): number {
    return this.#hasGaps() ? this.columns.seqs[slot]! : this.firstSeq + slot;
  }

  /** First slot with a sequence at or after `seq`; `slots` if there is none. */
  slotFrom(seq: number): number {
    if (seq <= this.firstSeq) return 0;
    if (seq > this.lastSeq) return this.slots;
    return this.#hasGaps() ? firstAtLeast(this.columns.seqs, this.slots, seq) : seq - this.firstSeq;
  }

  /** Slot of the live message with this sequence; -1 if there is none. */
  slotOf(seq: number): number {
    const slot = this.slotFrom(seq);
    return slot < this.slots && this.seqAt(slot) === seq && this.isLive(slot) ? slot : -1;
  }

  /** First slot with a message of an entry after `index`; `slots` if there is none. */
  slotAfterEntry(index: number): number {
    return firstAtLeast(this.columns.entries, this.slots, index + 1);
  }

  /** Size of the messages of the entry at `index`, removed ones included: about the size of its record. */
  entryBytes(index: number): number {
    const { entries, sizes } = this.columns;
    let bytes = 0;
    for (let slot = this.slotAfterEntry(index - 1); slot < this.slots && entries[slot] === index; slot++) {
      bytes += sizes[slot]!;
    }
    return bytes;
  }

  isLive(slot: number): boolean {
    return this.#removed === undefined || !hasBit(this.#removed, slot);
  }

  /** First live slot at or after `from`; `slots` if there is none. */
  liveFrom(from: number): number {
    let slot = from;
    while (slot < this.slots && !this.isLive(slot)) slot++;
    return slot;
  }

  /** End of the slots from the live slot `from` on whose messages are live and have consecutive sequences. */
  runEnd(from: number): number {
    if (this.#removed === undefined && !this.#hasGaps()) return this.slots;
    const firstSeq = this.seqAt(from);
    let end = from + 1;
    while (end < this.slots && this.isLive(end) && this.seqAt(end) === firstSeq + end - from) end++;
    return end;
  }

  /** False if the block has no message with this subject. */
  mayHold(subject: number): boolean {
    return this.#subjects?.mayHold(subject) ?? true;
  }

  /** Copies the values of a slot to `into`. */
  read(slot: number, into: Slot): Slot {
    const { columns } = this;
    into.seq = this.seqAt(slot);
    into.subject = columns.subjects[slot]!;
    into.size = columns.sizes[slot]!;
    into.timeUs = columns.times[slot]!;
    into.ttl = columns.ttls[slot]!;
    into.entry = columns.entries[slot]!;
    into.position = columns.positions[slot]!;
    return into;
  }

  /** Distance to the next message that was stored with the same subject, which may have been removed; 0 if unknown. */
  linkAt(slot: number): number {
    return this.#links?.[slot] ?? 0;
  }

  // --- Changes ---

  setLink(slot: number, distance: number): void {
    this.#links ??= new Uint32Array(this.slots + this.#freeSlots);
    this.#links[slot] = distance > MAX_LINK ? 0 : distance;
  }

  /** Makes room for `count` more messages. */
  reserve(count: number): void {
    if (count <= this.#freeSlots) return;
    invariant(this.isOpen, 'a closed block must not grow');
    const capacity = Math.max(FIRST_SLOTS, this.slots + count, Math.min(this.#home.cache.blockSlots, this.slots * 2));
    const former = this.slots === 0 ? undefined : this.columns;
    this.#home.cache.left(this);
    const columns = new BlockColumns(capacity, this.#growthListener());
    if (former !== undefined) columns.copy(former, this.slots);
    this.#columns = columns;
    this.#freeSlots = capacity - this.slots;
    this.#removed &&= lengthened(this.#removed, new Uint8Array(bitBytes(capacity)));
    this.#links &&= lengthened(this.#links, new Uint32Array(capacity));
  }

  append({ seq, subject, size, timeUs, ttl, entry, position }: Slot): void {
    if (this.#freeSlots === 0) this.reserve(1);
    const columns = this.#columns!;
    const slot = this.slots++;
    this.#freeSlots--;
    columns.seqs[slot] = seq;
    columns.subjects[slot] = subject;
    columns.sizes[slot] = size;
    columns.times[slot] = timeUs;
    columns.entries[slot] = entry;
    columns.positions[slot] = position;
    if (ttl !== NO_TTL) {
      columns.ttls[slot] = ttl;
      if (ttl !== NEVER_EXPIRES) this.dueUs = Math.min(this.dueUs, timeUs + ttl * US_PER_SECOND);
    }
    if (slot === 0) this.firstSeq = seq;
    this.lastSeq = seq;
    if (timeUs < this.earliestUs) this.earliestUs = timeUs;
    if (timeUs > this.latestUs) this.latestUs = timeUs;
    this.live++;
    this.bytes += size;
    this.liveBytes += size;
    this.#page = undefined;
    this.#isStored = false;
  }

  /** Marks the live message in `slot` as removed. */
  remove(slot: number): void {
    invariant(slot < this.slots && this.isLive(slot), 'a message must be removed only once');
    const size = this.columns.sizes[slot]!;
    setBit((this.#removed ??= new Uint8Array(bitBytes(this.slots + this.#freeSlots))), slot);
    this.live--;
    this.liveBytes -= size;
    this.removedBytes += size;
  }

  /** Ends the appends, and unloads the columns: most blocks are never read again. */
  close(): void {
    invariant(this.isOpen, 'a block must be closed only once');
    this.#isOpen = false;
    this.summarise();
    this.unload();
  }

  summarise(): void {
    this.#subjects = new BlockSubjects(this.columns.subjects, this.slots);
  }

  dropSummary(): void {
    this.#subjects = undefined;
  }

  // --- Cache and checkpoint ---

  unload(): void {
    if (this.isHeld && !this.#isStored) this.page();
    this.#columns = undefined;
    this.#freeSlots = 0;
    this.#home.cache.left(this);
  }

  /** The page with the columns, of a block that has changed since the last checkpoint. */
  page(): Buffer {
    return (this.#page ??= this.columns.encode(this));
  }

  /** The page with the removals, one bit per slot up to the last removed message; undefined if there are none. */
  removalsPage(): Buffer | undefined {
    const removed = this.#removed;
    return removed && Buffer.from(removed.subarray(0, removed.findLastIndex((byte) => byte !== 0) + 1));
  }

  /** The last checkpoint has the block's current page. */
  stored(): void {
    this.#isStored = true;
    this.#page = undefined;
  }

  #hasGaps(): boolean {
    return this.lastSeq - this.firstSeq >= this.slots;
  }

  #readPage(): Buffer {
    spend(this.slots);
    return this.#page ?? this.#home.readPage(BLOCK_PAGES, this.id)!;
  }

  #load(page: Buffer): BlockColumns {
    this.#home.cache.grew(this, page.length);
    return (this.#columns = new BlockColumns(page, this.#growthListener()));
  }

  /** Made for each load, so that an unloaded block keeps no function. */
  #growthListener(): (bytes: number) => void {
    return (bytes) => {
      this.#home.cache.grew(this, bytes);
    };
  }
}

/** First position in the ascending `values[0, count)` with at least `wanted`; `count` if there is none. */
export function firstAtLeast(values: Float64Array, count: number, wanted: number): number {
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! < wanted) low = middle + 1;
    else high = middle;
  }
  return low;
}

function bitBytes(bits: number): number {
  return (bits + 7) >>> 3;
}

/** `values` if it is long enough, otherwise `longer` with its content. */
function lengthened<T extends Uint8Array | Uint32Array>(values: T, longer: T): T {
  if (values.length >= longer.length) return values;
  longer.set(values);
  return longer;
}
