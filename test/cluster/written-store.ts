/** Fills a server or cluster with data of every kind, as clients would leave it, and continues their work later. */
import assert from 'node:assert/strict';
import {
  AckPolicy,
  DiscardPolicy,
  headers,
  RetentionPolicy,
  StorageType,
  type JsMsg,
  type NatsConnection,
  type StreamConfig,
} from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { RELEASES, type Release } from '../harness/releases.ts';
import { waitFor } from '../harness/wait-for.ts';

const MESSAGES = 240;
const SUBJECTS = 60;
const HOUR_MS = 3_600_000;
const HOUR_NS = HOUR_MS * 1_000_000;
/** The streams whose messages survive a restart. `TIMED` is left out because its messages expire by themselves. */
export const LASTING_STREAMS = ['FILES', 'JOBS', 'COUNTERS', 'MIRROR', 'SOURCED', 'KV_settings', 'OBJ_pictures'];
const PICTURE = Buffer.alloc(300_000, 'picture');
/** In a log. The brackets matter: the log also has random ids, which may contain any three letters. */
export const SIGN_OF_DAMAGE = /digestDoubt|digestMismatch|Damaged|group\.failed|set aside|\[FTL\]/;

/** Unfinished work of the clients. */
export interface WorkInHand {
  /** A reply subject that acknowledges a message delivered by consumer `pull` of the stream `FILES`. */
  readonly ackSubject: string;
  /** When the schedule in the stream `TIMED` is due, in milliseconds since 1970. */
  readonly dueMs: number;
}

async function addStreams(connection: NatsConnection, replicas: number): Promise<void> {
  const { streams } = await connection.jetstreamManager(PATIENT);
  const add = (config: Partial<StreamConfig> & { readonly name: string } & Record<string, unknown>) =>
    streams.add({ ...config, num_replicas: replicas });
  await add({ name: 'FILES', subjects: ['files.>'], duplicate_window: HOUR_NS, allow_direct: true });
  await add({ name: 'MEMORY', subjects: ['memory.>'], storage: StorageType.Memory });
  await add({ name: 'JOBS', subjects: ['jobs.>'], retention: RetentionPolicy.Workqueue, discard: DiscardPolicy.New });
  await add({ name: 'COUNTERS', subjects: ['count.>'], allow_msg_counter: true, allow_direct: true });
  await add({ name: 'TIMED', subjects: ['timed.>'], allow_msg_ttl: true, allow_msg_schedules: true });
  await add({ name: 'MIRROR', mirror: { name: 'FILES' } });
  const subject_transforms = [{ src: 'files.*', dest: 'copied.{{wildcard(1)}}' }];
  await add({ name: 'SOURCED', subjects: ['sourced.>'], sources: [{ name: 'FILES', subject_transforms }] });
}

async function fillStreams(connection: NatsConnection): Promise<void> {
  const js = connection.jetstream(PATIENT);
  const publishes = Array.from({ length: MESSAGES }, (_, at) => {
    const marked = headers();
    marked.set('Number', String(at));
    marked.append('Number', 'again');
    const options = at % 2 === 0 ? { msgID: `id-${at}`, headers: marked } : {};
    return js.publish(`files.${at % SUBJECTS}`, `message ${at}`, options);
  });
  await Promise.all(publishes);
  for (let at = 0; at < 20; at++) await js.publish(`jobs.${at % 3}`, `job ${at}`);
  await js.publish('memory.a', 'gone');
  const increment = headers();
  increment.set('Nats-Incr', '+5');
  await js.publish('count.a', '', { headers: increment });
  await js.publish('count.a', '', { headers: increment });
}

async function removeSome(connection: NatsConnection): Promise<void> {
  const { streams } = await connection.jetstreamManager(PATIENT);
  await waitFor('copies of all messages', async () => {
    const copies = await Promise.all(['MIRROR', 'SOURCED'].map((name) => streams.info(name)));
    return copies.every(({ state }) => state.messages === MESSAGES);
  });
  await streams.deleteMessage('FILES', 50);
  await streams.deleteMessage('FILES', 51, false);
  await streams.purge('FILES', { filter: 'files.7' });
  await streams.purge('FILES', { seq: 11 });
}

