/**
 * The batch log: a series of segment files, to which the node appends every batch that it writes. Records are only
 * appended, so their numbers ascend from segment to segment. Each start of the node begins a new segment, so an
 * incomplete record at the end of the old one does no harm.
 */
import { crc32c } from '../../base/bytes/checksum.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { invariant, StorageError } from '../../base/errors.ts';
import { openFileShares } from '../../base/platform/open-files.ts';
import { SystemRuntime } from '../../base/runtime.ts';
import { ActiveSegment } from './active-segment.ts';
import {
  BATCH_HEADER_BYTES,
  BLOCK_BYTES,
  decodeChanges,
  encodeBatch,
  locationOf,
  readBatchHeader,
  takeDurableNumber,
  type EncodedBatch,
  type BatchHeader,
  type Change,
  type LoggedChange,
  type Location,
} from './batch-record.ts';
import { GuardedReads } from './guarded-reads.ts';
import { type SegmentFile, type SegmentFiles, segmentName } from './segment-files.ts';

const SCAN_WINDOW_BYTES = 1024 * 1024;
const SKIM_WINDOW_BYTES = 32 * 1024;
const NO_BYTES = Buffer.alloc(0);
const ZEROS = Buffer.alloc(SKIM_WINDOW_BYTES);
/** The large values of the latest segments are remembered, up to these numbers. */
const SEGMENTS_REMEMBERED = 32;
const VALUES_REMEMBERED = 16_384;

export interface LogPosition {
  readonly segment: number;
  readonly offset: number;
}

/** A batch that is in the log. */
export interface LoggedBatch {
  readonly number: number;
  /** The batches up to this number were durable before the write of this one began. */
  readonly durableNumber: number;
  readonly segment: number;
  /** Position of the record in its segment. */
  readonly offset: number;
  /** Where the record ends. */
  readonly end: number;
  readonly changes: readonly LoggedChange[];
}

/** A value that stays in the log. */
export interface LoggedValue {
  /** As latin1: a small buffer would keep a part of Node's pool alive. */
  readonly key: string;
  readonly location: Location;
}

interface OpenFile {
  readonly file: Promise<SegmentFile | undefined>;
  users: number;
  /** True if the last user must close the file. */
  unwanted: boolean;
}

export class BatchLog {
  readonly #files: SegmentFiles;
  /** Identifies records of this database. Others are ignored. */
  readonly #database: number;
  readonly #segmentBytes: number;
  readonly #reads: GuardedReads;
  /** End of the last record in each segment. */
  readonly #ends = new Map<number, number>();
  /** New segments get higher numbers, even if this one was removed: replaying the log may begin after it. */
  #highest = 0;
  /** The large values of the last few segments that this process wrote. Most segments are cleaned soon, or never. */
  readonly #values = new Map<number, LoggedValue[]>();
  #mustRoll = false;
  /** Files open for reading, in the order of their last use. */
  readonly #open = new Map<number, OpenFile>();
  #active: ActiveSegment | undefined;
  /** The next segment, created in advance, because creating a file takes time. */
  #next: { readonly segment: number; readonly file: Promise<SegmentFile> } | undefined;
  /** Numbers of the last batch that `append` was given, that is written, and that is durable with all before it. */
  #takenNumber = 0;
  #writtenNumber = 0;
  #durableNumber = 0;
  /** Number of the last batch whose synced write has begun, so that the next one may be written beside it. */
  #syncingNumber = 0;
  #lastAppend: Promise<unknown> | undefined;

  private constructor(files: SegmentFiles, database: number, segmentBytes: number, reads: GuardedReads) {
    this.#reads = reads;
    this.#files = files;
    this.#database = database;
    this.#segmentBytes = segmentBytes;
  }

