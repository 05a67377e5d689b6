/**
 * `npm run bench -- survey [WORK…]`: the servers' processor time for fixed amounts of ordinary work by the official
 * JavaScript client. On a shared machine that varies far less than a rate. Each kind of work gets new servers, and is
 * first repeated until their code is compiled. Words choose the kinds whose names contain them. Linux only.
 *
 * PEER: executable of the reference server, which then takes turns with Millrace. The survey then ends with a table in
 * Markdown, worst first. NODES (1 or 3, default 1). SYNC (default 2m): `sync_interval` of both servers, so that they make
 * the same promise. RUNS (default 3): the median counts. SCALE (default 1) multiplies the work. WARM (default 4): how
 * many times that much work comes first, beginning with the fraction; 0.2 shows the cold cost.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Authority } from '../test/harness/certificates.ts';
import { MILLRACE, startServers, type Servers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { median, sumOf } from './contest.ts';
import { Application, type Kind, type ServerNeeds, type Work } from './survey/application.ts';
import { CORE_WORK } from './survey/core-work.ts';
import { CROWD_WORK } from './survey/crowd-work.ts';
import { FEATURE_WORK } from './survey/feature-work.ts';
import { LARGE_WORK } from './survey/large-work.ts';
import { READING_WORK } from './survey/reading-work.ts';
import { ROUTING_WORK } from './survey/routing-work.ts';
import { STORING_WORK } from './survey/storing-work.ts';

const PEER = process.env['PEER'];
const NODES = Number(process.env['NODES'] ?? 1);
const SYNC = `sync_interval: "${process.env['SYNC'] ?? '2m'}"`;
const RUNS = Number(process.env['RUNS'] ?? 3);
const SCALE = Number(process.env['SCALE'] ?? 1);
const WARM = Number(process.env['WARM'] ?? 4);
/** Time for the servers to finish their background work: that of the preparation, and that of the work itself. */
const QUIET_MS = { before: 500, after: 200 };
/** The size of each round, as a part of the measured one, which comes last. */
const ROUNDS = [WARM % 1, ...new Array<number>(Math.floor(WARM) + 1).fill(1)].filter((size) => size > 0);

const ALL_WORK = Object.entries<Kind>({
  ...CORE_WORK,
  ...ROUTING_WORK,
  ...STORING_WORK,
  ...FEATURE_WORK,
  ...READING_WORK,
  ...LARGE_WORK,
  ...CROWD_WORK,
});

/** Milliseconds of processor time in the first round of full size, and in the last round. */
interface Cost {
  readonly firstMs: number;
  readonly lastMs: number;
}

interface Row {
  readonly name: string;
  readonly ours: Cost;
  readonly peer: Cost;
}

/** Prepares the work, and returns the milliseconds of processor time that doing it costs all servers. */
async function costOf(work: Work, application: Application, all: readonly Servers[]): Promise<number> {
  const usedMs = async (): Promise<number> => {
    const seconds = await Promise.all(all.map((servers) => sumOf(servers, (node) => node.cpuSeconds())));
    return 1000 * seconds.reduce((sum, each) => sum + each);
  };
  try {
    const perform = await work(application);
    await delay(QUIET_MS.before);
    const beforeMs = await usedMs();
    await perform();
    await application.connection.flush();
    await delay(QUIET_MS.after);
    return (await usedMs()) - beforeMs;
  } finally {
    await application.close();
  }
}

function startMain(needs: ServerNeeds, binary: string, authority: Authority): Promise<Servers> {
  const { certFile, keyFile } = authority.issue();
  const { offersTls = false, leafCompression } = needs;
  const config = [
    offersTls ? `allow_non_tls: true\ntls { cert_file: "${certFile}", key_file: "${keyFile}", timeout: 20 }` : '',
    leafCompression && `leafnodes { host: 127.0.0.1, port: -1, compression: ${leafCompression} }`,
    needs.config,
  ];
  const jetstream = [SYNC, leafCompression && 'domain: hub', needs.jetstream];
  return startServers({ nodes: NODES, binary, jetstream: jetstream.join('\n'), config: config.join('\n') });
}

