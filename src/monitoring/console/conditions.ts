/**
 * Judges whether a stream or consumer is in trouble, and says why. It needs only the present figures, so the first view
 * after a start is sorted as well as any later one.
 */
import { hasDueWork, isRetrying } from '../due-work.ts';
import { SLOW_AFTER_S, STUCK_AFTER_S } from '../time-limits.ts';
import { type ConsumerLoad, fullness, type StrandedJobs, type StreamLoad } from '../loads.ts';
import type { Condition, RowState, Severity } from '../../console/shapes.ts';

/** Added to the rank of a row, so that trouble comes before the busiest rows. */
export const RANKS: Readonly<Record<Severity | 'stopped', number>> = { good: 0, warn: 1e12, bad: 2e12, stopped: 3e12 };

export function stateOf({ rank }: { readonly rank?: unknown }): RowState {
  if (typeof rank !== 'number' || rank < RANKS.warn) return 'healthy';
  return rank < RANKS.stopped ? 'trouble' : 'stopped';
}

const NEARLY_FULL = 0.9;

/** Returns at least one condition. */
export function streamConditions({ leader, replica }: StreamLoad): Condition[] {
  if (leader === undefined) return [{ severity: 'bad', ...NO_LEADER }];
  const conditions: Condition[] = [];
  for (const { name, isOffline, keepsUp, lag, isLagUnknown, copy } of replica?.followers ?? []) {
    if (isOffline) conditions.push({ severity: 'warn', label: `${name} offline` });
    else if (copy !== undefined) conditions.push({ severity: 'warn', label: `${name} ${copy}` });
    else if (!keepsUp)
      conditions.push({
        severity: 'warn',
        label: isLagUnknown === true ? `${name} lag unknown` : `${name} behind by ${lag}`,
      });
  }
  for (const { kind, name, api, error, isStopped } of replica?.origins ?? []) {
    const label = `${kind} ${name}${api && ` at ${api}`} ${isStopped === true ? 'stopped' : 'fails'}`;
    if (error !== undefined) conditions.push({ severity: 'bad', label, advice: error });
  }
  const share = (replica && fullness(replica)) ?? 0;
  const advice = 'At its limit the stream refuses new messages.';
  if (share > NEARLY_FULL) conditions.push({ severity: 'bad', label: `${Math.floor(share * 100)}% full`, advice });
  const { exhausted, unmatched = 0 } = replica?.strandedJobs() ?? {};
  const total = [...(exhausted?.values() ?? [])].reduce((sum, count) => sum + count, 0);
  if (total > 0) conditions.push(outOfAttempts(total));
  if (unmatched > 0) conditions.push(withoutConsumer(unmatched));
  return conditions.length > 0 ? conditions : [{ severity: 'good', label: 'healthy' }];
}

function outOfAttempts(jobs: number): Condition {
  const advice =
    'These jobs have reached max_deliver, so they stay in the queue and are never delivered again. To run them again, reset their consumer to the first sequence of the stream: a reset to its ack floor may skip some. With millrace.dead_letter, such jobs move to another stream.';
  return { severity: 'warn', label: `${jobsText(jobs)} out of attempts`, advice };
}

function withoutConsumer(jobs: number): Condition {
  const advice =
    "Nobody delivers these jobs: they match no consumer's filter, or a reset has skipped them. Correct the filter, create a consumer for them, or reset theirs to the first sequence of the stream.";
  return { severity: 'warn', label: `${jobsText(jobs)} without a consumer`, advice };
}

function jobsText(jobs: number): string {
  return `${jobs.toLocaleString('en-US')} ${jobs === 1 ? 'job' : 'jobs'}`;
}

/** Returns for how long a consumer with work has made no progress. */
export function secondsWithoutProgress(load: ConsumerLoad, nowUs: number): number {
  const { ackPending, ackedUs, deliveredUs, putOffUs } = load;
  // Unlike an alert, the console also points at a worker that takes long for its first attempt.
  const awaitsAck = ackPending > 0 && deliveredUs > putOffUs && !load.isPaused && !load.isAbsentDevice;
  if (!hasDueWork(load) && !awaitsAck) return 0;
  const sinceUs = isRetrying(load) ? ackedUs : Math.max(ackedUs, deliveredUs);
  return Math.max(0, (nowUs - sinceUs) / 1e6);
}

