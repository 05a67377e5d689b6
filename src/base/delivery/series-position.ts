/**
 * The numbers that let a subscriber's node recognise a delivery which the subscriber has had (router/received-series.ts).
 * A *series* is what one epoch of a consumer delivers with one filter, from one history of its stream. All leaders
 * deliver its messages in the same order, except for those that have left the stream meanwhile.
 */

export interface SeriesPosition {
  /** Identifies the series. */
  series: number;
  consumerSeq: number;
  /** The message's stream sequence, and when it was stored. */
  seq: number;
  timeUs: number;
  /** The series has no message between this stream sequence and `seq`. */
  afterSeq: number;
}

export function emptyPosition(): SeriesPosition {
  return { series: 0, consumerSeq: 0, seq: 0, timeUs: 0, afterSeq: 0 };
}
