/**
 * `npm run bench -- throughput [CASE…]`: throughput and latency, as a table. With PEER=/path/to/nats-server every case runs against both
 * servers in alternation, and the table shows medians and ratios. RUNS (default 3) and SCALE (default 1, multiplies the
 * message counts) shorten or lengthen it; ALWAYS=0 leaves out the peer that syncs each message. JETSTREAM='key: x' adds
 * a second Millrace with these lines in its `jetstream` block. BASE=/path/to/bin/millrace adds another build of Millrace
 * (see compare.ts).
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect, RetentionPolicy, StorageType, type JetStreamManager, type NatsConnection } from 'nats';
import { freePorts } from '../test/harness/free-ports.ts';
import { startServers, type ServerProcess, type Servers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { type BenchCase, ORDERED_READER, OTHER_NODE } from './bench-case.ts';
import { CASES } from './cases.ts';
import { leaderOf, median, residentMiB } from './contest.ts';
import { runLoad, type Measurement } from './load-generator.ts';
import { readInOrder } from './ordered-reader.ts';

const RUNS = Number(process.env['RUNS'] ?? 3);
const SCALE = Number(process.env['SCALE'] ?? 1);
const PEER = process.env['PEER'];
const JETSTREAM = process.env['JETSTREAM'];
const BASE = process.env['BASE'];
const WITH_ALWAYS = process.env['ALWAYS'] !== '0';
const filters = process.argv.length > 2 ? process.argv.slice(2) : [''];
const BASE_LABEL = process.env['BASE_NAME'] ?? 'base';
/** Contestants that are not the reference server. */
const OURS: ReadonlySet<string> = new Set(['configured', BASE_LABEL]);
/** Time for a server to remove the files of a deleted stream, which would stall the disk in the next run. */
const REMOVAL_MS = 500;

/** One kind of server with one setting, running while its cases run. */
interface Contestant {
  readonly label: string;
  readonly servers: Servers;
  readonly connection: NatsConnection;
  readonly jsm: JetStreamManager;
  readonly webSocketPort: number;
  /** Share of the case's messages that this server gets: a server that syncs each one would take minutes. */
  readonly share: number;
}

/** Share of the messages for the reference server that syncs every message. */
const SHARE_OF_ALWAYS = 0.05;

async function contestant(label: string, nodes: number, binary?: string, jetstream?: string): Promise<Contestant> {
  const [webSocketPort = 0] = await freePorts(1);
  const config = nodes === 1 ? `websocket { listen: "127.0.0.1:${webSocketPort}", no_tls: true }` : '';
  const servers = await startServers({ nodes, config, ...(binary && { binary }), ...(jetstream && { jetstream }) });
  const connection = await connect({ servers: servers.urls });
  const jsm = await waitFor('JetStream', () => connection.jetstreamManager());
  return { label, servers, connection, jsm, webSocketPort, share: label === 'always' ? SHARE_OF_ALWAYS : 1 };
}

/** The node a case publishes at: the stream's leader, or one that is not. */
async function nodeFor(benchCase: BenchCase, at: Contestant): Promise<ServerProcess> {
  if (benchCase.nodes === 1 || benchCase.stream === undefined) return at.servers.first;
  const leader = await leaderOf('BENCH', at);
  return benchCase.at === 'follower' ? at.servers.nodes.find((node) => node !== leader)! : leader;
}

async function prepare(benchCase: BenchCase, at: Contestant): Promise<void> {
  if (benchCase.stream === undefined) return;
  await at.jsm.streams.add({
    name: 'BENCH',
    subjects: ['bench', 'bench.>'],
    num_replicas: benchCase.nodes === 1 ? 1 : 3,
    storage: StorageType.File,
    retention: RetentionPolicy.Limits,
    ...benchCase.stream,
  });
  for (const config of benchCase.consumers ?? []) {
    const request = JSON.stringify({ stream_name: 'BENCH', config });
    const answer = await at.connection.request(`$JS.API.CONSUMER.CREATE.BENCH.${config.name}`, request);
    const { error } = answer.json<{ readonly error?: { readonly description: string } }>();
    if (error !== undefined) throw new Error(`consumer ${config.name}: ${error.description}`);
  }
}

