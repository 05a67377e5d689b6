/**
 * Frees disk space by cleaning segments of the batch log that contain garbage. The data that is still in use is written
 * again to the end of the log, and the segment is deleted. That only happens after the index has stored the new
 * positions in its tables, so that no restart can need the old segment.
 */
import { inBatches } from '../../base/collections/collections.ts';
import { unlessReadFails } from '../../base/errors.ts';
import type { BatchLog, LogPosition } from './batch-log.ts';
import type { Change, Location } from './batch-record.ts';
import type { ValueCheck } from './value-check.ts';
import { isSameLocation, type ValueIndex } from './value-index.ts';

/** A busy node cleans a segment if at most this part of it is in use. */
const WORTH_CLEANING = 1 / 2;
/**
 * A busy node cleans the latest closed segment only if at most this part of it is in use. The compactor is about to
 * pack its small records, so the cleaner would move them in vain.
 */
const WORTH_CLEANING_LATEST = 1 / 8;
const SEGMENTS_AT_ONCE = 16;
const MOVES_PER_BATCH = 256;
const BYTES_PER_BATCH = 1024 * 1024;

/** Converts a value to another form; undefined if it already has that form. */
export type Recode = (key: Buffer, value: Buffer) => Buffer | undefined;

interface Moving {
  readonly recode?: Recode;
  /**
   * The segment has erased data. A value that was cut off is replaced by zeros, which readers take for damage as well.
   */
  readonly mustGo?: boolean;
}

type Candidate = readonly [key: Buffer, location: Location];

export class SegmentCleaner {
  /** Segments that must stay, although no key may refer to them. See `PinnedValues`. */
  pinned: ReadonlySet<number> = new Set();
  readonly #log: BatchLog;
  readonly #index: ValueIndex;
  /** Resolves when the changes are durable and in the index. */
  readonly #write: (changes: readonly Change[]) => Promise<void>;
  readonly #isIntact: ValueCheck;
  /** Segments without live data, to be deleted. */
  #cleaned: number[] = [];
  /**
   * Segments with unreadable data, each with its live bytes at that time. They stay, because that data may be the last
   * copy, and are tried again when some of it was repaired or removed, or after `retryStuck`.
   */
  readonly #stuck = new Map<number, number>();

  constructor(
    log: BatchLog,
    index: ValueIndex,
    write: (changes: readonly Change[]) => Promise<void>,
    isIntact: ValueCheck,
  ) {
    this.#isIntact = isIntact;
    this.#log = log;
    this.#index = index;
    this.#write = write;
  }

  /** Some of the half empty segments before `end`, up to which the index is settled. */
  halfEmpty(end: LogPosition): number[] {
    const segments = this.#cleanable().filter((segment) => segment < end.segment);
    const maxLiveBytes = (segment: number): number =>
      segment === end.segment - 1 ? WORTH_CLEANING_LATEST : WORTH_CLEANING;
    return this.#fewOf(segments.filter((segment) => this.#liveShare(segment) <= maxLiveBytes(segment)));
  }

  /** The emptiest segments, if all have more garbage than `slackBytes` plus `share` of their live data. */
  mostWasteful(slackBytes: number, share: number): number[] {
    const segments = this.#cleanable();
    const { bytes, liveBytes } = this.totals(segments);
    if (bytes - liveBytes <= slackBytes + liveBytes * share) return [];
    return this.#fewOf(segments.filter((segment) => this.#liveShare(segment) * (1 + share) < 1));
  }

  totals(segments = this.#log.segments()): { readonly bytes: number; readonly liveBytes: number } {
    const totals = { bytes: 0, liveBytes: 0 };
    for (const segment of segments) {
      totals.bytes += this.#log.bytesOf(segment);
      totals.liveBytes += this.#index.liveBytesOf(segment);
    }
    return totals;
  }

  /**
   * Moves the live data out of a closed segment, before the position up to which the index is settled. Returns false if
   * some of it is unreadable.
   */
  async clean(segment: number, how: Pick<Moving, 'mustGo'> = {}): Promise<boolean> {
    if (this.pinned.has(segment)) return false;
    const isEmpty = await this.#moveLiving(segment, how);
    if (isEmpty) this.#cleaned.push(segment);
    else this.#stuck.set(segment, this.#index.liveBytesOf(segment));
    return isEmpty;
  }

