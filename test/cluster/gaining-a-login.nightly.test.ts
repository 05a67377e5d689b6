/** Tests that a running cluster gains a login, and keeps it through an upgrade, one node at a time. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect, StorageType } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { executableOf } from '../harness/release-builds.ts';
import { LAST_RELEASE, missingReleases } from '../harness/releases.ts';
import { MILLRACE, type ServerProcess, type Servers, withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const skip = missingReleases();

/** Waits until all nodes are linked, and stores a message through each. Returns the stream's number of messages. */
async function storeThroughAll({ nodes }: Servers): Promise<number> {
  let last = 0;
  for (const node of nodes) {
    await waitFor(`${node.name} being linked`, async () => (await node.document('/routez'))['num_routes'] === 2);
    const client = await connect({ servers: node.url, ignoreClusterUpdates: true });
    const options = { msgID: crypto.randomUUID() };
    await waitFor('an ack', async () => (last = (await client.jetstream().publish('orders', '', options)).seq) > 0);
    await client.close();
  }
  return last;
}

async function restart(node: ServerProcess, env: NodeJS.ProcessEnv, binary = MILLRACE): Promise<void> {
  await node.kill('SIGTERM');
  node.binary = binary;
  node.start(env);
}

/** Runs each step on one node after the other. The cluster must stay whole, and then refuse a node without a login. */
async function rollOut(...steps: readonly ((node: ServerProcess) => Promise<void>)[]): Promise<void> {
  await withServers({ nodes: 3, binary: await executableOf(LAST_RELEASE), cluster: '# login' }, async (servers) => {
    const client = await connect({ servers: servers.first.url });
    const { streams } = await client.jetstreamManager(PATIENT);
    const config = { name: 'ORDERS', subjects: ['orders'], num_replicas: 3, storage: StorageType.File };
    await waitFor('the stream', () => streams.add(config).then(() => true));
    await client.close();
    let stored = 0;
    for (const step of steps) {
      for (const node of servers.nodes) {
        await step(node);
        await node.ready();
        assert.equal(await storeThroughAll(servers), (stored += 3));
      }
    }
    const { first } = servers;
    const logged = (await first.log()).length;
    await writeFile(first.configFile, (await readFile(first.configFile, 'utf8')).replace(/^authorization.*/m, ''));
    await restart(first, {});
    await waitFor('the refusal', async () => (await first.log()).slice(logged).includes('user or password is wrong'));
    assert.equal((await first.document('/routez'))['num_routes'], 0);
  });
}

test('nodes get a login by a reload, and are then upgraded', { skip }, () =>
  rollOut(
    async (node) => {
      const login = 'authorization { user: node, password: secret }';
      await writeFile(node.configFile, (await readFile(node.configFile, 'utf8')).replace('# login', login));
      process.kill(node.pid!, 'SIGHUP');
      await waitFor('the reload', async () => (await node.log()).includes('Reloaded: cluster authorization'));
    },
    (node) => restart(node, {}),
  ),
);
