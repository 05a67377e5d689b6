/** Tests a cluster in which one node encrypts its store: its disk shows no user data, and its key can be changed. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, headers, type Msg, type NatsConnection } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { MILLRACE, withServers, type ServerProcess } from '../harness/server-process.ts';
import { storedTexts } from '../harness/stored-text.ts';

const LARGE = 'large-payload-of-a-user '.repeat(1000);
const TEXTS = {
  payload: 'small-payload-of-a-user',
  large: LARGE.slice(0, 100),
  subject: 'orders.subject-of-a-user',
  header: 'header-of-a-user',
  bucketKey: 'key-of-a-bucket',
  value: 'value-of-a-bucket',
  consumer: 'consumer-of-a-user',
};
const KEY = 'first-key-of-the-store';
const NEXT_KEY = 'second-key-of-the-store';

async function publish(connection: NatsConnection): Promise<void> {
  const stream = connection.jetstream(PATIENT);
  const header = headers();
  header.set('Note', TEXTS.header);
  await stream.publish(TEXTS.subject, TEXTS.payload, { headers: header });
  await stream.publish(TEXTS.subject, LARGE);
  const bucket = await stream.views.kv('BUCKET', { replicas: 3 });
  await bucket.put(TEXTS.bucketKey, TEXTS.value);
}

/** Replaces the encryption settings in the node's configuration file. */
async function configure(node: ServerProcess, lines: string): Promise<string> {
  const file = join(node.directory, `${node.name}.conf`);
  const text = (await readFile(file, 'utf8')).replace(/^.*# encryption\n/m, '');
  await writeFile(file, text.replace('jetstream {', `jetstream {\n${lines} # encryption\n`));
  return file;
}

/** Checks that this node can read its store: a node answers direct gets from its own replica. */
async function assertAnswers(node: ServerProcess): Promise<void> {
  const connection = await connect({ servers: node.url, ignoreClusterUpdates: true });
  const get = (stream: string, request: object): Promise<Msg> =>
    connection.request(`$JS.API.DIRECT.GET.${stream}`, JSON.stringify(request), PATIENT);
  const first = await get('ORDERS', { seq: 1 });
  assert.deepEqual([first.string(), first.headers?.get('Note')], [TEXTS.payload, TEXTS.header]);
  assert.equal((await get('ORDERS', { seq: 2 })).string(), LARGE);
  const value = await get('KV_BUCKET', { last_by_subj: `$KV.BUCKET.${TEXTS.bucketKey}` });
  assert.equal(value.string(), TEXTS.value);
  await connection.close();
}

test(
  'one of three nodes turns on encryption of its store, and later changes the key',
  { timeout: 180_000 },
  async () => {
    await withServers({ nodes: 3 }, async (servers) => {
      const [, other, node] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
      const connection = await connect({ servers: servers.first.url });
      const manager = await connection.jetstreamManager(PATIENT);
      await manager.streams.add({ name: 'ORDERS', subjects: ['orders.*'], num_replicas: 3, allow_direct: true });
      await manager.consumers.add('ORDERS', { durable_name: TEXTS.consumer });
      await publish(connection);
      const texts = Object.values(TEXTS);
      const stored = join(servers.directory, node.name);
      await node.kill('SIGTERM');
      assert.deepEqual(await storedTexts(stored, texts), texts);

      await configure(node, `key: "${KEY}"`);
      node.start();
      await node.ready();
      await publish(connection);
      await node.kill('SIGKILL');
      assert.deepEqual(await storedTexts(stored, [...texts, KEY]), []);
      assert.deepEqual(await storedTexts(join(servers.directory, other.name), texts), texts);

      const file = await configure(node, `key: "${NEXT_KEY}", cipher: aes`);
      const refused = spawnSync(MILLRACE, ['-c', file], { encoding: 'utf8', timeout: 60_000 });
      assert.equal(refused.status, 1);
      assert.match(refused.stderr, /is encrypted with another key than jetstream.key/);
      await configure(node, `key: "${NEXT_KEY}", cipher: aes, prev_key: "${KEY}"`);
      node.start();
      await node.ready();
      await assertAnswers(node);
      const documents = ['varz', 'jsz?config=true&streams=true'].map(async (path) =>
        (await fetch(`http://127.0.0.1:${node.monitorPort}/${path}`)).text(),
      );
      for (const shown of [refused.stderr, await node.log(), ...(await Promise.all(documents))]) {
        assert.ok(!shown.includes(KEY) && !shown.includes(NEXT_KEY), shown);
      }
      await connection.close();
    });
  },
);
