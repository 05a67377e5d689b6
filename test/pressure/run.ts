/**
 * `npm run pressure -- [options]`: real nodes in cgroups with little memory, under random mixes of the loads in loads.ts.
 * It fails if a node ends or logs an exception, if the cluster doesn't serve again afterwards, or if bytes stay charged to
 * the memory budget. The seed chooses the loads. Needs Linux and root.
 *
 *     --nodes 1|3  --minutes 10  --seed 1  --limit 256 (MiB)  --sync-ms 0 (added to each sync)  --only LOAD,LOAD
 */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect, type NatsConnection } from 'nats';
import { callApi } from '../harness/api-call.ts';
import { exceptionsInLog } from '../harness/logged-exceptions.ts';
import { MILLRACE, type ServerProcess, type Servers, startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { Random } from '../sim/random.ts';
import { Crowd } from './crowd.ts';
import { CREATED_PREFIX, FILE_STREAMS, LARGE_BYTES, LOADS, MEMORY_STREAMS, STOCK_MESSAGES } from './loads.ts';
import { anonymousBytes, MemoryCgroups } from './memory-cgroups.ts';

const MIB = 2 ** 20;
const ROUND_MS = 8000;
const MOST_LOADS = 4;
/** Longer than a round, because the loads don't answer. */
const PING_SECONDS = 20;
const SAMPLE_MS = 10;
/** Chance that the streams are emptied after a round. Otherwise the next round begins with what they hold. */
const TIDY_CHANCE = 0.25;
const SLOW_SYNCS = join(import.meta.dirname, '..', 'harness', 'slow-syncs.cjs');
const SHOWN_LINES = 20;
const CALL = { timeout: 10_000 };

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1' },
    minutes: { type: 'string', default: '10' },
    seed: { type: 'string', default: '1' },
    limit: { type: 'string', default: '256' },
    'sync-ms': { type: 'string', default: '0' },
    only: { type: 'string', default: Object.keys(LOADS).join(',') },
  },
});
const [nodes, limitBytes, syncMs] = [Number(values.nodes), Number(values.limit) * MIB, Number(values['sync-ms'])];
const chosen = values.only.split(',');
const unknown = chosen.find((name) => !(name in LOADS));
if (unknown !== undefined) throw new Error(`"${unknown}" is none of the loads: ${Object.keys(LOADS).join(', ')}`);

/** Repeats the call until it succeeds. */
function succeed<T>(connection: NatsConnection, path: string, body: object = {}): Promise<T> {
  return waitFor(path, async () => {
    const answer = await callApi<T & { error?: { description: string } }>(connection, path, body, CALL);
    if (answer.error !== undefined) throw new Error(answer.error.description);
    return answer;
  });
}

function store(connection: NatsConnection, subject: string, bytes: number): Promise<unknown> {
  return waitFor(`a publish to ${subject}`, () => connection.jetstream(CALL).publish(subject, Buffer.alloc(bytes, 1)));
}

async function createStreams(connection: NatsConnection): Promise<void> {
  const numbered = (count: number, make: (at: number) => object) => Array.from({ length: count }, (_, at) => make(at));
  const configs = [
    ...numbered(FILE_STREAMS, (at) => ({ name: `FILE${at}`, subjects: [`file.${at}`], max_bytes: 8 * MIB })),
    ...numbered(MEMORY_STREAMS, (at) => {
      return { name: `MEMORY${at}`, subjects: [`memory.${at}`], storage: 'memory', max_bytes: at % 2 ? 2 * MIB : -1 };
    }),
    { name: 'KEYS', subjects: ['keys.>'], duplicate_window: 10e9 },
    { name: 'ATOMIC', subjects: ['atomic'], allow_atomic: true, max_bytes: 64 * MIB },
    // With one replica, most gets and deliveries cross a link.
    { name: 'STOCK', subjects: ['stock'], allow_direct: true, num_replicas: 1 },
  ] as { readonly name: string }[];
  await Promise.all(
    configs.map((config) => succeed(connection, `STREAM.CREATE.${config.name}`, { num_replicas: nodes, ...config })),
  );
  await Promise.all(Array.from({ length: STOCK_MESSAGES }, () => store(connection, 'stock', LARGE_BYTES)));
}

/** Removes what loads have left in memory, as an operator would. */
async function tidy(connection: NatsConnection): Promise<void> {
  const { streams } = await succeed<{ streams: string[] }>(connection, 'STREAM.NAMES');
  for (const name of streams) {
    if (name.startsWith(CREATED_PREFIX))
      await callApi(connection, `STREAM.DELETE.${name}`, {}, CALL).catch(() => undefined);
    else if (/^(MEMORY|KEYS)/.test(name)) await succeed(connection, `STREAM.PURGE.${name}`);
  }
}

/** The shares of the node's memory budget that hold more than an idle node needs. */
async function chargedShares({ monitorPort }: ServerProcess): Promise<string[]> {
  const metrics = await (await fetch(`http://127.0.0.1:${monitorPort}/metrics`)).text();
  return [...metrics.matchAll(/^millrace_memory_held_bytes\{share="(\w+)"\} (\S+)/gm)]
    .filter(([, share, bytes]) => (share === 'kept' ? Number(bytes) > limitBytes / 8 : Number(bytes) !== 0))
    .map(([, share, bytes]) => `${share}: ${bytes}`);
}

