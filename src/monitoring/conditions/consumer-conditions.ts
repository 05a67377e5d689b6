/** Decides which conditions hold for a consumer. */
import type { Condition } from '../../base/api/condition.ts';
import { condition, worstFirst } from '../../base/api/conditions.ts';
import { formatAge, formatCountOf } from '../../base/text/quantity-text.ts';
import type { ConsumerLoad, StrandedJobs } from '../loads.ts';
import { HELD_LONG_S, RECENT_DROP_S, SLOW_AFTER_S, STUCK_AFTER_S } from '../time-limits.ts';
import { stuckSeconds } from './stuck-time.ts';

/** A restart of a node or of a worker explains a second attempt, but hardly a third. */
const FAILING_ATTEMPTS = 3;

/** `stranded`: the jobs of the consumer's stream that no consumer will deliver. */
export function consumerConditions(load: ConsumerLoad, nowUs: number, stranded: StrandedJobs | undefined): Condition[] {
  // A device that sleeps is expected to lose the oldest of its messages.
  if (load.isAbsentDevice) return [];
  const { jobs, dropped, exhausted, unreadableSeq: seq, unmatchedFilter: filter } = load;
  const { unmatched = 0, consumerCount = 0 } = stranded ?? {};
  // If jobs match no filter, a consumer is suspected of a mistyped one if it is the only consumer, or gets no jobs.
  const isIdle = load.deliveries === 0 || nowUs - load.deliveredUs >= STUCK_AFTER_S * 1e6;
  const missesJobs = unmatched > 0 && load.pending === 0 && (consumerCount === 1 || isIdle);
  return worstFirst([
    seq !== undefined && condition('message_unreadable', { seq }),
    jobs?.deadLetters?.isFailing === true && condition('dead_letters_failing', {}),
    (jobs?.order?.windowShare ?? 0) >= 1 && condition('order_window_full', {}),
    ...(load.isPaused ? [condition('paused', {})] : workerConditions(load, nowUs)),
    dropped !== undefined &&
      dropped.secondsAgo < RECENT_DROP_S &&
      condition(load.isOfBroker ? 'device_messages_dropped' : 'messages_dropped', dropped),
    exhausted > 0 &&
      condition('out_of_attempts', { jobs: formatCountOf(exhausted, 'job') }, load.keepsFinished ? 'note' : 'warn'),
    filter !== undefined && condition('filter_unmatched', { filter }),
    missesJobs && condition('no_consumer', { jobs: formatCountOf(unmatched, 'job') }),
  ]);
}

/** Says whether the consumer is stuck, and why. Most causes take a while to appear, because busy workers leave gaps. */
function workerConditions(load: ConsumerLoad, nowUs: number): (Condition | false)[] {
  const { pending, ackPending, overdue, jobs, mostTried, heldSeconds = 0 } = load;
  const isAsked = load.isPush ? load.isBound : load.waiting > 0;
  // A reader that has left leaves its consumer behind for a few minutes.
  if (load.isTransient && !isAsked) return [];
  const seconds = stuckSeconds(load, nowUs);
  const [isSlow, isStuck] = [seconds >= SLOW_AFTER_S, seconds >= STUCK_AFTER_S];
  const severity = isStuck ? 'bad' : 'warn';
  const isRetrying = load.redelivered > 0 && ackPending > 0;
  const isFailing = mostTried !== undefined && mostTried.attempts >= FAILING_ATTEMPTS;
  const hasHolder =
    load.oldestOpenSeconds === undefined
      ? ackPending > overdue && load.deliveredUs > load.putOffUs
      : load.heldSeconds !== undefined;
  // A pull worker that has let its messages time out may hang as well as be gone.
  const isDeserted = !isAsked && (load.isPush || (!hasHolder && overdue === 0 && !load.isAtAckLimit));
  const silentSeconds = Math.min(heldSeconds, (nowUs - Math.max(load.ackedUs, load.servingSinceUs)) / 1e6);
  const isSilent = (hasHolder && (isStuck || silentSeconds >= STUCK_AFTER_S)) || (overdue > 0 && isSlow && !isAsked);
  // Workers that keep up are often at the limit too, but they acknowledge.
  const waitsAtLimit = load.isAtAckLimit && pending > 0 && (isSlow || (isAsked && load.ackedUs === load.createdUs));
  const blocksKeys = (jobs?.order?.blockedKeys ?? 0) > 0;
  const isHeldLong = heldSeconds >= (blocksKeys ? STUCK_AFTER_S : HELD_LONG_S);
  const isHeldUp = isRetrying || isSlow || isHeldLong || (jobs?.delayed ?? 0) > 0;
  const message = isFailing ? ` message ${mostTried.seq}, attempt ${mostTried.attempts}` : '';
  return [
    load.redelivered > 0 && (jobs?.timedOutInBuffer ?? 0) > 0 && condition('timing_out_in_buffers', {}, severity),
    waitsAtLimit && condition('ack_limit', {}, severity),
    isDeserted && isSlow && condition('no_worker', {}, severity),
    blocksKeys && isHeldUp && condition('keys_blocked', {}, severity),
    (isFailing || (isRetrying && isSlow && hasHolder)) && condition('redelivering', { message }, severity),
    isSilent && !isDeserted && condition('no_acks', {}, severity),
    isHeldLong && condition('job_held', { age: formatAge(heldSeconds * 1000) }),
    isStuck && condition('stuck', { age: formatAge(seconds * 1000) }),
  ];
}
