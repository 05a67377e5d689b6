/**
 * Reads and replaces a Raft group's log entries in their stored form (*records*), for compaction. A record is either
 * loose, under the key of its entry, or in a pack with others. Only records that have left the log are packed. If a
 * record is stored both ways, the loose one counts: it came later, from another replica.
 *
 * Whatever reads many records in order does so in *steps*: it lists them, and asks the disk for a step's worth at once,
 * which joins the reads (log/joined-reads.ts).
 */
import { openRecord, RECORD_HEADER_BYTES } from './format/record.ts';
import type { Entry, GroupId, LogIndex } from './format/entry.ts';
import { IndexRanges } from './index-ranges.ts';
import { getUncached, listRange, type DiskBatch, type KeyValueDisk, UNREADABLE } from './key-value-disk.ts';
import { entryKey, entryRange, indexOfEntryKey, type Pack } from './keys.ts';
import type { PackCache } from './packs/pack-store.ts';
import type { OpenPack } from './packs/pack-format.ts';
import { PackStore, type NewPack, type SealedPack } from './packs/pack-store.ts';

const LOOSE_PER_LISTING = 2048;
const PACKS_PER_LISTING = 512;
const DEFAULT_STEP_BYTES = 256 * 1024;
/** Few records are smaller, so a read of the log lists no more than would fit at this size. */
const SMALL_RECORD_BYTES = 128;

export interface Loose {
  readonly index: LogIndex;
  /** About the size of its body. */
  readonly bytes: number;
  /** The record, unverified, if it is small enough to come with the listing. */
  readonly record: Buffer | undefined;
}

/** One loose record, or one pack with the loose records in its range. */
export interface Cell {
  readonly first: LogIndex;
  readonly last: LogIndex;
  readonly pack: Pack | undefined;
  readonly loose: readonly Loose[];
}

export interface Listing {
  /** Ascending. */
  readonly cells: readonly Cell[];
  /** The listing is complete up to this index. */
  readonly through: number;
}

export interface CellContent {
  /** The intact entries, ascending. */
  readonly entries: readonly Entry[];
  /** True if a record or the pack is damaged, or if the pack was replaced since the listing. */
  readonly isDamaged: boolean;
  /** True if the disk has not returned a damaged part, which may be intact at the next attempt. */
  readonly isUnreadable: boolean;
}

export interface FoundStep {
  /** The intact entries, ascending. */
  readonly entries: readonly Entry[];
  /** Entries that the disk may have, but has not returned. */
  readonly unreadable: IndexRanges;
  /** Any other entry up to this index is missing, or its bytes are wrong. */
  readonly through: number;
}

export interface VerifiedCell {
  readonly last: number;
  /** The entries that can be read. */
  readonly intact: readonly LogIndex[];
  readonly bytes: number;
}

/** An intact pack, which has all that is stored of its range. */
export interface WholePack extends SealedPack {
  readonly open: OpenPack;
}

/** A bare index stands for damage. */
export type Scanned = Entry | WholePack | LogIndex;

export interface ScanOptions {
  /** Asked before each step: about how much it should read. */
  readonly stepBytes?: () => number;
  /** Packs from this index on are not taken apart, unless they are damaged or only partly wanted. Default: all are. */
  readonly wholePacksFrom?: number | undefined;
  /** See `readCell`. */
  readonly pause?: () => Promise<void> | undefined;
}

/** A cell that was read, and the part of it that was asked for. */
interface ReadCell<T> {
  readonly first: number;
  readonly last: number;
  readonly content: T;
}

export interface Replacement {
  readonly removed: readonly Cell[];
  readonly added: readonly NewPack[];
}

export class ColdRecords {
  readonly packs: PackStore;
  readonly #group: GroupId;
  readonly #disk: KeyValueDisk;
  /** Number of replacements so far. A reader that misses a record tries again if this has changed. */
  #version = 0;
  /** Resolves when the replacement that is being written has taken effect. */
  #replacing: Promise<void> | undefined;
  #resume: (() => void) | undefined;
  /** Highest index given to `put`. Up to there, a record may have been replaced since a listing. */
  #putThrough = 0;
  readonly #indexMendedFor = new IndexRanges();

  constructor(group: GroupId, disk: KeyValueDisk, cache: PackCache) {
    this.#group = group;
    this.#disk = disk;
    this.packs = new PackStore(group, disk, cache);
  }

