/** Compares two configurations of a consumer, and refuses updates to settings that can't be changed. */
import { consumerCreateFailed, type ApiError } from '../../base/api/api-errors.ts';
import { sameConfig } from '../../base/api/asset.ts';
import type { ConsumerConfig } from '../types.ts';

/**
 * Compares what users configure. Metadata added by servers, and whether the client or the server chose the name, don't
 * count.
 */
export function consumerConfigsEqual(a: ConsumerConfig, b: ConsumerConfig): boolean {
  return sameConfig({ ...a, generatedName: undefined }, { ...b, generatedName: undefined });
}

/**
 * Returns an error if `current` can't be updated to `next` (already normalised). Checks run in the reference server's
 * order.
 */
export function checkConsumerUpdate(current: ConsumerConfig, next: ConsumerConfig): ApiError | undefined {
  const wasPush = current.deliverSubject !== '';
  const isPush = next.deliverSubject !== '';
  const changed: readonly (readonly [changed: boolean, text: string])[] = [
    [next.deliverPolicy !== current.deliverPolicy, 'deliver policy can not be updated'],
    [next.memStorage !== current.memStorage, 'storage type can not be updated'],
    [next.direct !== current.direct, 'direct can not be updated'],
    [next.sourcing !== current.sourcing, 'sourcing can not be updated'],
    [next.optStartSeq !== current.optStartSeq, 'start sequence can not be updated'],
    [next.optStartTimeUs !== current.optStartTimeUs, 'start time can not be updated'],
    [next.ackPolicy !== current.ackPolicy, 'ack policy can not be updated'],
    [next.replayPolicy !== current.replayPolicy, 'replay policy can not be updated'],
    [next.idleHeartbeatMs !== current.idleHeartbeatMs, 'heart beats can not be updated'],
    [next.flowControl !== current.flowControl, 'flow control can not be updated'],
    [isPush && !wasPush, 'can not update pull consumer to push based'],
    [!isPush && wasPush, 'can not update push consumer to pull based'],
    [next.maxWaiting !== current.maxWaiting, 'max waiting can not be updated'],
  ];
  const refused = changed.find(([differs]) => differs);
  return refused && consumerCreateFailed(refused[1]);
}
