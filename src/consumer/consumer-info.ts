/** Builds the answer to a consumer info request from the replicated state, and from facts that only the leader has. */
import type { ConsumerSeq, Seq } from '../base/brand.ts';
import { fromByteString } from '../base/text/byte-string.ts';
import type { KeyQueuesSummary } from './order/key-queues.ts';
import type { ReplicatedConsumer } from './state/replicated-state.ts';
import type { ConsumerInfo, JobSettings, JobsInfo } from './types.ts';

/** Facts that only the leader knows. */
export interface LeaderFacts {
  readonly numWaiting: number;
  readonly pushBound: boolean;
  readonly priorityGroup: ConsumerInfo['priorityGroup'];
  readonly deliveredUs: ConsumerInfo['delivered']['lastActiveUs'];
  readonly ackedUs: ConsumerInfo['ackFloor']['lastActiveUs'];
  readonly workers: ConsumerInfo['workers'];
  /** Undefined without order by key. */
  readonly keyQueues: KeyQueuesSummary | undefined;
  readonly timedOutInBuffer: number;
  readonly unavailableSeq?: number | undefined;
}

const NO_LEADER: LeaderFacts = {
  numWaiting: 0,
  pushBound: false,
  priorityGroup: undefined,
  deliveredUs: undefined,
  ackedUs: undefined,
  workers: undefined,
  keyQueues: undefined,
  timedOutInBuffer: 0,
};

/** `numAhead`: the number of matching messages after the consumer's position. */
export function consumerInfo(state: ReplicatedConsumer, numAhead: number, facts = NO_LEADER): ConsumerInfo {
  const { jobs, config } = state;
  const deliveredSeq = jobs ? Math.max(jobs.highestDelivered, state.floorStreamSeq) : state.deliveredStreamSeq;
  return {
    name: state.name,
    createdUs: state.createdUs,
    config,
    delivered: {
      consumerSeq: state.deliveredConsumerSeq as ConsumerSeq,
      streamSeq: deliveredSeq as Seq,
      lastActiveUs: facts.deliveredUs ?? (state.lastDeliveryUs || undefined),
    },
    ackFloor: {
      consumerSeq: state.floorConsumerSeq as ConsumerSeq,
      streamSeq: state.floorStreamSeq as Seq,
      lastActiveUs: facts.ackedUs ?? (state.lastAckUs || undefined),
    },
    numAckPending: state.pending.size,
    numRedelivered: state.numRedelivered,
    numWaiting: facts.numWaiting,
    numPending: numAhead + state.numDeferred,
    ...(facts.unavailableSeq !== undefined && { unavailableSeq: facts.unavailableSeq }),
    ...(state.dropped && { dropped: state.dropped }),
    pushBound: facts.pushBound,
    priorityGroup: facts.priorityGroup,
    workers: facts.workers,
    ...(config.jobs && { jobs: jobsInfo(state, config.jobs, facts) }),
  };
}

function jobsInfo(
  state: ReplicatedConsumer,
  { order }: JobSettings,
  { keyQueues, timedOutInBuffer }: LeaderFacts,
): JobsInfo {
  const fullest = keyQueues?.fullest;
  const numPassedOver = state.numDeferred - (keyQueues?.free ?? 0);
  return {
    numDead: state.numDead,
    numDelayed: state.jobs?.delayed.size ?? 0,
    numPassedOver,
    numBlockedKeys: keyQueues?.blocked ?? 0,
    fullestKey: fullest && { key: fromByteString(fullest.key), count: fullest.count },
    windowFull: order !== undefined && numPassedOver >= order.window,
    numTimedOutInBuffer: timedOutInBuffer,
  };
}
