/**
 * The index of the batch log: a database that holds every small value, and the log position of each large one. The
 * index is updated after the log and without sync: updates lost in a power failure are still in the log. Under its own
 * keys, which begin with ff, the index also keeps:
 *
 *     ff 01 <u32 segment>   u64 bytes of values in this segment that a key still refers to | u64 where the last value
 *                           ends, which versions before 0.6 leave out
 *     ff 02                 u64 number of the last batch in the index
 *     ff 03                 u64 number | u32 segment | u32 offset: start of replay; earlier batches are in tables
 *     ff 04 <u64 number>    never stored: a mark in the log (batch-record.ts)
 *     ff 05 <u32 segment>   which entries the segment has copies of (segment-contents.ts)
 *     ff 06                 u64 bytes that were written or deleted since the database was last compacted
 *
 * Each update is one batch of the database, with the counts that follow from it: applying a logged batch again changes
 * nothing. Only a power cut that loses an update but keeps later ones can leave a count wrong, so nothing is ever
 * removed or kept because of a count alone.
 */
import { readSafeInteger, writeSafeInteger } from '../../base/bytes/safe-integer.ts';
import type { LoggedBatch, LogPosition } from './batch-log.ts';
import { locationOf, type LoggedChange, type Location } from './batch-record.ts';
import {
  firstEntries,
  type DiskBatch,
  type FileCheck,
  type RangeListing,
  type KeyRange,
  type KeyValueDisk,
} from '../key-value-disk.ts';
import { openValue, sealNumber, sealValue } from '../sealed-value.ts';
import type { ValueCheck } from './value-check.ts';

const SPACE = 0xff;
/** All keys except for the index's own. */
export const OTHERS_KEYS: KeyRange = { from: Buffer.from([0]), to: Buffer.from([SPACE]) };
const COUNTS: KeyRange = { from: Buffer.from([SPACE, 1]), to: Buffer.from([SPACE, 2]) };
const LATEST_KEY = Buffer.from([SPACE, 2]);
const START_KEY = Buffer.from([SPACE, 3]);
const CHURN_KEY = Buffer.from([SPACE, 6]);
const COUNT = 1;
const COUNT_BYTES = 16;
const CONTENTS = 5;
const SEGMENT_KEY_BYTES = 6;
/** Bytes that the database stores for a change, beside its key and value. */
const CHANGE_OVERHEAD_BYTES = 16;
/** Length of an encoded position in the log. Large values are always longer. */
const LOCATION_BYTES = 16;

/** The database that contains the index. */
export interface IndexDatabase extends KeyValueDisk {
  getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]>;
  /** Moves everything written before this call into synced files. */
  flush(): Promise<void>;
  /**
   * Merges tables, so that no file has values in `range` that were replaced or deleted before this call. Default: all.
   */
  compact(range?: KeyRange): Promise<void>;
  /** Size of the tables. */
  size(): Promise<number>;
  /**
   * Makes `directory` a durable copy of everything that was flushed, in place of an earlier copy.
   * @throws {StorageError} STORAGE_FULL if that takes more than `availableBytes`; INDEX_DAMAGED if the new copy would
   * have damage that the earlier one lacks, as far as the database's checksums and `isIntact` tell
   */
  copyTo(directory: string, availableBytes: number, isIntact?: ValueCheck): Promise<void>;
  /**
   * Reads each file of the database and its counterpart in `copy`, and mends one from the other.
   * @throws {StorageError} INDEX_DAMAGED if a damaged file has no whole copy
   */
  verify(copy: string): AsyncIterable<FileCheck>;
}

/** See index-copy.ts. */
interface IndexCopy {
  update(): Promise<void>;
  mend(): Promise<void>;
}

/** Everything up to and including this batch is permanently in the index. */
export interface ReplayStart extends LogPosition {
  readonly number: number;
}

type IndexedBatch = Pick<LoggedBatch, 'number' | 'segment' | 'offset' | 'changes'>;

export class ValueIndex {
  readonly #database: IndexDatabase;
  /** Returns whether the value of a key may be in the log. Other values are never interpreted as positions. */
  readonly #mayBeLarge: (key: Buffer) => boolean;
  readonly #copy: IndexCopy | undefined;
  readonly #liveBytes = new Map<number, number>();
  readonly #valuesEnd = new Map<number, number>();
  #freedBytes = 0;
  readonly #recounted = new Set<number>();
  #churnBytes = 0;
  #bytes = 0;
  #latest = 0;
  #start: ReplayStart = { number: 0, segment: 0, offset: 0 };

