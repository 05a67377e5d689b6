/** Tests upgrades of clusters whose nodes have a password: the nodes must stay linked, or say why they can't. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect, StorageType } from 'nats';
import { APPLY_LEVEL, OLDEST_PEER_LEVEL } from '../../src/stream/index.ts';
import { PATIENT } from '../harness/patience.ts';
import { executableOf } from '../harness/release-builds.ts';
import { findRelease, LAST_RELEASE, missingReleases, RELEASES, type Release } from '../harness/releases.ts';
import { MILLRACE, withServers } from '../harness/server-process.ts';
import type { ServerOptions, ServerProcess, Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const skip = missingReleases();
const LOGIN = 'authorization { user: node, password: secret }';
const HOLD = '\nfeature_flags { hold_apply_level: true }\n';

/** Runs `step` on each of the nodes in turn. After each, all must be linked, and no message may be missing. */
type RollOut = (step: (node: ServerProcess) => Promise<void>, nodes?: readonly ServerProcess[]) => Promise<void>;

async function withCluster(
  release: Release,
  options: Partial<ServerOptions>,
  script: (servers: Servers, rollOut: RollOut) => Promise<void>,
): Promise<void> {
  await withServers({ nodes: 3, binary: await executableOf(release), cluster: LOGIN, ...options }, async (servers) => {
    const client = await connect({ servers: servers.first.url });
    const { streams } = await client.jetstreamManager(PATIENT);
    const config = { name: 'ORDERS', subjects: ['orders'], num_replicas: 3, storage: StorageType.File };
    await waitFor('the stream', () => streams.add(config).then(() => true));
    await client.close();
    let stored = 0;
    await script(servers, async (step, nodes = servers.nodes) => {
      for (const node of nodes) {
        await step(node);
        await node.ready();
        assert.equal(await storeThroughAll(servers), (stored += 3));
      }
    });
  });
}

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

async function restart(node: ServerProcess, binary = MILLRACE): Promise<void> {
  await node.kill('SIGTERM');
  node.binary = binary;
  node.start();
}

async function editConfig({ configFile }: ServerProcess, edit: (config: string) => string): Promise<void> {
  await writeFile(configFile, edit(await readFile(configFile, 'utf8')));
}

async function expectLevel({ nodes }: Servers, level: number): Promise<void> {
  for (const node of nodes) {
    const shown = async () => (await node.document<{ apply_level: { level: number } }>('/varz')).apply_level.level;
    await waitFor(`level ${level} on ${node.name}`, async () => (await shown()) === level);
  }
}

test('nodes get a login by a reload, are upgraded, and refuse a node without it', { skip }, () =>
  withCluster(LAST_RELEASE, { cluster: '# login' }, async ({ first }, rollOut) => {
    await rollOut(async (node) => {
      await editConfig(node, (config) => config.replace('# login', LOGIN));
      process.kill(node.pid!, 'SIGHUP');
      await waitFor('the reload', async () => (await node.log()).includes('Reloaded: cluster authorization'));
    });
    await rollOut(restart);
    const logged = (await first.log()).length;
    await editConfig(first, (config) => config.replace(LOGIN, ''));
    await restart(first);
    await waitFor('the refusal', async () => (await first.log()).slice(logged).includes('user or password is wrong'));
    assert.equal((await first.document('/routez'))['num_routes'], 0);
  }),
);

for (const turn of ['first', 'last']) {
  test(`nodes whose routes name only a seed stay linked if the seed is upgraded ${turn}`, { skip }, () =>
    withCluster(LAST_RELEASE, { hasOneSeed: true }, async (servers, rollOut) => {
      await rollOut(restart, turn === 'first' ? servers.nodes : servers.nodes.toReversed());
      await expectLevel(servers, APPLY_LEVEL);
    }),
  );
}

test('a cluster of 0.12.0 that is held at level 9 moves to level 10, and can go back to 0.12.0', { skip }, async () => {
  const last = await executableOf(LAST_RELEASE);
  await withCluster(findRelease('0.11.0')!, {}, async (servers, rollOut) => {
    for (const node of servers.nodes) await editConfig(node, (config) => config + HOLD);
    await rollOut((node) => restart(node, last));
    await expectLevel(servers, 9);
    await rollOut(restart);
    await rollOut((node) => restart(node, last));
    // That release reports only a level that is stored.
    await expectLevel(servers, OLDEST_PEER_LEVEL);
    await rollOut(async (node) => {
      await editConfig(node, (config) => config.replace(HOLD, ''));
      await restart(node);
    });
    await expectLevel(servers, APPLY_LEVEL);
  });
});

test(
  'a node that is too old hears that, although it has the right password, and no node advises a rescue',
  { skip },
  () =>
    withCluster(RELEASES.at(-2)!, {}, async ({ nodes }, rollOut) => {
      const [first, second, third] = nodes as [ServerProcess, ServerProcess, ServerProcess];
      const assertAdvice = async (node: ServerProcess): Promise<void> => {
        const health = await waitFor(`the reason on ${node.name}`, async () => {
          const { error = '' } = await node.document<{ error?: string }>('/healthz');
          return error.includes('too old for this cluster: stop all nodes') && error;
        });
        assert.doesNotMatch(health, /rescue|password/);
      };
      const logged = (await first.log()).length;
      await restart(first);
      await assertAdvice(first);
      await restart(second);
      await assertAdvice(third);
      assert.doesNotMatch((await first.log()).slice(logged), /password is wrong/);
      await rollOut(restart, [third]);
    }),
);
