/**
 * Decides which edits need a user's consent, for the command line and the console. It goes by the rules alone, and says
 * what stays: messages arrive and leave while the user reads, so a forecast of their number would soon be wrong.
 */
import { activeIn, requestedMetadata, SETTING_PREFIX } from '../api/setting-keys.ts';
import { isSubjectSubset } from '../matching/subjects.ts';
import { formatAge, formatBytes, formatCount, formatCountOf, formatDuration } from '../text/quantity-text.ts';
import { NS_PER_MS } from '../time/units.ts';
import type { ConsumerFacts, ConsumerRules, KeepingRules, Limit, Metadata, StreamFacts } from './edit-facts.ts';

export type Edit =
  | { readonly kind: 'stream'; readonly config: KeepingRules }
  | { readonly kind: 'consumer'; readonly consumer: ConsumerFacts; readonly config: ConsumerRules }
  /** `seq` 0: to the message after the ack floor. */
  | { readonly kind: 'reset'; readonly consumer: ConsumerFacts; readonly seq: number }
  | { readonly kind: 'deletion'; readonly consumer: ConsumerFacts };

/** A consequence of an edit. Unlike the text, the `field` that causes it stays the same while messages arrive. */
export interface Effect {
  readonly field: string;
  readonly text: string;
  /** The number of messages or bytes at stake that the text shows. */
  readonly amount?: number;
}

/** The name of a rule, and what it lets the stream keep. False: the edit leaves that rule alone. */
type Rules = Readonly<Record<string, string | false>>;

/** Returns the ways in which an edit may remove messages. If there are none, it removes none. */
export function removalsBy(edit: Edit, stream: StreamFacts, nowMs: number): Effect[] {
  const { config, state } = stream;
  const rules = edit.kind === 'stream' ? streamRules(config, edit.config) : consumerRules(edit, stream);
  const dead = edit.kind === 'stream' ? 0 : edit.consumer.millrace?.num_dead;
  const amounts: Partial<Record<string, number>> = { max_bytes: state.bytes, dead_letter: dead ?? 0 };
  return Object.entries(rules).flatMap(([field, kept]) => {
    if (kept === false) return [];
    const held = field === 'max_bytes' ? formatBytes(state.bytes) : formatCountOf(state.messages, 'message');
    const age =
      field === 'max_age' && state.messages > 0
        ? `, the oldest from ${formatAge(nowMs - Date.parse(state.first_ts))} ago`
        : '';
    return {
      field,
      amount: amounts[field] ?? state.messages,
      text: `${config.name} keeps ${kept}; it has ${held} now${age}.`,
    };
  });
}

function streamRules(before: KeepingRules, after: KeepingRules): Rules {
  const isLower = (limit: Limit): boolean => limitOf(after[limit]) < limitOf(before[limit]);
  // A stream with `discard: new` stays above a lowered limit, until it discards old messages.
  const trims = (limit: Limit): boolean =>
    after.discard !== 'new' && (before.discard === 'new' ? limitOf(after[limit]) < Infinity : isLower(limit));
  const newest = (count = 0): string => `only the newest ${formatCountOf(count, 'message')}`;
  const follows = (metadata?: Metadata): boolean => setting(metadata, 'follow_new_origin') === 'true';
  const exception = after.allow_msg_ttl === true ? ', unless they have Nats-TTL: never' : '';
  return {
    max_msgs: trims('max_msgs') && newest(after.max_msgs),
    max_bytes: trims('max_bytes') && `only the newest ${formatBytes(after.max_bytes!)}`,
    max_msgs_per_subject: isLower('max_msgs_per_subject') && `${newest(after.max_msgs_per_subject)} of each subject`,
    max_age: isLower('max_age') && `messages only for ${formatDuration(after.max_age! / NS_PER_MS)}${exception}`,
    retention:
      after.retention === 'interest' && before.retention !== 'interest' && 'only the messages that a consumer needs',
    follow_new_origin:
      follows(updated(before.metadata, after.metadata)) &&
      !(follows(before.metadata) && activeIn(before.metadata).includes('follow_new_origin')) &&
      'only the messages of the stream that is its origin at present',
  };
}

function consumerRules(edit: Exclude<Edit, { kind: 'stream' }>, { config: stream, state }: StreamFacts): Rules {
  const { name, config: before, ack_floor: floor, num_redelivered: redelivered, millrace } = edit.consumer;
  // A work queue keeps a finished job for the consumer of a mirror or source.
  const holds = stream.retention === 'interest' || (stream.retention === 'workqueue' && before.sourcing === true);
  const forOthers = (which: string): string => `${which} only if another consumer needs them`;
  if (edit.kind === 'reset') {
    const start = edit.seq || floor.stream_seq + 1;
    // Messages that are out of attempts may lie below the floor. They count as redelivered, unless they had one attempt.
    const skips = start > floor.stream_seq + 1 || redelivered > 0 || before.max_deliver === 1;
    return { seq: holds && skips && start > Math.max(1, state.first_seq) && forOthers(`the messages before ${start}`) };
  }
  const dead = millrace?.num_dead ?? 0;
  const metadata = edit.kind === 'deletion' ? {} : updated(before.metadata, edit.config.metadata);
  // An expired message stays only while it waits for its dead letter.
  const guards = (settings?: Metadata): boolean => setting(settings, 'dead_letter_on')?.includes('expired') === true;
  const expires =
    guards(before.metadata) && !guards(metadata) && (stream.max_age! > 0 || stream.allow_msg_ttl === true);
  const ends =
    edit.kind === 'consumer' && stream.retention !== 'limits' && setting(metadata, 'dead_letter') === undefined;
  const waiting = `no terminated or expired message that can't get a dead letter, and ${name} has ${dead} waiting for one`;
  const letters = dead > 0 && (ends || expires) && waiting;
  if (edit.kind === 'deletion')
    return { consumer: holds && forOthers(`the messages of ${name}`), dead_letter: letters };
  const isNarrower = filtersOf(before).some(
    (former) => !filtersOf(edit.config).some((each) => isSubjectSubset(former, each)),
  );
  const leavesSooner = limitOf(edit.config.inactive_threshold) < limitOf(before.inactive_threshold);
  return {
    filter: holds && isNarrower && forOthers('the messages outside the new filter'),
    inactive_threshold:
      holds && leavesSooner && `${forOthers(`the messages of ${name}`)}, once that is deleted as inactive`,
    dead_letter: letters,
  };
}

/** Says how an edit has changed the stream. Publishes and acks are part of the difference, so it names no removals. */
export function outcomeText(before: StreamFacts, { state, millrace }: StreamFacts): string {
  const rest = millrace?.removing === true ? ', but is still removing' : '';
  return `held ${formatCountOf(before.state.messages, 'message')} and holds ${formatCount(state.messages)}${rest}.`;
}

function limitOf(limit: number | undefined): number {
  return limit === undefined || limit <= 0 ? Infinity : limit;
}

/** Returns the metadata that results from an update. */
function updated(present: Metadata = {}, sent?: Metadata): Metadata {
  return requestedMetadata(sent, { metadata: present, active: activeIn(present) });
}

function setting(metadata: Metadata | undefined, name: string): string | undefined {
  return metadata?.[SETTING_PREFIX + name];
}

function filtersOf({ filter_subject: one, filter_subjects: several }: ConsumerRules): string[] {
  const filters = [one, several].flat().filter((each): each is string => typeof each === 'string' && each !== '');
  return filters.length === 0 ? ['>'] : filters;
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
