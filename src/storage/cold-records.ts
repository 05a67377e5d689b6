/**
 * Reads and replaces a Raft group's log entries in their stored form (*records*), for compaction. A record is either
 * loose, under the key of its entry, or in a pack with others. Only records that have left the log are packed. If a
 * record is stored both ways, the loose one counts: it came later, from another replica.
 */
import { openRecord, RECORD_HEADER_BYTES } from './format/record.ts';
import type { Entry, GroupId, LogIndex } from './format/entry.ts';
import type { IndexRanges } from './index-ranges.ts';
import { getUncached, listRange, type DiskBatch, type KeyValueDisk } from './key-value-disk.ts';
import { entryKey, entryRange, indexOfEntryKey, type Pack } from './keys.ts';
import type { PackCache } from './packs/pack-store.ts';
import { PackStore, type NewPack } from './packs/pack-store.ts';

const LOOSE_PER_LISTING = 2048;
const PACKS_PER_LISTING = 512;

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
}

export interface VerifiedCell {
  readonly last: number;
  /** The entries that can be read. */
  readonly intact: readonly LogIndex[];
  readonly bytes: number;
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
  /** Highest index given to `put`. Up to there, a record may have been replaced since a listing. */
  #putThrough = 0;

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

  /** Adds a loose record that came from another replica to `batch`. */
  put(batch: DiskBatch, { index, record }: Entry): void {
    batch.put(entryKey(this.#group, index), record);
    this.#putThrough = Math.max(this.#putThrough, index);
  }

  /** Resolves when `list` knows everything that was written before this call. */
  async listable(): Promise<void> {
    await Promise.all([this.packs.listed(), this.#disk.whenIndexed?.()]);
  }

  /** Lists some of the cells that overlap from..through. Await `listable` first. */
  async list(from: number, through: number): Promise<Listing> {
    const loose: Loose[] = [];
    const found = await listRange(this.#disk, entryRange(this.#group, from, through), LOOSE_PER_LISTING);
    for (const [key, value] of found) {
      const index = indexOfEntryKey(key);
      if (index === undefined) continue;
      const record = typeof value === 'number' ? undefined : value;
      const bytes = Math.max(0, (record?.length ?? (value as number)) - RECORD_HEADER_BYTES);
      loose.push({ index, bytes, record });
    }
    // Loose records that are gone may be in a pack that is not listed yet.
    await this.#replacing;
    let end = found.length === LOOSE_PER_LISTING ? (loose.at(-1)?.index ?? through) : through;
    const packs = this.packs.within(from, end, PACKS_PER_LISTING);
    if (packs.length === PACKS_PER_LISTING) end = Math.min(end, packs.at(-1)!.last);
    return { cells: cellsOf(packs, loose).filter(({ first }) => first <= end), through: end };
  }

  /**
   * Reads a cell past the cache. A loose record that was deleted since the listing is left out. Taking a pack apart is
   * a millisecond or two of work, before which `pause` is awaited.
   */
  async readCell({ pack, loose }: Cell, pause?: () => Promise<void>): Promise<CellContent> {
    const entries: Entry[] = [];
    let isDamaged = false;
    for (const { index, record } of loose) {
      const stored = record ?? (await this.#disk.get(entryKey(this.#group, index)));
      const entry = this.#open(index, stored);
      if (entry !== undefined) entries.push(entry);
      else isDamaged ||= stored !== undefined;
    }
    if (pack === undefined) return { entries, isDamaged };
    const open = await this.packs.read(pack);
    await pause?.();
    const shadowed = new Set(entries.map(({ index }) => index));
    for (const index of open?.indexes ?? []) if (!shadowed.has(index)) entries.push(open!.entry(index)!);
    return { entries: entries.sort((a, b) => a.index - b.index), isDamaged: isDamaged || open === undefined };
  }

  /** Reads the stored ones of `entries`, in order, while others may replace them. A bare index stands for damage. */
  async *scan(entries: IndexRanges): AsyncIterable<Entry | LogIndex> {
    await this.listable();
    const read = async (cell: Cell): Promise<readonly [CellContent, boolean]> => {
      const content = await this.readCell(cell);
      return [content, content.isDamaged || content.entries.length === 0];
    };
    for (const [from, through] of entries.ranges()) {
      for await (const { first, last, content } of this.#walk(from, through, read)) {
        if (content.isDamaged) yield first as LogIndex;
        for (const entry of content.entries) if (entry.index >= first && entry.index <= last) yield entry;
      }
    }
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
    for await (const { last, content } of this.#walk(from, through, read)) yield { ...content, last };
  }

  /** Reads each cell once. `read` also says if it may have missed records, perhaps because they were replaced. */
  async *#walk<T>(
    from: number,
    through: number,
    read: (cell: Cell) => Promise<readonly [content: T, isMissed: boolean]>,
  ): AsyncIterable<{ readonly first: number; readonly last: number; readonly content: T }> {
    listings: for (let next = from; next <= through;) {
      const version = this.#version;
      const listing = await this.list(next, through);
      for (const cell of listing.cells) {
        const [content, isMissed] = await read(cell);
        if (isMissed && (await this.#hasChangedSince(version))) continue listings;
        const last = Math.min(cell.last, listing.through);
        yield { first: Math.max(next, cell.first), last, content };
        next = last + 1;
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
    let resume: () => void;
    this.#replacing = new Promise((resolve) => (resume = resolve));
    return () => {
      if (!this.packs.hasVoidPacks) this.packs.replaced(packs, added);
      this.#version++;
      resume();
    };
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
