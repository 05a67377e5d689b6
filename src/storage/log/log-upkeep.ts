/**
 * Runs the background work on the batch log and its index, one task at a time: it advances the position from which a
 * start replays the log, frees the space of values that are no longer used, and removes every copy of erased entries.
 *
 * How much garbage stays depends on the load, because cleaning a segment writes its live values again. A busy node only
 * cleans segments that are half empty. A calm one keeps garbage below an eighth of its data, plus half a segment.
 *
 * Cleaning and compacting delay clients, so under a steady load they begin in the node's slot of the upkeep schedule.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import { StorageError, unlessReadFails } from '../../base/errors.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { UpkeepSchedule } from '../../base/time/upkeep-schedule.ts';
import type { GroupId } from '../format/entry.ts';
import { MAX_ERASE_PAUSE_MS, STUCK_SEGMENT_RETRY_MS, UPKEEP_REVIEW_MS } from '../time-limits.ts';
import type { BatchLog, LoggedBatch } from './batch-log.ts';
import { locationOf, type Change } from './batch-record.ts';
import { IndexRanges } from '../index-ranges.ts';
import type { EntrySpan } from '../key-value-disk.ts';
import { entriesOfKey, rangesWithUserData } from '../keys.ts';
import { SegmentCleaner } from './segment-cleaner.ts';
import { SegmentContents } from './segment-contents.ts';
import type { ValueCheck } from './value-check.ts';
import { isSameLocation, type ReplayStart, type ValueIndex } from './value-index.ts';

/** The load is the bytes that users of the disk wrote and read during this many reviews. */
const LOAD_REVIEWS = 4;
/**
 * Up to these loads a node is idle, and calm. It then tolerates `slack` segments of garbage, plus `share` of its data.
 */
const IDLE = { maxBytes: 256 * 1024, slack: 1 / 16, share: 1 / 16 };
const LOADS = [IDLE, { maxBytes: 8 * 1024 * 1024, slack: 1 / 2, share: 1 / 8 }];
/** A load above this share of a segment is a flood, whose garbage can't wait for the node's slot. */
const FLOOD = 1 / 2;
/** Upkeep waits for the node's slot only while the disk has room for this many segments. */
const FREE_SEGMENTS_TO_WAIT = 8;
/** An idle node leaves at most this share of a segment for its next start to replay. */
const IDLE_REPLAY = 1 / 16;
/** Cleaning leaves a little garbage itself. */
const MIN_SLACK_BYTES = 1024 * 1024;
/** The index is compacted when it was changed by this share of its size. */
const INDEX_CHURN = 1 / 4;
/** With more segments of earlier starts than this, a start checks at once whether some can be removed. */
const MAX_SEGMENTS_LEFT = 4;
/** After an erasure the next one waits for this many times as long as it took, up to the limit. */
const ERASE_PAUSES = 3;

export interface DiskForUpkeep {
  readonly runtime: Runtime;
  readonly upkeepSchedule: UpkeepSchedule | undefined;
  readonly log: BatchLog;
  readonly index: ValueIndex;
  readonly segmentBytes: number;
  readonly isIntact: ValueCheck;
  isPaused(): boolean;
  availableBytes(): number;
  /** End of the batches that are in the index. */
  indexed(): ReplayStart;
  /** Resolves when the changes, and all before them, are durable and in the index. */
  writeThrough(changes: readonly Change[]): Promise<void>;
  whenSpaceIsFree(): Promise<void> | undefined;
  failed(error: unknown): Error;
}

type Load = (typeof LOADS)[number];
type Erased = Map<GroupId, IndexRanges>;

export class LogUpkeep {
  readonly cleaner: SegmentCleaner;
  readonly #disk: DiskForUpkeep;
  readonly #contents: SegmentContents;
  /** Ends after the last task. Never rejects. */
  #queue: Promise<unknown> = Promise.resolve();
  #tasks = 0;
  #reviews = 0;
  #bytesSinceSettled = 0;
  /** The load between the last reviews, newest first. */
  readonly #loads = new Array<number>(LOAD_REVIEWS).fill(0);
  #timer: Timer | undefined;
  /** Defined while the current task waits for the node's slot. */
  #stopWaiting: (() => void) | undefined;
  /** The erasure that has not begun yet, to which others can be added. */
  #nextErasure: { readonly erased: Erased; readonly done: Promise<void> } | undefined;
  #erasableAtMs = 0;
  #hasBegun = false;
  #isOver = false;