/** Resolves with the highest memory of each node. */
async function watch(servers: Servers, isOver: () => boolean): Promise<number[]> {
  const peaks = servers.nodes.map(() => 0);
  while (!isOver()) {
    await delay(SAMPLE_MS);
    servers.nodes.forEach(({ name, pid }, at) => {
      const bytes = anonymousBytes(pid);
      if (bytes === undefined)
        throw new Error(`${name} has ended, after a peak of ${Math.round(peaks[at]! / MIB)} MiB`);
      peaks[at] = Math.max(peaks[at]!, bytes);
    });
  }
  return peaks;
}

async function runRounds(servers: Servers, connection: NatsConnection): Promise<void> {
  const random = new Random(Number(values.seed));
  const varzOf = (node: ServerProcess) => node.document<{ websocket: { port: number } }>('/varz');
  const webSocketPorts = (await Promise.all(servers.nodes.map(varzOf))).map(({ websocket }) => websocket.port);
  let names = 0;
  let peak = 0;
  for (let round = 1; (round - 1) * ROUND_MS < Number(values.minutes) * 60_000; round++) {
    const loads = random.shuffled(chosen).slice(0, 1 + random.below(MOST_LOADS));
    const crowd = new Crowd();
    process.stdout.write(`round ${round}: ${loads.join(', ')}`);
    try {
      for (const load of loads) {
        const own = random.fork();
        const [port, webSocketPort] = [() => own.pick(servers.nodes).port, () => own.pick(webSocketPorts)];
        const mqttPort = (): number => own.pick(servers.nodes).mqttPort;
        LOADS[load]!({ crowd, random: own, port, webSocketPort, mqttPort, name: () => `n${names++}` });
      }
      const endMs = performance.now() + ROUND_MS;
      const peaks = await watch(servers, () => performance.now() > endMs);
      peak = Math.max(peak, ...peaks);
      process.stdout.write(`; MiB at most: ${peaks.map((bytes) => Math.round(bytes / MIB)).join(', ')}`);
    } finally {
      console.log();
      crowd.disperse();
    }
    if (!random.chance(TIDY_CHANCE)) continue;
    let isTidy = false;
    await Promise.all([tidy(connection).finally(() => (isTidy = true)), watch(servers, () => isTidy)]);
  }
  console.log(`No node ended; the peak was ${Math.round(peak / MIB)} of ${limitBytes / MIB} MiB.`);
}

/**
 * A node still serves what it has received from clients that are gone, which can be gigabytes once it is inflated. The
 * pressure ends when its next PING finds their sockets closed.
 */
async function waitForCrowdsToLeave(servers: Servers): Promise<void> {
  const startMs = performance.now();
  for (const node of servers.nodes) {
    const hasLeft = async () => (await node.document<{ connections: number }>('/varz')).connections <= 1;
    await waitFor(`the end of the loads' connections to ${node.name}`, hasLeft, 6 * PING_SECONDS * 1000);
  }
  console.log(`The last connection of a load has ended after ${((performance.now() - startMs) / 1000).toFixed(1)} s.`);
}

async function checkRecovery(servers: Servers, connection: NatsConnection): Promise<void> {
  const startMs = performance.now();
  await tidy(connection);
  await succeed(connection, 'STREAM.CREATE.AFTER', { name: 'AFTER', subjects: ['after'], num_replicas: nodes });
  for (const subject of ['after', 'file.0', 'memory.0']) await store(connection, subject, LARGE_BYTES);
  await succeed(connection, 'STREAM.MSG.GET.AFTER', { seq: 1 });
  console.log(`Everything is served again after ${((performance.now() - startMs) / 1000).toFixed(1)} s.`);
  for (const node of servers.nodes) {
    await waitFor(`an empty budget on ${node.name}`, async () => {
      const charged = await chargedShares(node);
      if (charged.length > 0) throw new Error(charged.join(', '));
      return true;
    });
    const exceptions = exceptionsInLog(await node.log());
    if (exceptions.length > 0) throw new Error(`${node.name} has logged exceptions:\n${exceptions.join('\n')}`);
  }
  console.log('All charged bytes were released.');
}

async function run(servers: Servers): Promise<void> {
  const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
  try {
    await createStreams(connection);
    await runRounds(servers, connection);
    await waitForCrowdsToLeave(servers);
    await checkRecovery(servers, connection);
  } catch (error) {
    for (const node of servers.nodes)
      console.log(
        `--- ${node.name}\n${(await node.log())
          .split('\n')
          .filter((line) => !/\[INF\]| - [cm]id:|Healthcheck|^ *\d+: 0x/.test(line))
          .slice(-SHOWN_LINES)
          .join('\n')}`,
      );
    throw error;
  } finally {
    await connection.close();
  }
}

const nodeNames = Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
const cgroups = new MemoryCgroups({ nodes: nodeNames, limitBytes, binary: MILLRACE });
try {
  const servers = await startServers({
    nodes,
    binary: cgroups.launcher,
    mqtt: '',
    jetstream: `max_memory_store: ${limitBytes}`,
    config: `ping_interval: ${PING_SECONDS}s, websocket { listen: "127.0.0.1:-1", no_tls: true, compression: true }`,
    env: syncMs > 0 ? { NODE_OPTIONS: `--require ${JSON.stringify(SLOW_SYNCS)}`, SLOW_SYNC_MS: `${syncMs}` } : {},
  });
  await run(servers).finally(() => servers.stop('SIGKILL'));
} finally {
  cgroups.remove();
}
