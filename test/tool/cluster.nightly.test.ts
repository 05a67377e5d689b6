/**
 * Tests the commands for clusters and operators with three real nodes. At the end, two of them are lost permanently.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { balancingMoves } from '../../src/tool/streams/balance.ts';
import { startServers, type ServerProcess, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine, shellWords } from './command-line.ts';

const ACCOUNTS = `accounts {
  SYS: { users: [{ user: admin, password: secret }] }
  SHOP: { jetstream: enabled, users: [{ user: shop, password: shop }] }
}
system_account: SYS
no_auth_user: shop`;
const ADMIN = ['--user', 'admin', '--password', 'secret'];

interface Info {
  readonly config: { readonly num_replicas: number };
  readonly state: { readonly messages: number };
  readonly cluster: {
    readonly leader?: string;
    readonly replicas?: readonly { readonly name: string; readonly current: boolean }[];
  };
}

/** Returns the commands in a section of a documentation page. */
function commandsIn(path: string, heading: string): readonly string[] {
  const page = readFileSync(join(import.meta.dirname, '..', '..', path), 'utf8');
  const section = page.split(`## ${heading}\n`)[1]!.split('\n## ')[0]!;
  return [...section.matchAll(/^(?:bin\/)?millrace (.*)$/gm)].map(([, line]) => line!);
}

