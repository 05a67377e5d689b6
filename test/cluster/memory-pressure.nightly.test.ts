/** Real servers that run short of memory. In the cluster, a buffer in one follower stands for other streams. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { AckPolicy, connect, type NatsConnection } from 'nats';
import { needsProc } from '../harness/needs-proc.ts';
import { startServers, type ServerProcess } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const LIMIT_BYTES = 400 * 2 ** 20;
/** Each signal fills the process up to 325 MiB, or frees that memory again. The pressure is high from 300 to 350. */
const BALLAST = `
  let ballast;
  process.on('SIGWINCH', () => {
    const kibibytes = /RssAnon:\\s+(\\d+)/.exec(require('node:fs').readFileSync('/proc/self/status', 'utf8'))[1];
    ballast = ballast === undefined ? Buffer.alloc(325 * 2 ** 20 - kibibytes * 1024, 1) : undefined;
  });
`;

async function page({ monitorPort }: ServerProcess, path: string): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${monitorPort}${path}`);
  return `${response.status} ${await response.text()}`;
}

test(
  'a leader refuses growth while a follower is short of memory, serves the rest, and then recovers',
  { skip: needsProc },
  async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'millrace-ballast-'));
    t.after(() => {
      rmSync(directory, { recursive: true });
    });
    writeFileSync(join(directory, 'ballast.cjs'), BALLAST);
    const env = {
      MILLRACE_MEMORY_LIMIT: String(LIMIT_BYTES),
      NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require "${join(directory, 'ballast.cjs')}"`,
    };
    const servers = await startServers({ nodes: 3, env });
    const connection = await connect({ servers: servers.urls, reconnect: false });
    t.after(async () => {
      await connection.close();
      await servers.stop('SIGKILL');
    });
    const ask = async (subject: string, body: object = {}): Promise<number | 'ok'> => {
      const reply = await connection.request(subject, JSON.stringify(body), { timeout: 60_000 });
      return reply.json<{ error?: { err_code: number } }>().error?.err_code ?? 'ok';
    };
    const addStream = (name: string, config: object): Promise<number | 'ok'> =>
      ask(`$JS.API.STREAM.CREATE.${name}`, { name, subjects: [`${name}.>`], num_replicas: 3, ...config });
    const addConsumer = (name: string): Promise<number | 'ok'> =>
      ask(`$JS.API.CONSUMER.CREATE.KEYS.${name}`, { stream_name: 'KEYS', config: { durable_name: name } });
    await waitFor('a stream', async () => (await addStream('KEYS', {})) === 'ok');
    assert.deepEqual([await addStream('RAM', { storage: 'memory' }), await addConsumer('early')], ['ok', 'ok']);
    await Promise.all(Array.from({ length: 1100 }, (_, key) => ask(`KEYS.${key}`)));

    const jsm = await connection.jetstreamManager();
    const { cluster } = await jsm.streams.info('KEYS');
    const follower = servers.nodes.find(({ name }) => name !== cluster?.leader)!;
    process.kill(follower.pid!, 'SIGWINCH');
    let key = 2000;
    await waitFor('a refusal', async () => (await ask(`KEYS.${key++}`)) === 10023);
    await waitFor('a refusal in memory', async () => (await ask('RAM.a')) === 10023);
    await waitFor('a refused stream', async () => (await addStream(`LATE${key++}`, {})) === 10028);
    await waitFor('high pressure', async () =>
      (await page(follower, '/metrics')).includes('\nmillrace_memory_pressure 1\n'),
    );
    await waitFor('a write to a known subject', async () => (await ask('KEYS.7')) === 'ok');
    assert.deepEqual([await addConsumer('late'), await addConsumer('early')], [10023, 'ok']);
    assert.equal(await ask('$JS.API.STREAM.MSG.GET.KEYS', { last_by_subj: 'KEYS.7' }), 'ok');
    assert.equal(await ask('$JS.API.STREAM.PURGE.KEYS', { filter: 'KEYS.8' }), 'ok');
    assert.match(
      await page(follower, '/healthz?js-server-only=1'),
      /^200 \{"status":"ok","warning":"memory pressure is high/,
    );
    assert.equal(await addStream('ELSEWHERE', { num_replicas: 2 }), 'ok');
    const placed = (await jsm.streams.info('ELSEWHERE')).cluster;
    assert.ok(placed?.leader !== follower.name && placed?.replicas?.every(({ name }) => name !== follower.name));

    process.kill(follower.pid!, 'SIGWINCH');
    await waitFor('a new subject', async () => (await ask('KEYS.new')) === 'ok');
    assert.equal(await addConsumer('late'), 'ok');
    assert.match(await follower.log(), /\[WRN\] memory\.high .*\[INF\] memory\.normal /s);
  },
);

async function connectToSmallNode(t: TestContext): Promise<NatsConnection> {
  const servers = await startServers({ nodes: 1, env: { MILLRACE_MEMORY_LIMIT: String(256 * 2 ** 20) } });
  const connection = await connect({ servers: servers.urls, reconnect: false });
  t.after(async () => {
    await connection.close();
    await servers.stop('SIGKILL');
  });
  return connection;
}

test('a list of few subjects is refused if their text would not fit into memory', async (t) => {
  const connection = await connectToSmallNode(t);
  const jsm = await connection.jetstreamManager({ timeout: 60_000 });
  await jsm.streams.add({ name: 'KEYS', subjects: ['keys.>'] });
  // In JSON, each of these bytes takes six.
  const padding = '\x01'.repeat(3500);
  const jetstream = connection.jetstream({ timeout: 60_000 });
  await Promise.all(Array.from({ length: 3000 }, (_, key) => jetstream.publish(`keys.${key % 100}.${key}${padding}`)));

  const refusal = { api_error: { code: 503, err_code: 10023, description: 'insufficient resources' } };
  await assert.rejects(jsm.streams.info('KEYS', { subjects_filter: '>' }), refusal);
  const { state } = await jsm.streams.info('KEYS', { subjects_filter: 'keys.7.*' });
  assert.deepEqual([Object.keys(state.subjects!).length, state.subjects![`keys.7.107${padding}`]], [30, 1]);
});

test('a small node lets only so many pulls wait, and has room again when they are gone', async (t) => {
  const connection = await connectToSmallNode(t);
  const jsm = await connection.jetstreamManager({ timeout: 60_000 });
  await jsm.streams.add({ name: 'JOBS' });
  const waitingAfter = async (name: string, pulls: number): Promise<number> => {
    await jsm.consumers.add('JOBS', { durable_name: name, ack_policy: AckPolicy.Explicit, max_waiting: 1e6 });
    connection.subscribe(name);
    for (let sent = 0; sent < pulls; sent++)
      connection.publish(`$JS.API.CONSUMER.MSG.NEXT.JOBS.${name}`, '1', { reply: name });
    return (await jsm.consumers.info('JOBS', name)).num_waiting;
  };
  assert.deepEqual([await waitingAfter('first', 33_000), await waitingAfter('second', 1000)], [32_768, 512]);
  await jsm.consumers.delete('JOBS', 'first');
  assert.equal(await waitingAfter('third', 1000), 1000);
});
