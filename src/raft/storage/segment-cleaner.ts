/**
 * Owns the recovery of disk space from segments in which less than half of the data is still in use. That data is
 * written again to the end of the log, and the segment is deleted. That only happens after the index has stored the new
 * positions in its tables, so that no restart can need the old segment.
 */
import type { BatchLog, LogPosition } from './batch-log.ts';
import { placeOf, type Change, type LoggedChange, type Place } from './batch-record.ts';
import { isSamePlace, type ValueIndex } from './value-index.ts';

/**
 * A segment is cleaned if at most this part of it is in use. So the log is at most about twice as large as its live
 * data.
 */
const WORTH_CLEANING = 1 / 2;
const SEGMENTS_AT_ONCE = 4;
const MOVES_PER_BATCH = 256;
const BYTES_PER_BATCH = 1024 * 1024;

type LargeChange = LoggedChange & { readonly kind: 'bulk' | 'move' };

/** Converts a value to another form; undefined if it already has that form. */
export type Recode = (key: Buffer, value: Buffer) => Buffer | undefined;

interface Candidate {
  readonly key: Buffer;
  readonly place: Place;
}

export class SegmentCleaner {
  readonly #log: BatchLog;
  readonly #index: ValueIndex;
  /** Resolves when the changes are durable and in the index. */
  readonly #write: (changes: readonly Change[]) => Promise<void>;
  /** Segments without live data, to be deleted. */
  #cleaned: number[] = [];
  /** Segments with unreadable data. They stay, because a peer may still repair the entries in them. */
  readonly #stuck = new Set<number>();

  constructor(log: BatchLog, index: ValueIndex, write: (changes: readonly Change[]) => Promise<void>) {
    this.#log = log;
    this.#index = index;
    this.#write = write;
  }

  /**
   * Cleans some of the segments before `end`, up to which the index is settled. Returns false if there was nothing to
   * do.
   */
  async clean(end: LogPosition): Promise<boolean> {
    const worthwhile = this.#log.sealedSegments().filter((segment) => segment < end.segment && this.#isWorth(segment));
    for (const segment of worthwhile.slice(0, SEGMENTS_AT_ONCE)) {
      if (await this.#moveLiving(segment)) this.#cleaned.push(segment);
      else this.#stuck.add(segment);
    }
    return worthwhile.length > 0;
  }

  /** Writes the live data of `segment` again in another form. Nothing else may be written meanwhile. */
  async recode(segment: number, recode: Recode): Promise<void> {
    if (await this.#moveLiving(segment, recode)) this.#cleaned.push(segment);
  }

  /** Deletes the segments that `clean` and `recode` emptied. The index must have been settled since. */
  async removeCleaned(): Promise<void> {
    for (const segment of this.#cleaned) {
      await this.#log.remove(segment);
      await this.#index.forget(segment);
    }
    this.#cleaned = [];
  }

  #isWorth(segment: number): boolean {
    if (this.#stuck.has(segment) || this.#cleaned.includes(segment)) return false;
    return this.#index.liveBytesOf(segment) <= this.#log.bytesOf(segment) * WORTH_CLEANING;
  }

  /** Returns true if no key refers to the segment any more. */
  async #moveLiving(segment: number, recode?: Recode): Promise<boolean> {
    if (!this.#log.mayHaveValues(segment)) return true;
    let candidates: Candidate[] = [];
    for await (const batch of this.#log.batches(segment, 0, true)) {
      for (const change of batch.changes) {
        if (!isLarge(change)) continue;
        candidates.push({ key: change.key, place: placeOf(change, batch) });
        if (candidates.length < MOVES_PER_BATCH) continue;
        if (!(await this.#move(candidates, recode))) return false;
        candidates = [];
      }
    }
    // Also checks for live data that was not found: a batch with a damaged header can't list its values.
    return (await this.#move(candidates, recode)) && this.#index.liveBytesOf(segment) === 0;
  }

  /** Writes the values that their keys still refer to again. Returns false if one of them is unreadable. */
  async #move(candidates: readonly Candidate[], recode?: Recode): Promise<boolean> {
    const places = await this.#index.places(candidates.map(({ key }) => key));
    let changes: Change[] = [];
    let bytes = 0;
    for (const [at, { key, place }] of candidates.entries()) {
      const found = places[at];
      if (found === undefined || !isSamePlace(found, place)) continue;
      const value = await this.#log.read(place);
      if (value === undefined) return false;
      if (recode === undefined) changes.push({ kind: 'move', key, value, from: place });
      else changes.push({ kind: 'bulk', key, value: recode(key, value) ?? value });
      bytes += value.length;
      if (bytes < BYTES_PER_BATCH) continue;
      await this.#write(changes);
      changes = [];
      bytes = 0;
    }
    if (changes.length > 0) await this.#write(changes);
    return true;
  }
}

function isLarge(change: LoggedChange): change is LargeChange {
  return change.kind === 'bulk' || change.kind === 'move';
}