async function measure(benchCase: BenchCase, at: Contestant): Promise<Measurement> {
  await prepare(benchCase, at);
  const node = await nodeFor(benchCase, at);
  const port = benchCase.at === 'webSocket' ? at.webSocketPort : node.port;
  const count = Math.max(1000, Math.round(benchCase.count * SCALE * at.share));
  const otherPort = String(at.servers.nodes.find((other) => other !== node)?.port);
  let measurement: Measurement | undefined;
  for (const args of benchCase.commands(String(count))) {
    const [mode, ...rest] = args;
    const options = rest.map((option) => (option === OTHER_NODE ? otherPort : option));
    measurement = await (mode === ORDERED_READER
      ? readInOrder(port, rest[0]!, count)
      : runLoad(mode!, port, ...options));
  }
  if (benchCase.stream !== undefined) {
    await at.jsm.streams.delete('BENCH');
    await delay(REMOVAL_MS);
  }
  return measurement!;
}

function row(cells: readonly (string | number)[]): string {
  return cells.map((cell, i) => (i === 0 ? String(cell).padEnd(44) : String(cell).padStart(18))).join('');
}

async function runCase(benchCase: BenchCase, contestants: readonly Contestant[]): Promise<void> {
  const results = new Map(contestants.map(({ label }) => [label, [] as Measurement[]]));
  for (let i = 0; i < RUNS; i++) {
    for (const at of contestants) results.get(at.label)!.push(await measure(benchCase, at));
  }
  const of = (quantity: 'rate' | 'p50_us' | 'p99_us', label: string): number =>
    median(results.get(label)!.map((measurement) => measurement[quantity]));
  const [ours, ...others] = contestants.map(({ label }) => label);
  if (benchCase.shows === 'latency') {
    const both = (label: string): string => `${of('p50_us', label)} (${of('p99_us', label)} us)`;
    console.log(row([`${benchCase.name}: p50 (p99)`, both(ours!), '', ...others.map(both)]));
    return;
  }
  const rate = of('rate', ours!);
  const ratios = others.map((label) => `${Math.round(of('rate', label))} (${(rate / of('rate', label)).toFixed(2)}x)`);
  console.log(row([benchCase.name, Math.round(rate), `${of('p50_us', ours!)} us`, ...ratios]));
}

async function largestResident({ servers }: Contestant): Promise<string> {
  return `${Math.max(...(await residentMiB(servers)))} MiB`;
}

async function runGroup(nodes: number, cases: readonly BenchCase[]): Promise<void> {
  const contestants = [await contestant('millrace', nodes)];
  try {
    if (BASE !== undefined) contestants.push(await contestant(BASE_LABEL, nodes, BASE));
    if (JETSTREAM !== undefined) contestants.push(await contestant('configured', nodes, undefined, JETSTREAM));
    if (PEER !== undefined) {
      contestants.push(await contestant('lazy', nodes, PEER));
      if (WITH_ALWAYS) contestants.push(await contestant('always', nodes, PEER, 'sync_interval: always'));
    }
    const peers = contestants.slice(1).map(({ label }) => (OURS.has(label) ? label : `peer ${label}`));
    console.log(row([`${nodes} node(s), messages/s`, 'millrace', 'p50', ...peers]));
    for (const benchCase of cases) await runCase(benchCase, contestants);
    const [ours = '', ...others] = await Promise.all(contestants.map(largestResident));
    console.log(row(['resident afterwards, largest node', ours, '', ...others]));
  } finally {
    for (const { connection, servers } of contestants) {
      await connection.close();
      await servers.stop('SIGKILL');
    }
  }
}

const unknown = filters.find((text) => !CASES.some(({ name }) => name.includes(text)));
if (unknown !== undefined) {
  console.error(
    `"${unknown}" is no benchmark, and is part of no case. \`npm run bench\` lists the benchmarks. The cases are:`,
  );
  for (const { name } of CASES) console.error(`  ${name}`);
  process.exit(2);
}
for (const nodes of [1, 3]) {
  const cases = CASES.filter(
    (benchCase) => benchCase.nodes === nodes && filters.some((text) => benchCase.name.includes(text)),
  );
  if (cases.length > 0) await runGroup(nodes, cases);
}
