/**
 * Tests leaf links between two clusters of three servers. Those with the reference server need the path of its
 * executable in the environment variable PEER.
 */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CrossTraffic } from './cross-traffic.ts';
import { leafs, listeningPorts, PEER } from './linked-processes.ts';

const TIMEOUT = { timeout: 30_000 };
const SAME_NODE = { ignoreClusterUpdates: true, maxReconnectAttempts: -1, reconnectTimeWait: 100 };
const MESSAGES = 100;
const needsPeer = PEER === undefined && 'needs PEER';

interface Estate {
  readonly servers: readonly [hub: Servers, leaf: Servers];
  /** Connections to all nodes, first of the hub, then of the leaf. */
  readonly connections: readonly NatsConnection[];
}

async function withEstate(
  binaries: readonly [string | undefined, string | undefined],
  { oneProcess }: { readonly oneProcess: boolean },
  run: (estate: Estate) => Promise<void>,
) {
  const started: Servers[] = [];
  const connections: NatsConnection[] = [];
  const start = async (name: 'hub' | 'leaf', binary: string | undefined, leafNodes: string): Promise<Servers> => {
    const config = `leafnodes { ${leafNodes} }`;
    const common = { nodes: 3, oneProcess, name, jetstream: `domain: ${name}`, config };
    const servers = await startServers({ ...common, ...(binary !== undefined && { binary }) });
    started.push(servers);
    return servers;
  };
  try {
    const hub = await start('hub', binaries[0], 'listen: "127.0.0.1:-1"');
    const ports = await Promise.all(hub.nodes.map(({ monitorPort }) => listeningPorts(monitorPort)));
    // A restarted node must listen on the port that it chose the first time.
    for (const [i, { directory, name }] of hub.nodes.entries()) {
      const file = join(directory, `${name}.conf`);
      await writeFile(file, (await readFile(file, 'utf8')).replace(':-1', `:${ports[i]!.leaf}`));
    }
    const urls = ports.map(({ leaf: port }) => `"nats-leaf://127.0.0.1:${port}"`).join();
    const leaf = await start('leaf', binaries[1], `reconnect: "200ms", remotes: [{ urls: [${urls}] }]`);
    for (const node of leaf.nodes) {
      await waitFor(`${node.name} having a link`, async () => (await leafs(node.monitorPort)).length === 1);
    }
    for (const node of [...hub.nodes, ...leaf.nodes]) {
      connections.push(await connect({ servers: node.url, ...TIMEOUT, ...SAME_NODE }));
    }
    await run({ servers: [hub, leaf], connections });
  } finally {
    await Promise.all(connections.map((connection) => connection.close()));
    await Promise.all(started.map((servers) => servers.stop('SIGKILL')));
  }
}

for (const [who, binaries, skip] of [
  ['our servers on both sides', [undefined, undefined], false],
  ['a hub of ours', [undefined, PEER], needsPeer],
  ['the reference server as hub', [PEER, undefined], needsPeer],
] as const) {
  describe(`two clusters with ${who}`, { skip }, () => {
    test('deliver everything once, and store it once', () =>
      withEstate(binaries, { oneProcess: true }, async ({ connections }) => {
        const received = connections.map((connection) => {
          const texts: string[] = [];
          connection.subscribe('all', {
            callback: (_error, message) => {
              texts.push(message.string());
            },
          });
          return texts;
        });
        await Promise.all(connections.map((connection) => connection.flush()));
        await waitFor('everybody hearing everybody', () => {
          for (const [i, connection] of connections.entries()) connection.publish('all', `hello ${i}`);
          return received.every((texts) => new Set(texts).size === connections.length);
        });
        for (const [i, connection] of connections.entries()) {
          for (let n = 0; n < MESSAGES; n++) connection.publish('all', `${i} ${n}`);
        }
        const counted = (texts: readonly string[]): string[] => texts.filter((text) => !text.startsWith('hello'));
        const expected = MESSAGES * connections.length;
        await waitFor('all messages', () => received.every((texts) => counted(texts).length >= expected));
        await Promise.all(connections.map((connection) => connection.flush()));
        for (const texts of received) {
          const ofAll = counted(texts);
          assert.equal(ofAll.length, expected);
          for (const i of connections.keys()) {
            const own = ofAll.filter((text) => text.startsWith(`${i} `));
            assert.deepEqual(
              own,
              Array.from({ length: MESSAGES }, (_, n) => `${i} ${n}`),
            );
          }
        }

        const [hub, , , leaf] = connections as [NatsConnection, NatsConnection, NatsConnection, NatsConnection];
        for (const [from, to, domain] of [
          [leaf, hub, 'hub'],
          [hub, leaf, 'leaf'],
        ] as const) {
          const away = await waitFor('a speaker for the cluster', () => jetstreamManager(from, { domain, ...TIMEOUT }));
          await away.streams.add({ name: `S_${domain}`, subjects: [`s.${domain}`], num_replicas: 3 });
          const js = jetstream(from, TIMEOUT);
          await waitFor('the stream being known', async () => (await js.publish(`s.${domain}`, 'first')).seq === 1);
          for (let n = 0; n < MESSAGES; n++) await js.publish(`s.${domain}`, String(n));
          const near = await jetstreamManager(to, TIMEOUT);
          assert.equal((await near.streams.info(`S_${domain}`)).state.messages, MESSAGES + 1);
        }
      }));

    test('keep the order and deliver nothing twice while each node is killed and restarted', () =>
      withEstate(binaries, { oneProcess: false }, async ({ servers: [hub, leaf], connections }) => {
        const traffic = new CrossTraffic(connections);
        try {
          await traffic.flows();
          for (const node of [...hub.nodes, ...leaf.nodes]) {
            await node.kill('SIGKILL');
            node.start();
            await node.ready();
            await traffic.flows();
          }
        } finally {
          traffic.stop();
        }
        assert.deepEqual(traffic.faults.slice(0, 10), []);
      }));
  });
}
