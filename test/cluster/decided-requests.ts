/**
 * Sends requests whose outcome each replica decides by itself when it applies them. In a cluster with two versions, old
 * and new replicas must reach the same state, whichever node leads.
 */
import assert from 'node:assert/strict';
import {
  AckPolicy,
  DeliverPolicy,
  DiscardPolicy,
  headers,
  RetentionPolicy,
  type NatsConnection,
  type StreamConfig,
} from 'nats';
import { callApi } from '../harness/api-call.ts';
import { PATIENT, REPEATED } from '../harness/patience.ts';
import { waitFor } from '../harness/wait-for.ts';

const STREAMS = {
  DECIDED: { allow_msg_ttl: true, allow_rollup_hdrs: true, allow_atomic: true },
  COUNTED: { allow_msg_counter: true },
  LIMITED: { max_msgs_per_subject: 2, max_msgs: 12 },
  FULL: { discard: DiscardPolicy.New, max_msgs: 1, allow_rollup_hdrs: true },
  QUEUED: { retention: RetentionPolicy.Workqueue },
} satisfies Record<string, Partial<StreamConfig> & Record<string, unknown>>;
export const DECIDED_STREAMS = Object.keys(STREAMS);

const ROUNDS = 4;
const STORE_FAILED = 10077;

export async function addDecidedStreams(connection: NatsConnection): Promise<void> {
  const { streams } = await connection.jetstreamManager(PATIENT);
  for (const [name, config] of Object.entries(STREAMS)) {
    await streams.add({ name, subjects: [`${name}.>`], num_replicas: 3, allow_direct: true, ...config });
  }
}

/** Repeats a request until a leader answers. Even an error counts as an answer. */
async function ask(connection: NatsConnection, subject: string, request: object): Promise<void> {
  await waitFor(`an answer to ${subject}`, async () => {
    const { error } = await callApi<{ error?: { code: number } }>(connection, subject, request, REPEATED);
    return error?.code !== 503;
  });
}

/**
 * Repeats the publish until it is answered: one that is in flight while the leader changes may be lost. Returns the code
 * of its error, if any.
 */
async function publish(
  connection: NatsConnection,
  subject: string,
  values: Record<string, string> = {},
): Promise<number | undefined> {
  const marked = headers();
  for (const [name, value] of Object.entries(values)) marked.set(name, value);
  const payload = 'Nats-Incr' in values ? '' : subject;
  const answer = await waitFor(`an answer to ${subject}`, () =>
    connection.request(subject, payload, { ...REPEATED, headers: marked }),
  );
  return answer.data.length === 0 ? undefined : answer.json<{ error?: { err_code: number } }>().error?.err_code;
}

/** Fills a stream, and returns whether it still accepts a rollup. */
export async function acceptsRollupWhenFull(connection: NatsConnection): Promise<boolean> {
  await publish(connection, 'FULL.a');
  const code = await publish(connection, 'FULL.a', { 'Nats-Rollup': 'sub' });
  assert.ok(code === undefined || code === STORE_FAILED, `error ${code}`);
  return code === undefined;
}

async function publishMuch(connection: NatsConnection, run: string): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    const id = `${run} ${round % 2}`;
    await Promise.all([
      publish(connection, `DECIDED.${round}`, { 'Nats-Msg-Id': id }),
      publish(connection, 'DECIDED.expected', { 'Nats-Msg-Id': id, 'Nats-Expected-Last-Sequence': '1' }),
      publish(connection, 'DECIDED.short', { 'Nats-TTL': '1s' }),
      publish(connection, 'DECIDED.last', { 'Nats-Rollup': 'sub' }),
      publish(connection, 'COUNTED.a', { 'Nats-Incr': '+1' }),
      publish(connection, `LIMITED.${round}`),
      publish(connection, `QUEUED.${round % 2}`),
    ]);
  }
  const batch = { 'Nats-Batch-Id': run, 'Nats-Msg-Id': `${run} 0` };
  await publish(connection, 'DECIDED.batch', { ...batch, 'Nats-Batch-Sequence': '1' });
  await publish(connection, 'DECIDED.batch', { ...batch, 'Nats-Batch-Sequence': '2', 'Nats-Batch-Commit': '1' });
}

async function consumeSome(connection: NatsConnection, run: string): Promise<void> {
  const name = `c${run}`;
  const common = { durable_name: name, name, ack_policy: AckPolicy.Explicit };
  // More precise than the microseconds that some versions store.
  const start = { deliver_policy: DeliverPolicy.StartTime, opt_start_time: '2021-01-01T00:00:00.123456789+01:00' };
  await ask(connection, `CONSUMER.CREATE.DECIDED.${name}`, { stream_name: 'DECIDED', config: { ...common, ...start } });
  const queue = (filter_subject: string): object => ({ stream_name: 'QUEUED', config: { ...common, filter_subject } });
  await ask(connection, `CONSUMER.CREATE.QUEUED.${name}.QUEUED.1`, queue('QUEUED.1'));
  for (const stream of ['DECIDED', 'QUEUED']) {
    const consumer = await connection.jetstream(PATIENT).consumers.get(stream, name);
    const message = await consumer.next({ expires: PATIENT.timeout });
    message?.ack();
  }
  await ask(connection, `CONSUMER.CREATE.QUEUED.${name}.QUEUED.*`, queue('QUEUED.*'));
  await ask(connection, `CONSUMER.PAUSE.DECIDED.${name}`, { pause_until: '2100-01-01T00:00:00.123456789Z' });
  await ask(connection, `CONSUMER.DELETE.QUEUED.${name}`, {});
}

/** Sends requests of every kind. `run` must be a different word for each call. */
export async function requestDecisions(connection: NatsConnection, run: string): Promise<void> {
  await publishMuch(connection, run);
  await consumeSome(connection, run);
  // These two have no TTL, so only the deletion below removes the first, and the second stays the last message.
  await publish(connection, 'DECIDED.deleted');
  await publish(connection, 'DECIDED.kept');
  const { streams } = await connection.jetstreamManager(PATIENT);
  const { state } = await waitFor('the state of DECIDED', () => streams.info('DECIDED'));
  await ask(connection, 'STREAM.MSG.DELETE.DECIDED', { seq: state.last_seq - 1 });
  await ask(connection, 'STREAM.PURGE.DECIDED', { filter: 'DECIDED.1' });
  await ask(connection, 'STREAM.PURGE.DECIDED', { seq: Math.floor(state.last_seq / 2) });
  await ask(connection, 'STREAM.PURGE.QUEUED', { keep: 3 });
}

/** Waits until the messages with a TTL are gone. Until then, replicas that are read one after another may differ. */
export async function waitForExpiry(connection: NatsConnection): Promise<void> {
  const { streams } = await connection.jetstreamManager(PATIENT);
  await waitFor('the expiry of short-lived messages', async () => {
    const { state } = await streams.info('DECIDED', { subjects_filter: 'DECIDED.short' });
    return state.subjects === undefined;
  });
}

/** Makes other nodes the leaders of the streams, so that they propose the next requests. */
export async function changeLeaders(connection: NatsConnection): Promise<void> {
  await Promise.all(DECIDED_STREAMS.map((stream) => ask(connection, `STREAM.LEADER.STEPDOWN.${stream}`, {})));
}
