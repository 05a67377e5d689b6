/** Draws the configurations of streams and consumers from the tables of their options. */
import assert from 'node:assert/strict';
import { flag } from '../../../src/base/api/api-decoder.ts';
import { CONSUMER_FIELDS } from '../../../src/base/config/consumer-fields.ts';
import type { ConfigField } from '../../../src/base/config/field.ts';
import { STREAM_FIELDS } from '../../../src/base/config/stream-fields.ts';
import type { Random } from '../random.ts';

export type Options = Record<string, unknown>;
type Values = Readonly<Record<string, readonly unknown[]>>;

const SECOND = 1e9;
const DAY = 86_400 * SECOND;
/** How often an option is set, unless `OFTEN` names it. */
const CHANCE = 0.07;
const OFTEN = /^(retention|discard|max_msgs.*|max_bytes|allow_rollup_hdrs|filter_subject|deliver_policy|ack_policy)$/;

/** Values for each option that is neither a flag nor an enumeration. No time passes that they would notice. */
const STREAM_VALUES: Values = {
  name: [],
  description: ['one', 'other'],
  subjects: [['s.*', 't.*'], ['s.>']],
  max_consumers: [1, 2, 5],
  max_msgs: [4, 12, 100],
  max_bytes: [400, 1200, 100_000, 900_000],
  max_age: [DAY, 7 * DAY],
  max_msgs_per_subject: [1, 2, 5],
  max_msg_size: [1000],
  num_replicas: [1],
  duplicate_window: [60 * SECOND],
  placement: [{ tags: ['any'] }],
  mirror: [],
  sources: [[{ name: 'ABSENT' }]],
  first_seq: [50, 1000],
  subject_transform: [{ src: 's.d', dest: 's.a' }],
  republish: [{ src: 's.*', dest: 'copies.*' }],
  consumer_limits: [{ max_ack_pending: 500 }],
  subject_delete_marker_ttl: [DAY],
  metadata: [{ owner: 'a' }, { 'millrace.accept_dead_letters': 'true' }],
  // Publishers would get no answer.
  no_ack: [],
};

const CONSUMER_VALUES: Values = {
  durable_name: [],
  name: [],
  description: ['one', 'other'],
  deliver_policy: ['all', 'new', 'last'],
  ack_policy: ['explicit', 'explicit', 'all', 'none'],
  opt_start_seq: [2],
  opt_start_time: ['2000-01-01T00:00:00Z'],
  ack_wait: [SECOND, 5 * SECOND],
  max_deliver: [1, 10],
  backoff: [[SECOND, 2 * SECOND]],
  filter_subject: ['s.a', 's.b', 's.*'],
  filter_subjects: [['s.a', 's.c']],
  rate_limit_bps: [1e9],
  sample_freq: ['50'],
  max_waiting: [10],
  max_ack_pending: [2, 100],
  max_batch: [100],
  max_expires: [60 * SECOND],
  max_bytes: [100_000],
  deliver_subject: ['pushed'],
  deliver_group: ['workers'],
  idle_heartbeat: [5 * SECOND],
  inactive_threshold: [DAY],
  num_replicas: [1],
  metadata: [{ 'millrace.order_by': 'subject' }, { 'millrace.nak_delay': '3s' }, { 'millrace.max_per_worker': '50' }],
  pause_until: ['2001-01-01T00:00:00Z'],
  priority_groups: [['first']],
  priority_policy: ['overflow'],
  priority_timeout: [60 * SECOND],
  // Only servers create such consumers.
  direct: [],
  sourcing: [],
};

/** Options that a server accepts only together with others. */
const COMPANIONS: Readonly<Record<string, Options>> = {
  opt_start_seq: { deliver_policy: 'by_start_sequence' },
  opt_start_time: { deliver_policy: 'by_start_time' },
  priority_groups: { priority_policy: 'overflow' },
  discard_new_per_subject: { discard: 'new', max_msgs_per_subject: 5 },
};

/** `before`: options that stay, unless they are drawn again. */
function drawn(random: Random, table: Readonly<Record<string, ConfigField>>, given: Values, before?: Options): Options {
  const options = { ...before };
  for (const { name, choices, shape } of Object.values(table)) {
    const values = given[name] ?? choices ?? (shape === flag ? [true] : undefined);
    assert.ok(values !== undefined, `the new option ${name} needs values to draw from`);
    const chance = (OFTEN.test(name) ? 4 : 1) * (before === undefined ? CHANCE : CHANCE / 2);
    if (values.length === 0 || !random.chance(chance)) continue;
    const isDropped = before?.[name] !== undefined && random.chance(0.5);
    Object.assign(options, isDropped ? { [name]: undefined } : { [name]: random.pick(values), ...COMPANIONS[name] });
  }
  return options;
}

export function streamOptions(random: Random, before?: Options): Options {
  return drawn(random, STREAM_FIELDS, STREAM_VALUES, before);
}

export function consumerOptions(random: Random, before?: Options): Options {
  return drawn(random, CONSUMER_FIELDS, CONSUMER_VALUES, before);
}
