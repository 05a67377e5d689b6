/**
 * Runs the Go and Python workers of examples/workers/, with only the permissions of their role, and on `nats-server`.
 * `npm run test:external` provides these programs.
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { AckPolicy, jetstreamManager, type StreamConfig } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { LOCAL_API, ROLES } from '../../src/tool/auth/roles.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { PEER } from '../leafnode/linked-processes.ts';

const ALLOWED = [...ROLES.worker.subjects('SALES.pricing', LOCAL_API), ...ROLES.results.subjects('sales.priced.*')];
const USERS = `authorization { users: [
  { user: admin, password: secret }
  { user: worker, password: secret, permissions { publish: ${JSON.stringify(ALLOWED)} } }
] }`;
const WORKERS = [
  {
    name: 'Go',
    command: ['go-pricing'],
    skip: spawnSync('sh', ['-c', 'command -v go-pricing']).status !== 0 && 'needs the Go client',
  },
  {
    name: 'Python',
    command: ['python3', join(import.meta.dirname, '..', '..', 'examples', 'workers', 'pricing.py')],
    skip: spawnSync('python3', ['-c', 'import nats']).status !== 0 && 'needs nats-py',
  },
];

/** Lets the worker price two orders. Resolves with its output, once the stream has only the results of `priced`. */
async function price(
  [program, ...args]: readonly string[],
  { stream, binary, priced }: { stream: Partial<StreamConfig>; binary?: string; priced: readonly string[] },
): Promise<string> {
  const servers = await startServers({ nodes: 1, config: USERS, ...(binary !== undefined && { binary }) });
  try {
    await using connection = await connect({ servers: servers.first.url, user: 'admin', pass: 'secret' });
    const manager = await jetstreamManager(connection, PATIENT);
    await manager.streams.add({ name: 'SALES', subjects: ['sales.>'], ...stream });
    await manager.consumers.add('SALES', {
      durable_name: 'pricing',
      filter_subject: 'sales.placed.*',
      ack_policy: AckPolicy.Explicit,
      metadata: { 'millrace.results': 'sales.priced.*' },
    });
    for (const customer of ['anna', 'ben']) await manager.jetstream().publish(`sales.placed.${customer}`, 'a lamp');
    const url = `nats://worker:secret@127.0.0.1:${servers.first.port}`;
    const { stdout, stderr } = await promisify(execFile)(program!, [...args, url], { timeout: 60_000 });
    assert.equal(stderr, '');
    const state = async () => (await manager.streams.info('SALES', { subjects_filter: '>' })).state;
    await waitFor('the jobs have left', async () => (await state()).messages === priced.length);
    assert.deepEqual((await state()).subjects, Object.fromEntries(priced.map((each) => [`sales.priced.${each}`, 1])));
    return stdout;
  } finally {
    await servers.stop();
  }
}

const QUEUE = { stream: { retention: 'workqueue' }, priced: ['anna', 'ben'] } as const;

for (const { name, command, skip } of WORKERS) {
  test(`the ${name} worker finishes its jobs by their results`, { skip }, async () => {
    assert.equal(await price(command, QUEUE), '');
  });

  test(`the ${name} worker recognises a job that has ended while it waited in its buffer`, { skip }, async () => {
    // The first result leaves no room for the jobs.
    const output = await price(command, { stream: { max_bytes: 160 }, priced: ['anna'] });
    assert.equal(output, 'sales.placed.ben is finished already\n');
  });

  test(
    `the ${name} worker runs on nats-server too`,
    { skip: skip || (PEER === undefined && 'needs PEER') },
    async () => {
      assert.equal(await price(command, { ...QUEUE, binary: PEER! }), '');
    },
  );
}
