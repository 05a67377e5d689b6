/**
 * Owns the advice for a configuration file that the server can't decode. The file is checked only after the refusal, so
 * members and values that a newer server knows still pass.
 */
import { didYouMean } from '../suggestion.ts';
import type { Advice, Failure } from './adviser.ts';

const CHOICES: Readonly<Record<string, readonly string[]>> = {
  retention: ['limits', 'interest', 'workqueue'],
  storage: ['file', 'memory'],
  discard: ['old', 'new'],
  compression: ['none', 's2'],
  persist_mode: ['default', 'async'],
  deliver_policy: ['all', 'last', 'new', 'by_start_sequence', 'by_start_time', 'last_per_subject'],
  ack_policy: ['explicit', 'all', 'none', 'flow_control'],
  replay_policy: ['instant', 'original'],
  priority_policy: ['none', 'overflow', 'pinned_client', 'prioritized'],
};

const STREAM_MEMBERS = `name description subjects retention max_consumers max_msgs max_bytes max_age
  max_msgs_per_subject max_msg_size discard discard_new_per_subject storage num_replicas no_ack duplicate_window
  placement mirror sources compression first_seq subject_transform republish allow_direct mirror_direct sealed
  deny_delete deny_purge allow_rollup_hdrs consumer_limits allow_msg_ttl subject_delete_marker_ttl allow_msg_counter
  allow_atomic allow_batched allow_msg_schedules persist_mode metadata`.split(/\s+/);

const CONSUMER_MEMBERS = `durable_name name description deliver_policy opt_start_seq opt_start_time ack_policy ack_wait
  max_deliver backoff filter_subject filter_subjects replay_policy rate_limit_bps sample_freq max_waiting
  max_ack_pending flow_control headers_only max_batch max_expires max_bytes deliver_subject deliver_group
  idle_heartbeat inactive_threshold num_replicas mem_storage metadata pause_until priority_groups priority_policy
  priority_timeout`.split(/\s+/);

/** Descriptions of the Go types that the server's errors name. */
const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^time\.Duration$/, 'a number of nanoseconds, such as 60000000000 for a minute'],
  [/^u?int/, 'a whole number, without quotes or a unit'],
  [/^bool$/, 'true or false, without quotes'],
  [/^string$/, 'a text in quotes'],
  [/^\[\]/, 'a list in square brackets'],
];

export function invalidMember(failure: Failure): Advice {
  return unknownMember(failure) ?? wrongType(failure) ?? wrongChoice(failure);
}

function unknownMember({ text, input }: Failure): Advice {
  const member = /unknown field "([^"]*)"/.exec(text)?.[1];
  if (member === undefined) return undefined;
  const [kind, members] = 'ackWait' in input ? ['consumer', CONSUMER_MEMBERS] : ['stream', STREAM_MEMBERS];
  // A known name was refused: it stands in the wrong object, or the server is older than the setting.
  if (members.includes(member)) return undefined;
  const remedy = didYouMean(member, members) || `. "millrace ${kind} info --json" prints a valid configuration.`;
  return `A ${kind} has no setting "${member}"${remedy}`;
}

function wrongType({ text }: Failure): Advice {
  const [, member, type = ''] = /struct field \S*\.(\w+) of type (\S+)/.exec(text) ?? [];
  const wanted = TYPES.find(([pattern]) => pattern.test(type))?.[1];
  return member === undefined || wanted === undefined ? undefined : `"${member}" must be ${wanted}.`;
}

function wrongChoice({ config }: Failure): Advice {
  for (const [member, choices] of Object.entries(CHOICES)) {
    const value = config[member];
    if (value === undefined || choices.some((choice) => choice === value)) continue;
    const guess = typeof value === 'string' ? didYouMean(value, choices) : '';
    return `"${member}" is ${JSON.stringify(value)}, but must be one of ${choices.join(', ')}${guess || '.'}`;
  }
  return undefined;
}