  private constructor(database: IndexDatabase, mayBeLarge: (key: Buffer) => boolean, copy: IndexCopy | undefined) {
    this.#copy = copy;
    this.#database = database;
    this.#mayBeLarge = mayBeLarge;
  }

  static async open(
    database: IndexDatabase,
    mayBeLarge: (key: Buffer) => boolean,
    copy?: IndexCopy,
  ): Promise<ValueIndex> {
    const index = new ValueIndex(database, mayBeLarge, copy);
    const latest = await index.#own(LATEST_KEY);
    if (latest !== undefined) index.#latest = readSafeInteger(latest, 0);
    const start = await index.#own(START_KEY);
    if (start !== undefined) {
      const number = readSafeInteger(start, 0);
      index.#start = { number, segment: start.readUInt32BE(8), offset: start.readUInt32BE(12) };
    }
    for await (const [key, value] of database.entries(COUNTS)) {
      const content = openValue(key, value);
      if (content === undefined) continue;
      index.#liveBytes.set(key.readUInt32BE(2), readSafeInteger(content, 0));
      if (content.length >= COUNT_BYTES) index.#valuesEnd.set(key.readUInt32BE(2), readSafeInteger(content, 8));
    }
    const churn = await index.#own(CHURN_KEY);
    index.#bytes = await database.size();
    index.#churnBytes = churn === undefined ? index.#bytes : readSafeInteger(churn, 0);
    return index;
  }

