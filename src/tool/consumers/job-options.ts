/**
 * The options that make a consumer a job queue (limits, dead letters, retries, order by key and results), and how they are
 * shown.
 */
import type { ConsumerInfo } from '@nats-io/jetstream';
import { DEFAULT_ORDER_WINDOW } from '../../base/api/setting-keys.ts';
import type { Fact } from '../output/index.ts';
import { list, text, type Input } from '../parameters/index.ts';
import { settingInForce, type SettingChanges } from '../streams/settings.ts';
import { formatCount, formatGoDuration, parseDuration } from '../units.ts';

export const JOB_OPTIONS = {
  maxPerWorker: text('Most unacknowledged messages that one connection holds, whatever it pulls; or none', {
    placeholder: 'N',
  }),
  maxPerKey: text('So many messages of a key run at once, and keys alternate; or none', { placeholder: 'N' }),
  rate: text('Most deliveries to all workers together, such as 100/s or 30/m; or none', { placeholder: 'RATE' }),
  orderBy: text('Deliver one message of each key at a time, in order: subject, tokens:2,3, header:NAME, or none', {
    placeholder: 'KEY',
  }),
  orderWindow: text(`Most messages that wait for their key (default: ${DEFAULT_ORDER_WINDOW})`, { placeholder: 'N' }),
  deadLetter: text('Copy failed messages to PREFIX.<subject>, in a stream with --accept-dead-letters; or none', {
    placeholder: 'PREFIX',
  }),
  deadLetterOn: list('When a message has failed: max_deliver, term, expired (default: max_deliver,term)', {
    placeholder: 'REASON',
  }),
  nakDelay: list('Delays of a nak by attempt, such as 1s,10s,1m; the last one repeats; or none', {
    placeholder: 'DURATION',
  }),
  maxDelayed: text('So many delayed messages do not count against --max-ack-pending; or none', { placeholder: 'N' }),
  releaseAfterDisconnect: text("Redeliver a worker's messages this long after its connection ended; or none", {
    placeholder: 'DURATION',
  }),
  results: list('Subjects of this stream on which a result finishes its job in the same step; or none', {
    placeholder: 'SUBJECT',
  }),
} as const;

/** The server checks the values. */
export function jobSettings(input: Input<typeof JOB_OPTIONS>): SettingChanges {
  return {
    order_by: input.orderBy,
    order_window: input.orderWindow,
    max_per_key: input.maxPerKey,
    max_per_worker: input.maxPerWorker,
    rate: input.rate,
    dead_letter: input.deadLetter,
    dead_letter_on: input.deadLetterOn?.join(','),
    nak_delay: input.nakDelay?.map(forServer).join(','),
    max_delayed: input.maxDelayed,
    release_after_disconnect: input.releaseAfterDisconnect && forServer(input.releaseAfterDisconnect),
    results: input.results?.join(','),
  };
}

/** The server's largest unit is the hour. */
function forServer(duration: string): string {
  return /\d[dwy]/.test(duration) ? formatGoDuration(parseDuration(duration)) : duration;
}

export function jobFacts({ metadata }: ConsumerInfo['config']): readonly Fact[] {
  const order = settingInForce(metadata, 'order_by');
  const prefix = settingInForce(metadata, 'dead_letter');
  return [
    ['Most per worker', settingInForce(metadata, 'max_per_worker')],
    ['Rate', settingInForce(metadata, 'rate')],
    ['Ordered by', order],
    ['Order window', order && formatCount(Number(metadata?.['millrace.order_window'] ?? DEFAULT_ORDER_WINDOW))],
    ['Most per key', order && metadata?.['millrace.max_per_key']],
    ['Dead letters to', prefix && `${prefix}.>`],
    ['Dead letters on', prefix && (metadata?.['millrace.dead_letter_on'] ?? 'max_deliver,term')],
    ['Nak delay', settingInForce(metadata, 'nak_delay')],
    ['Most delayed', settingInForce(metadata, 'max_delayed')],
    ['Released after disconnect', settingInForce(metadata, 'release_after_disconnect')],
    ['Results on', settingInForce(metadata, 'results')],
  ];
}

const BUFFER_ADVICE = 'workers prefetch more than they finish within --ack-wait: set or lower --max-per-worker';

/** The field `millrace` of a consumer's info. Each feature adds its own counts. */
interface JobState {
  readonly num_delayed?: number;
  readonly num_timed_out_in_buffer?: number;
  readonly num_passed_over?: number;
  readonly num_blocked_keys?: number;
  readonly fullest_key?: { readonly key: string; readonly count: number };
  readonly window_full?: boolean;
  readonly num_dead?: number;
  readonly dead_letters_sent?: number;
  readonly dead_letters_failed?: number;
  readonly dead_letter_problem?: string;
}

export function jobStateFacts(info: Omit<ConsumerInfo, 'config'>): readonly Fact[] {
  const { millrace: state = {} } = info as { readonly millrace?: JobState };
  const count = (value: number | undefined): string | undefined =>
    value === undefined ? undefined : formatCount(value);
  const { fullest_key: fullest, num_timed_out_in_buffer: buffered } = state;
  return [
    ['Delayed', count(state.num_delayed)],
    ['Timed out in a buffer', buffered === undefined ? undefined : `${formatCount(buffered)}; ${BUFFER_ADVICE}`],
    ['Waiting for their key', count(state.num_passed_over)],
    ['Blocked keys', count(state.num_blocked_keys)],
    ['Fullest key', fullest && `${fullest.key} with ${formatCount(fullest.count)}`],
    ['Order window', state.window_full === true ? 'full' : undefined],
    ['Dead, not yet copied', count(state.num_dead)],
    ['Dead letters sent', count(state.dead_letters_sent)],
    ['Dead letters failed', count(state.dead_letters_failed)],
    ['Dead letter problem', state.dead_letter_problem],
  ];
}
