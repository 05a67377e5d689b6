/**
 * `npm run bench -- jobs`: the cost of order by key, on three nodes with the official JavaScript client. Cases run in
 * alternation, and the median counts.
 *
 * RUN_SECONDS (default 5): length of a run. RUNS (default 3). KEYS (default 1000). WORKERS (default 20). PEER:
 * executable of the reference server, which keeps the order with `max_ack_pending: 1`.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, jetstream, jetstreamManager } from '@nats-io/jetstream';
import type { ConsumerConfig, ConsumerMessages, JetStreamManager } from '@nats-io/jetstream';
import { connect, nanos, type NatsConnection } from '@nats-io/transport-node';
import { startServers, type Servers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { Random } from '../test/sim/random.ts';
import { alternate, times } from './contest.ts';

const SECONDS = Number(process.env['RUN_SECONDS'] ?? 5);
const RUNS = Number(process.env['RUNS'] ?? 3);
const KEYS = Number(process.env['KEYS'] ?? 1000);
const WORKERS = Number(process.env['WORKERS'] ?? 20);
const PEER = process.env['PEER'];
const WORK_MS = 5;
const WARM_UP_MS = 1000;
/** More than the workers can finish in one run. */
const JOBS = Math.ceil((2 * WORKERS * (SECONDS * 1000 + WARM_UP_MS)) / WORK_MS);
/** Jobs that a worker holds, including the one that it works on. */
const PREFETCH = 2;
const PUBLISHERS = 200;
const STREAM = 'JOBS';
const CONSUMER = 'workers';
const STUCK_SUBJECT = 'jobs.0';
const PAYLOAD = Buffer.alloc(128);
const ORDERED = { metadata: { 'millrace.order_by': 'subject' } };

interface Cluster {
  readonly servers: Servers;
  readonly manager: JetStreamManager;
  /** One for each worker, spread over the nodes. */
  readonly connections: readonly NatsConnection[];
}

interface Case {
  readonly name: string;
  /** The case that this one is compared with. */
  readonly base?: Case;
  readonly measure: () => Promise<number>;
}

async function withCluster(binary: string | undefined, use: (cluster: Cluster) => Promise<void>): Promise<void> {
  const servers = await startServers({ nodes: 3, ...(binary !== undefined && { binary }) });
  const connections: NatsConnection[] = [];
  try {
    while (connections.length < Math.max(WORKERS, servers.urls.length)) {
      connections.push(await connect({ servers: servers.urls[connections.length % servers.urls.length]! }));
    }
    await use({ servers, connections, manager: await waitFor('JetStream', () => jetstreamManager(connections[0]!)) });
  } finally {
    await Promise.all(connections.map((connection) => connection.close()));
    await servers.stop('SIGKILL');
  }
}

/** Returns by how much `count` grows per second, after a warm-up. */
async function rateOf(count: () => number): Promise<number> {
  await delay(WARM_UP_MS);
  const [before, startMs] = [count(), performance.now()];
  await delay(SECONDS * 1000);
  return ((count() - before) * 1000) / (performance.now() - startMs);
}

async function report(unit: string, cases: readonly Case[]): Promise<void> {
  const rates = await alternate(cases, RUNS, ({ measure }) => measure());
  for (const [at, { name, base }] of cases.entries()) {
    const ratio = base && `${(rates[at]! / rates[cases.indexOf(base)]!).toFixed(2)} x ${base.name}`;
    console.log(`${name.padEnd(36)}${Math.round(rates[at]!).toString().padStart(8)} ${unit}/s   ${ratio ?? ''}`);
  }
}

async function storeJobs({ manager, connections }: Cluster): Promise<void> {
  await waitFor('the stream', () => manager.streams.add({ name: STREAM, subjects: ['jobs.*'], num_replicas: 3 }));
  const js = jetstream(connections[0]!);
  const random = new Random(1);
  await js.publish(STUCK_SUBJECT, PAYLOAD);
  await times(JOBS, PUBLISHERS, () => js.publish(`jobs.${random.below(KEYS)}`, PAYLOAD));
}

/** Returns the jobs per second of a new consumer. Workers never answer the jobs of the subject `stuck`. */
async function work(
  { manager, connections }: Cluster,
  config: Partial<ConsumerConfig>,
  stuck?: string,
): Promise<number> {
  const patient = { durable_name: CONSUMER, ack_policy: AckPolicy.Explicit, ack_wait: nanos(3_600_000) };
  await manager.consumers.add(STREAM, { ...patient, ...config });
  const queues = await Promise.all(
    connections.slice(0, WORKERS).map(async (connection) => {
      const consumer = await jetstream(connection).consumers.get(STREAM, CONSUMER);
      return consumer.consume({ max_messages: PREFETCH });
    }),
  );
  let done = 0;
  const worker = async (queue: ConsumerMessages): Promise<void> => {
    for await (const job of queue) {
      if (job.subject === stuck) continue;
      await delay(WORK_MS);
      job.ack();
      done++;
    }
  };
  const workers = queues.map(worker);
  const rate = await rateOf(() => done);
  await Promise.all([...queues.map((queue) => queue.close()), ...workers]);
  await manager.consumers.delete(STREAM, CONSUMER);
  return rate;
}

async function compareOrder(ours: Cluster, peer: Cluster | undefined): Promise<void> {
  await storeJobs(ours);
  const plain: Case = { name: 'without order', measure: () => work(ours, {}) };
  const ordered: Case = { name: 'order by key', base: plain, measure: () => work(ours, ORDERED) };
  const stuck: Case = {
    name: 'order by key, one stuck',
    base: ordered,
    measure: () => work(ours, ORDERED, STUCK_SUBJECT),
  };
  const cases = [plain, ordered, stuck];
  if (peer !== undefined) {
    await storeJobs(peer);
    cases.push({ name: 'peer, max_ack_pending 1', base: ordered, measure: () => work(peer, { max_ack_pending: 1 }) });
  }
  await report('jobs', cases);
}

await withCluster(undefined, async (ours) => {
  await (PEER === undefined ? compareOrder(ours, undefined) : withCluster(PEER, (peer) => compareOrder(ours, peer)));
});
