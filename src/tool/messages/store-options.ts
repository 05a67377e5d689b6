/** The options of `pub` for publishing to streams. Each becomes a header of the message. */
import { UsageError } from '../failure.ts';
import { duration, integer, lifetime, nonEmpty, text, type Input } from '../parameters/index.ts';
import { formatGoDuration, parseFutureTime } from '../units.ts';

const subject = { placeholder: 'SUBJECT' } as const;

export const STORE_OPTIONS = {
  msgId: nonEmpty(text('Id for deduplication: the stream stores only one message with it', { placeholder: 'NAME' })),
  ttl: lifetime('Remove the message after this time; "never" exempts it from the --max-age of its stream'),
  expectStream: nonEmpty(text('Store it only if this is the stream', { placeholder: 'STREAM' })),
  expectLastSequence: integer('Store it only if this is the last sequence of the stream'),
  expectLastSubjectSequence: integer('Store it only if this is the last sequence of its subject; 0 if it has none'),
  expectLastMsgId: nonEmpty(text('Store it only if the last message has this --msg-id', { placeholder: 'NAME' })),
  schedule: text('Publish it later: after a duration, at a time, "@every 1h", or as in cron "0 30 8 * * *"', {
    placeholder: 'WHEN',
    also: ['schedule-after', 'schedule-at', 'schedule-cron'],
  }),
  scheduleEvery: duration('Publish it repeatedly with this interval'),
  scheduleTarget: text('Subject of scheduled messages', { ...subject, also: ['schedule-dest'] }),
  scheduleSource: text('Publish the last message of this subject instead', subject),
  scheduleTtl: duration('Remove scheduled messages after this time'),
  scheduleTimeZone: text('Time zone of the schedule, such as Europe/Berlin', { placeholder: 'ZONE' }),
} as const;

type StoreInput = Input<typeof STORE_OPTIONS>;
type Headers = readonly (readonly [string, string])[];

export interface StoreHeaders {
  /** Headers of each message. */
  readonly each: Headers;
  /** Headers of each message, but in a batch only of the first. */
  readonly expectations: Headers;
}

/** @throws {UsageError} */
export function storeHeaders(input: StoreInput): StoreHeaders {
  const { scheduleEvery, scheduleTarget } = input;
  if (input.schedule !== undefined && scheduleEvery !== undefined)
    throw new UsageError('--schedule and --schedule-every exclude each other');
  const schedule = scheduleEvery === undefined ? input.schedule : `@every ${formatGoDuration(scheduleEvery)}`;
  const details = [scheduleTarget, input.scheduleSource, input.scheduleTtl, input.scheduleTimeZone];
  if (schedule === undefined && details.some((detail) => detail !== undefined))
    throw new UsageError('options of a schedule need --schedule');
  if (schedule !== undefined && scheduleTarget === undefined)
    throw new UsageError('--schedule needs --schedule-target');
  return {
    each: present([
      ['Nats-Msg-Id', input.msgId],
      ['Nats-TTL', ttlText(input.ttl)],
      ['Nats-Schedule', schedule === undefined ? undefined : scheduleText(schedule)],
      ['Nats-Schedule-Target', scheduleTarget],
      ['Nats-Schedule-Source', input.scheduleSource],
      ['Nats-Schedule-TTL', ttlText(input.scheduleTtl)],
      ['Nats-Schedule-Time-Zone', input.scheduleTimeZone],
    ]),
    expectations: present([
      ['Nats-Expected-Stream', input.expectStream],
      ['Nats-Expected-Last-Sequence', input.expectLastSequence?.toString()],
      ['Nats-Expected-Last-Subject-Sequence', input.expectLastSubjectSequence?.toString()],
      ['Nats-Expected-Last-Msg-Id', input.expectLastMsgId],
    ]),
  };
}

function present(pairs: readonly (readonly [string, string | undefined])[]): Headers {
  return pairs.flatMap(([name, value]) => (value === undefined ? [] : [[name, value] as const]));
}

function ttlText(milliseconds: number | undefined): string | undefined {
  if (milliseconds === Infinity) return 'never';
  return milliseconds === undefined ? undefined : formatGoDuration(milliseconds);
}

/** Converts a time or a duration from now; other schedules are sent unchanged. */
function scheduleText(when: string): string {
  if (when.startsWith('@') || when.includes(' ')) return when;
  try {
    return `@at ${parseFutureTime(when)}`;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`--schedule: "${when}" is not a time, a duration or a schedule such as "@every 1h"`);
  }
}