  /** Writes the live data of `segment` again in another form. Nothing else may be written meanwhile. */
  async recode(segment: number, recode: Recode): Promise<void> {
    if (await this.#moveLiving(segment, { recode })) this.#cleaned.push(segment);
  }

  /** Deletes the segments that `clean` and `recode` emptied. The index must have been settled since. */
  async removeCleaned(): Promise<void> {
    if (this.#cleaned.length > 0) await this.#index.updateCopy();
    for (const segment of this.#cleaned) {
      if (this.pinned.has(segment)) continue;
      await this.#log.remove(segment);
      await this.#index.forget(segment);
      this.#stuck.delete(segment);
    }
    this.#cleaned = [];
  }

  /** A read that has failed may succeed by now. */
  retryStuck(): void {
    this.#stuck.clear();
  }

  #cleanable(): number[] {
    const isStuck = (segment: number): boolean =>
      this.pinned.has(segment) || this.#stuck.get(segment) === this.#index.liveBytesOf(segment);
    return this.#log.segments().filter((segment) => !isStuck(segment) && !this.#cleaned.includes(segment));
  }

  #liveShare(segment: number): number {
    return this.#index.liveBytesOf(segment) / Math.max(1, this.#log.bytesOf(segment));
  }

  /** The emptiest few. Their live data fits into one segment, so cleaning needs little free space. */
  #fewOf(segments: readonly number[]): number[] {
    const emptiest = segments.toSorted((a, b) => this.#liveShare(a) - this.#liveShare(b)).slice(0, SEGMENTS_AT_ONCE);
    let share = 0;
    return emptiest.filter((segment) => (share += this.#liveShare(segment)) <= 1);
  }

  /** Returns true if no key refers to the segment any more. */
  async #moveLiving(segment: number, how: Moving): Promise<boolean> {
    const isMoved = await unlessReadFails<boolean | undefined>(
      this.#moveAll(this.#listedInLog(segment), how),
      undefined,
    );
    if (isMoved === false) return false;
    if (isMoved === true && this.#index.liveBytesOf(segment) === 0) return true;
    // Either a damaged or unreadable header could not list its values, or a power cut has left the count too high.
    return unlessReadFails(this.#moveAll(this.#index.keysIn(segment), how), false);
  }

  async *#listedInLog(segment: number): AsyncIterable<Candidate> {
    for await (const { key, location } of this.#log.valuesOf(segment)) yield [Buffer.from(key, 'latin1'), location];
  }

  async #moveAll(all: AsyncIterable<Candidate>, how: Moving): Promise<boolean> {
    let candidates: Candidate[] = [];
    for await (const candidate of all) {
      if (candidates.push(candidate) < MOVES_PER_BATCH) continue;
      if (!(await this.#move(candidates, how))) return false;
      candidates = [];
    }
    return this.#move(candidates, how);
  }

  /**
   * Writes the values that their keys still refer to again, and reads each batch while the one before is being synced.
   * Returns false if one of them is unreadable.
   */
  async #move(candidates: readonly Candidate[], how: Moving): Promise<boolean> {
    const locations = await this.#index.locations(candidates.map(([key]) => key));
    const living = candidates.filter(
      ([, location], at) => locations[at] !== undefined && isSameLocation(locations[at], location),
    );
    let writing: Promise<void> | undefined;
    for (const batch of inBatches(living, BYTES_PER_BATCH, ([, { bytes }]) => bytes)) {
      const [changes] = await Promise.all([this.#changesFor(batch, how), writing]);
      if (changes === undefined) return false;
      writing = this.#write(changes);
    }
    await writing;
    return true;
  }

  /** Undefined if a value is unreadable or damaged. */
  async #changesFor(living: readonly Candidate[], { recode, mustGo = false }: Moving): Promise<Change[] | undefined> {
    const changes: Change[] = [];
    for (const [key, location] of living) {
      let value = await this.#log.read(location);
      // After a failed read, the value may still be there, and may be the last copy.
      if (value === undefined && mustGo && (await this.#log.isCutOff(location))) value = Buffer.alloc(location.bytes);
      if (value === undefined) return undefined;
      // The bytes may have gone wrong on their way, and the disk may still have the right ones.
      if (!mustGo && recode === undefined && !this.#isIntact(key, value)) return undefined;
      if (recode === undefined) changes.push({ kind: 'move', key, value, from: location });
      else changes.push({ kind: 'bulk', key, value: recode(key, value) ?? value });
    }
    return changes;
  }
}