  async #own(key: Buffer): Promise<Buffer | undefined> {
    const value = await this.#database.get(key);
    return value && openValue(key, value);
  }

  /** Number of the last batch in the index. */
  get latest(): number {
    return this.#latest;
  }

  get replayStart(): ReplayStart {
    return this.#start;
  }

  /** Bytes of values that went out of use since the last `settle`. */
  get freedBytes(): number {
    return this.#freedBytes;
  }

  /** Bytes that were written or deleted since the database was last compacted: at most this much of it is garbage. */
  get churnBytes(): number {
    return this.#churnBytes;
  }

  /** Size of the database, as of the last `settle` or `compact`. */
  get bytes(): number {
    return this.#bytes;
  }

  liveBytesOf(segment: number): number {
    return this.#liveBytes.get(segment) ?? 0;
  }

  /** The segments that hold values in use, each with the least length that its file must have. */
  expectedLengths(): (readonly [segment: number, bytes: number])[] {
    const used = [...this.#liveBytes].filter(([, bytes]) => bytes > 0);
    return used.map(([segment, bytes]) => [segment, Math.max(bytes, this.#valuesEnd.get(segment) ?? 0)]);
  }

  /** No key refers to a value that ends after `bytes` in this closed segment. Stored with the next update. */
  endsAt(segment: number, bytes: number): void {
    if (!this.#liveBytes.has(segment)) return;
    this.#valuesEnd.set(segment, bytes);
    this.#liveBytes.set(segment, Math.min(bytes, this.liveBytesOf(segment)));
    this.#recounted.add(segment);
  }

  /** Returns the value, or its position in the log. */
  async get(key: Buffer): Promise<Buffer | Location | undefined> {
    const value = await this.#database.get(key);
    return value && (this.#locationIn(key, value) ?? value);
  }

  /** Only for a key whose value is never in the log. */
  getNow(key: Buffer): Buffer | undefined {
    return this.#database.getNow(key);
  }

  async *entries(range: KeyRange): AsyncIterable<readonly [Buffer, Buffer, Location | undefined]> {
    for await (const [key, value] of this.#database.entries(range)) yield [key, value, this.#locationIn(key, value)];
  }

  async list(range: KeyRange, limit: number): Promise<RangeListing> {
    const found = await firstEntries(this.#database, range, limit);
    return found.map(([key, value]) => [key, this.#locationIn(key, value)?.bytes ?? value]);
  }

  keys(range: KeyRange): AsyncIterable<Buffer> {
    return this.#database.keys(range);
  }

  /** Position of each key's value, if it is in the log. */
  async locations(keys: readonly Buffer[]): Promise<(Location | undefined)[]> {
    if (keys.length === 0) return [];
    const values = await this.#database.getMany(keys);
    return values.map((value, at) => value && this.#locationIn(keys[at]!, value));
  }

  /** The keys whose values are in `segment`. It reads the whole index, which it mends first: damage could hide a key. */
  async *keysIn(segment: number): AsyncIterable<readonly [Buffer, Location]> {
    await this.#copy?.mend();
    for await (const [key, , location] of this.entries(OTHERS_KEYS))
      if (location?.segment === segment) yield [key, location];
  }

  #locationIn(key: Buffer, value: Buffer): Location | undefined {
    if (value.length !== LOCATION_BYTES || !this.#mayBeLarge(key)) return undefined;
    const content = openValue(key, value);
    if (content === undefined) return undefined;
    return { segment: content.readUInt32BE(0), offset: content.readUInt32BE(4), bytes: content.readUInt32BE(8) };
  }

  /** Adds batches of the log, in order. Calls must not overlap. */
  async apply(batches: readonly IndexedBatch[]): Promise<void> {
    const locations = await this.#locationsBefore(batches);
    const update = this.#database.batch();
    const counted = new Set(this.#recounted);
    this.#recounted.clear();
    const lastPuts = this.#lastSmallPuts(batches);
    for (const batch of batches) {
      for (const change of batch.changes) {
        const isReplaced = mayReplace(change) && (lastPuts.get(change.key) ?? change) !== change;
        if (!isReplaced) this.#apply(update, batch, change, locations, counted);
      }
    }
    for (const segment of counted) this.#putCount(update, segment);
    const latest = batches.at(-1)!.number;
    putNumber(update, LATEST_KEY, latest);
    await this.#database.write(update, false);
    this.#latest = latest;
  }

  /**
   * The last put under each key whose value is never in the log. An update is atomic, so it needs no earlier one, and
   * the counters of peers are put with almost every batch. Keys count as equal if they are the same buffer.
   */
  #lastSmallPuts(batches: readonly IndexedBatch[]): Map<Buffer, LoggedChange> {
    const puts = new Map<Buffer, LoggedChange>();
    for (const { changes } of batches) {
      for (const change of changes)
        if (mayReplace(change) && !this.#mayBeLarge(change.key)) puts.set(change.key, change);
    }
    return puts;
  }

  /**
   * Current positions by key as latin1, for keys whose values may be in the log. Keys that the writer knew about are
   * not looked up: after a few hundred reads that pass over a table, LevelDB merges it with all tables that it
   * overlaps.
   */
  async #locationsBefore(batches: readonly IndexedBatch[]): Promise<Map<string, Location>> {
    const keys: Buffer[] = [];
    for (const { changes } of batches) {
      for (const { kind, key, formerBytes } of changes) {
        if (formerBytes !== undefined) this.#churnBytes += formerBytes;
        else if (kind === 'delete' || this.#mayBeLarge(key)) keys.push(key);
      }
    }
    const values = keys.length === 0 ? [] : await this.#database.getMany(keys);
    const locations = new Map<string, Location>();
    for (const [at, value] of values.entries()) {
      this.#churnBytes += value?.length ?? 0;
      const location = value && this.#locationIn(keys[at]!, value);
      if (location !== undefined) locations.set(keys[at]!.toString('latin1'), location);
    }
    return locations;
  }

  #apply(
    update: DiskBatch,
    batch: IndexedBatch,
    change: LoggedChange,
    locations: Map<string, Location>,
    counted: Set<number>,
  ): void {
    const { key } = change;
    this.#churnBytes += CHANGE_OVERHEAD_BYTES + key.length + (change.kind === 'put' ? change.value.length : 0);
    const hasLocation = change.kind === 'bulk' || change.kind === 'move';
    const name = hasLocation || (locations.size > 0 && this.#mayBeLarge(key)) ? key.toString('latin1') : undefined;
    const before = name === undefined ? undefined : locations.get(name);
    if (change.kind === 'move' && (before === undefined || !isSameLocation(before, change.from))) return;
    const after = hasLocation ? locationOf(change, batch) : undefined;
    if (before !== undefined) {
      this.#freedBytes += before.bytes;
      this.#count(before.segment, -before.bytes, counted);
    }
    if (after !== undefined) {
      this.#count(after.segment, after.bytes, counted);
      const end = Math.max(this.#valuesEnd.get(after.segment) ?? 0, after.offset + after.bytes);
      this.#valuesEnd.set(after.segment, end);
    }
    if (after !== undefined) locations.set(name!, after);
    else if (before !== undefined) locations.delete(name!);
    if (after !== undefined) update.put(key, sealLocation(key, after));
    else if (change.kind === 'put') update.put(key, change.value);
    else update.delete(key);
  }

  #count(segment: number, bytes: number, counted: Set<number>): void {
    this.#liveBytes.set(segment, Math.max(0, this.liveBytesOf(segment) + bytes));
    counted.add(segment);
  }

  #putCount(update: DiskBatch, segment: number): void {
    const key = segmentKey(COUNT, segment);
    const content = Buffer.allocUnsafe(COUNT_BYTES);
    writeSafeInteger(content, this.liveBytesOf(segment), 0);
    writeSafeInteger(content, this.#valuesEnd.get(segment) ?? 0, 8);
    update.put(key, sealValue(key, content));
  }

  /** See segment-contents.ts. Undefined if they were never stored. */
  contents(segment: number): Promise<Buffer | undefined> {
    return this.#own(segmentKey(CONTENTS, segment));
  }

  async putContents(segment: number, contents: Buffer): Promise<void> {
    const key = segmentKey(CONTENTS, segment);
    const update = this.#database.batch();
    update.put(key, sealValue(key, contents));
    await this.#database.write(update, false);
  }

  /**
   * Moves everything up to `start` into tables. Afterwards a restart replays the log from there. `start` must have been
   * applied before.
   */
  async settle(start: ReplayStart): Promise<void> {
    this.#freedBytes = 0;
    await this.#database.flush();
    const update = this.#database.batch();
    const content = Buffer.allocUnsafe(16);
    writeSafeInteger(content, start.number, 0);
    content.writeUInt32BE(start.segment, 8);
    content.writeUInt32BE(start.offset, 12);
    update.put(START_KEY, sealValue(START_KEY, content));
    putNumber(update, CHURN_KEY, this.#churnBytes);
    // If LevelDB has failed to write a table, it accepts no more writes, and this one reveals it.
    await this.#database.write(update, true);
    this.#start = start;
    this.#bytes = await this.#database.size();
  }

  /** Resolves when replaced and deleted values in `range` are in no file of the database or its copy. Default: all. */
  async compact(range?: KeyRange): Promise<void> {
    if (range === undefined) this.#churnBytes = 0;
    await this.#database.compact(range);
    this.#bytes = await this.#database.size();
    await this.updateCopy();
  }

  /** Call it between `settle` and the removal of a segment. */
  async updateCopy(): Promise<void> {
    await this.#copy?.update();
  }

  /** Removes a deleted segment from the index. */
  async forget(segment: number): Promise<void> {
    this.#liveBytes.delete(segment);
    this.#valuesEnd.delete(segment);
    this.#recounted.delete(segment);
    const update = this.#database.batch();
    update.delete(segmentKey(COUNT, segment));
    update.delete(segmentKey(CONTENTS, segment));
    await this.#database.write(update, false);
  }

  close(): Promise<void> {
    return this.#database.close();
  }
}

/** True for a put, unless its writer knew that the key is new. */
function mayReplace({ kind, formerBytes }: LoggedChange): boolean {
  return kind === 'put' && formerBytes === undefined;
}

export function isSameLocation(a: Location, b: Location): boolean {
  return a.segment === b.segment && a.offset === b.offset && a.bytes === b.bytes;
}

function segmentKey(kind: number, segment: number): Buffer {
  const key = Buffer.allocUnsafe(SEGMENT_KEY_BYTES);
  key[0] = SPACE;
  key[1] = kind;
  key.writeUInt32BE(segment, 2);
  return key;
}

function putNumber(update: DiskBatch, key: Buffer, number: number): void {
  update.put(key, sealNumber(key, number));
}

function sealLocation(key: Buffer, location: Location): Buffer {
  const content = Buffer.allocUnsafe(12);
  content.writeUInt32BE(location.segment, 0);
  content.writeUInt32BE(location.offset, 4);
  content.writeUInt32BE(location.bytes, 8);
  return sealValue(key, content);
}
