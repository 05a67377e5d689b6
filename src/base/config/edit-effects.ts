/** Tells what an edit does that its author may not expect. The command line and the console both warn with it. */
import { formatAge, formatBytes, formatCount, formatCountOf, formatDuration } from '../text/quantity-text.ts';
import { NS_PER_MS } from '../time/units.ts';

const LIMITS = ['max_msgs', 'max_bytes', 'max_age', 'max_msgs_per_subject'] as const;

/** The fields of a stream's configuration that decide which messages stay, in the form of the JetStream API. */
export type KeepingRules = Readonly<Partial<Record<(typeof LIMITS)[number], number> & { retention: string }>>;

/** The fields of a stream's state, in the form of the JetStream API. */
export interface StreamContent {
  readonly messages: number;
  readonly bytes: number;
  readonly first_ts: string;
  readonly num_subjects?: number;
  readonly consumer_count: number;
}

/** A consequence of an edit. Unlike the text, the `field` that causes it stays the same while messages arrive. */
export interface Effect {
  readonly field: string;
  readonly text: string;
}

interface LoweredLimit {
  readonly name: (typeof LIMITS)[number];
  readonly value: number;
}

/** Says which of the messages that the stream has now are removed by the edit. */
export function removalsBy(before: KeepingRules, after: KeepingRules, state: StreamContent, nowMs: number): Effect[] {
  const removals = loweredLimits(before, after).flatMap((limit): Effect[] => {
    const text = removalText(limit, state, nowMs);
    return text === undefined ? [] : [{ field: limit.name, text }];
  });
  if (after.retention !== 'interest' || before.retention === 'interest' || state.messages === 0) return removals;
  const messages = formatCountOf(state.messages, 'message');
  const text =
    state.consumer_count === 0
      ? `retention will remove all of ${messages}, because the stream has no consumer.`
      : `retention will remove those of ${messages} that no consumer needs.`;
  return [...removals, { field: 'retention', text }];
}

/** Returns the limits that are new or lower, and so may remove messages. */
export function loweredLimits(before: KeepingRules, after: KeepingRules): LoweredLimit[] {
  return LIMITS.map((name) => ({ name, value: effective(after[name]) })).filter(
    ({ name, value }) => value < effective(before[name]),
  );
}

function effective(limit: number | undefined): number {
  return limit === undefined || limit <= 0 ? Infinity : limit;
}

/** Returns a sentence on the messages that the limit removes, or undefined if the stream is within it. */
function removalText({ name, value }: LoweredLimit, state: StreamContent, nowMs: number): string | undefined {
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
      if (nowMs - Date.parse(oldest) < value / NS_PER_MS) return undefined;
      return `${name} will remove messages: the oldest is ${formatAge(nowMs - Date.parse(oldest))} old.`;
    case 'max_msgs_per_subject':
      // The state doesn't say how the messages are spread, only that each subject has at least one.
      if (messages - (subjects - 1) <= value) return undefined;
      return `${name} will remove the oldest messages of any subject that has more than ${formatCount(value)}.`;
  }
}

interface AckWaits {
  readonly ack_wait?: number;
  readonly backoff?: readonly number[];
}

/** Returns a sentence if `after` has a new ack wait that the server replaces with the first value of `backoff`. */
export function overriddenAckWait(before: AckWaits, { ack_wait: asked = 0, backoff }: AckWaits): string | undefined {
  const first = backoff?.[0];
  if (first === undefined || [0, first, before.ack_wait].includes(asked)) return undefined;
  const [wanted, kept] = [asked, first].map((wait) => formatDuration(wait / NS_PER_MS));
  return `the ack wait is ${kept} and not ${wanted}, because backoff overrides it. Change or remove backoff instead.`;
}
