/** Reports the messages that limits have removed before a consumer finished them, and warns of queues that allow that. */
import type { ConsumerInfo, StreamConfig, StreamInfo } from '@nats-io/jetstream';
import { formatCountOf } from '../../base/text/quantity-text.ts';
import { settingInForce } from '../streams/settings.ts';
import { RECENT_DROP_MS } from '../time-limits.ts';
import { formatAge, formatCount } from '../units.ts';

interface Dropped {
  /** Such as `737, the last 2m ago by max_msgs`. */
  readonly text: string;
  readonly isRecent: boolean;
}

interface WithDrops {
  readonly ts?: string;
  readonly millrace?: {
    readonly dropped?: {
      readonly count: number;
      readonly schedules?: number;
      readonly cause: string;
      readonly last: string;
    };
  };
}

/** Undefined if there are none, or the server doesn't count them. */
export function droppedOf(info: Omit<ConsumerInfo, 'config'> | StreamInfo): Dropped | undefined {
  const { millrace, ts } = info as WithDrops;
  if (millrace?.dropped === undefined) return undefined;
  const { count, schedules = 0, cause, last } = millrace.dropped;
  const agoMs = Math.max(0, Date.parse(ts ?? last) - Date.parse(last));
  const part = schedules > 0 ? ` (${formatCountOf(schedules, 'schedule')})` : '';
  const text = `${formatCount(count)}${part}, the last ${formatAge(agoMs)} ago by ${cause}`;
  return { text, isRecent: agoMs < RECENT_DROP_MS };
}

/** Undefined unless the stream is a work queue that removes jobs to make room. */
export function fullQueueWarning(config: StreamConfig): string | undefined {
  if (config.retention !== 'workqueue' || config.mirror !== undefined) return undefined;
  const refuses = config.discard === 'new';
  if (!refuses && (config.max_msgs > 0 || config.max_bytes > 0))
    return 'when this queue is full, it drops its oldest jobs. With --discard new, it refuses new ones instead.';
  return config.max_msgs_per_subject > 1 && !(refuses && config.discard_new_per_subject)
    ? 'when a subject is full, this queue drops its oldest jobs. With --discard new and --discard-per-subject, it refuses new ones instead.'
    : undefined;
}

/** Undefined unless the consumer's jobs leave a work queue at a certain age, without a dead letter. */
export function expiryWarning(stream: StreamConfig, { metadata }: ConsumerInfo['config']): string | undefined {
  const hasLetters = settingInForce(metadata, 'dead_letter') !== undefined;
  const keepsExpired = hasLetters && metadata?.['millrace.dead_letter_on']?.includes('expired') === true;
  return stream.retention === 'workqueue' && stream.max_age > 0 && !keepsExpired
    ? 'the queue drops jobs that reach its --max-age. To keep them, set --dead-letter, and add expired to --dead-letter-on.'
    : undefined;
}
