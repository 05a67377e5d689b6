/** Computes for how long a consumer has had messages that its clients should be processing, without any progress. */
import type { ConsumerLoad } from '../loads.ts';

/**
 * 0 if all messages wait on purpose: for the end of a pause or a delay, behind a job with their key, for an MQTT device
 * that sleeps, or for a worker that still has time for its first attempt.
 */
export function stuckSeconds(load: ConsumerLoad, nowUs: number): number {
  if (load.isPaused || load.isAbsentDevice) return 0;
  const { ackPending, overdue, retryingSinceUs } = load;
  const isRetrying = load.redelivered > 0 && ackPending > 0;
  // While messages are tried again, a delivery is no sign of progress: only an ack is.
  const progressUs = Math.max(load.servingSinceUs, load.ackedUs, isRetrying ? 0 : load.deliveredUs);
  const since = (timeUs: number, oldestSeconds = Infinity): number =>
    // An idle consumer made its last progress long before its work arrived.
    Math.max(0, Math.min((nowUs - Math.max(progressUs, timeUs)) / 1e6, oldestSeconds));
  const hasBacklog = load.pending > (load.jobs?.order?.passedOver ?? 0) && !(load.isPaced && ackPending === 0);
  // A worker that hangs may still fetch, so that its messages are never overdue for long.
  const hasRetries = overdue > 0 || (isRetrying && retryingSinceUs > 0);
  return Math.max(
    hasBacklog ? since(0, load.oldestUndeliveredSeconds) : 0,
    hasRetries ? since(Math.max(retryingSinceUs, load.putOffUs), load.oldestOpenSeconds) : 0,
  );
}
