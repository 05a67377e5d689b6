/**
 * `npm run bench -- gets`: what linearizable gets cost in a bucket with three replicas, with the official JavaScript
 * client. It compares the default with plain gets on the same nodes, and with the reference server if PEER names its
 * executable. They run in alternation, and the median counts.
 *
 * RUN_SECONDS (default 0.6): length of a run. RUNS (default 7).
 */
import { setTimeout as delay } from 'node:timers/promises';
import { jetstreamManager } from '@nats-io/jetstream';
import { Kvm, type KV } from '@nats-io/kv';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { startServers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { alternate, times } from './contest.ts';

const RUN_MS = 1000 * Number(process.env['RUN_SECONDS'] ?? 0.6);
const RUNS = Number(process.env['RUNS'] ?? 7);
const WARM_UP_RUNS = 3;
const PEER = process.env['PEER'];
const KEYS = 1000;
const VALUE = Buffer.alloc(128);
/** The read leases of one case end before the next begins. */
const REST_MS = 250;

/** A bucket, opened through each node, and first through its leader's. */
interface Side {
  readonly name: string;
  readonly buckets: readonly KV[];
}

type Step = (buckets: readonly KV[], count: number) => Promise<unknown>;

async function get(bucket: KV, count: number): Promise<void> {
  if ((await bucket.get(`${count % KEYS}`)) === null) throw new Error('a key is missing');
}

function put(bucket: KV, count: number): Promise<number> {
  return bucket.put(`${count % KEYS}`, VALUE);
}

const CASES: readonly (readonly [name: string, inFlight: number, step: Step])[] = [
  ['get at a follower, 1 in flight', 1, (buckets, count) => get(buckets[1]!, count)],
  ['get at a follower, 64 in flight', 64, (buckets, count) => get(buckets[1]!, count)],
  ['16 clients, a put in ten', 16, (buckets, count) => (count % 10 === 0 ? put : get)(buckets[count % 3]!, count)],
  ['put without readers, 1 in flight', 1, (buckets, count) => put(buckets[0]!, count)],
];

async function rateOf({ buckets }: Side, inFlight: number, step: Step): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  const client = async (): Promise<void> => {
    while (performance.now() - startMs < RUN_MS) await step(buckets, count++);
  };
  await Promise.all(Array.from({ length: inFlight }, client));
  return (1000 * count) / (performance.now() - startMs);
}

async function openSide(connections: readonly NatsConnection[], name: string, metadata = {}): Promise<Side> {
  const open = (connection: NatsConnection): Promise<KV> =>
    waitFor('the bucket', () => new Kvm(connection).create(name, { replicas: 3, metadata }));
  const bucket = await open(connections[0]!);
  await times(KEYS, 20, (key) => waitFor('a put', () => put(bucket, key)));
  // All buckets get the same leader, so that the same process answers their gets.
  const [first] = connections as [NatsConnection];
  const { streams } = await jetstreamManager(first);
  const preferred = first.info!.server_name;
  await waitFor('the first node leads', async () => {
    if ((await streams.info(`KV_${name}`)).cluster?.leader === preferred) return true;
    await first.request(`$JS.API.STREAM.LEADER.STEPDOWN.KV_${name}`, JSON.stringify({ placement: { preferred } }));
    await delay(REST_MS);
    return false;
  });
  return { name, buckets: await Promise.all(connections.map(open)) };
}

async function withCluster(binary: string | undefined, use: (at: NatsConnection[]) => Promise<void>): Promise<void> {
  const servers = await startServers({ nodes: 3, ...(binary !== undefined && { binary }) });
  const connections: NatsConnection[] = [];
  try {
    for (const url of servers.urls) connections.push(await connect({ servers: url }));
    await use(connections);
  } finally {
    await Promise.all(connections.map((connection) => connection.close()));
    await servers.stop('SIGKILL');
  }
}

async function compare(sides: readonly Side[]): Promise<void> {
  for (const [name, inFlight, step] of CASES) {
    const measure = (side: Side): Promise<number> => rateOf(side, inFlight, step);
    await delay(REST_MS);
    await alternate(sides, WARM_UP_RUNS, measure);
    const [own, ...others] = await alternate(sides, RUNS, measure);
    const ratios = others.map((rate, at) => `${(own! / rate).toFixed(2)} x ${sides[at + 1]!.name}`);
    console.log(`${name.padEnd(36)}${Math.round(own!).toString().padStart(8)}/s   ${ratios.join('   ')}`);
  }
}

await withCluster(undefined, async (ours) => {
  const sides = [await openSide(ours, 'default'), await openSide(ours, 'plain', { 'millrace.reads': 'plain' })];
  if (PEER === undefined) await compare(sides);
  else await withCluster(PEER, async (theirs) => compare([...sides, await openSide(theirs, 'peer')]));
});