describe('a cluster', { skip: process.env['TARGET'] !== undefined && 'needs its own nodes' }, () => {
  let servers: Servers;
  const millrace = new CommandLine();
  const directory = temporaryDirectory('tool');
  before(async () => {
    servers = await startServers({ nodes: 3, config: ACCOUNTS });
    millrace.url = servers.urls.join(',');
  });
  after(async () => {
    await servers.stop('SIGKILL');
  });
  const stream = (...words: string[]): Promise<string> => millrace.output(['stream', ...words]);
  const info = async (name = 'ORDERS'): Promise<Info> => (await millrace.json(['stream', 'info', name])) as Info;
  /** Waits until ORDERS has this number of replicas, and all are current. */
  const settled = (replicas: number): Promise<boolean> =>
    waitFor(`${replicas} current replicas`, async () => {
      const { config, cluster } = await info();
      const followers = cluster.replicas ?? [];
      const current = cluster.leader !== undefined && followers.every((one) => one.current);
      return current && config.num_replicas === replicas && followers.length === replicas - 1;
    });

  test('the leader and the number of replicas of a stream can be chosen', async () => {
    await stream('add', 'ORDERS', '--subjects', 'orders.>', '--replicas', '3');
    await millrace.output(['pub', 'orders.{{Count}}', 'm{{Count}}', '--count', '20', '-J', '-q']);
    await settled(3);
    const { cluster } = await info();
    const next = cluster.replicas![0]!.name;
    await waitFor('the leader that is preferred', async () => {
      if ((await info()).cluster.leader === next) return true;
      assert.equal(
        await stream('cluster', 'step-down', 'ORDERS', '--preferred', next),
        'The leader of ORDERS stepped down.\n',
      );
      return false;
    });
    await settled(3);
    assert.match(await stream('report'), /^ORDERS +file +0 +20 .* n\d\*, n\d/m);
    const full = await millrace.run(['stream', 'cluster', 'peer-remove', 'ORDERS', next, '--force']);
    assert.deepEqual([full.code, full.stderr], [1, 'millrace: peer remap failed (10075)\n']);
    assert.match(await stream('edit', 'ORDERS', '--replicas', '1'), /^num_replicas: 3 -> 1\n/);
    await settled(1);
    await stream('cluster', 'scale', 'ORDERS', '3');
    await settled(3);
    assert.equal(await millrace.output(['kv', 'ls']), 'No buckets.\n');
  });

  test('more replicas than servers are refused with the number that would do', async () => {
    for (const words of ['stream add FIVE --replicas 5', 'kv add five --replicas 5', 'stream cluster scale ORDERS 5']) {
      const { code, stderr } = await millrace.run(shellWords(words));
      assert.equal(code, 1, words);
      assert.match(stderr, /\(10005\)\n5 replicas need 5 running servers .* announces 3\. Use --replicas 3,/, words);
    }
  });

  test('account restore recreates all streams with their replicas', async () => {
    await millrace.output(['consumer', 'add', 'ORDERS', 'worker']);
    await millrace.output(['consumer', 'next', 'ORDERS', 'worker', '--count', '5']);
    const backup = join(directory, 'account');
    assert.match(await millrace.output(['account', 'backup', backup]), /^ORDERS +20$/m);
    const present = await millrace.run(['account', 'restore', backup]);
    assert.equal(present.code, 1);
    assert.match(
      present.stderr,
      /^ORDERS: .* To have both: .* --name ORDERS_OLD .*\nmillrace: 1 of 1 streams failed\n$/,
    );
    await stream('rm', 'ORDERS', '--force');
    assert.match(await millrace.output(['account', 'restore', backup]), /^ORDERS +20$/m);
    await settled(3);
    assert.equal(await millrace.output(['consumer', 'next', 'ORDERS', 'worker', '--raw']), 'm6');
  });

  test('only a user of the system account can make the leader of the cluster step down', async () => {
    const unknown = await millrace.run(['server', 'cluster', 'peer-remove', 'nobody', '--force', ...ADMIN]);
    assert.deepEqual([unknown.code, unknown.stderr], [1, 'millrace: server is not a member of the cluster (10044)\n']);
    const words = ['server', 'cluster', 'step-down'];
    // Requests of other users get no answer. On a busy machine, the connection itself may time out first.
    assert.equal((await millrace.run([...words, '--timeout', '1s'])).code, 1);
    const stranger = await millrace.run(['stream', 'ls', '--user', 'eve', '--password', 'x']);
    assert.match(stranger.stderr, /^millrace: cannot connect to .*: the server refuses these credentials/);
    assert.equal(await millrace.output([...words, ...ADMIN]), 'The leader of the cluster stepped down.\n');
  });

  test('the documented commands for clusters work', async () => {
    const lines = commandsIn('docs/command-line.md', 'In a cluster');
    assert.ok(lines.length >= 5);
    for (const line of lines) {
      const { code, stderr } = await millrace.run(shellWords(line));
      assert.equal(code, 0, `millrace ${line}: ${stderr}`);
    }
  });

  test('server verify confirms equal replicas, also with --read', async () => {
    await millrace.output(['stream', 'add', 'LOCAL', '--subjects', 'local.>']);
    await millrace.output(['pub', 'orders.{{Count}}', 'm{{Count}}', '--count', '280', '-J', '-q']);
    await settled(3);
    const { streams } = (await millrace.json(['server', 'verify', '--read', ...ADMIN])) as {
      readonly streams: readonly {
        readonly stream: string;
        readonly verdict: string;
        readonly replicas: readonly string[];
      }[];
    };
    const orders = streams.find(({ stream }) => stream === 'ORDERS');
    assert.deepEqual([orders?.verdict, orders?.replicas], ['equal', ['n1', 'n2', 'n3']]);
    assert.ok(streams.every(({ verdict }) => verdict === 'equal'));
  });

  test('a drained server stops, and is reported as missing until it is started again', async () => {
    const [first, , last] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
    const there = new CommandLine(first.url);
    const drained = await there.output(['server', 'drain', last.name, '--force', '--wait', '60s', ...ADMIN]);
    assert.equal(drained, `${last.name} has stopped.\n`);
    assert.equal(await last.kill('SIGTERM'), 0, 'it ended by itself');
    last.start();
    await last.ready();
    await settled(3);
  });

  test('the survivors continue after server rescue, and refuse a lost node that returns with its data', async () => {
    const { leader: local } = (await info('LOCAL')).cluster;
    const survivor = servers.nodes.find(({ name }) => name !== local)!;
    const lost = servers.nodes.filter((node) => node !== survivor);
    const refused = await millrace.run(['server', 'rescue', '--force', ...ADMIN]);
    assert.deepEqual([refused.code, /nothing is to be rescued/.test(refused.stderr)], [1, true]);

    for (const node of lost) await node.kill('SIGKILL');
    const alone = new CommandLine(survivor.url);
    const plan = await waitFor('the survivor to know that it is alone', async () => {
      const text = await alone.output(['server', 'rescue', '--dry-run', ...ADMIN]);
      return text.includes(`Do not answer: ${lost.map(({ name }) => name).join(', ')}`) && text;
    });
    assert.match(plan, /ORDERS +1 of 3 +continues on/);
    assert.match(plan, /LOCAL +0 of 1 +LOST/);
    assert.match(plan, /purged or deleted messages may come back/);
    const unasked = await alone.run(['server', 'rescue', ...ADMIN]);
    assert.match(unasked.stderr, /not done without --force/);

    const result = await alone.output(['server', 'rescue', '--force', ...ADMIN]);
    assert.match(result, /^The cluster continues with n\d\.\n/);
    assert.match(result, /purged or deleted messages may come back/);
    await waitFor(
      'a message to be stored',
      async () => (await alone.run(['pub', 'orders.new', 'after', '-J'])).code === 0,
    );
    const orders = (await alone.json(['stream', 'info', 'ORDERS'])) as Info;
    assert.deepEqual([orders.state.messages, orders.config.num_replicas], [301, 1]);

    const returning = lost[0]!;
    returning.start();
    await waitFor('the lost node to stop', async () => (await returning.log()).includes('continue without this node'));
    await returning.kill('SIGKILL');
    await rm(join(servers.directory, returning.name), { recursive: true });
    returning.start();
    await returning.ready();
    await waitFor('a second replica', async () => {
      return (await alone.run(['stream', 'cluster', 'scale', 'ORDERS', '2'])).code === 0;
    });
    millrace.url = survivor.url;
    await settled(2);
    assert.equal((await info()).state.messages, 301);
  });
});

test('balancing moves leaders from the server with most to that with fewest, with no unnecessary moves', () => {
  const placed = (name: string, leader: string, ...others: string[]): Parameters<typeof balancingMoves>[0][number] => ({
    config: { name } as never,
    cluster: { leader, replicas: others.map((other) => ({ name: other, current: true, offline: false })) } as never,
  });
  const skewed = ['A', 'B', 'C', 'D', 'E', 'F'].map((name) => placed(name, 'n1', 'n2', 'n3'));
  assert.deepEqual(
    balancingMoves(skewed).map(({ stream, to }) => `${stream} ${to}`),
    ['A n2', 'B n3', 'C n2', 'D n3'],
  );
  assert.deepEqual(balancingMoves([placed('A', 'n1', 'n2'), placed('B', 'n1')]), [
    { stream: 'A', from: 'n1', to: 'n2' },
  ]);
  assert.deepEqual(balancingMoves([placed('A', 'n1'), placed('B', 'n1')]), []);
  assert.deepEqual(balancingMoves([placed('A', 'n1', 'n2'), placed('B', 'n2', 'n1')]), []);
});
