/** Follows docs/troubleshooting.md on a cluster, from each planted incident to its cause. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { jetstream } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { waitFor } from '../harness/wait-for.ts';
import { commandLine, shellWords } from './command-line.ts';

const ACCOUNTS = `accounts {
  SYS: { users: [{ user: admin, password: secret }] }
  SHOP: {
    jetstream: enabled
    users: [
      { user: shop, password: shop }
      { user: narrow, password: narrow, permissions: { publish: ["$JS.API.INFO", "$JS.API.STREAM.LIST", "$JS.API.CONSUMER.INFO.>"] } }
    ]
  }
}
system_account: SYS
no_auth_user: shop`;
const ADMIN = '--user admin --password secret';
const NARROW = '--user narrow --password narrow';

const millrace = commandLine({ nodes: 3, oneProcess: true, config: ACCOUNTS });
const run = (line: string) => millrace.run(shellWords(line));
const output = (line: string): Promise<string> => millrace.output(shellWords(line));

test('a queue that would drop jobs gets warnings, and its losses show in the info and the checks', async () => {
  const safe = await run('stream add SAFE --subjects safe --retention workqueue --max-msgs 2 --discard new');
  assert.equal(safe.stderr, '');
  const added = await run('stream add FULL --subjects full --retention workqueue --max-msgs 2 --max-age 1h');
  assert.match(added.stderr, /^Warning: .*--discard new/);
  assert.match((await run('consumer add FULL w')).stderr, /^Warning: .*--max-age/);
  await waitFor('the cluster counts drops', async () => /apply level +ok +10/.test((await run('server check')).stdout));
  await output('pub full job --count 7 -J -q');
  assert.match(await output('consumer info FULL w'), /Dropped unfinished:? +5, the last \S+ ago by max_msgs/);
  const check = await run('server check');
  assert.match(check.stdout, /consumer FULL w +FAILED +2 unprocessed; dropped unfinished: 5,/);
  assert.deepEqual([check.code, (await run('server check consumer FULL w')).code], [1, 2]);
  const narrow = await run(`server check ${NARROW}`);
  assert.deepEqual([narrow.code, narrow.stderr], [0, '']);
});

test('open jobs show their key, and their worker on whichever node, to a user who may see those', async () => {
  await output('stream add JOBS --subjects "jobs.*" --retention workqueue --replicas 3');
  await output('consumer add JOBS w --order-by tokens:2 --max-per-worker 1 --ack-wait 1h');
  const workers = [];
  try {
    for (const [at, servers] of millrace.url.split(',').entries()) {
      await output(`pub jobs.key${at} job --count 2 -J -q`);
      const worker = await connect({ servers, name: `worker${at}` });
      workers.push(worker);
      const job = await (await jetstream(worker).consumers.get('JOBS', 'w')).next();
      if (at < 2) continue;
      job!.nak(3_600_000);
      await worker.flush();
    }
    await waitFor('the nak has arrived', async () =>
      /5 .* due in \S+ +key2\s*$/.test(await output('consumer jobs JOBS w')),
    );
    for (const command of ['jobs', 'info']) {
      const text = await output(`consumer ${command} JOBS w`);
      for (const at of [0, 1]) assert.match(text, new RegExp(`held for \\S+ +key${at} +worker${at} +127.0.0.1:\\d+`));
    }
    const narrow = await run(`consumer jobs JOBS w ${NARROW}`);
    assert.equal(narrow.code, 0);
    assert.doesNotMatch(narrow.stdout, /worker0|key0/);
    assert.match(narrow.stderr, /needs permission for \$SYS.REQ.ACCOUNT.PING.CONNZ/);
  } finally {
    await Promise.all(workers.map((worker) => worker.close()));
  }
});

test('a busy node names the account and the call, and gives its profile only to the system account', async () => {
  await output('stream add POLLED --subjects polled');
  const client = await connect({ servers: millrace.url.split(',') });
  const poll = (): void => {
    client.request('$JS.API.STREAM.INFO.POLLED').then(poll, () => undefined);
  };
  poll();
  const report = await output(`server report busy --duration 200ms ${ADMIN}`).finally(() => client.close());
  assert.match(report, /n\d +SHOP +STREAM\.INFO +\d/);

  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-profile-'));
  const file = join(directory.path, 'cpu.pprof');
  assert.equal((await run(`server profile --duration 50ms --output ${file}`)).code, 1);
  assert.match(await output(`server profile n2 --duration 50ms --output ${file} ${ADMIN}`), /^n2 was busy for /);
  assert.ok(statSync(file).size > 0);
});