  /** Opens the log. A segment is full at `segmentBytes`; a single larger batch gets a segment of its own. */
  static async open(
    files: SegmentFiles,
    database: number,
    segmentBytes: number,
    reads = new GuardedReads(new SystemRuntime()),
  ): Promise<BatchLog> {
    const log = new BatchLog(files, database, segmentBytes, reads);
    for (const { segment, bytes } of await files.list()) log.#ends.set(segment, bytes);
    log.startAfter(Math.max(0, ...log.#ends.keys()));
    return log;
  }

  /** Call it before the first `append`. Nothing is written to segments up to this one. */
  startAfter(segment: number): void {
    this.#highest = Math.max(this.#highest, segment);
  }

  /** Call it before the first `append`, with the number of the last batch of earlier starts. */
  numberAfter(number: number): void {
    invariant(this.#lastAppend === undefined, 'batches must not be renumbered after the first append');
    this.#takenNumber = this.#writtenNumber = this.#durableNumber = number;
  }

  get hasHangingRead(): boolean {
    return this.#reads.isAnyHanging;
  }

  get durableNumber(): number {
    return this.#durableNumber;
  }

  /** Segments closed for writing, oldest first. */
  sealedSegments(): number[] {
    return [...this.#ends.keys()].filter((segment) => segment !== this.#active?.segment);
  }

  /** All segments, oldest first. */
  segments(): number[] {
    return [...this.#ends.keys()];
  }

  /** Undefined before the first batch. */
  get activeSegment(): number | undefined {
    return this.#active?.segment;
  }

  /** Makes the next batch begin a new segment. */
  endSegment(): void {
    this.#mustRoll = true;
  }

  /**
   * The large values in a closed segment, in order, whether or not a key still refers to them.
   * @throws {StorageError} STORAGE_READ
   */
  async *valuesOf(segment: number): AsyncIterable<LoggedValue> {
    const remembered = this.#values.get(segment);
    if (remembered !== undefined) yield* remembered;
    else for await (const batch of this.batches(segment, 0, true)) yield* valuesIn(batch);
  }

  bytesOf(segment: number): number {
    return this.#ends.get(segment) ?? 0;
  }

  /**
   * Appends a batch, not before `whenReady` has resolved. With `sync`, this batch and all earlier ones are durable when
   * the promise resolves. Calls may overlap, and resolve in their order. After a failure, all later ones fail.
   */
  append(changes: readonly Change[], sync: boolean, whenReady?: () => Promise<void>): Promise<LoggedBatch> {
    const appended = this.#append(changes, sync, whenReady);
    this.#lastAppend = appended;
    return appended;
  }

  async #append(changes: readonly Change[], sync: boolean, whenReady?: () => Promise<void>): Promise<LoggedBatch> {
    const before = this.#writtenNumber < this.#takenNumber ? this.#lastAppend : undefined;
    const number = ++this.#takenNumber;
    const durableNumber = this.#durableNumber;
    const batch = encodeBatch(changes, { database: this.#database, number, durableNumber });
    const mayOverlap = sync && whenReady === undefined && this.#syncingNumber === number - 1 && this.#fits(batch);
    // Each `await` has a condition: it would put off the write until the caller's turn is over.
    if (before !== undefined && !mayOverlap) await before;
    if (whenReady !== undefined) await whenReady();
    if (!this.#fits(batch)) {
      invariant(this.#writtenNumber === number - 1, 'a segment must have no write in flight when it is closed');
      await this.#roll();
    }
    const active = this.#active!;
    const { segment, end: offset } = active;
    invariant(offset % BLOCK_BYTES === 0, 'two batches must not share a page');
    if (sync) this.#syncingNumber = number;
    try {
      await active.append(batch, sync);
    } finally {
      if (before !== undefined) await before;
    }
    const logged = { number, durableNumber, segment, offset, end: offset + batch.bytes, changes: batch.changes };
    this.#written(logged, sync, batch.hasValues);
    return logged;
  }

  #written(batch: LoggedBatch, isSynced: boolean, hasValues: boolean): void {
    const { number, segment, end } = batch;
    invariant(number === this.#writtenNumber + 1, 'batches must end in the order of their numbers');
    invariant(batch.offset === this.#ends.get(segment), 'a batch must begin where the one before it ends');
    this.#ends.set(segment, end);
    this.#writtenNumber = number;
    if (isSynced) this.#durableNumber = number;
    if (end > this.#segmentBytes / 2) this.#makeNext();
    if (hasValues) for (const value of valuesIn(batch)) this.#values.get(segment)?.push(value);
  }

  #fits({ bytes }: EncodedBatch): boolean {
    return this.#active !== undefined && !this.#mustRoll && this.#active.end + bytes <= this.#segmentBytes;
  }

  /** Resolves when all appends so far have ended. Their callers learn of failures. */
  async whenWritten(): Promise<void> {
    await this.#lastAppend?.catch(() => undefined);
  }

  /** Makes the batches durable that were written without sync. */
  async sync(): Promise<void> {
    const number = this.#writtenNumber;
    if (this.#durableNumber >= number) return;
    await this.#active?.file.sync();
    this.#durableNumber = Math.max(this.#durableNumber, number);
  }

  /**
   * Creates the next segment in advance. A failure is reported by the batch that needs the segment; until then the next
   * batch tries again.
   */
  #makeNext(): { readonly segment: number; readonly file: Promise<SegmentFile> } {
    if (this.#next !== undefined) return this.#next;
    const segment = this.#highest + 1;
    const next = { segment, file: this.#files.create(segment) };
    next.file.catch((error: unknown) => {
      reportIfBug(error);
      if (this.#next === next) this.#next = undefined;
    });
    return (this.#next = next);
  }

  async #roll(): Promise<void> {
    const full = this.#active;
    await full?.seal();
    const next = this.#makeNext();
    invariant(!this.#ends.has(next.segment), 'a new segment must not replace an old one');
    const active = new ActiveSegment(next.segment, await next.file, this.#segmentBytes);
    this.#next = undefined;
    this.#highest = active.segment;
    this.#ends.set(active.segment, 0);
    this.#forgetOldValues();
    this.#values.set(active.segment, []);
    this.#mustRoll = false;
    this.#active = active;
    if (full !== undefined) {
      this.#keepOpen(full.segment, { file: Promise.resolve(full.file), users: 0, unwanted: false });
    }
  }

  #forgetOldValues(): void {
    let count = 0;
    for (const [age, [segment, values]] of [...this.#values].reverse().entries()) {
      count += values.length;
      if (age >= SEGMENTS_REMEMBERED || count > VALUES_REMEMBERED) this.#values.delete(segment);
    }
  }

  /** Undefined if the segment was removed or truncated, or if the read fails. `isPatient`: see `GuardedReads.run`. */
  async read(location: Location, isPatient = false): Promise<Buffer | undefined> {
    const value = await this.#readPart(location, isPatient);
    return value?.length === location.bytes ? value : undefined;
  }

  /** Like `read`, past the system's cache. */
  async readUncached(location: Location): Promise<Buffer | undefined> {
    const files = this.#files;
    // Uncached reads take turns, so one that hangs would hold up all later ones.
    if (files.readUncached === undefined || this.#reads.isAnyHanging) return this.read(location);
    const value = await this.#reads.run(location, () => files.readUncached!(location));
    return value?.length === location.bytes ? value : undefined;
  }

  /** True if the segment's file exists, and ends before the value does. */
  async isCutOff({ segment, offset, bytes }: Location): Promise<boolean> {
    return (await this.#files.list()).some((file) => file.segment === segment && file.bytes < offset + bytes);
  }

  /** Shorter than requested at the end of the file. Undefined: the read has failed. */
  #readPart(location: Location, isPatient = false): Promise<Buffer | undefined> {
    const { segment, offset, bytes } = location;
    const read = () => this.#using(segment, (file) => file?.read(offset, bytes) ?? Promise.resolve(NO_BYTES));
    return this.#reads.run(location, read, isPatient);
  }

  /**
   * Reads the valid batches of a segment from `offset` on, and skips damaged ones. `skim`: doesn't read or verify the
   * values. A batch whose values the disk doesn't return counts as valid, because each value has its own checksum.
   * @throws {StorageError} STORAGE_READ if the disk doesn't return another part, unless `onUnreadable` is given
   */
  async *batches(
    segment: number,
    offset: number,
    skim = false,
    onUnreadable: (page: Location) => void = (page) => {
      throw unreadable(page);
    },
  ): AsyncIterable<LoggedBatch> {
    const window = new Window(
      (from, bytes) => this.#readPart({ segment, offset: from, bytes }),
      skim ? SKIM_WINDOW_BYTES : SCAN_WINDOW_BYTES,
    );
    const fileEnd = this.bytesOf(segment);
    for (let at = offset; at < fileEnd;) {
      const start = await window.read(at, BATCH_HEADER_BYTES);
      if (start !== undefined && start.length < BATCH_HEADER_BYTES) return;
      const header = start && readBatchHeader(start, this.#database);
      const fits = header !== undefined && at + header.bytes <= fileEnd;
      const changes = fits ? await readChanges(window, at, header, skim) : 'damaged';
      if (start === undefined) onUnreadable({ segment, offset: at, bytes: BLOCK_BYTES });
      else if (changes === 'unreadable') onUnreadable({ segment, offset: at, bytes: header!.headBytes });
      if (header === undefined || typeof changes === 'string') {
        at += BLOCK_BYTES;
        continue;
      }
      const end = at + header.bytes;
      // Skimming jumps over large values, and reads small batches many at a time.
      if (skim) window.bytes = header.bytes > SKIM_WINDOW_BYTES ? SKIM_WINDOW_BYTES : SCAN_WINDOW_BYTES / 4;
      const { number } = header;
      yield { number, durableNumber: takeDurableNumber(changes, number), segment, offset: at, end, changes };
      at = end;
    }
  }

  /**
   * True if the segment has bytes that are neither zeros nor part of a batch with a valid header.
   * @throws {StorageError} STORAGE_READ
   */
  async hasUnreadablePart(segment: number): Promise<boolean> {
    const end = this.bytesOf(segment);
    let at = 0;
    for await (const batch of this.batches(segment, 0, true)) {
      if (batch.offset > at) return true;
      at = batch.end;
    }
    for (; at < end; at += ZEROS.length) {
      const location = { segment, offset: at, bytes: Math.min(ZEROS.length, end - at) };
      const rest = await this.#readPart(location);
      if (rest === undefined) throw unreadable(location);
      if (!rest.equals(ZEROS.subarray(0, rest.length))) return true;
    }
    return false;
  }

  /** Removes the part of a closed segment from `offset` on, and makes the rest durable. */
  async truncate({ segment, offset }: LogPosition): Promise<void> {
    invariant(segment !== this.activeSegment, 'only a closed segment may be truncated');
    await this.#files.truncate(segment, offset);
    this.#ends.set(segment, offset);
  }

  async remove(segment: number): Promise<void> {
    invariant(segment !== this.activeSegment, 'only a closed segment may be removed');
    const open = this.#open.get(segment);
    this.#open.delete(segment);
    this.#ends.delete(segment);
    this.#values.delete(segment);
    if (open !== undefined) await release(open);
    await this.#files.remove(segment);
  }

  async close(): Promise<void> {
    await this.whenWritten();
    this.#reads.endReports();
    await this.#active?.close();
    const unused = await this.#next?.file.catch(() => undefined);
    await unused?.close();
    for (const open of this.#open.values()) await release(open);
    this.#open.clear();
  }

  async #using<T>(segment: number, use: (file: SegmentFile | undefined) => Promise<T>): Promise<T> {
    if (segment === this.#active?.segment) return use(this.#active.file);
    const open = this.#open.get(segment) ?? { file: this.#files.open(segment), users: 0, unwanted: false };
    this.#keepOpen(segment, open);
    open.users++;
    try {
      const file = await open.file;
      // The file may be put back.
      if (file === undefined && this.#open.get(segment) === open) this.#open.delete(segment);
      return await use(file);
    } catch (error) {
      // A later attempt may succeed in opening the file.
      if (this.#open.get(segment) === open) this.#open.delete(segment);
      open.unwanted = true;
      throw error;
    } finally {
      open.users--;
      if (open.unwanted) await release(open);
    }
  }

  #keepOpen(segment: number, open: OpenFile): void {
    this.#open.delete(segment);
    this.#open.set(segment, open);
    if (this.#open.size <= openFileShares().segments) return;
    const [oldest, unused] = this.#open.entries().next().value!;
    this.#open.delete(oldest);
    void release(unused);
  }
}

function* valuesIn(batch: LoggedBatch): Iterable<LoggedValue> {
  for (const change of batch.changes) {
    if (change.kind !== 'bulk' && change.kind !== 'move') continue;
    yield { key: change.key.toString('latin1'), location: locationOf(change, batch) };
  }
}

/** Closes the file, or leaves that to its last user. Errors are ignored, because the file was only read. */
async function release(open: OpenFile): Promise<void> {
  open.unwanted = true;
  if (open.users > 0) return;
  const file = await open.file.catch(() => undefined);
  await file?.close().catch(reportIfBug);
}

export function unreadable({ segment, offset, bytes }: Location): StorageError {
  const part = `${bytes} bytes at offset ${offset} of log/${segmentName(segment)}`;
  return new StorageError('STORAGE_READ', `the disk does not return the ${part}`);
}

async function readChanges(
  window: Window,
  at: number,
  header: BatchHeader,
  skim: boolean,
): Promise<LoggedChange[] | 'damaged' | 'unreadable'> {
  const head = await window.read(at, header.headBytes);
  if (head === undefined) return 'unreadable';
  const changes = head.length < header.headBytes ? undefined : decodeChanges(head);
  if (changes === undefined || skim) return changes ?? 'damaged';
  const values = await window.read(at + header.headBytes, header.valuesBytes);
  if (values === undefined) return changes;
  return values.length === header.valuesBytes && crc32c(values) === header.valuesChecksum ? changes : 'damaged';
}

/** Reads a file forwards, in large pieces. */
class Window {
  readonly #read: (offset: number, bytes: number) => Promise<Buffer | undefined>;
  /** Size of the next pieces. */
  bytes: number;
  #start = 0;
  #content: Buffer = NO_BYTES;
  /** End of the last piece that could not be read. Up to there, only the requested bytes are read. */
  #failedEnd = 0;

  constructor(read: (offset: number, bytes: number) => Promise<Buffer | undefined>, bytes: number) {
    this.#read = read;
    this.bytes = bytes;
  }

  /**
   * Returns a view that is valid until the next call. Shorter than requested at the end of the file. Undefined: the
   * read has failed.
   */
  async read(offset: number, bytes: number): Promise<Buffer | undefined> {
    const from = offset - this.#start;
    if (from >= 0 && from + bytes <= this.#content.length) return this.#content.subarray(from, from + bytes);
    if (offset < this.#failedEnd) return this.#read(offset, bytes);
    const pieceBytes = Math.max(bytes, this.bytes);
    const piece = await this.#read(offset, pieceBytes);
    if (piece === undefined) {
      this.#failedEnd = offset + pieceBytes;
      return this.#read(offset, bytes);
    }
    [this.#start, this.#content] = [offset, piece];
    return piece.subarray(0, bytes);
  }
}
