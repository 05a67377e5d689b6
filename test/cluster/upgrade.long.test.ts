/**
 * Tests upgrades from released versions: a new server opens the store of each of them, and the nodes of a cluster of the
 * last one are replaced one by one while clients are active, and go back. An earlier release is refused.
 */
import assert from 'node:assert/strict';
import { cp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { connect as connectLater } from '@nats-io/transport-node';
import { connect, RequestStrategy, type NatsConnection, type PubAck, type StreamInfo } from 'nats';
import { THIRD_TIER } from '../harness/seeds.ts';
import { nextBeat } from '../harness/pace.ts';
import { PATIENT } from '../harness/patience.ts';
import { executableOf } from '../harness/release-builds.ts';
import { findRelease, LAST_RELEASE, missingReleases, RELEASES, type Release } from '../harness/releases.ts';
import { MILLRACE, startServers, type ServerProcess, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import {
  acceptsRollupWhenFull,
  addDecidedStreams,
  changeLeaders,
  DECIDED_STREAMS,
  requestDecisions,
  waitForExpiry,
} from './decided-requests.ts';
import { publishUntilAcked } from './real-nodes.ts';
import { SteadyStream } from './steady-stream.ts';
import { contentOf } from './store-content.ts';
import { assertSettingsWork, storeOldKeys } from './upgraded-settings.ts';
import { continueWork, LASTING_STREAMS, SIGN_OF_DAMAGE, writeStore } from './written-store.ts';

const REPLICATED = [
  ['FILES', 'file'],
  ['MEMORY', 'memory'],
] as const;

const LAST_WITHOUT_SETTINGS = findRelease('b0fa0f0')!;

const skip = missingReleases();

/** Sends requests through an old and a new node, and changes the leaders of the streams in between. */
async function decideAmongBoth({ nodes }: Servers, stage: string): Promise<void> {
  for (const { name, url } of [nodes.at(-1)!, nodes[0]!]) {
    const connection = await connect({ servers: url, ignoreClusterUpdates: true });
    try {
      await requestDecisions(connection, `${stage}${name}`);
      assert.ok(await acceptsRollupWhenFull(connection));
      await changeLeaders(connection);
    } finally {
      await connection.close();
    }
  }
}

/** The messages in the replica of the node to which `connection` leads, by sequence. */
async function messagesAt(connection: NatsConnection, stream: string): Promise<Map<number, string>> {
  const { state } = await (await connection.jetstreamManager(PATIENT)).streams.info(stream);
  const messages = new Map<number, string>();
  for (let last = 0; last < state.last_seq; last = Math.max(...messages.keys())) {
    const request = JSON.stringify({ seq: last + 1, batch: 500 });
    const options = { strategy: RequestStrategy.SentinelMsg, maxWait: PATIENT.timeout };
    for await (const reply of await connection.requestMany(`$JS.API.DIRECT.GET.${stream}`, request, options)) {
      const seq = Number(reply.headers?.get('Nats-Sequence'));
      if (seq > 0) messages.set(seq, reply.string());
    }
    assert.ok(Math.max(0, ...messages.keys()) > last, `${stream} has messages after ${last}`);
  }
  return messages;
}

/** Checks that every node has the same messages, and that all acknowledged messages are among them. */
async function assertReplicas(servers: Servers, stream: string, acked: ReadonlyMap<number, number>): Promise<void> {
  const found: Map<number, string>[] = [];
  for (const node of servers.nodes) {
    const connection = await connect({ servers: node.url, ignoreClusterUpdates: true });
    found.push(await messagesAt(connection, stream));
    await connection.close();
  }
  for (const [number, seq] of acked) assert.equal(found[0]!.get(seq), String(number), `${stream}: message ${seq}`);
  for (const other of found.slice(1)) assert.deepEqual(other, found[0], stream);
}

function storeOf({ directory, name }: ServerProcess): string {
  return join(directory, name);
}

async function storeFormatOf(node: ServerProcess): Promise<number> {
  const files = await readdir(storeOf(node), { recursive: true });
  const identity = files.find((file) => file.endsWith('identity.json'))!;
  return (JSON.parse(await readFile(join(storeOf(node), identity), 'utf8')) as { readonly format: number }).format;
}

/** Has a single server of a release write a store, and checks that the new version opens all of it. */
async function assertOpensStore(release: Release, format: number, signal: NodeJS.Signals): Promise<void> {
  const jetstream = format === release.storeFormats.encrypted ? 'key: "a key for the upgrade"' : '';
  const servers = await startServers({ nodes: 1, binary: await executableOf(release), jetstream });
  const { first: server } = servers;
  try {
    const client = await connect({ servers: server.url });
    const work = await writeStore(client);
    const contents = await Promise.all(LASTING_STREAMS.map((stream) => contentOf(client, stream)));
    await client.close();
    await server.kill(signal);
    assert.equal(await storeFormatOf(server), format);

    server.binary = MILLRACE;
    server.start();
    await server.ready();
    const connection = await connect({ servers: server.url });
    for (const [at, stream] of LASTING_STREAMS.entries()) {
      assert.deepEqual(await contentOf(connection, stream), contents[at], stream);
    }
    await continueWork(connection, work, release);
    await connection.close();
  } finally {
    await servers.stop('SIGKILL');
  }
}

describe('the stores of all releases', { skip }, () => {
  // Each format comes from the release that introduced it, and the present one also from the last release.
  const writers = RELEASES.flatMap((release) =>
    Object.values(release.storeFormats).map((format) => ({ release, format })),
  ).filter(({ release, format }, at, all) => {
    const isFirst = all.findIndex((other) => other.format === format) === at;
    return isFirst || (release === LAST_RELEASE && format === release.storeFormats.plain);
  });
  for (const { release, format } of writers) {
    const isFormer = format < LAST_RELEASE.storeFormats.plain;
    for (const signal of isFormer ? (['SIGTERM', 'SIGKILL'] as const) : (['SIGKILL'] as const)) {
      const server = `${release.version} (${release.commit}), stopped by ${signal}`;
      const tier = signal === 'SIGKILL' ? {} : THIRD_TIER;
      test(`the new version opens the complete store of format ${format} from ${server}`, tier, async () => {
        await assertOpensStore(release, format, signal);
      });
    }
  }

  test(
    'settings that an old server stored and ignored stay without effect, and it refuses the new store',
    THIRD_TIER,
    async () => {
      const old = await executableOf(LAST_WITHOUT_SETTINGS);
      const servers = await startServers({ nodes: 1, binary: old });
      const { first: server } = servers;
      const connection = await connect({ servers: server.url, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
      const restart = async (binary: string): Promise<void> => {
        await server.kill('SIGTERM');
        server.binary = binary;
        await servers.start();
      };
      try {
        await storeOldKeys(connection);
        await restart(MILLRACE);
        await assertSettingsWork(connection);
        await assert.rejects(restart(old), /the data has format 4/);
      } finally {
        await connection.close();
        await servers.stop('SIGKILL');
      }
    },
  );
});

describe('a cluster of the last release', { skip }, () => {
  let binary: string;
  before(async () => {
    binary = await executableOf(LAST_RELEASE);
  });

  test('nodes are upgraded one by one while clients are active, and all replicas stay equal', async () => {
    const servers = await startServers({ nodes: 3, binary });
    const options = { servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 };
    const [connection, loaded] = [await connect(options), await connectLater(options)];
    const clients: SteadyStream[] = [];
    try {
      await addDecidedStreams(connection);
      for (const [name, storage] of REPLICATED) clients.push(await SteadyStream.start(loaded, name, storage));
      for (const [at, node] of servers.nodes.entries()) {
        await Promise.all(clients.map((each) => each.progress(20)));
        await replace(node, MILLRACE);
        await Promise.all(clients.map((each) => each.progress(20)));
        if (node !== servers.nodes.at(-1)) await decideAmongBoth(servers, String(at));
      }
      for (const [at, [name]] of REPLICATED.entries()) {
        await assertReplicas(servers, name, await clients[at]!.finish());
      }
      await requestDecisions(connection, 'upgraded');
      await waitForExpiry(connection);
      for (const stream of DECIDED_STREAMS) await assertReplicas(servers, stream, new Map());
      for (const node of servers.nodes) assert.doesNotMatch(await node.log(), SIGN_OF_DAMAGE, node.name);
    } finally {
      await Promise.allSettled(clients.map((each) => each.close()));
      await Promise.all([connection.close(), loaded.close()]);
      await servers.stop('SIGKILL');
    }
  });

  test('replicas of both versions catch up from checkpoints of the other', async () => {
    const servers = await startServers({ nodes: 3, binary });
    const [first, second, third] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
    const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
    const { streams } = await connection.jetstreamManager(PATIENT);
    const acked = new Map<number, number>();
    /** Stores and deletes messages. Then the nodes restart, after which their logs begin at a checkpoint. */
    const change = async (nodes: readonly ServerProcess[]): Promise<void> => {
      const numbers = Array.from({ length: 300 }, (_, at) => (acked.size === 0 ? 0 : 1000) + at);
      const publish = (number: number): Promise<PubAck> => publishUntilAcked(connection, `FILES.${number % 7}`, number);
      await publish(numbers[0]!);
      for (const [at, { seq }] of (await Promise.all(numbers.map(publish))).entries()) acked.set(numbers[at]!, seq);
      await streams.deleteMessage('FILES', acked.get(numbers[10]!)!, false);
      acked.delete(numbers[10]!);
      await Promise.all(nodes.map((node) => node.kill('SIGTERM')));
    };
    const start = async (): Promise<void> => {
      await servers.start();
      await waitFor('equal replicas', async () => {
        await assertReplicas(servers, 'FILES', acked);
        return true;
      });
    };
    try {
      await streams.add({ name: 'FILES', subjects: ['FILES.*'], num_replicas: 3, allow_direct: true });
      await third.kill('SIGTERM');
      await change([first, second]);
      third.binary = MILLRACE;
      await start();

      await second.kill('SIGTERM');
      await change([first, third]);
      first.binary = MILLRACE;
      await start();
      for (const node of servers.nodes) assert.doesNotMatch(await node.log(), SIGN_OF_DAMAGE, node.name);
    } finally {
      await connection.close();
      await servers.stop('SIGKILL');
    }
  });

  test(
    'nodes are upgraded one by one under load: no publish fails, none is lost, and nothing is rescued',
    THIRD_TIER,
    async () => {
      const servers = await startServers({ nodes: 3, binary });
      const acked = new Map<number, number>();
      try {
        await addNumbers(servers.first);
        for (const [at, node] of servers.nodes.entries()) {
          // A client library may drop a message while it reconnects, so the publisher uses a node that keeps running.
          const connection = await connect({ servers: servers.nodes[(at + 1) % 3]!.url, ignoreClusterUpdates: true });
          const progress = { isUpgraded: false };
          const publish = async (): Promise<void> => {
            while (!progress.isUpgraded) await publishNumbers(connection, acked, 4).then(nextBeat);
          };
          await Promise.all([publish(), replace(node, MILLRACE).finally(() => (progress.isUpgraded = true))]).finally(
            () => connection.close(),
          );
        }
        await assertReplicas(servers, 'NUMBERS', acked);
        for (const node of servers.nodes)
          assert.doesNotMatch(await node.log(), /rescue\.begun|rescued|appointed|amnesia/, node.name);
      } finally {
        await servers.stop('SIGKILL');
      }
    },
  );

  for (const interval of ['always', '2m']) {
    test(
      `all nodes crash half way through an upgrade, with sync_interval ${interval}: nothing is lost or doubled`,
      THIRD_TIER,
      async () => {
        const servers = await startServers({ nodes: 3, binary, jetstream: `sync_interval: "${interval}"` });
        const options = { servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 };
        const [connection, loaded] = [await connect(options), await connectLater(options)];
        const client = await SteadyStream.start(loaded, 'FILES', 'file');
        try {
          const { streams } = await connection.jetstreamManager(PATIENT);
          await streams.add({ name: 'ALL', sources: [{ name: 'FILES' }], num_replicas: 3 });
          await streams.add({ name: 'COPY', mirror: { name: 'FILES' }, num_replicas: 3 });
          for (const node of servers.nodes) {
            await client.progress(10);
            await replace(node, MILLRACE);
            if (node !== servers.nodes[1]) continue;
            await client.recordAcks();
            await Promise.all(servers.nodes.map((each) => each.kill('SIGKILL')));
            await servers.start();
          }
          await client.progress(10);
          const acked = await client.finish();
          await assertReplicas(servers, 'FILES', acked);
          const counts = (): Promise<number[]> =>
            Promise.all(['FILES', 'ALL', 'COPY'].map(async (name) => (await streams.info(name)).state.messages));
          await waitFor('the source and the mirror', async () => new Set(await counts()).size === 1);
          for (const node of servers.nodes) assert.doesNotMatch(await node.log(), SIGN_OF_DAMAGE, node.name);
        } finally {
          await Promise.allSettled([client.close(), connection.close(), loaded.close()]);
          await servers.stop('SIGKILL');
        }
      },
    );
  }

  test(
    'nodes go back until the last one is upgraded, although they have restarted while it was down',
    THIRD_TIER,
    async () => {
      const servers = await startServers({ nodes: 3, binary });
      const [first, second, last] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
      const options = { servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 };
      const [connection, loaded] = [await connect(options), await connectLater(options)];
      const client = await SteadyStream.start(loaded, 'FILES', 'file');
      let rounds = 0;
      /** Kills the nodes, because a checkpoint would hide the level of their entries. */
      const restart = async (nodes: readonly ServerProcess[], executable: string): Promise<void> => {
        await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
        for (const node of nodes) Object.assign(node, { binary: executable }).start();
        await Promise.all(nodes.map((node) => node.ready()));
        await client.progress(10);
        await client.recordAcks();
        for (const name of singles) await publishUntilAcked(connection, name, rounds);
        rounds++;
      };
      const singles = await addStreamOnEach(connection, [first, second]);
      try {
        for (const node of [first, second]) await restart([node], MILLRACE);
        await last.kill('SIGKILL');
        await restart([first, second], MILLRACE);
        await restart([last], binary);
        for (const node of [first, second]) await restart([node], binary);

        await assertReplicas(servers, 'FILES', await client.finish());
        for (const name of singles) assert.equal((await messagesAt(connection, name)).size, rounds, name);
        for (const node of servers.nodes) assert.doesNotMatch(await node.log(), SIGN_OF_DAMAGE, node.name);
      } finally {
        await Promise.allSettled([client.close(), connection.close(), loaded.close()]);
        await servers.stop('SIGKILL');
      }
    },
  );

  test(
    'a node that goes back after the last upgrade is refused with advice, and loses nothing',
    THIRD_TIER,
    async () => {
      const servers = await startServers({ nodes: 3, binary });
      const [first, second] = servers.nodes as [ServerProcess, ServerProcess];
      const acked = new Map<number, number>();
      try {
        await addNumbers(first);
        for (const node of servers.nodes) await replace(node, MILLRACE);
        await publishSomeAt(servers, second, acked);
        await first.kill('SIGKILL');
        Object.assign(first, { binary }).start();
        await waitFor('the refusal', async () => /has apply level 11|reached level 11/.test(await first.log()));
        await replace(first, MILLRACE);
        await publishSomeAt(servers, first, acked);
      } finally {
        await servers.stop('SIGKILL');
      }
    },
  );

  test('nodes of an earlier release are refused, and all say what to do, which then works', async () => {
    const earlier = RELEASES.at(-2)!;
    const servers = await startServers({ nodes: 3, binary: await executableOf(earlier) });
    const [first, second, third] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
    const acked = new Map<number, number>();
    const reason = new RegExp(`advertises version ${earlier.version}.*too old for this cluster: stop all nodes`);
    const assertAdvice = async (node: ServerProcess): Promise<void> => {
      const health = await waitFor(`the reason on ${node.name}`, async () => {
        const { error = '' } = await node.document<{ error?: string }>('/healthz');
        return reason.test(error) && reason.test(await node.log()) && error;
      });
      assert.doesNotMatch(health + (await node.log()), /rescue/);
    };
    try {
      await addNumbers(first);
      await first.kill('SIGTERM');
      const { length: earlierChars } = await first.log();
      Object.assign(first, { binary: MILLRACE }).start();
      await assertAdvice(first);
      const connection = await connect({ servers: second.url, ignoreClusterUpdates: true });
      acked.set(0, (await publishUntilAcked(connection, 'NUMBERS.next', 0).finally(() => connection.close())).seq);
      assert.doesNotMatch((await first.log()).slice(earlierChars), /peer\.up/);

      await second.kill('SIGTERM');
      Object.assign(second, { binary: MILLRACE }).start();
      await assertAdvice(third);
      await replace(third, MILLRACE);
      await Promise.all([first.ready(), second.ready()]);
      await assertReplicas(servers, 'NUMBERS', acked);
    } finally {
      await servers.stop('SIGKILL');
    }
  });

  for (const [kind, options] of Object.entries({
    'with JetStream': {},
    'without JetStream': { withoutJetStream: 1 },
    'with a password': { cluster: 'authorization { user: node, password: secret }' },
  })) {
    const title = `a seed node ${kind} learns from their calls that its peers are too old`;
    test(title, THIRD_TIER, async () => {
      const binary = await executableOf(RELEASES.at(-2)!);
      const servers = await startServers({ nodes: 3, binary, ...options });
      const seed = servers.nodes[2]!;
      try {
        await seed.kill('SIGTERM');
        const path = join(seed.directory, `${seed.name}.conf`);
        await writeFile(path, (await readFile(path, 'utf8')).replace(/routes: \[.*\]/, ''));
        Object.assign(seed, { binary: MILLRACE }).start();
        const health = await waitFor('the reason', async () => {
          const { error = '' } = await seed.document<{ error?: string }>('/healthz?ready=1');
          return error.includes('too old for this cluster') && error;
        });
        assert.doesNotMatch(health, /rescue/);
      } finally {
        await servers.stop('SIGKILL');
      }
    });
  }

  test(
    'a cluster whose disks were rolled back rescues itself, although a node has the last release',
    THIRD_TIER,
    async () => {
      const servers = await startServers({ nodes: 3, binary });
      const [first, second, third] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
      const acked = new Map<number, number>();
      try {
        await addNumbers(first);
        for (const node of servers.nodes) {
          await publishSomeAt(servers, node, acked);
          await stopAndCopy(servers, [node]);
          if (node !== third) await servers.start();
        }
        third.start();
        // One at a time, so that the two older disks can't elect a leader before they hear of their loss.
        for (const node of [first, second]) {
          await upgradeOnCopy(node);
          await waitFor(`${node.name} noticing its loss`, async () => (await node.log()).includes('node.amnesia'));
        }
        await Promise.all(servers.nodes.map((node) => node.ready()));
        assert.match(await third.log(), /cluster\.rescued/);
        await assertReplicas(servers, 'NUMBERS', acked);
      } finally {
        await servers.stop('SIGKILL');
      }
    },
  );

  test(
    'a disk of 0.3.0 sets its messages aside, although the old disks have forgotten that they served without it',
    THIRD_TIER,
    async () => {
      const servers = await startServers({ nodes: 3, binary: await executableOf(findRelease('0.3.0')!) });
      const [first, second, third] = servers.nodes as [ServerProcess, ServerProcess, ServerProcess];
      const fill = async (node: ServerProcess, name: string, config: object, count: number): Promise<void> => {
        const connection = await connect({ servers: node.url });
        await (await connection.jetstreamManager(PATIENT)).streams.add({ name, ...config });
        for (let left = count; left > 0; left--) await connection.jetstream(PATIENT).publish(name);
        await connection.close();
      };
      try {
        await fill(first, 'SHARED', { num_replicas: 3 }, 2);
        await stopAndCopy(servers, [first, second]);
        await servers.start();
        for (const name of ['SHARED', 'LOST']) await fill(third, name, { num_replicas: 3 }, 5);
        await waitFor('the last disk', async () => (await messagesOn(third)) === 12);
        for (const node of [third, first, second]) await node.kill('SIGKILL');

        for (const node of [first, second]) await upgradeOnCopy(node, node.binary);
        await Promise.all([first.ready(), second.ready()]);
        // It gets the number of LOST, and its limit would leave one of those messages.
        await fill(first, 'OTHER', { num_replicas: 2, max_msgs: 1 }, 200);
        const restartBoth = async (executable: string): Promise<void> => {
          await Promise.all([first.kill('SIGTERM'), second.kill('SIGTERM')]);
          await Promise.all([replace(first, executable), replace(second, executable)]);
        };
        // The history with the later term continues, and a busy machine may have given the third node many elections.
        while ((await lastMetaTermOf(first)) <= (await lastMetaTermOf(third))) await restartBoth(first.binary);
        await restartBoth(MILLRACE);
        await replace(third, MILLRACE);
        for (const name of ['SHARED', 'LOST'])
          await waitFor(name, async () => (await third.log()).includes(`5 messages of ${name} are set aside`));
      } finally {
        await servers.stop('SIGKILL');
      }
    },
  );
});

/** Stops a node in order, and resolves once it is healthy with another executable. */
async function replace(node: ServerProcess, binary: string): Promise<void> {
  await node.kill('SIGTERM');
  Object.assign(node, { binary }).start();
  await node.ready();
}

/** Gives each of `nodes` a stream with one replica, and returns their names. Streams on other nodes are deleted. */
async function addStreamOnEach(connection: NatsConnection, nodes: readonly ServerProcess[]): Promise<string[]> {
  const { streams } = await connection.jetstreamManager(PATIENT);
  const added: StreamInfo[] = [];
  const on = ({ name }: ServerProcess) => added.find(({ cluster }) => cluster?.leader === name);
  while (!nodes.every(on)) added.push(await streams.add({ name: `SINGLE${added.length}`, allow_direct: true }));
  const kept = nodes.map((node) => on(node)!.config.name);
  for (const { config } of added) if (!kept.includes(config.name)) await streams.delete(config.name);
  return kept;
}

async function lastMetaTermOf(node: ServerProcess): Promise<number> {
  const terms = [...(await node.log()).matchAll(/group\.leader .*name=_meta_ .*term=(\d+)/g)];
  return Number(terms.at(-1)![1]);
}

async function messagesOn({ monitorPort }: ServerProcess): Promise<number> {
  const answer = await fetch(`http://127.0.0.1:${monitorPort}/jsz`);
  return ((await answer.json()) as { readonly messages: number }).messages;
}

/**
 * Stops all nodes, and copies the stores of `copied`. Those stop first: a node that is elected while its peers stop keeps
 * an entry that they never get, which a rescue would take for a second history.
 */
async function stopAndCopy({ nodes }: Servers, copied: readonly ServerProcess[]): Promise<void> {
  for (const node of [...copied, ...nodes]) await node.kill('SIGTERM');
  for (const node of copied) await cp(storeOf(node), `${storeOf(node)}.copy`, { recursive: true });
}

/** Rolls the store of a stopped node back to its copy, and starts this build or another on it. */
async function upgradeOnCopy(node: ServerProcess, binary = MILLRACE): Promise<void> {
  await rm(storeOf(node), { recursive: true });
  await rename(`${storeOf(node)}.copy`, storeOf(node));
  node.binary = binary;
  node.start();
}

/** Publishes twenty numbers at a node, one by one, and checks that all replicas have them. */
async function publishSomeAt(servers: Servers, { url }: ServerProcess, acked: Map<number, number>): Promise<void> {
  const connection = await connect({ servers: url });
  for (let round = 0; round < 20; round++) await publishNumbers(connection, acked, 1);
  await connection.close();
  await assertReplicas(servers, 'NUMBERS', acked);
}

async function addNumbers({ url }: ServerProcess): Promise<void> {
  const connection = await connect({ servers: url });
  const { streams } = await connection.jetstreamManager(PATIENT);
  await streams.add({ name: 'NUMBERS', subjects: ['NUMBERS.>'], num_replicas: 3, allow_direct: true });
  await connection.close();
}

/**
 * Publishes the next numbers at once, and repeats none. A busy machine may delay a handover until it becomes an election.
 * The ids let the publisher's node carry the messages over that.
 */
async function publishNumbers(connection: NatsConnection, acked: Map<number, number>, count: number): Promise<void> {
  const js = connection.jetstream(PATIENT);
  const numbers = Array.from({ length: count }, (_, at) => acked.size + at);
  const acks = await Promise.all(numbers.map(String).map((msgID) => js.publish('NUMBERS.next', msgID, { msgID })));
  for (const [at, { seq }] of acks.entries()) acked.set(numbers[at]!, seq);
}
