/** Tells what a change of a stream's limits does to the messages that it has. */
import type { StreamState } from '@nats-io/jetstream';
import { NS_PER_MS } from '../../base/time/units.ts';
import { formatBytes, formatCount, formatCountOf, formatTime } from '../units.ts';
import type { StreamDocument } from './stream-config.ts';

const LIMITS = ['max_msgs', 'max_bytes', 'max_age', 'max_msgs_per_subject'] as const;

export interface LoweredLimit {
  readonly name: (typeof LIMITS)[number];
  readonly value: number;
}

/** Returns the limits that are new or lower, and so may remove messages. */
export function loweredLimits(before: StreamDocument, after: StreamDocument): LoweredLimit[] {
  return LIMITS.map((name) => ({ name, value: effective(after[name]) })).filter(
    ({ name, value }) => value < effective(before[name]),
  );
}

function effective(limit: number | undefined): number {
  return limit === undefined || limit <= 0 ? Infinity : limit;
}

/** Returns a sentence on the messages that the limit removes, or undefined if the stream is within it. */
export function removalText({ name, value }: LoweredLimit, state: StreamState): string | undefined {
  const { messages, bytes, first_ts: oldest, num_subjects: subjects = 1 } = state;
  if (messages === 0) return undefined;
  switch (name) {
    case 'max_msgs':
      if (messages <= value) return undefined;
      return `${name} will remove the oldest ${formatCount(messages - value)} of ${formatCountOf(messages, 'message')}.`;
    case 'max_bytes':
      if (bytes <= value) return undefined;
      return `${name} will remove the oldest messages, at least ${formatBytes(bytes - value)} of ${formatBytes(bytes)}.`;
    case 'max_age':
      if (Date.now() - Date.parse(oldest) < value / NS_PER_MS) return undefined;
      return `${name} will remove messages: the oldest is from ${formatTime(oldest)}.`;
    case 'max_msgs_per_subject':
      // The state doesn't say how the messages are spread, only that each subject has at least one.
      if (messages - (subjects - 1) <= value) return undefined;
      return `${name} will remove the oldest messages of any subject that has more than ${formatCount(value)}.`;
  }
}
