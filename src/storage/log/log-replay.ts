/**
 * Finds the batches in the log that the index may lack after a restart, so that they can be replayed. Replaying a batch
 * again is harmless, if all later ones follow: an older batch must never determine the final value of a key.
 */
import { type BatchLog, type LoggedBatch, type LogPosition, unreadable } from './batch-log.ts';
import type { Location } from './batch-record.ts';
import type { ValueIndex } from './value-index.ts';

/** Batches added to the index at a time during a start. */
export const REPLAY_SLICE = 256;

export interface Replay {
  readonly batches: readonly LoggedBatch[];
  /** Number of the last known batch. */
  readonly lastNumber: number;
  /** Position after all existing segments. */
  readonly end: LogPosition;
  /** Where the last written segment ends without its unfinished batches. Undefined if no batch was found. */
  readonly finishedEnd: LogPosition | undefined;
}

/** @throws {StorageError} STORAGE_READ if the disk doesn't return a batch that the index may lack */
export async function findReplay(log: BatchLog, index: ValueIndex): Promise<Replay> {
  const start = index.replayStart;
  const segments = log.sealedSegments();
  const found = await readFromStart(log, index);
  const [unfinished] = found.splice(countFinished(found, Math.max(start.number, index.latest)));
  const last = found.at(-1);
  const lastNumber = last?.number ?? start.number;
  const finishedEnd = unfinished ?? (last && { segment: last.segment, offset: log.bytesOf(last.segment) });
  const end = endOf(segments);
  // The index is never ahead of the log. If it seems to be, the end of the log is damaged, and replaying the rest would
  // restore old values.
  if (lastNumber < index.latest) return { batches: [], lastNumber: index.latest, end, finishedEnd };
  // A batch that is still missing is damaged. If the index has it, no earlier one is replayed. Otherwise the node's
  // journal now has a gap, which will be detected.
  const followsIndexedGap = ({ number }: LoggedBatch, at: number): boolean =>
    at === 0 || (found[at - 1]!.number !== number - 1 && found[at - 1]!.number < index.latest);
  const afterGap = found.findLastIndex(followsIndexedGap);
  return { batches: found.slice(afterGap), lastNumber, end, finishedEnd };
}

/**
 * A page that the disk doesn't return may hold acknowledged writes, and may be readable at the next start. So it is only
 * skipped if the next batch shows that the index has all that is missing.
 */
async function readFromStart(log: BatchLog, { replayStart: start, latest }: ValueIndex): Promise<LoggedBatch[]> {
  const found: LoggedBatch[] = [];
  const skipped: Location[] = [];
  for (const segment of log.sealedSegments()) {
    if (segment < start.segment) continue;
    const offset = segment === start.segment ? start.offset : 0;
    for await (const batch of log.batches(segment, offset, false, (page) => skipped.push(page))) {
      const [page] = skipped.splice(0);
      const known = Math.max(latest, found.at(-1)?.number ?? start.number);
      if (page !== undefined && batch.number > known + 1) throw unreadable(page);
      found.push(batch);
    }
  }
  if (skipped.length > 0) throw unreadable(skipped[0]!);
  return found;
}

/**
 * Counts the batches at the end of a log that come before the first unfinished write. A power cut may lose a batch and
 * keep later ones that were written beside it. None of these was reported as durable, so they are dropped with it.
 *
 * A missing batch was finished, and is damaged, if anything proves that it was durable: `knownDurable`, the word of a
 * later batch, or a later segment, which begins only when the one before it is durable.
 */
function countFinished(batches: readonly LoggedBatch[], knownDurable: number): number {
  const lastSegment = batches.at(-1)?.segment ?? 0;
  let finished = knownDurable;
  for (const { number, durableNumber, segment, offset } of batches) {
    finished = Math.max(finished, segment < lastSegment || offset === 0 ? number : durableNumber);
  }
  for (const [at, { number }] of batches.entries()) {
    if (number > finished + 1) return at;
    finished = Math.max(finished, number);
  }
  return batches.length;
}

/** The batches that a log lacks: none, some within a segment, or some between two segments. */
type Coverage = 'whole' | 'hasHoles' | 'lacksSegments';

/** The gaps that `finishedBatches` has found so far. */
export class Gaps {
  coverage: Coverage = 'whole';
  /** Number of the first missing batch; 0 if there is none. */
  firstLost = 0;
  /** True if a batch is missing between two segments. It may be the last before a stop, with every group's checkpoint. */
  isAtBorder = false;
}

/**
 * The batches after an index that may be far behind the log, as far as they were certainly finished. `findReplay` judges
 * the rest. Values are not read, because their own checksums reveal damage, which then costs no more than one value.
 */
export async function* finishedBatches(
  log: BatchLog,
  index: ValueIndex,
  gaps = new Gaps(),
): AsyncIterable<LoggedBatch> {
  const segments = log.sealedSegments().filter((segment) => segment >= index.replayStart.segment);
  let number = index.latest;
  if (number === 0 && segments.length === 0) gaps.coverage = 'lacksSegments';
  for (const [at, segment] of segments.entries()) {
    const finished = await lastFinished(log, segment, segments.slice(at + 1));
    let isFirst = true;
    for await (const batch of log.batches(segment, 0, true)) {
      // One damaged batch at the border of two segments is only a hole.
      const maxLacking = segments[at - 1] === segment - 1 ? 1 : 0;
      if (batch.number > number + 1 + maxLacking && isFirst) gaps.coverage = 'lacksSegments';
      if (batch.number > number + 1 && isFirst) gaps.isAtBorder = true;
      isFirst = false;
      if (batch.number <= number || batch.number > finished) continue;
      if (batch.number > number + 1) {
        gaps.firstLost ||= number + 1;
        if (gaps.coverage === 'whole') gaps.coverage = 'hasHoles';
      }
      number = batch.number;
      yield batch;
    }
  }
}

/** Adds `finishedBatches` to the index. */
export async function indexFinishedBatches(log: BatchLog, index: ValueIndex): Promise<Gaps> {
  const gaps = new Gaps();
  let start = index.replayStart;
  const slice: LoggedBatch[] = [];
  for await (const batch of finishedBatches(log, index, gaps)) {
    start = { number: batch.number, segment: batch.segment, offset: batch.end };
    slice.push(gaps.coverage === 'whole' ? batch : withoutMoves(batch));
    if (slice.length === REPLAY_SLICE) await index.apply(slice.splice(0));
  }
  if (slice.length > 0) await index.apply(slice);
  await index.settle(start);
  return gaps;
}

/** A start uses the numbers of unfinished batches again. At the end of the log, later batches say what was durable. */
async function lastFinished(log: BatchLog, segment: number, later: readonly number[]): Promise<number> {
  for (const next of later) for await (const { number } of log.batches(next, 0, true)) return number - 1;
  let finished = 0;
  for await (const { durableNumber } of log.batches(segment, 0, true)) finished = Math.max(finished, durableNumber);
  return finished;
}

/** An index ignores the move of a value that it doesn't know, and a missing batch may have been the one that wrote it. */
function withoutMoves(batch: LoggedBatch): LoggedBatch {
  return {
    ...batch,
    changes: batch.changes.map((change) => (change.kind === 'move' ? { ...change, kind: 'bulk' } : change)),
  };
}

/** Position after `segments`, where the next batch is written. */
function endOf(segments: readonly number[]): LogPosition {
  return { segment: (segments.at(-1) ?? 0) + 1, offset: 0 };
}
