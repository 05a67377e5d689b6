/**
 * Checks whether a stream still has the history that a mirror or backup has copied from it. Equal identities don't
 * prove that: a disk that was put back from a snapshot keeps its identity, and assigns the same sequences again.
 */
import type { Seq, TimestampUs } from '../base/brand.ts';
import type { StreamIndex } from './types.ts';

/** Servers and versions round times differently. A sequence that is assigned again gets a much later time. */
const ROUNDING_US = 1000;

/** Where a copy of a stream ends. */
export interface CopyEnd {
  /** The copy continues after this sequence. */
  readonly lastSeq: number;
  /** Sequence and time of its newest message; 0 if it has none. */
  readonly newestSeq: number;
  readonly newestUs: number;
}

/** False if the stream ends before the copy, or has other messages under the copy's sequences. */
export function continuesCopy(
  stream: Pick<StreamIndex, 'state' | 'timeOf' | 'seqAtTime'>,
  { lastSeq, newestSeq, newestUs }: CopyEnd,
): boolean {
  if (Math.max(lastSeq, newestSeq) > stream.state().lastSeq) return false;
  const ownUs = stream.timeOf(newestSeq as Seq);
  if (ownUs > 0) return Math.abs(ownUs - newestUs) <= ROUNDING_US;
  return stream.seqAtTime((newestUs + ROUNDING_US) as TimestampUs) > newestSeq;
}