  constructor(disk: DiskForUpkeep) {
    this.#disk = disk;
    this.#contents = new SegmentContents(disk.log, disk.index);
    this.cleaner = new SegmentCleaner(disk.log, disk.index, (changes) => disk.writeThrough(changes), disk.isIntact);
  }

  /** A batch was appended. `isLoad`: by a user of the disk. */
  written(batch: LoggedBatch, isLoad: boolean): void {
    this.#contents.written(batch);
    this.#bytesSinceSettled += batch.end - batch.offset;
    if (isLoad) this.#loads[0]! += batch.end - batch.offset;
  }

  /** A user of the disk has read a value from the log. Cleaning would slow a replay as much as it slows publishers. */
  read(bytes: number): void {
    this.#loads[0]! += bytes;
  }

  /** Batches were added to the index. */
  indexed(): void {
    const { segmentBytes, index } = this.#disk;
    if (Math.max(this.#bytesSinceSettled, index.freedBytes) >= segmentBytes) this.#cleanSoon();
    if (this.#stopWaiting !== undefined && !this.#mayWaitForSlot()) this.#stopWaiting();
  }

  /** See `LoggedDisk.startUpkeep`. */
  start(): void {
    this.#hasBegun = true;
    if (this.#isOver) return;
    this.#reviewLater();
    // Each start leaves a segment behind, even if little was written to it.
    if (this.#disk.log.sealedSegments().length > MAX_SEGMENTS_LEFT) this.#cleanSoon();
    else this.#startUnlessBusy(() => this.settle());
  }

  /** Cleans the segments that are half empty, unless other work is in progress. */
  #cleanSoon(): void {
    this.#startUnlessBusy(() => this.#cleanWhile(() => this.cleaner.halfEmpty(this.#disk.index.replayStart)));
  }

  /** Runs `task` after all others. If it fails, so does the disk. */
  exclusively<T>(task: () => Promise<T>): Promise<T> {
    this.#tasks++;
    this.#stopWaiting?.();
    const done = this.#queue.then(task).catch((error: unknown) => {
      this.#isOver = true;
      throw this.#disk.failed(error);
    });
    this.#queue = done.catch(() => undefined).then(() => this.#tasks--);
    return done;
  }

  /** Moves the index into its tables, so that no start needs the log before its end. */
  async settle(): Promise<void> {
    const { index } = this.#disk;
    const end = this.#disk.indexed();
    this.#bytesSinceSettled = 0;
    await this.#disk.whenSpaceIsFree();
    await this.#contents.storeBefore(end.segment);
    await index.settle(end);
  }

  /** Brings the copy of the index up to date, after all other work. */
  async updateCopy(): Promise<void> {
    if (!this.#isOver) await this.exclusively(() => this.#disk.index.updateCopy());
  }

  /** See `KeyValueDisk.erase`. */
  erase(group: GroupId, entries: IndexRanges): Promise<void> {
    this.#nextErasure ??= this.#planErasure();
    const { erased, done } = this.#nextErasure;
    erased.set(group, IndexRanges.from([...(erased.get(group)?.ranges() ?? []), ...entries.ranges()]));
    return done;
  }

  /** See `KeyValueDisk.eraseGroups`. Each step is a task of its own, so that an erasure of messages waits for one only. */
  async eraseGroups(groups: readonly GroupId[]): Promise<void> {
    const erased = new Set(groups);
    const isErased = ({ group }: EntrySpan): boolean => erased.has(group);
    const { log } = this.#disk;
    await this.#withPause(() => this.#disk.writeThrough([]));
    let isComplete = true;
    for (const segment of [...log.segments()]) {
      // No client has asked for this, so it must not replace the values of other groups by a wrong read of them.
      const erase = async (): Promise<boolean> =>
        !log.segments().includes(segment) || this.#eraseIn(segment, isErased, { mustGo: false });
      if (!(await this.#withPause(erase))) isComplete = false;
    }
    for (const group of groups) await this.#withPause(() => this.#compactIndex(group));
    if (!isComplete) throw unfinishedErasure();
  }

  /** Runs one step of a long erasure, and then leaves time for other work. */
  async #withPause<T>(step: () => Promise<T>): Promise<T> {
    const { runtime } = this.#disk;
    const run = async (): Promise<{ readonly startMs: number; readonly result: T } | undefined> =>
      this.#isOver ? undefined : { startMs: runtime.monotonicMs(), result: await step() };
    const done = await this.exclusively(run);
    if (done === undefined) throw new StorageError('STORAGE_CLOSED', 'the storage is closed');
    await this.#pause(Math.min(MAX_ERASE_PAUSE_MS, (runtime.monotonicMs() - done.startMs) * ERASE_PAUSES));
    return done.result;
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#disk.runtime.after(Math.max(0, delayMs), resolve).unref?.();
    });
  }

  /** Ends the work in progress early, and starts no more. */
  async stop(): Promise<void> {
    this.#isOver = true;
    this.#timer?.cancel();
    this.#stopWaiting?.();
    await this.#queue;
  }

  #startUnlessBusy(task: () => Promise<void>): void {
    // The writer learns of a failure.
    if (this.#hasBegun && this.#tasks === 0 && !this.#isOver) this.exclusively(task).catch(reportIfBug);
  }

  /** Cleans the segments that `choose` names, again and again, until it names none or other work waits. */
  async #cleanWhile(choose: () => Promise<readonly number[]> | readonly number[]): Promise<void> {
    // Only the first round waits. With one round in each slot, a large deletion would take many minutes to free.
    await this.#ownSlot();
    for (;;) {
      await this.settle();
      await this.cleaner.removeCleaned();
      if (this.#mustYield()) return;
      const segments = await choose();
      if (segments.length === 0) return;
      for (const segment of segments) await this.cleaner.clean(segment);
    }
  }

  /** Resolves in this node's next slot, or as soon as the work can't wait. */
  async #ownSlot(): Promise<void> {
    const waitMs = this.#disk.upkeepSchedule?.untilSlotMs();
    if (waitMs === undefined || !this.#mayWaitForSlot()) return;
    let timer: Timer | undefined;
    await new Promise<void>((resolve) => {
      this.#stopWaiting = resolve;
      timer = this.#disk.runtime.after(waitMs, resolve);
    });
    timer?.cancel();
    this.#stopWaiting = undefined;
  }

  #mayWaitForSlot(): boolean {
    const { segmentBytes } = this.#disk;
    const bytes = this.#loadBytes();
    const isSteady = bytes > IDLE.maxBytes && bytes < segmentBytes * FLOOD;
    return isSteady && !this.#mustYield() && this.#disk.availableBytes() > segmentBytes * FREE_SEGMENTS_TO_WAIT;
  }

  /** True if the disk is closing, or another task waits for the current one. */
  #mustYield(): boolean {
    return this.#isOver || this.#tasks > 1;
  }

