/**
 * Keeps a consumer's figures from before an entry began to remove messages. The entry may take several turns, and
 * monitoring and pull requests with `no_wait` don't wait for its end.
 */
import type { ConsumerSeq, Seq } from '../../base/brand.ts';
import type { ReplicatedConsumer } from '../state/replicated-state.ts';
import type { ConsumerInfo } from '../types.ts';

export class FiguresBeforeEntry {
  /** The entry's index in the log. */
  readonly index: number;
  /** Undefined if the messages were not counted. */
  readonly numPending: number | undefined;
  readonly numAckPending: number;
  readonly #numRedelivered: number;
  readonly #floorSeq: Seq;
  readonly #floorConsumerSeq: ConsumerSeq;

  /** `numAhead`: the number of matching messages after the consumer's position, if that is known. */
  constructor(index: number, state: ReplicatedConsumer, numAhead: number | undefined) {
    this.index = index;
    this.numPending = numAhead === undefined ? undefined : numAhead + state.numDeferred;
    this.numAckPending = state.pending.size;
    this.#numRedelivered = state.numRedelivered;
    this.#floorSeq = state.floorStreamSeq as Seq;
    this.#floorConsumerSeq = state.floorConsumerSeq as ConsumerSeq;
  }

  /** Returns `info` with these figures in place of its own. */
  shownIn(info: ConsumerInfo): ConsumerInfo {
    return {
      ...info,
      numPending: this.numPending ?? info.numPending,
      numAckPending: this.numAckPending,
      numRedelivered: this.#numRedelivered,
      ackFloor: { ...info.ackFloor, streamSeq: this.#floorSeq, consumerSeq: this.#floorConsumerSeq },
    };
  }
}
