/** Recognises, during one session with an origin, the messages that removed sources have copied (stream/source-starts.ts). */
import type { AckNumbers } from '../base/delivery/ack-numbers.ts';
import {
  filtersIn,
  lastSharedSeq,
  originOf,
  subjectFilter,
  type CopiedRange,
  type SubjectFilter,
} from '../stream/index.ts';
import type { OriginFacts } from './history-headers.ts';
import type { UpstreamDelivery } from './types.ts';

interface SharedRange {
  readonly range: CopiedRange;
  /** The last of its sequences that still names the message that was copied. */
  lastSeq: number;
  readonly filter: SubjectFilter | undefined;
}

export class LeftOutRanges {
  readonly #ranges: readonly SharedRange[];
  readonly #lastSeq: number;

  /** `index`: the name of the source that leaves the ranges out. */
  constructor(ranges: readonly CopiedRange[], index: string, origin: OriginFacts) {
    this.#ranges = ranges.map((range) => ({
      range,
      lastSeq: Math.min(range.lastSeq, sharedSeqOf(range, index, origin)),
      filter: subjectFilter(filtersIn(range.index)),
    }));
    this.#lastSeq = Math.max(0, ...this.#ranges.map(({ lastSeq }) => lastSeq));
  }

  /** Call it for the messages in their order. */
  has({ subjectBuffer, subjectStart, subjectEnd }: UpstreamDelivery, { seq, timeUs }: AckNumbers): boolean {
    if (seq > this.#lastSeq) return false;
    for (const shared of this.#ranges) {
      const { firstSeq, firstUs = 0, mark, gaps } = shared.range;
      // The origin has gone back, and has used this sequence again.
      if (mark !== undefined && seq <= mark[0] && timeUs > mark[1]) shared.lastSeq = 0;
      if (seq < firstSeq || seq > shared.lastSeq || timeUs < firstUs || isInGap(seq, gaps)) continue;
      if (shared.filter?.matches(subjectBuffer, subjectStart, subjectEnd) !== false) return true;
    }
    return false;
  }
}

/** Returns the sequence up to which the origin is the stream from which the range was copied. */
function sharedSeqOf(range: CopiedRange, index: string, { identity, ancestors = [] }: OriginFacts): number {
  if (range.identity !== '') return identity === '' ? 0 : (lastSharedSeq(range.identity, identity, ancestors) ?? 0);
  // Older versions of nats-server name no identity. There the checkpoint's time shows a recreated stream.
  return range.mark !== undefined && originOf(range.index) === originOf(index) ? range.lastSeq : 0;
}

function isInGap(seq: number, gaps: CopiedRange['gaps']): boolean {
  if (gaps === undefined) return false;
  for (const gap of gaps) if (seq >= gap[0] && seq <= gap[1]) return true;
  return false;
}