async function startLeaf({ first: hub }: Servers, compression: string, binary: string): Promise<Servers> {
  const { leaf } = await hub.document<{ leaf: { port: number } }>('/varz');
  const config = `leafnodes { remotes: [{ url: "nats://127.0.0.1:${leaf.port}", compression: ${compression} }] }`;
  const servers = await startServers({ nodes: 1, name: 'leaf', binary, jetstream: `${SYNC}\ndomain: leaf`, config });
  await waitFor('the link', async () => (await hub.document<{ leafnodes: number }>('/leafz')).leafnodes > 0);
  return servers;
}

async function measure(kind: Kind, binary: string, authority: Authority): Promise<Cost> {
  const { work, needs } = typeof kind === 'function' ? { work: kind, needs: {} } : kind;
  const servers = await startMain(needs, binary, authority);
  let leaf: Servers | undefined;
  try {
    if (needs.leafCompression !== undefined) leaf = await startLeaf(servers, needs.leafCompression, binary);
    const costs: number[] = [];
    for (const size of ROUNDS) {
      const settings = { ...needs, caFile: authority.caFile, scale: SCALE * size, leaf };
      costs.push(await costOf(work, await Application.start(servers, settings), leaf ? [servers, leaf] : [servers]));
    }
    return { firstMs: costs[ROUNDS.indexOf(1)]!, lastMs: costs.at(-1)! };
  } finally {
    await leaf?.stop('SIGKILL');
    await servers.stop('SIGKILL');
  }
}

/** Measures the servers in turn, and returns the median cost of each. */
async function compare(kind: Kind, binaries: readonly string[], authority: Authority): Promise<Cost[]> {
  const runs = binaries.map((): Cost[] => []);
  for (let run = 0; run < RUNS; run++) {
    for (const [at, binary] of binaries.entries()) runs[at]!.push(await measure(kind, binary, authority));
  }
  return runs.map((costs) => ({
    firstMs: median(costs.map(({ firstMs }) => firstMs)),
    lastMs: median(costs.map(({ lastMs }) => lastMs)),
  }));
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(48) + cells.map((cell) => cell.padStart(10)).join(''));
}

function printTable(rows: readonly Row[]): void {
  const ratio = ({ ours, peer }: Row, round: keyof Cost): number => ours[round] / peer[round];
  const mean = (round: keyof Cost): string =>
    (rows.reduce((product, row) => product * ratio(row, round), 1) ** (1 / rows.length)).toFixed(2);
  const milliseconds = ({ lastMs }: Cost): string => Math.round(lastMs).toLocaleString('en-US');
  console.log('\n| Work | Millrace | `nats-server` | Ratio | At first |\n| --- | --- | --- | --- | --- |');
  for (const row of rows.toSorted((a, b) => ratio(b, 'lastMs') - ratio(a, 'lastMs'))) {
    const ratios = [ratio(row, 'lastMs'), ratio(row, 'firstMs')].map((each) => each.toPrecision(2));
    console.log(`| ${[row.name, milliseconds(row.ours), milliseconds(row.peer), ...ratios].join(' | ')} |`);
  }
  console.log(`| geometric mean | | | ${mean('lastMs')} | ${mean('firstMs')} |`);
}

const words = process.argv.slice(2);
const unknown = words.find((word) => !ALL_WORK.some(([name]) => name.includes(word)));
if (unknown !== undefined) {
  console.error(`"${unknown}" is part of no kind of work. These are:`);
  for (const [name] of ALL_WORK) console.error(`  ${name}`);
  process.exit(2);
}
const chosen = ALL_WORK.filter(([name]) => words.length === 0 || words.some((word) => name.includes(word)));
const authority = new Authority();
try {
  const rows: Row[] = [];
  printRow(`${NODES} node(s), processor ms`, ['millrace', ...(PEER === undefined ? [] : ['peer', 'ratio'])]);
  for (const [name, kind] of chosen) {
    try {
      const [ours, peer] = await compare(kind, PEER === undefined ? [MILLRACE] : [MILLRACE, PEER], authority);
      const ofPeer = peer === undefined ? [] : [peer.lastMs.toFixed(0), (ours!.lastMs / peer.lastMs).toFixed(2)];
      printRow(name, [ours!.lastMs.toFixed(0), ...ofPeer]);
      if (peer !== undefined) rows.push({ name, ours: ours!, peer });
    } catch (error) {
      // One kind that fails must not cost the results of the others.
      console.error(`${name} has failed:`, error);
      process.exitCode = 1;
    }
  }
  if (rows.length > 0) printTable(rows);
} finally {
  authority.remove();
}
