/**
 * Defines what a stream remembers about each present or former origin beside its position, from the apply level
 * `sourceHistories` on. A history is plain JSON, and checkpoints and backups contain it. Where one is missing, messages
 * are copied again, and none is skipped.
 */
import { isObject } from '../base/text/json-fields.ts';

/** Each list of a history keeps so many of its latest items. */
export const MAX_HISTORY_ITEMS = 32;

/** A message of an origin, and the time at which the origin stored it. A sequence that is used again has a later time. */
export type SourceCheckpoint = readonly [seq: number, timeUs: number];
/** Sequences that the origin had removed before they could be copied, both inclusive. A restore may bring them back. */
export type Gap = readonly [firstSeq: number, lastSeq: number];

/** The stream has got each message of these sequences, both inclusive, that the filters in the name `index` match. */
export interface CopiedRange {
  readonly index: string;
  /** That of the origin; empty if unknown. */
  readonly identity: string;
  readonly firstSeq: number;
  readonly lastSeq: number;
  /** Older messages are not part of the range. */
  readonly firstUs?: number | undefined;
  /** The latest checkpoint. The field is stored under this name. */
  readonly mark?: SourceCheckpoint | undefined;
  readonly gaps?: readonly Gap[] | undefined;
}

export interface SourceHistory extends Pick<CopiedRange, 'firstUs' | 'mark' | 'gaps'> {
  /** `opt_start_seq` and `opt_start_time` in the latest configuration that had the source; 0 for none. */
  readonly startSeq: number;
  readonly startUs: number;
  /** Where the range begins that ends at the source's position. Missing while it has none. */
  readonly firstSeq?: number | undefined;
  /** The source's own ranges from before its origin took another identity, or its start was moved. */
  readonly earlier?: readonly CopiedRange[] | undefined;
  /** The ranges of the sources that had been removed when this one was added. It doesn't copy them again. */
  readonly leftOut?: readonly CopiedRange[] | undefined;
  /** Where the source continues after an edit of `opt_start_seq`, until the leader has moved the position there. */
  readonly restartSeq?: number | undefined;
  /** The position before that move. It counts only until the source copies its next message. */
  readonly movedFrom?: number | undefined;
  /**
   * Counts the edits that need a new consumer at the origin, because a durable one keeps the position that it has. Missing
   * if no edit has added the source or changed its start.
   */
  readonly generation?: number | undefined;
  readonly isRemoved?: boolean | undefined;
}

export type HistoryRow = readonly [index: string, history: SourceHistory];

/** Checks a history from a backup. */
export function isHistory(value: unknown): boolean {
  if (!isObject(value)) return false;
  const { startSeq, startUs, firstSeq = 0, restartSeq = 0, movedFrom = 0, generation = 0 } = value;
  const { earlier = [], leftOut = [] } = value;
  const areNumbers =
    [startSeq, firstSeq, restartSeq, movedFrom, generation].every(isCount) && typeof startUs === 'number';
  return areNumbers && hasSoundLimits(value) && isList(earlier, isRange) && isList(leftOut, isRange);
}

function isRange(value: unknown): boolean {
  if (!isObject(value)) return false;
  const { index, identity, firstSeq, lastSeq } = value;
  const areTexts = typeof index === 'string' && typeof identity === 'string';
  return areTexts && isCount(firstSeq) && isCount(lastSeq) && hasSoundLimits(value);
}

function hasSoundLimits({ firstUs = 0, mark = [0, 0], gaps = [] }: Readonly<Record<string, unknown>>): boolean {
  return typeof firstUs === 'number' && isPair(mark) && isList(gaps, isPair);
}

function isList(value: unknown, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.length <= MAX_HISTORY_ITEMS && value.every(isItem);
}

function isPair(value: unknown): boolean {
  return Array.isArray(value) && value.length === 2 && value.every(isCount);
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
