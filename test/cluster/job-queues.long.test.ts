/** Tests job queues on three nodes: the limit of a worker through any node, and who may redrive. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { AckPolicy, connect, RetentionPolicy, type Msg, type NatsConnection } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const CONFIG = `authorization { users: [ { user: ops, password: secret }, { user: eu, password: secret, permissions: {
  publish: ["$JS.API.>", "jobs.eu.>"], subscribe: ["_INBOX.>"] } }, { user: low, password: secret, permissions: {
  publish: ["$JS.API.CONSUMER.>", "jobs.>"], subscribe: ["_INBOX.>"] } } ] }`;

interface Redriven {
  readonly redriven?: number;
  readonly problems?: readonly { readonly error: string }[];
  readonly error?: { readonly code: number };
}

const starting = startServers({ nodes: 3, oneProcess: true, config: CONFIG });
const connections: NatsConnection[] = [];
after(async () => {
  await Promise.all(connections.map((each) => each.close()));
  await (await starting).stop('SIGKILL');
});

async function clientAt(node: number, user = 'ops'): Promise<NatsConnection> {
  const connection = await connect({ servers: (await starting).urls[node]!, user, pass: 'secret' });
  connections.push(connection);
  return connection;
}

/** Opens two pull requests for many jobs, and returns the list into which these arrive. */
function prefetch(connection: NatsConnection, name: string): Msg[] {
  const jobs: Msg[] = [];
  connection.subscribe(`_INBOX.${name}.*`, {
    callback: (_, job) => {
      if (job.reply) jobs.push(job);
    },
  });
  for (const pull of 'ab')
    connection.publish('$JS.API.CONSUMER.MSG.NEXT.JOBS.w', '100', { reply: `_INBOX.${name}.${pull}` });
  return jobs;
}

test('each connection holds its limit of jobs on any node, and a redrive needs the right to publish them', async () => {
  const workers = await Promise.all([0, 1, 2].map((node) => clientAt(node)));
  const manager = await workers[0]!.jetstreamManager(PATIENT);
  const queue = { name: 'JOBS', subjects: ['jobs.>'], retention: RetentionPolicy.Workqueue, num_replicas: 3 };
  const dead = { name: 'DEAD', subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } };
  for (const config of [queue, dead]) await waitFor(config.name, () => manager.streams.add(config));
  const metadata = { 'millrace.max_per_worker': '2', 'millrace.dead_letter': 'dead' };
  await manager.consumers.add('JOBS', { durable_name: 'w', ack_policy: AckPolicy.Explicit, metadata });
  for (let n = 0; n < 8; n++) await workers[0]!.jetstream(PATIENT).publish(`jobs.${n % 2 === 0 ? 'eu' : 'us'}.${n}`);
  const held = workers.map((worker, at) => prefetch(worker, `w${at}`));
  await waitFor(
    'all pulls',
    async () => held.flat().length >= 6 && (await manager.consumers.info('JOBS', 'w')).num_waiting === 6,
  );
  assert.deepEqual(
    held.map(({ length }) => length),
    [2, 2, 2],
  );

  await waitFor('eight dead letters', async () => {
    for (const job of held.flatMap((jobs) => jobs.splice(0))) job.respond('+TERM');
    return (await manager.streams.info('DEAD')).state.messages === 8;
  });
  const redrive = async (node: number, user: string): Promise<Redriven> =>
    (await (await clientAt(node, user)).request('$JS.API.CONSUMER.REDRIVE.JOBS.w', '', { timeout: 30_000 })).json();
  assert.equal((await redrive(0, 'low')).error?.code, 403);
  const { redriven, problems = [] } = await redrive(1, 'eu');
  assert.deepEqual([redriven, problems.length], [4, 4]);
  assert.match(problems[0]!.error, /may not publish to jobs\.us\./);
  assert.equal((await redrive(2, 'ops')).redriven, 4);
  assert.equal((await manager.streams.info('JOBS')).state.last_seq, 16);
});
