/** Follows docs/diagnosis.md on a cluster, from each planted incident to its cause. */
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
  await waitFor('the cluster counts drops', async () => /apply level +ok +11/.test((await run('server check')).stdout));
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

test('jobs that are out of attempts, or whose dead letter fails, are listed after the open ones', async () => {
  await output('stream add SPENT --subjects "spent.*" --retention workqueue --replicas 3');
  await output('consumer add SPENT tried --filter spent.tried --max-deliver 1 --ack-wait 1h');
  await output('consumer add SPENT dead --filter spent.dead --dead-letter nowhere');
  await output('pub spent.tried job --count 4 -J -q');
  await output('pub spent.dead job -J -q');
  await output('consumer next SPENT tried --count 3 --nak');
  await output('consumer next SPENT tried --no-ack');
  await output('consumer next SPENT dead --term');
  const lists = (line: string, expected: RegExp): Promise<unknown> =>
    waitFor(`${line} matches ${expected}`, async () => expected.test(await output(line)));
  await lists(
    'consumer jobs SPENT tried --count 2',
    /\n +4 .* held for .*\n +1 +\S+ +1 +out of attempts *\n +2 .*\nThese are the first 2 of 3 stranded jobs\.\n$/,
  );
  await lists('consumer jobs SPENT dead', /\n +5 +\S+ +1 +waits for its dead letter *\n$/);
  await output('stream cluster step-down SPENT');
  await output('stream rmm SPENT 2 --force');
  const jobs = (await millrace.json(['consumer', 'jobs', 'SPENT', 'tried'])) as { seq: number; stranded?: string }[];
  assert.deepEqual(
    jobs.map(({ seq, stranded }) => `${seq} ${stranded}`),
    ['4 undefined', '1 out_of_attempts', '3 out_of_attempts'],
  );
  await output('stream purge SPENT --force');
  for (const name of ['tried', 'dead']) await lists(`consumer jobs SPENT ${name}`, /^No message waits/);
});

test('the reports rank clients by what they send now, in messages or bytes, and kick disconnects one', async () => {
  const urls = millrace.url.split(',');
  const open = (name: string, at: number) => connect({ servers: urls[at]!, name, reconnect: false });
  const [idle, chatty, bulky] = await Promise.all([open('idle', 0), open('chatty', 1), open('bulky', 2)]);
  for (let sent = 0; sent < 20_000; sent++) idle.publish('earlier', new Uint8Array(1000));
  await idle.flush();
  const traffic = setInterval(() => {
    for (let sent = 0; sent < 20; sent++) chatty.publish('now');
    bulky.publish('now', new Uint8Array(1000));
  }, 10);
  const ranking = async (report: string): Promise<string | undefined> =>
    (await output(`server report ${report} ${ADMIN}`)).match(/idle|chatty|bulky/g)?.join(' ');
  try {
    const expected = {
      'connections --duration 300ms': 'chatty bulky idle',
      'connections --duration 300ms --sort in-bytes --account SHOP --top 2': 'bulky idle',
      'connections --duration 0s --top 1': 'idle',
      'connections --duration 300ms --host n3': 'bulky',
      'busy --duration 300ms': 'chatty bulky',
      'busy --duration 300ms --sort in-bytes': 'bulky chatty',
    };
    assert.deepEqual(await Promise.all(Object.keys(expected).map(ranking)), Object.values(expected));
    clearInterval(traffic);

    const kick = `server kick n2 ${chatty.info!.client_id}`;
    assert.match((await run(kick)).stderr, /needs a user of the system account/);
    assert.match(await output(`${kick} ${ADMIN}`), /^n2 has disconnected client \d+/);
    await chatty.closed();
    assert.match((await run(`${kick} ${ADMIN}`)).stderr, /n2: no such client/);
    await Promise.all([idle.flush(), bulky.flush()]);
  } finally {
    clearInterval(traffic);
    await Promise.all([idle, chatty, bulky].map((client) => client.close()));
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