  #reviewLater(): void {
    this.#timer = this.#disk.runtime.after(UPKEEP_REVIEW_MS, () => {
      this.#reviewLater();
      this.#review();
    });
    this.#timer.unref?.();
  }

  #review(): void {
    // A stalled disk completes no work, which must not be taken for idleness.
    if (this.#disk.isPaused()) return;
    if (++this.#reviews % (STUCK_SEGMENT_RETRY_MS / UPKEEP_REVIEW_MS) === 0) this.cleaner.retryStuck();
    const load = this.#currentLoad();
    this.#loads.pop();
    this.#loads.unshift(0);
    if (load === undefined) return;
    const { index, segmentBytes } = this.#disk;
    if (this.#mostWasteful().length > 0) {
      this.#startUnlessBusy(() => this.#cleanWhile(() => this.#closed(this.#mostWasteful())));
    } else if (index.churnBytes > Math.max(this.#slackBytes(load), index.bytes * INDEX_CHURN)) {
      this.#startUnlessBusy(async () => {
        await this.#ownSlot();
        if (this.#mustYield() || this.#currentLoad() === undefined) return;
        await this.#disk.whenSpaceIsFree();
        await index.compact();
      });
    } else if (load === IDLE && this.#bytesSinceSettled > segmentBytes * IDLE_REPLAY) {
      this.#startUnlessBusy(() => this.settle());
    }
  }

  /** Undefined if the node is busy. */
  #currentLoad(): Load | undefined {
    const bytes = this.#loadBytes();
    return LOADS.find(({ maxBytes }) => bytes <= maxBytes);
  }

  #loadBytes(): number {
    return this.#loads.reduce((sum, each) => sum + each);
  }

  #mostWasteful(): number[] {
    const load = this.#currentLoad();
    return load === undefined ? [] : this.cleaner.mostWasteful(this.#slackBytes(load), load.share);
  }

  #slackBytes({ slack }: Load): number {
    return Math.max(MIN_SLACK_BYTES, slack * this.#disk.segmentBytes);
  }

  /** Returns `segments` when they are closed for writing, and no start needs them. */
  async #closed(segments: readonly number[]): Promise<readonly number[]> {
    const { log, index } = this.#disk;
    if (segments.every((segment) => segment < index.replayStart.segment)) return segments;
    if (segments.includes(log.activeSegment ?? 0)) log.endSegment();
    await this.#disk.writeThrough([]);
    await this.settle();
    return segments;
  }

  #planErasure(): { readonly erased: Erased; readonly done: Promise<void> } {
    const erased: Erased = new Map();
    const { runtime } = this.#disk;
    const pause = this.#pause(this.#erasableAtMs - runtime.monotonicMs());
    const erase = async (): Promise<boolean> => {
      const startMs = runtime.monotonicMs();
      this.#nextErasure = undefined;
      const isErased = await this.#erase(erased);
      const endMs = runtime.monotonicMs();
      this.#erasableAtMs = endMs + Math.min(MAX_ERASE_PAUSE_MS, (endMs - startMs) * ERASE_PAUSES);
      return isErased;
    };
    const done = pause.then(async () => {
      const isErased = !this.#isOver && (await this.exclusively(erase));
      // The caller must not take an erasure that was cut short for a finished one.
      if (this.#isOver) throw new StorageError('STORAGE_CLOSED', 'the storage is closed');
      if (!isErased) throw unfinishedErasure();
    });
    return { erased, done };
  }

  /** Returns false if a segment with erased data must stay, because other data in it is unreadable. */
  async #erase(erased: Erased): Promise<boolean> {
    const { log } = this.#disk;
    const isErased = ({ group, first, last }: EntrySpan): boolean => erased.get(group)?.overlaps(first, last) === true;
    await this.#disk.writeThrough([]);
    let isComplete = true;
    for (const segment of log.segments()) {
      if (this.#isOver) return false;
      if (!(await this.#eraseIn(segment, isErased, { mustGo: true }))) isComplete = false;
    }
    for (const group of erased.keys()) await this.#compactIndex(group);
    return isComplete;
  }

  async #compactIndex(group: GroupId): Promise<void> {
    await this.#disk.whenSpaceIsFree();
    for (const range of rangesWithUserData(group)) await this.#disk.index.compact(range);
  }

  /** Cleans the segment if it has erased data. Returns false if it must stay. */
  async #eraseIn(
    segment: number,
    isErased: (span: EntrySpan) => boolean,
    how: { readonly mustGo: boolean },
  ): Promise<boolean> {
    const mayHaveCopies = await this.#contents.mayHave(segment, isErased);
    if (!mayHaveCopies || !(await unlessReadFails(this.#hasStaleCopy(segment, isErased), true))) return true;
    await this.#closed([segment]);
    const isCleaned = await this.cleaner.clean(segment, how);
    await this.settle();
    await this.cleaner.removeCleaned();
    return isCleaned;
  }

  /** True if the segment has a value with erased entries to which no key refers, or may have one. */
  async #hasStaleCopy(segment: number, isErased: (span: EntrySpan) => boolean): Promise<boolean> {
    for await (const batch of this.#disk.log.batches(segment, 0, true)) {
      for (const change of batch.changes) {
        const span = entriesOfKey(change.key);
        if (change.kind === 'delete' || span === undefined || !isErased(span)) continue;
        if (change.kind === 'put') return true;
        const [location] = await this.#disk.index.locations([change.key]);
        if (location === undefined || !isSameLocation(location, locationOf(change, batch))) return true;
      }
    }
    // A write that a power cut has torn, or a batch with a damaged header, can't tell what it holds.
    return this.#disk.log.hasUnreadablePart(segment);
  }
}

function unfinishedErasure(): StorageError {
  return new StorageError('STORAGE_READ', 'an erasure waits for a log file with unreadable data');
}