  /** Undefined if the entry is missing or damaged. */
  async read(index: LogIndex): Promise<Entry | undefined> {
    for (;;) {
      const version = this.#version;
      const loose = this.#open(index, await this.#disk.get(entryKey(this.#group, index)));
      if (loose !== undefined) return loose;
      await this.packs.listed();
      const pack = this.packs.at(index);
      const packed = pack && (await this.packs.open(pack))?.entry(index);
      if (packed !== undefined || !(await this.#hasChangedSince(version))) return packed;
    }
  }

  /** True if nothing is stored of the entry, or if the disk returns its bytes and they are wrong. */
  async isProvenBad(index: LogIndex): Promise<boolean> {
    const { entries, unreadable } = await this.readStep(index, index, 0);
    if (entries.length > 0 || !unreadable.isEmpty) return false;
    return !(await this.mendIndexFor(IndexRanges.of([index]))) || this.isProvenBad(index);
  }

  /**
   * Call it for entries that seem to be missing or wrong. The damage may be in the index, whose copy has their records
   * or positions. Resolves with true if they should be read again, which is once for each entry.
   */
  async mendIndexFor(entries: IndexRanges): Promise<boolean> {
    if (entries.without(this.#indexMendedFor).isEmpty) return false;
    await this.#disk.mendIndex?.();
    this.#indexMendedFor.addAll(entries);
    return true;
  }

  /** Reads about `maxBytes` of the entries from..through, and tells a failed read from an entry that is not there. */
  async readStep(from: number, through: number, maxBytes: number): Promise<FoundStep> {
    await Promise.all([this.packs.listed(), this.#disk.whenIndexed?.(entryRange(this.#group, from, through))]);
    const found = { entries: [] as Entry[], unreadable: new IndexRanges(), through };
    for await (const step of this.#walk(from, through, this.#readForScan.bind(this, undefined), () => maxBytes)) {
      for (const { first, last, content } of step) {
        if (content.isUnreadable) found.unreadable.addRange(first, last);
        for (const entry of content.entries) if (entry.index >= first && entry.index <= last) found.entries.push(entry);
      }
      return { ...found, through: step.at(-1)!.last };
    }
    return found;
  }

  /** Adds a loose record that came from another replica to `batch`. */
  put(batch: DiskBatch, { index, record }: Entry): void {
    batch.put(entryKey(this.#group, index), record);
    this.#putThrough = Math.max(this.#putThrough, index);
    this.#indexMendedFor.remove(index, index);
  }

  /** Resolves when `list` knows everything that was written before this call. */
  async listable(): Promise<void> {
    await Promise.all([this.packs.listed(), this.#disk.whenIndexed?.()]);
  }

  /** Lists some of the cells that overlap from..through. Await `listable` first. */
  async list(from: number, through: number): Promise<Listing> {
    const { loose, isCut } = await this.#listLoose(from, through);
    // Loose records that are gone may be in a pack that is not listed yet.
    await this.#replacing;
    let end = isCut ? (loose.at(-1)?.index ?? through) : through;
    const packs = this.packs.within(from, end, PACKS_PER_LISTING);
    if (packs.length === PACKS_PER_LISTING) end = Math.min(end, packs.at(-1)!.last);
    return { cells: cellsOf(packs, loose).filter(({ first }) => first <= end), through: end };
  }

  async #listLoose(from: number, through: number): Promise<{ readonly loose: Loose[]; readonly isCut: boolean }> {
    const loose: Loose[] = [];
    const found = await listRange(this.#disk, entryRange(this.#group, from, through), LOOSE_PER_LISTING);
    for (const [key, value] of found) {
      const index = indexOfEntryKey(key);
      if (index === undefined) continue;
      const record = typeof value === 'number' ? undefined : value;
      const bytes = Math.max(0, (record?.length ?? (value as number)) - RECORD_HEADER_BYTES);
      loose.push({ index, bytes, record });
    }
    return { loose, isCut: found.length === LOOSE_PER_LISTING };
  }

  /**
   * Reads about `maxBytes` of the Raft log in one step, and stops before the first entry that is missing or damaged. The
   * log has no packs, so this needs no list of them.
   */
  async readLog(from: LogIndex, through: number, maxBytes: number): Promise<Entry[]> {
    const last = Math.min(through, from + Math.min(LOOSE_PER_LISTING, Math.floor(maxBytes / SMALL_RECORD_BYTES)));
    await this.#disk.whenIndexed?.(entryRange(this.#group, from, last));
    const cells = cellsOf([], (await this.#listLoose(from, last)).loose);
    const step = cells.slice(0, endOfStep(cells, 0, maxBytes));
    const entries = (await Promise.all(step.map((cell) => this.readCell(cell)))).flatMap((cell) => cell.entries);
    return entries.filter(({ index }, at) => index === from + at);
  }

  /**
   * Reads a cell past the cache. A loose record that was deleted since the listing is left out. Taking a pack apart is
   * a millisecond or two of work, before which `pause` is awaited.
   */
  async readCell({ pack, loose }: Cell, pause?: ScanOptions['pause']): Promise<CellContent> {
    const entries: Entry[] = [];
    let [isDamaged, isUnreadable] = [false, false];
    const get = async (key: Buffer): Promise<Buffer | undefined> => {
      const value = await this.#disk.get(key);
      isUnreadable ||= value === UNREADABLE;
      return value;
    };
    for (const { index, record } of loose) {
      const stored = record ?? (await get(entryKey(this.#group, index)));
      const entry = this.#open(index, stored);
      if (entry !== undefined) entries.push(entry);
      else isDamaged ||= stored !== undefined;
    }
    if (pack === undefined) return { entries, isDamaged, isUnreadable };
    const open = await this.packs.read(pack, get);
    await pause?.();
    const shadowed = new Set(entries.map(({ index }) => index));
    for (const index of open?.indexes ?? []) if (!shadowed.has(index)) entries.push(open!.entry(index)!);
    entries.sort((a, b) => a.index - b.index);
    return { entries, isDamaged: isDamaged || open === undefined, isUnreadable };
  }

  async #readForScan(pause: ScanOptions['pause'], cell: Cell): Promise<readonly [CellContent, isMissed: boolean]> {
    const content = await this.readCell(cell, pause);
    return [content, content.isDamaged || content.entries.length === 0];
  }

  /** Reads the stored ones of `entries`, in order and in steps, while others may replace them. */
  async *scan(entries: IndexRanges, { stepBytes, wholePacksFrom, pause }: ScanOptions = {}): AsyncIterable<Scanned[]> {
    await this.listable();
    for (const [from, through] of entries.ranges()) {
      const read = async (cell: Cell): Promise<readonly [CellContent | WholePack, boolean]> => {
        const isWanted = cell.first >= Math.max(next, wholePacksFrom ?? Infinity) && cell.last <= through;
        const whole = isWanted ? await this.#readWhole(cell) : undefined;
        return whole === undefined ? this.#readForScan(pause, cell) : [whole, false];
      };
      let next = from;
      for await (const step of this.#walk(from, through, read, stepBytes)) {
        const found: Scanned[] = [];
        for (const { first, last, content } of step) {
          // A listing that ends within a pack may lack loose records of its range.
          if ('pack' in content && last === content.pack.last) found.push(content);
          else found.push(...within('pack' in content ? unpacked(content) : content, first, last));
          next = last + 1;
        }
        yield found;
      }
    }
  }

  async #readWhole({ pack, loose }: Cell): Promise<WholePack | undefined> {
    if (pack === undefined || loose.length > 0) return undefined;
    let value: Buffer | undefined;
    const open = await this.packs.read(pack, async (key) => (value = await this.#disk.get(key)));
    return open && { pack, value: value!, open };
  }

  /** Like `scan`, but reads from the disk itself, and only tells which entries are intact. */
  async *verify(from: number, through: number): AsyncIterable<VerifiedCell> {
    await this.listable();
    const read = async ({ pack, loose }: Cell): Promise<readonly [Omit<VerifiedCell, 'last'>, boolean]> => {
      let bytes = 0;
      const get = async (key: Buffer): Promise<Buffer | undefined> => {
        const value = await getUncached(this.#disk, key);
        bytes += value?.length ?? 0;
        return value;
      };
      const open = pack && (await this.packs.read(pack, get));
      const intact = [...(open?.indexes ?? [])];
      for (const { index, record } of loose) {
        if (this.#open(index, record ?? (await get(entryKey(this.#group, index)))) !== undefined) intact.push(index);
        bytes += record?.length ?? 0;
      }
      return [{ intact, bytes }, pack === undefined ? intact.length === 0 : open === undefined || loose.length > 0];
    };
    for await (const step of this.#walk(from, through, read)) {
      for (const { last, content } of step) yield { ...content, last };
    }
  }

  /** Reads each cell once. `read` also says if it may have missed records, perhaps because they were replaced. */
  async *#walk<T>(
    from: number,
    through: number,
    read: (cell: Cell) => Promise<readonly [content: T, isMissed: boolean]>,
    stepBytes = () => DEFAULT_STEP_BYTES,
  ): AsyncIterable<ReadCell<T>[]> {
    listings: for (let next = from; next <= through;) {
      const version = this.#version;
      const listing = await this.list(next, through);
      for (let at = 0; at < listing.cells.length;) {
        const cells = listing.cells.slice(at, endOfStep(listing.cells, at, stepBytes()));
        at += cells.length;
        const results = await Promise.all(cells.map(read));
        const missed = results.findIndex(([, isMissed]) => isMissed);
        const isOutdated = missed >= 0 && (await this.#hasChangedSince(version));
        const step = cells.slice(0, isOutdated ? missed : cells.length).map(({ first, last }, position) => ({
          first: Math.max(next, first),
          last: Math.min(last, listing.through),
          content: results[position]![0],
        }));
        if (step.length > 0) yield step;
        next = (step.at(-1)?.last ?? next - 1) + 1;
        if (isOutdated) continue listings;
      }
      next = listing.through + 1;
    }
  }

  /** Adds a replacement to `batch`. Returns a function to call when the batch is written. */
  replace(batch: DiskBatch, { removed, added }: Replacement): () => void {
    const packs = removed.flatMap(({ pack }) => pack ?? []);
    for (const { index, record } of removed.flatMap(({ loose }) => loose)) {
      batch.delete(entryKey(this.#group, index), index > this.#putThrough ? record?.length : undefined);
    }
    this.packs.replace(batch, packs, added);
    const { promise, resolve: resume }: PromiseWithResolvers<void> = Promise.withResolvers();
    this.#replacing = promise;
    this.#resume = resume;
    return () => {
      if (!this.packs.hasVoidPacks) this.packs.replaced(packs, added);
      this.#version++;
      resume();
    };
  }

  /** The group has closed, so a replacement that is being written will never be reported. Its readers continue. */
  close(): void {
    this.packs.void();
    this.#resume?.();
  }

  async #hasChangedSince(version: number): Promise<boolean> {
    await this.#replacing;
    return this.#version !== version;
  }

  #open(index: LogIndex, record: Buffer | undefined): Entry | undefined {
    const entry = record && openRecord(record, { group: this.#group, index });
    return typeof entry === 'string' ? undefined : entry;
  }
}

function unpacked({ open }: WholePack): CellContent {
  return { entries: open.indexes.map((index) => open.entry(index)!), isDamaged: false, isUnreadable: false };
}

function within({ entries, isDamaged }: CellContent, first: number, last: number): Scanned[] {
  const wanted = entries.filter(({ index }) => index >= first && index <= last);
  return isDamaged ? [first as LogIndex, ...wanted] : wanted;
}

/** Returns the position after the cells from `start` on that make up about `maxBytes`. A step has at least one. */
function endOfStep(cells: readonly Cell[], start: number, maxBytes: number): number {
  let end = start;
  for (let bytes = 0; end < cells.length && (end === start || bytes < maxBytes); end++) {
    const { pack, loose } = cells[end]!;
    bytes += pack?.bytes ?? 0;
    for (const record of loose) bytes += RECORD_HEADER_BYTES + record.bytes;
  }
  return end;
}

function cellsOf(packs: readonly Pack[], loose: readonly Loose[]): Cell[] {
  const cells: Cell[] = [];
  let next = 0;
  const addLooseBelow = (end: number): void => {
    for (let one = loose[next]; one !== undefined && one.index < end; one = loose[++next]) {
      cells.push({ first: one.index, last: one.index, pack: undefined, loose: [one] });
    }
  };
  for (const pack of packs) {
    addLooseBelow(pack.first);
    const start = next;
    while (next < loose.length && loose[next]!.index <= pack.last) next++;
    cells.push({ first: pack.first, last: pack.last, pack, loose: loose.slice(start, next) });
  }
  addLooseBelow(Infinity);
  return cells;
}
