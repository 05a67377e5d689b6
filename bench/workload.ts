/**
 * `npm run bench -- workload`: latencies and costs of an application's load (application-load.ts), on fresh clusters in
 * alternation. The counts for each message are steady where times are not. bench/README.md has the options.
 */
import { readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { rationSpent } from '../test/harness/modelled-device.ts';
import { startServers, type ServerOptions, type ServerProcess, type Servers } from '../test/harness/server-process.ts';
import { metricsOf } from '../test/rig/clusters/local-nodes.ts';
import { ApplicationLoad, type LoadPlan } from './application-load.ts';
import { median, sumOf } from './contest.ts';

const { values } = parseArgs({
  options: {
    rates: { type: 'string', default: '200,1000,4000' },
    streams: { type: 'string', default: '10' },
    nodes: { type: 'string', default: '3' },
    warm: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '10' },
  },
});
const { PEER, BASE, VOLUMES, ALWAYS = '1', RUNS = '5' } = process.env;

const COLUMNS = ['ack p50', 'ack p99', 'deliv p50', 'deliv p99', 'cores', 'MiB', 'µs/msg', 'writes/msg', 'syncs/msg'];
/** What each volume has to do, on average. A disk that the nodes share has no such figures. */
if (VOLUMES !== undefined) COLUMNS.push('ops/s', 'MiB/s');

type Contestant = readonly [label: string, options: ServerOptions];

function contestants(nodes: number): Contestant[] {
  const all: Contestant[] = [['millrace', { nodes }]];
  if (BASE !== undefined) all.push(['base', { nodes, binary: BASE }]);
  if (PEER === undefined) return all;
  all.push(['peer', { nodes, binary: PEER }]);
  if (ALWAYS !== '0') all.push(['always', { nodes, binary: PEER, jetstream: 'sync_interval: always' }]);
  return all;
}

async function writeCalls({ pid }: ServerProcess): Promise<number> {
  return Number(/syscw: (\d+)/.exec(await readFile(`/proc/${pid}/io`, 'utf8'))?.[1]);
}

/** NaN for the reference server, which has no such metric. */
async function syncs(node: ServerProcess): Promise<number> {
  const metrics = await metricsOf(node);
  return Number(/^millrace_fsync_duration_seconds_count\S* (\d+)/m.exec(metrics)?.[1]);
}

/** The operations and MiB that a volume has served so far, on average. */
function volumeUse({ nodes }: Servers): number[] {
  if (VOLUMES === undefined) return [];
  let [operations, bytes] = [0, 0];
  for (const spent of nodes.map(({ storeDir }) => rationSpent(storeDir))) {
    operations += spent.operations;
    bytes += spent.bytes;
  }
  return [operations / nodes.length, bytes / nodes.length / 2 ** 20];
}

/** Returns the 50th and the 99th percentile. */
function spread(latencies: number[]): number[] {
  latencies.sort((a, b) => a - b);
  return [0.5, 0.99].map((share) => latencies[Math.floor(latencies.length * share)]!);
}

/** Returns a value for each of `COLUMNS`. */
async function measure([, options]: Contestant, plan: LoadPlan): Promise<number[]> {
  const servers = await startServers(options);
  const cpuSeconds = (): Promise<number> => sumOf(servers, (node) => node.cpuSeconds());
  try {
    const load = await ApplicationLoad.prepare(servers, plan);
    // The first request for metrics loads their library, which must not delay the messages that count.
    await sumOf(servers, syncs);
    await load.run(Number(values.warm));
    const before = {
      syncs: await sumOf(servers, syncs),
      writes: await sumOf(servers, writeCalls),
      volume: volumeUse(servers),
      cpu: await cpuSeconds(),
    };
    const startMs = performance.now();
    const { acks, deliveries } = await load.run(Number(values.seconds));
    const cpu = (await cpuSeconds()) - before.cpu;
    const seconds = (performance.now() - startMs) / 1000;
    const volume = volumeUse(servers).map((count, at) => (count - before.volume[at]!) / seconds);
    const mib = (await sumOf(servers, (node) => node.residentBytes())) / servers.nodes.length / 2 ** 20;
    const costs = [
      cpu * 1e6,
      (await sumOf(servers, writeCalls)) - before.writes,
      (await sumOf(servers, syncs)) - before.syncs,
    ];
    load.close();
    const perMessage = costs.map((cost) => cost / acks.length);
    return [...spread(acks), ...spread(deliveries), cpu / seconds, mib, ...perMessage, ...volume];
  } finally {
    await servers.stop('SIGKILL');
  }
}

function row(label: string, cells: readonly string[]): string {
  return label.padEnd(26) + cells.map((cell) => cell.padStart(11)).join('');
}

function shown(value: number): string {
  return Number.isNaN(value) ? '' : value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0);
}

for (const rate of values.rates.split(',').map(Number)) {
  const plan = { rate, streams: Number(values.streams) };
  const sizes = values.nodes.split(',').map(Number);
  const all = sizes.flatMap(contestants).map((contestant) => ({ contestant, runs: [] as number[][] }));
  for (let round = 0; round < Number(RUNS); round++) {
    for (const { contestant, runs } of all) runs.push(await measure(contestant, plan));
  }
  console.log(row(`${rate}/s, ${plan.streams} streams`, COLUMNS));
  for (const { contestant, runs } of all) {
    console.log(
      row(
        `${contestant[0]}, ${contestant[1].nodes} nodes`,
        COLUMNS.map((_, column) => shown(median(runs.map((run) => run[column]!)))),
      ),
    );
  }
}
