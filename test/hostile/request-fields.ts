/**
 * Lists the fields of each API request. A field is a path with dots, in which `0` is the item of a list, and `?` a
 * member whose name is the input.
 */
import { GET_FIELDS } from '../../src/api/messages/get-request.ts';
import { CONSUMER_FIELDS } from '../../src/base/config/consumer-fields.ts';
import type { FieldTable } from '../../src/base/config/field.ts';
import { SOURCE, STREAM_FIELDS } from '../../src/base/config/stream-fields.ts';

export interface RequestFields {
  /** After `$JS.API.`, for the stream KEPT of account A and its consumer `worker`, or for new ones named NEW. */
  readonly subject: string;
  readonly fields: readonly string[];
  /** The other members, with which a request gets as far as the check of a field. */
  readonly body?: object;
  readonly user?: 'sys';
}

const words = (text: string): string[] => text.split(' ');
const namesIn = (table: FieldTable): string[] => Object.values(table).map(({ name }) => name);
const within = (parent: string, fields: readonly string[]): string[] => [
  parent,
  ...['?', ...fields].map((field) => `${parent}.${field}`),
];
/** In the name of a setting, a slash stands for the dot. */
const metadata = (settings: string): string[] =>
  within('metadata', ['key', ...words(settings).map((name) => `millrace/${name}`)]);

const PLACEMENT = within('placement', words('cluster tags tags.0 preferred'));
const ORIGIN = [
  ...namesIn(SOURCE),
  ...within('subject_transforms.0', words('src dest')),
  ...words('external.api external.deliver consumer.name consumer.deliver_subject'),
];
const STREAM = [
  ...namesIn(STREAM_FIELDS),
  ...words('subjects.0 pedantic'),
  ...PLACEMENT,
  ...within('mirror', ORIGIN),
  ...within('sources.0', ORIGIN),
  ...within('subject_transform', words('src dest')),
  ...within('republish', words('src dest headers_only')),
  ...within('consumer_limits', words('inactive_threshold max_ack_pending')),
  ...metadata('accept_dead_letters follow_new_origin reads'),
];
const CONSUMER = [
  ...words('stream_name action pedantic'),
  ...within('config', [
    ...namesIn(CONSUMER_FIELDS),
    ...words('backoff.0 filter_subjects.0 priority_groups.0'),
    ...metadata('dead_letter max_delayed max_per_worker nak_delay order_by rate release_after_disconnect results'),
    ...metadata('dead_letter_on max_per_key order_window'),
  ]),
];
const RESTORE = [
  ...words('into_mirror replaces_consumers trial'),
  ...within('config', STREAM),
  ...within('state', words('messages bytes first_seq first_ts last_seq last_ts num_subjects subjects subjects.?')),
  ...within('state', words('num_deleted deleted deleted.0 lost lost.msgs lost.msgs.0 lost.bytes consumer_count')),
];
const SNAPSHOT = [
  ...words('deliver_subject no_consumers chunk_size window_size jsck start_seq with_cut'),
  ...within('after', words('identity last_seq last_ts')),
];
const REDRIVE = [
  ...words('from to subject sequences sequences.0 reason since count dry_run'),
  ...within('resume', words('stream seq up_to')),
];
const GET = [...Object.keys(GET_FIELDS), 'multi_last.0'];
const PULL = words('batch expires no_wait max_bytes idle_heartbeat group id min_pending min_ack_pending priority');

function calls(subjects: string, fields: readonly string[], more: Partial<RequestFields> = {}): RequestFields[] {
  return words(subjects).map((subject) => ({ subject, fields: [...new Set(['?', ...fields])], ...more }));
}

const consumerWith = (config: object) => ({
  body: { stream_name: 'KEPT', config: { ack_policy: 'explicit', ...config } },
});
const SYSTEM = { user: 'sys' } as const;

export const REQUESTS: readonly RequestFields[] = [
  calls('INFO STREAM.CANCEL_MOVE.KEPT CONSUMER.INFO.KEPT.worker CONSUMER.DELETE.KEPT.NEW', []),
  calls('STREAM.CREATE.NEW', STREAM, { body: { name: 'NEW' } }),
  calls('STREAM.UPDATE.KEPT', STREAM, { body: { name: 'KEPT', allow_direct: true } }),
  calls('STREAM.RESTORE.NEW', RESTORE, { body: { config: { name: 'NEW' } } }),
  calls('STREAM.SNAPSHOT.KEPT', SNAPSHOT, { body: { deliver_subject: 'chunks' } }),
  calls('STREAM.INFO.KEPT', words('offset deleted_details subjects_filter')),
  calls('STREAM.NAMES STREAM.LIST', words('offset subject')),
  calls('STREAM.DELETE.NEW', ['created', 'abandon_replicas']),
  calls('STREAM.PURGE.KEPT', words('filter seq keep')),
  calls('STREAM.MSG.DELETE.KEPT', words('seq no_erase')),
  calls('STREAM.MSG.GET.KEPT DIRECT.GET.KEPT DIRECT.GET.KEPT.KEPT', GET),
  calls('CONSUMER.CREATE.KEPT', CONSUMER, consumerWith({})),
  calls('CONSUMER.CREATE.KEPT.NEW CONSUMER.DURABLE.CREATE.KEPT.NEW', CONSUMER, consumerWith({ durable_name: 'NEW' })),
  calls('CONSUMER.CREATE.KEPT.NEW.KEPT', CONSUMER, consumerWith({ name: 'NEW', filter_subject: 'KEPT' })),
  calls('CONSUMER.NAMES.KEPT CONSUMER.LIST.KEPT', ['offset']),
  calls('CONSUMER.PAUSE.KEPT.worker', ['pause_until']),
  calls('CONSUMER.RESET.KEPT.worker', ['seq']),
  calls('CONSUMER.UNPIN.KEPT.worker', ['group']),
  calls('CONSUMER.REDRIVE.KEPT.worker', REDRIVE, { body: { from: 'KEPT' } }),
  calls('CONSUMER.MSG.NEXT.KEPT.worker', PULL, { body: { no_wait: true } }),
  calls('STREAM.PEER.REMOVE.KEPT STREAM.PEER.EVACUATE.KEPT', ['peer']),
  calls('CONSUMER.PEER.REMOVE.KEPT.worker CONSUMER.PEER.EVACUATE.KEPT.worker', ['peer']),
  calls('STREAM.LEADER.STEPDOWN.KEPT CONSUMER.LEADER.STEPDOWN.KEPT.worker', PLACEMENT),
  calls('META.LEADER.STEPDOWN', PLACEMENT, SYSTEM),
  calls('META.RESCUE', ['quorum_needed'], SYSTEM),
  calls('SERVER.REMOVE SERVER.EVACUATE', words('peer peer_id'), SYSTEM),
  calls('ACCOUNT.STREAM.MOVE.A.KEPT', words('server cluster domain tags tags.0'), SYSTEM),
  calls('ACCOUNT.STREAM.CANCEL_MOVE.A.KEPT ACCOUNT.PURGE.GONE', [], SYSTEM),
].flat();

/** Returns the text of `body`, with the JSON text `input` at `field`. */
export function bodyWith(body: object, field: string, input: string): string {
  const put = (into: unknown, [key, ...rest]: readonly string[]): unknown => {
    if (key === undefined) return '?';
    if (key === '0') return [put(undefined, rest)];
    const members = (into ?? {}) as Record<string, unknown>;
    return { ...members, [key.replace('/', '.')]: key === '?' ? '' : put(members[key], rest) };
  };
  return JSON.stringify(put(body, field.split('.'))).replace('"?"', () => input);
}
