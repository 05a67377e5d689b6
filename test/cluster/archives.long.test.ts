/**
 * Tests backups on a real cluster: a restored stream equals the original, and an interrupted restore leaves nothing
 * behind.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AckPolicy, connect, headers, RetentionPolicy, type NatsConnection } from 'nats';
import { PATIENT, REPEATED } from '../harness/patience.ts';
import { startServers, withServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const MESSAGES = 2000;
const CHUNK_BYTES = 16 * 1024;
const RESTORE_PATIENCE_MS = 120_000;
const CONFIG = { name: 'KEPT', subjects: ['kept.>'], num_replicas: 3, retention: RetentionPolicy.Interest };

interface Named {
  readonly name: string;
}

async function requestJson(
  connection: NatsConnection,
  subject: string,
  body: object | Uint8Array,
  patience = PATIENT,
): Promise<unknown> {
  const payload = body instanceof Uint8Array ? body : new TextEncoder().encode(JSON.stringify(body));
  return (await connection.request(subject, payload, patience)).json();
}

async function fill(connection: NatsConnection): Promise<void> {
  const jsm = await connection.jetstreamManager(PATIENT);
  const js = connection.jetstream(PATIENT);
  await jsm.streams.add(CONFIG);
  await jsm.consumers.add('KEPT', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
  const publish = (i: number): Promise<unknown> => {
    const h = headers();
    h.set('N', String(i));
    return js.publish(`kept.${i % 11}`, `${Math.sin(i)}`.repeat(5), { headers: h });
  };
  for (let i = 0; i < MESSAGES; i += 100) await Promise.all(Array.from({ length: 100 }, (_, j) => publish(i + j)));
  const consumer = await js.consumers.get('KEPT', 'worker');
  const messages = await consumer.fetch({ max_messages: 50, expires: PATIENT.timeout });
  for await (const message of messages) if (message.seq % 2 === 0) await message.ackAck();
}

async function backUp(connection: NatsConnection, name = CONFIG.name): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  const subscription = connection.subscribe('backup');
  await connection.flush();
  const answer = requestJson(connection, `$JS.API.STREAM.SNAPSHOT.${name}`, {
    deliver_subject: 'backup',
    chunk_size: CHUNK_BYTES,
  });
  for await (const message of subscription) {
    if (message.data.length === 0) break;
    chunks.push(message.data);
    if (message.reply !== undefined && message.reply !== '') connection.publish(message.reply);
  }
  await answer;
  return Buffer.concat(chunks);
}

function chunksOf(archive: Uint8Array): Uint8Array[] {
  const count = Math.ceil(archive.length / CHUNK_BYTES);
  return Array.from({ length: count }, (_, i) => archive.subarray(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES));
}

/** Starts a restore, once the cluster accepts it, and returns the subject for the chunks. */
function beginRestore(connection: NatsConnection, config: Named = CONFIG): Promise<string> {
  return waitFor('a restore to begin', async () => {
    const request = { config, state: {} };
    const answer = await requestJson(connection, `$JS.API.STREAM.RESTORE.${config.name}`, request, REPEATED);
    return (answer as { readonly deliver_subject?: string }).deliver_subject || undefined;
  });
}

/**
 * Restores the stream, and starts over if the leader of the meta group changes meanwhile: only the leader that started
 * a restore can complete it.
 */
async function restore(
  connection: NatsConnection,
  chunks: readonly Uint8Array[],
  wanted: Named = CONFIG,
): Promise<void> {
  await waitFor(
    'the restore',
    async () => {
      const jsm = await connection.jetstreamManager(REPEATED);
      const deliver = await beginRestore(connection, wanted);
      await assert.rejects(jsm.streams.info(wanted.name), /stream not found/);
      for (const chunk of chunks) assert.equal((await connection.request(deliver, chunk, PATIENT)).data.length, 0);
      const restored = await requestJson(connection, deliver, new Uint8Array(0));
      const { config } = restored as { readonly config?: { readonly name: string } };
      assert.equal(config?.name, wanted.name, JSON.stringify(restored));
      return true;
    },
    RESTORE_PATIENCE_MS,
  );
}