/** Of 20 messages, acks 7 and refuses one, which is delivered again. The others stay unacked. */
async function workOn(connection: NatsConnection): Promise<string> {
  const { consumers } = await connection.jetstreamManager(PATIENT);
  const js = connection.jetstream(PATIENT);
  const ack_wait = HOUR_NS;
  await consumers.add('FILES', { durable_name: 'pull', ack_policy: AckPolicy.Explicit, ack_wait });
  const pull = await js.consumers.get('FILES', 'pull');
  const taken: JsMsg[] = [];
  for await (const message of await pull.fetch({ max_messages: 20 })) taken.push(message);
  for (const message of taken.slice(0, 5)) assert.ok(await message.ackAck());
  for (const message of taken.slice(8, 10)) assert.ok(await message.ackAck());
  taken[6]!.nak();
  const again = await pull.next(PATIENT_NEXT);
  assert.equal(again?.seq, taken[6]!.seq);

  const inbox = 'push.files';
  const subscription = connection.subscribe(inbox, { max: 3 });
  const push = { durable_name: 'push', deliver_subject: inbox, max_ack_pending: 3 };
  await consumers.add('FILES', { ...push, ack_policy: AckPolicy.Explicit, ack_wait });
  const pushed: string[] = [];
  for await (const { reply } of subscription) pushed.push(reply!);
  await connection.request(pushed[0]!, '', PATIENT);

  await consumers.add('JOBS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit, ack_wait });
  const worker = await js.consumers.get('JOBS', 'worker');
  for await (const message of await worker.fetch({ max_messages: 4 })) {
    if (message.seq !== 2) assert.ok(await message.ackAck());
  }
  // The client library's types leave out `reply`.
  return (taken[12] as JsMsg & { readonly reply: string }).reply;
}

const PATIENT_NEXT = { expires: PATIENT.timeout };

async function storeTimed(connection: NatsConnection): Promise<number> {
  const js = connection.jetstream(PATIENT);
  const withHeaders = async (subject: string, values: Record<string, string>): Promise<void> => {
    const marked = headers();
    for (const [name, value] of Object.entries(values)) marked.set(name, value);
    await js.publish(subject, subject, { headers: marked });
  };
  const dueMs = Date.now() + 3000;
  await withHeaders('timed.long', { 'Nats-TTL': '1h' });
  await withHeaders('timed.short', { 'Nats-TTL': '3s' });
  await withHeaders('timed.schedule', {
    'Nats-Schedule': `@at ${new Date(dueMs).toISOString()}`,
    'Nats-Schedule-Target': 'timed.fired',
  });
  return dueMs;
}

export async function writeStore(connection: NatsConnection, replicas = 1): Promise<WorkInHand> {
  await addStreams(connection, replicas);
  await fillStreams(connection);
  await removeSome(connection);
  const js = connection.jetstream(PATIENT);
  const settings = await js.views.kv('settings', { history: 3, replicas });
  for (const value of ['a', 'b', 'c', 'd']) await settings.put('colour', value);
  await settings.put('gone', 'x');
  await settings.delete('gone');
  const pictures = await js.views.os('pictures');
  // The library's own option for this sends a field that servers refuse.
  await (await connection.jetstreamManager(PATIENT)).streams.update('OBJ_pictures', { num_replicas: replicas });
  await pictures.putBlob({ name: 'one' }, PICTURE);
  const ackSubject = await workOn(connection);
  return { ackSubject, dueMs: await storeTimed(connection) };
}

/** Checks that clients can continue with the new server where they stopped with the old one. */
export async function continueWork(
  connection: NatsConnection,
  { ackSubject, dueMs }: WorkInHand,
  writer: Release,
): Promise<void> {
  const js = connection.jetstream(PATIENT);
  const { streams, consumers } = await connection.jetstreamManager(PATIENT);

  const { num_ack_pending: pending, delivered } = await consumers.info('FILES', 'pull');
  await connection.request(ackSubject, '', PATIENT);
  const now = await consumers.info('FILES', 'pull');
  assert.equal(now.num_ack_pending, pending - 1, 'a message that the old server delivered is acknowledged');
  const next = await (await js.consumers.get('FILES', 'pull')).next({ expires: PATIENT.timeout });
  assert.ok(next!.seq > delivered.stream_seq, `${next!.seq} comes after ${delivered.stream_seq}`);

  // The first messages were purged, which frees their ids in all but the first release.
  const keptId = writer === RELEASES[0] ? 0 : 12;
  const { last_seq: last } = (await streams.info('FILES')).state;
  const repeated = await js.publish('files.0', 'again', { msgID: `id-${keptId}` });
  assert.deepEqual([repeated.duplicate, repeated.seq], [true, keptId + 1]);
  assert.equal((await js.publish('files.0', 'new')).seq, last + 1);
  for (const copy of ['MIRROR', 'SOURCED']) {
    const { state } = await waitFor(`the new message in ${copy}`, async () => {
      const info = await streams.info(copy);
      return info.state.last_seq > last && info;
    });
    assert.equal(state.last_seq, last + 1, `${copy} took nothing twice`);
  }

  const increment = headers();
  increment.set('Nats-Incr', '+1');
  const counted = (await js.publish('count.a', '', { headers: increment })) as { readonly val?: string };
  assert.equal(counted.val, '11');
  assert.equal((await js.publish('memory.a', 'back')).stream, 'MEMORY');
  assert.equal((await (await js.views.kv('settings')).get('colour'))?.string(), 'd');
  assert.deepEqual(Buffer.from((await (await js.views.os('pictures')).getBlob('one'))!), PICTURE);

  const timed = await waitFor('the schedule, and the end of the short life', async () => {
    const { state } = await streams.info('TIMED', { subjects_filter: '>' });
    const subjects = Object.keys(state.subjects ?? {}).sort();
    return subjects.includes('timed.fired') && !subjects.includes('timed.short') && subjects;
  });
  assert.deepEqual(timed, ['timed.fired', 'timed.long']);
  assert.ok(Date.now() >= dueMs);
}