/** Returns the condition that best explains the consumer's state. */
export function consumerCondition(load: ConsumerLoad, nowUs: number, stranded?: StrandedJobs): Condition {
  const stuckSeconds = secondsWithoutProgress(load, nowUs);
  const { pending, ackPending, jobs } = load;
  const isSlow = stuckSeconds >= SLOW_AFTER_S;
  const isStuck = stuckSeconds >= STUCK_AFTER_S;
  const severity = isStuck && pending + load.overdue > 0 ? 'bad' : 'warn';
  const hasWorker = load.isPush ? load.isBound : load.waiting > 0 || (ackPending > load.overdue && !isStuck);
  if (load.isPaused) return { severity: 'warn', ...PAUSED };
  if (load.isAbsentDevice) return { severity: 'good', label: 'device away' };
  if (load.unreadableSeq !== undefined)
    return { severity: 'bad', label: `message ${load.unreadableSeq} unreadable`, advice: UNREADABLE_ADVICE };
  if (jobs?.deadLetters?.isFailing === true) return { severity: 'bad', ...DEAD_LETTERS_FAIL };
  if ((jobs?.order?.windowShare ?? 0) >= 1) return { severity: 'bad', ...WINDOW_FULL };
  if (load.redelivered > 0 && (jobs?.timedOutInBuffer ?? 0) > 0) return { severity, ...BUFFERED };
  if (load.isAtAckLimit && pending > 0) return { severity: isSlow ? 'bad' : 'warn', ...ACK_LIMIT };
  if (!hasWorker && pending + ackPending > 0 && (isSlow || load.deliveries === 0)) return { severity, ...NO_WORKER };
  const isHeldUp = isRetrying(load) || isSlow || (jobs?.delayed ?? 0) > 0;
  if ((jobs?.order?.blockedKeys ?? 0) > 0 && isHeldUp) return { severity, ...KEYS_BLOCKED };
  if (isRetrying(load)) return { severity, ...REDELIVERING };
  if (isStuck && ackPending > 0) return { severity, ...NO_ACKS };
  const exhausted = stranded?.exhausted.get(load.name) ?? 0;
  if (exhausted > 0) return outOfAttempts(exhausted);
  // The filter that is mistyped is that of the only consumer, or perhaps that of one which gets no jobs.
  const { unmatched = 0, consumerCount = 0 } = stranded ?? {};
  const isIdle = load.deliveries === 0 || nowUs - load.deliveredUs >= STUCK_AFTER_S * 1e6;
  if (unmatched > 0 && pending === 0 && (consumerCount === 1 || isIdle)) return withoutConsumer(unmatched);
  return { severity: 'good', label: pending + ackPending > 0 ? 'working' : 'up to date' };
}

const NO_LEADER = {
  label: 'no leader',
  advice:
    'The stream has stopped: it stores and delivers nothing until a majority of its replicas is back. Start their servers, and only if their disks are lost, run "millrace server rescue" as /healthz describes.',
};
export const CONSUMER_STOPPED: Condition = { severity: 'bad', ...NO_LEADER };
const BUFFERED = {
  label: 'timing out in buffers',
  advice:
    'Workers prefetch more jobs than they finish within ack_wait, so jobs run twice. Set or lower millrace.max_per_worker.',
};
const UNREADABLE_ADVICE =
  'No replica can read this message now, so the consumer waits for it. Bring back the other replicas, or mend the disk. To give the message up, run the command in the log line consumer.waitsForMessage.';
const PAUSED = { label: 'paused', advice: 'The consumer delivers nothing until its pause ends.' };
const DEAD_LETTERS_FAIL = {
  label: 'dead letters fail',
  advice:
    'No stream stores the dead letters, so the dead messages stay and keep their keys. Create or repair that stream.',
};
const WINDOW_FULL = {
  label: 'order window full',
  advice:
    'So many messages wait for their key that no other key is served. Look at the message that holds the first blocked key.',
};
const ACK_LIMIT = {
  label: 'ack limit reached',
  advice:
    'Outstanding acks have reached max_ack_pending, so no new message is delivered. Look at the oldest unacknowledged message, or raise the limit.',
};
const NO_WORKER = {
  label: 'no worker',
  advice: 'Messages wait, and no client asks for them. Check that the workers run.',
};
const KEYS_BLOCKED = {
  label: 'keys blocked',
  advice:
    'Messages wait until an earlier message with their key is acknowledged. Look at the messages that hold the blocked keys.',
};
const REDELIVERING = {
  label: 'redelivering',
  advice:
    'Workers refuse messages, or do not acknowledge them within ack_wait. Look at the oldest unacknowledged message.',
};
const NO_ACKS = {
  label: 'no acks',
  advice: 'Workers have received messages, and have acknowledged none for over a minute.',
};