async function metaLeader(servers: Servers): Promise<string> {
  return waitFor('a meta leader', async () => {
    const jsz = await servers.first.document<{ readonly meta_cluster: { readonly leader?: string } }>('/jsz');
    return jsz.meta_cluster.leader || undefined;
  });
}

/** Everything that a client can see of the stream's content. */
async function contentOf(connection: NatsConnection): Promise<unknown> {
  const jsm = await connection.jetstreamManager(PATIENT);
  const { state } = await jsm.streams.info('KEPT');
  const messages: string[] = [];
  for (let seq = state.first_seq; seq <= state.last_seq; seq += 97) {
    const found = await jsm.streams.getMessage('KEPT', { seq }).catch(() => undefined);
    messages.push(
      found === undefined
        ? `${seq} gone`
        : `${seq} ${found.time.toISOString()} ${found.header.get('N')} ${found.string()}`,
    );
  }
  const { ack_floor, num_ack_pending, num_pending, delivered } = await jsm.consumers.info('KEPT', 'worker');
  const position = [ack_floor.stream_seq, ack_floor.consumer_seq, delivered.stream_seq, delivered.consumer_seq];
  return { ...state, messages, count: state.messages, position, num_ack_pending, num_pending };
}

test('a restore interrupted by the death of the meta leader leaves nothing behind, and the next one is complete', async () => {
  const servers = await startServers({ nodes: 3 });
  const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
  try {
    await fill(connection);
    const before = await contentOf(connection);
    const archive = await backUp(connection);
    const jsm = await connection.jetstreamManager(PATIENT);
    await jsm.streams.delete('KEPT');

    const chunks = chunksOf(archive);
    assert.ok(chunks.length > 4, `${chunks.length} chunks`);
    const abandoned = await beginRestore(connection);
    for (const chunk of chunks.slice(0, 3)) await connection.request(abandoned, chunk, PATIENT);
    await servers.byName(await metaLeader(servers)).kill('SIGKILL');

    await restore(connection, chunks);
    assert.deepEqual(await contentOf(connection), before);
    const ack = await connection.jetstream(PATIENT).publish('kept.1', 'after');
    assert.equal(ack.seq, MESSAGES + 1);
  } finally {
    await connection.close();
    await servers.stop();
  }
});

test('sources continue after a restore, also if they are empty or were ahead of the backup of their origin', async () => {
  await withServers({ nodes: 1 }, async (servers) => {
    const connection = await connect({ servers: servers.first.url });
    const jsm = await connection.jetstreamManager(PATIENT);
    const origin = { name: 'LOG', subjects: ['log'] };
    const sourcing = ['EMPTIED', 'AHEAD'].map((name) => ({ name, sources: [{ name: 'LOG' }] }));
    const publish = async (payload: string): Promise<void> => {
      await connection.jetstream(PATIENT).publish('log', payload);
    };
    /** Waits for the message, and returns the number of messages that the stream has then. */
    const countWith = (name: string, payload: string): Promise<number> =>
      waitFor(`${payload} in ${name}`, async () => {
        const last = await jsm.streams.getMessage(name, { last_by_subj: 'log' });
        return last.string() === payload && (await jsm.streams.info(name)).state.messages;
      });
    for (const config of [origin, ...sourcing]) await jsm.streams.add(config);
    await publish('shared');
    await countWith('EMPTIED', 'shared');
    await jsm.streams.purge('EMPTIED');
    const archives = [await backUp(connection, 'LOG'), await backUp(connection, 'EMPTIED')];
    await publish('not in the backup');
    await countWith('AHEAD', 'not in the backup');
    archives.push(await backUp(connection, 'AHEAD'));
    for (const { name } of [...sourcing, origin]) await jsm.streams.delete(name);

    for (const [at, config] of [origin, ...sourcing].entries())
      await restore(connection, chunksOf(archives[at]!), config);
    await publish('new');
    assert.deepEqual([await countWith('EMPTIED', 'new'), await countWith('AHEAD', 'new')], [1, 3]);
    await connection.close();
  });
});
