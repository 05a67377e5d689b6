/**
 * The table of all conditions, from which docs/troubleshooting.md is generated. monitoring/conditions/ decides which of
 * them hold.
 */
import type { Condition, Severity } from './condition.ts';

/**
 * An info or list call with this header is answered with `millrace.conditions`. A field of the body would not do: servers
 * that don't know a field refuse the call, while they ignore a header.
 */
export const CONDITIONS_HEADER = 'Millrace-Conditions';

/** The usual severity, the label and the advice. A `{name}` in the texts stands for a value. */
type Row = readonly [severity: Severity, label: string, advice: string];

// oxfmt-ignore
export const CONDITIONS = {
  consumer: {
    message_unreadable: ['bad', 'message {seq} unreadable', 'No replica can read the next message. Bring back the other replicas, or run the command in the log line `consumer.waitsForMessage`.'],
    dead_letters_failing: ['bad', 'dead letters fail', 'No stream stores the dead letters, so dead messages stay and keep their keys. Create or repair that stream.'],
    messages_dropped: ['bad', 'messages dropped by {cause}', 'A limit or a rollup has removed unfinished messages. Fix what slows the consumer, raise the limit, or set `discard: new`.'],
    device_messages_dropped: ['warn', 'messages dropped by {cause}', 'An MQTT device has lost queued messages. Let it read faster, or raise the limits of its queue.'],
    order_window_full: ['bad', 'order window full', 'So many messages wait for their key that no other key is served. Finish the job that holds the fullest key.'],
    timing_out_in_buffers: ['warn', 'timing out in buffers', 'Workers prefetch more jobs than they finish within `ack_wait`, so jobs run twice. Set or lower `millrace.max_per_worker`.'],
    ack_limit: ['warn', 'ack limit reached', 'Outstanding acks have reached `max_ack_pending`, so no new message is delivered. Find them with `consumer jobs`, or raise the limit.'],
    no_worker: ['warn', 'no worker', 'Messages wait, and no client asks for them. Start the workers, or delete the consumer if it is forgotten.'],
    keys_blocked: ['warn', 'keys blocked', 'Messages wait until an earlier message with their key is acknowledged. `consumer jobs` shows that message.'],
    redelivering: ['warn', 'redelivering{message}', 'Workers refuse a message, or exceed `ack_wait`. Fix the cause, or set `max_deliver` and dead letters.'],
    no_acks: ['warn', 'no acks', 'Workers have taken messages and acknowledge none, so they hang or have died. Restart them.'],
    job_held: ['warn', 'job held for {age}', 'A worker may hang. Find it with `consumer jobs`, and restart it.'],
    stuck: ['bad', 'stuck for {age}', 'Messages are due, but workers make no progress. The other conditions say why.'],
    out_of_attempts: ['warn', '{jobs} out of attempts', "These jobs have reached `max_deliver`, and `consumer jobs` lists them. In a work queue, run them again by resetting their consumer to the stream's first sequence. With `millrace.dead_letter`, such jobs move to another stream."],
    filter_unmatched: ['warn', 'filter {filter} matches no subject', 'The stream stores no such subject. Correct the filter, or the subjects of the stream.'],
    paused: ['note', 'paused', 'The consumer delivers nothing until its pause ends.'],
  },
  stream: {
    no_leader: ['bad', 'no leader', 'The stream has stopped until a majority of its replicas is back. Start their servers, and run `server rescue` only if their disks are lost.'],
    leader_silent: ['bad', 'leader does not answer', 'Its node is frozen, overloaded or cut off. Check that node.'],
    replica_offline: ['warn', '{node} offline', 'The stream has less redundancy. Start that node before another one fails.'],
    replica_silent: ['warn', '{node} does not answer', 'That node is frozen, overloaded or cut off. Check it before another one fails.'],
    replica_behind: ['warn', '{node} {state}', 'The replica is catching up. If it gets no closer, check its disk and its link.'],
    mirror_stopped: ['bad', '{origin} stopped', '{error}The mirror may have the only copy of what its origin lost, so decide which history counts before you change either stream.'],
    origin_failing: ['bad', '{origin} fails', '{error}Check that the origin of the mirror or source exists, and can be reached.'],
    origin_behind: ['warn', '{origin} is {messages} ahead', 'Copying is slower than publishing. Check the link to the origin.'],
    stream_almost_full: ['bad', '{percent}% full', 'At its limit the stream refuses new messages. Let consumers catch up, or raise the limit.'],
    publishes_refused: ['warn', 'publishes refused {age} ago: {reason}', 'The stream did not store these messages. Remove the reason. Sources and dead letters then continue by themselves, but clients must publish again.'],
    no_consumer: ['warn', '{jobs} without a consumer', "These jobs match no filter, or a reset has skipped them. Correct the subject or the filter, or reset the consumer to the stream's first sequence."],
    stream_dropped: ['warn', '{what} dropped by {cause}', 'A limit or a rollup has removed schedules, or jobs without a consumer. Publish schedules with `Nats-TTL: never`, and check the filters.'],
  },
  node: {
    node_silent: ['bad', 'does not answer', 'Start the node, or check its network.'],
    node_unhealthy: ['bad', 'unhealthy', '{error}Read its `/healthz` and its log.'],
    replicas_unhealthy: ['bad', '{replicas} unhealthy', '{error}After a start, this ends by itself. Otherwise read `/healthz?details=true`.'],
    memory_short: ['bad', 'memory pressure is {pressure}', 'The node refuses requests that need more memory. Raise its limit, or purge streams.'],
    storage_full: ['bad', '{storage} storage of {node} is full', 'The node refuses publishes. Purge streams, enlarge the volume, or raise `max_file_store` or `max_memory_store`.'],
    disk_almost_full: ['warn', 'disk of {node} has {bytes} left', 'The node will soon refuse publishes. Enlarge the volume, or purge streams.'],
    store_almost_full: ['warn', '{storage} storage of {node} is {percent}% full', 'Raise `max_file_store` or `max_memory_store`, or purge streams.'],
    account_almost_full: ['warn', '{storage} storage of account {account} is {percent}% full', "Raise the account's limit, or purge its streams."],
    certificate_expiring: ['warn', '{listener} certificate of {node} {expiry}', 'Renew the certificate, and reload the server.'],
    sessions_abandoned: ['warn', '{sessions} of account {account} abandoned for up to {age}', 'These MQTT sessions never expire, and take memory. Remove them with `mqtt sessions rm`, or set `max_session_expiry`.'],
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, Row>>>>;

const ROWS = { ...CONDITIONS.consumer, ...CONDITIONS.stream, ...CONDITIONS.node };

export type ConditionCode = keyof typeof ROWS;

/** These fail `server check` without `--strict`. Add none, or a deployment that passes today may be blocked. */
export const FAILING_CODES: ReadonlySet<string> = new Set<ConditionCode>([
  'node_silent',
  'no_leader',
  'leader_silent',
  'replica_offline',
  'mirror_stopped',
  'origin_failing',
  'messages_dropped',
]);

type Names<Text> = Text extends `${string}{${infer Name}}${infer Rest}` ? Name | Names<Rest> : never;
type Values<Code extends ConditionCode> = Readonly<Record<Names<(typeof ROWS)[Code][1 | 2]>, string | number>>;

/** `severity` replaces the usual one. */
export function condition<Code extends ConditionCode>(
  code: Code,
  values: Values<Code>,
  severity?: Severity,
): Condition {
  const [usual, label, advice] = ROWS[code];
  const filled = (text: string): string =>
    text.replaceAll('`', '').replace(/\{(\w+)\}/g, (_, name: keyof Values<Code>) => String(values[name]));
  return { code, severity: severity ?? usual, label: filled(label), advice: filled(advice) };
}

const ORDER: Readonly<Record<Severity, number>> = { bad: 0, warn: 1, note: 2 };

/** Sorts conditions by severity, and keeps the order of equally severe ones. Skips `false` and `undefined`. */
export function worstFirst<C extends Condition>(candidates: readonly (C | false | undefined)[]): C[] {
  return candidates
    .filter((each) => each !== false && each !== undefined)
    .sort((a, b) => ORDER[a.severity] - ORDER[b.severity]);
}
