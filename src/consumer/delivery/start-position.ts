/**
 * Computes the start position of a new consumer. It is computed when the creation is applied, so every replica finds
 * the same one.
 */
import type { Sliced } from '../../base/concurrency/slices.ts';
import { SeqList, type StreamIndex, type SubjectFilter } from '../../stream/index.ts';
import type { ConsumerConfig } from '../types.ts';

export interface StartPosition {
  /** First sequence that may be delivered. */
  readonly seq: number;
  /**
   * With `last_per_subject`: sequences of the messages to deliver before everything stored later. Empty with other
   * policies.
   */
  readonly initial: SeqList;
}

/** The empty `initial` of all other deliver policies. */
export const NO_LIST = SeqList.of(new Float64Array(0));

/** The stream must not change between the slices. */
export function* startPosition(
  stream: StreamIndex,
  config: ConsumerConfig,
  filter: SubjectFilter | undefined,
): Sliced<StartPosition> {
  const { firstSeq, lastSeq } = stream.state();
  switch (config.deliverPolicy) {
    case 'all':
      return { seq: Math.max(1, firstSeq), initial: NO_LIST };
    case 'new':
      return { seq: lastSeq + 1, initial: NO_LIST };
    case 'last': {
      const last = yield* stream.lastSeqOf(filter);
      return { seq: last === 0 ? Math.max(1, firstSeq) : last, initial: NO_LIST };
    }
    case 'by_start_sequence':
      return { seq: Math.max(1, firstSeq, config.optStartSeq), initial: NO_LIST };
    case 'by_start_time':
      return {
        seq: config.optStartTimeUs === undefined ? Math.max(1, firstSeq) : stream.seqAtTime(config.optStartTimeUs),
        initial: NO_LIST,
      };
    case 'last_per_subject': {
      const initial = yield* stream.allLastSeqs(filter);
      return { seq: initial.first || Math.max(1, lastSeq), initial };
    }
  }
}
