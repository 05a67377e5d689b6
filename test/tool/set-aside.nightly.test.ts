/** Follows docs/recovery.md through two histories with real nodes, until all messages are back. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, headers, type NatsConnection } from 'nats';
import { PATIENT, REPEATED } from '../harness/patience.ts';
import { type ServerProcess, withServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine } from './command-line.ts';

const config = `accounts {
  SYS: { users: [{ user: admin, password: secret }] }
  SHOP: { jetstream: enabled, users: [{ user: shop, password: shop }] }
}
system_account: SYS
no_auth_user: shop`;
const ADMIN = ['--user', 'admin', '--password', 'secret'];
const [SHARED, NEWER] = [100, 5000];

const storeOf = ({ directory, name }: ServerProcess): string => join(directory, name);
const payloadOf = (seq: number): Buffer =>
  createHash('sha512')
    .update(String(seq))
    .digest()
    .subarray(seq % 65);

/** On a busy machine, the burst can cause an election. Publishes then need their ids, to be repeated. */
async function publish(connection: NatsConnection, firstSeq: number, count: number): Promise<void> {
  const js = connection.jetstream(PATIENT);
  const acks = Array.from({ length: count }, (_, at) => {
    const tags = headers();
    const msgID = String(firstSeq + at);
    tags.set('Number', msgID);
    return waitFor('a publish', () =>
      js.publish(`orders.${at % 7}`, payloadOf(firstSeq + at), { headers: tags, msgID }),
    );
  });
  await Promise.all(acks);
}

/** The messages from `firstSeq` on, with all that is stored about them. */
async function messagesOf(connection: NatsConnection, stream: string, firstSeq: number): Promise<unknown[]> {
  const reader = await connection.jetstream(PATIENT).consumers.get(stream, { opt_start_seq: firstSeq });
  const found: unknown[] = [];
  for await (const { seq, info, subject, headers: tags, data } of await reader.consume()) {
    found.push([seq, info.timestampNanos, subject, tags?.get('Number'), Buffer.from(data)]);
    if (info.pending === 0) break;
  }
  return found;
}

test('the messages of a losing history are restored byte for byte, from what was set aside or from a refused disk', () =>
  withServers({ nodes: 3, config, jetstream: 'key: "a key for the disks"' }, async (servers) => {
    const [first, second, newest] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
    const [old, backups] = [[first, second], temporaryDirectory('set-aside')];
    const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
    const millrace = new CommandLine(first.url);
    const stop = (nodes: readonly ServerProcess[]): Promise<unknown> =>
      Promise.all(nodes.map((node) => node.kill('SIGTERM')));
    const verified = (): Promise<boolean> =>
      waitFor('equal replicas', async () => (await millrace.run(['server', 'verify', ...ADMIN])).code === 0);
    const store = (id: string): Promise<unknown> =>
      waitFor('a publish', () => connection.jetstream(REPEATED).publish('orders.other', id, { msgID: id }));
    try {
      await millrace.output(['stream', 'add', 'ORDERS', '--subjects', 'orders.>', '--replicas', '3']);
      await publish(connection, 1, SHARED - 1);
      await verified();
      await stop(servers.nodes);
      for (const node of old) await cp(storeOf(node), `${storeOf(node)}.copy`, { recursive: true });
      await servers.start();
      await store('first of the newer history');
      await publish(connection, SHARED + 1, NEWER - 1);
      const newer = await messagesOf(connection, 'ORDERS', SHARED);
      await verified();
      await stop(servers.nodes);
      await cp(storeOf(newest), `${storeOf(newest)}.copy`, { recursive: true });
      for (const node of old) {
        await rm(storeOf(node), { recursive: true });
        await rename(`${storeOf(node)}.copy`, storeOf(node));
        node.start();
      }
      await store('the other history');
      newest.start();

      // Until both old nodes have heard of their loss, a dry run describes another situation.
      await waitFor('the advice', async () => {
        const health = await (await fetch(`http://127.0.0.1:${first.monitorPort}/healthz`)).text();
        return health.includes('latest writes lost on n1, n2') && health.includes('another history on n3');
      });
      const plan = await waitFor('a plan', async () => {
        const text = await millrace.output(['server', 'rescue', '--dry-run', ...ADMIN]);
        return text.includes('Set aside') && text;
      });
      assert.match(
        plan,
        /SHOP +ORDERS +n[12]: 100 messages, the last at .* n3: 5,099 messages, the last at .* 5,000\n/,
      );
      assert.match(await millrace.output(['server', 'rescue', '--force', ...ADMIN]), /5,000\nWhat is set aside/);
      assert.match(await newest.log(), /5000 messages of ORDERS are set aside/);
      assert.match(
        await millrace.output(['server', 'set-aside', 'ls', ...ADMIN]),
        /n3:1 +SHOP +ORDERS +5,000 +100-5099/,
      );
      assert.equal((await millrace.run(['server', 'set-aside', 'ls'])).code, 1, "only the system's users may ask");
      await millrace.output(['server', 'set-aside', 'backup', backups, ...ADMIN]);
      const [name] = await readdir(join(backups, 'SHOP'));
      await millrace.output([
        'stream',
        'restore',
        join(backups, 'SHOP', name!),
        '--name',
        'ASIDE',
        '--subjects',
        'aside.>',
      ]);
      assert.deepEqual(await messagesOf(connection, 'ASIDE', 1), newer);
      assert.match((await millrace.run(['server', 'set-aside', 'rm', 'n3:1', ...ADMIN])).stderr, /without --force/);
      await millrace.output(['server', 'set-aside', 'rm', 'n3:1', '--force', ...ADMIN]);
      assert.equal(await millrace.output(['server', 'set-aside', 'ls', ...ADMIN]), 'Nothing is set aside.\n');

      // The disk as it was before the rescue is now one that the cluster refuses. With another password, it runs alone.
      await stop([newest]);
      await rm(storeOf(newest), { recursive: true });
      await rename(`${storeOf(newest)}.copy`, storeOf(newest));
      const text = await readFile(newest.configFile, 'utf8');
      await writeFile(
        newest.configFile,
        text.replace(/routes: \[.*\]/, 'authorization { user: alone, password: alone }'),
      );
      newest.start();
      const alone = new CommandLine(newest.url);
      await waitFor('a rescue', async () => (await alone.run(['server', 'rescue', '--force', ...ADMIN])).code === 0);
      await alone.output(['stream', 'backup', 'ORDERS', join(backups, 'refused')]);
      await stop([newest]);
      const renamed = ['--name', 'REFUSED', '--subjects', 'refused.>'];
      await millrace.output(['stream', 'restore', join(backups, 'refused'), ...renamed]);
      assert.deepEqual(await messagesOf(connection, 'REFUSED', SHARED), newer);
    } finally {
      await connection.close();
    }
  }));
