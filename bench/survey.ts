/**
 * `npm run bench -- survey [WORK…]`: the servers' processor time for fixed amounts of ordinary work by the official
 * JavaScript client. On a shared machine that varies far less than a rate. Each kind of work gets new servers, and is
 * first repeated until their code is compiled. Words choose the kinds whose names contain them. Linux only.
 *
 * PEER: executable of the reference server, which then takes turns with Millrace. NODES (1 or 3, default 1). SYNC (default
 * 2m): `sync_interval` of both servers, so that they make the same promise. RUNS (default 3): the median counts. SCALE
 * (default 1) multiplies the work. WARM (default 4): how many times that much work comes first; 0.2 shows the cold cost.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Authority } from '../test/harness/certificates.ts';
import { MILLRACE, startServers, type Servers } from '../test/harness/server-process.ts';
import { alternate, sumOf } from './contest.ts';
import { Application, type Work } from './survey/application.ts';
import { CORE_WORK } from './survey/core-work.ts';
import { LARGE_WORK } from './survey/large-work.ts';
import { READING_WORK } from './survey/reading-work.ts';
import { STORING_WORK } from './survey/storing-work.ts';

const PEER = process.env['PEER'];
const NODES = Number(process.env['NODES'] ?? 1);
const SYNC = process.env['SYNC'] ?? '2m';
const RUNS = Number(process.env['RUNS'] ?? 3);
const SCALE = Number(process.env['SCALE'] ?? 1);
const WARM = Number(process.env['WARM'] ?? 4);
/** Time for the servers to finish their background work: that of the preparation, and that of the work itself. */
const QUIET_MS = { before: 500, after: 200 };

const ALL_WORK = Object.entries({ ...CORE_WORK, ...STORING_WORK, ...READING_WORK, ...LARGE_WORK });

/** Prepares the work, and returns the milliseconds of processor time that doing it costs all nodes. */
async function costOf(work: Work, servers: Servers, settings: { caFile: string; scale: number }): Promise<number> {
  const usedMs = async (): Promise<number> => 1000 * (await sumOf(servers, (node) => node.cpuSeconds()));
  const application = await Application.start(servers.urls, settings);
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

async function measure(work: Work, binary: string, authority: Authority): Promise<number> {
  const { caFile } = authority;
  const { certFile, keyFile } = authority.issue();
  const servers = await startServers({
    nodes: NODES,
    binary,
    jetstream: `sync_interval: "${SYNC}"`,
    config: `allow_non_tls: true\ntls { cert_file: "${certFile}", key_file: "${keyFile}", timeout: 20 }`,
  });
  try {
    for (let left = WARM; left > 0; left--) await costOf(work, servers, { caFile, scale: SCALE * Math.min(1, left) });
    return await costOf(work, servers, { caFile, scale: SCALE });
  } finally {
    await servers.stop('SIGKILL');
  }
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(44) + cells.map((cell) => cell.padStart(10)).join(''));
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
  const binaries = PEER === undefined ? [MILLRACE] : [MILLRACE, PEER];
  let product = 1;
  printRow(`${NODES} node(s), processor ms`, ['millrace', ...(PEER === undefined ? [] : ['peer', 'ratio'])]);
  for (const [name, work] of chosen) {
    const [ours = 0, peer] = await alternate(binaries, RUNS, (binary) => measure(work, binary, authority));
    printRow(name, [ours.toFixed(0), ...(peer === undefined ? [] : [peer.toFixed(0), (ours / peer).toFixed(2)])]);
    product *= ours / (peer ?? ours);
  }
  if (PEER !== undefined) printRow('geometric mean', ['', '', (product ** (1 / chosen.length)).toFixed(2)]);
} finally {
  authority.remove();
}
