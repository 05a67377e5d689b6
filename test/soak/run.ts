/**
 * `npm run soak`: three real nodes under the mix of workload.ts, each with a memory limit of 256 MiB. After each period the
 * first node is measured, and the third is killed under load and started again. The report shows how much each quantity
 * grew by its slope, and the run fails if that is more than its noise and the kept messages explain. Linux only.
 *
 * MINUTES (default 10): the time under load. PERIODS (default 15). CLIENTS (default 4): rounds that run at the same time.
 */
import { startServers, type ServerProcess } from '../harness/server-process.ts';
import { storeSize } from '../harness/store-size.ts';
import { StallProbe } from '../harness/stall-probe.ts';
import { waitFor } from '../harness/wait-for.ts';
import { Incidents } from './incidents.ts';
import { RetentionMeter, type Retained } from './retained.ts';
import { slope, slopeError, type Point } from './slope.ts';
import { Workload } from './workload.ts';

const MIB = 2 ** 20;
const MINUTES = Number(process.env['MINUTES'] ?? 10);
const CLIENTS = Number(process.env['CLIENTS'] ?? 4);
const PERIODS = Number(process.env['PERIODS'] ?? 15);
/** Caches and logs fill during the first periods, which therefore don't count. */
const WARM_UP_PERIODS = Math.floor(PERIODS / 3);
/** A slow start belongs in the report, so it must not end the run. */
const START_PATIENCE_MS = 300_000;
const LIMIT_BYTES = 256 * MIB;
/** The store may take this many bytes for each live one. */
const DISK_PER_LIVE_BYTE = 1.5;

interface Sample extends Retained {
  readonly published: number;
  readonly kept: number;
  readonly excessDiskBytes: number;
  /** Processor time of the killed node until it is healthy. */
  readonly startMs: number;
  readonly stallMs: number;
}

interface Quantity {
  readonly name: string;
  readonly key: keyof Sample;
  /** Size of the unit in the name. */
  readonly unit: number;
  /** Growth that is allowed in any run, and in addition for each message that the everlasting stream gained. */
  readonly noise: number;
  readonly perKept: number;
  /** Standard errors of the growth that are allowed as well. */
  readonly errors?: number;
}

const QUANTITIES: readonly Quantity[] = [
  { name: 'heap MiB', key: 'heapBytes', unit: MIB, noise: 2 * MIB, perKept: 2 },
  { name: 'buffers MiB', key: 'bufferBytes', unit: MIB, noise: 16 * MIB, perKept: 2 },
  { name: 'resident MiB', key: 'residentBytes', unit: MIB, noise: 32 * MIB, perKept: 2 },
  { name: 'excess disk MiB', key: 'excessDiskBytes', unit: MIB, noise: 128 * MIB, perKept: 0 },
  { name: 'descriptors', key: 'descriptors', unit: 1, noise: 16, perKept: 0.0001 },
  // Single starts differ by seconds, depending on how long ago the last checkpoints were.
  { name: 'start ms', key: 'startMs', unit: 1, noise: 1500, perKept: 0.0005, errors: 1 },
  { name: 'stall ms', key: 'stallMs', unit: 1, noise: 50, perKept: 0 },
];

function row(cells: readonly (string | number)[]): string {
  return cells.map((cell) => (typeof cell === 'number' ? cell.toFixed(1) : cell).padStart(17)).join('');
}

async function excessDiskBytes(node: ServerProcess): Promise<number> {
  const { diskBytes, liveBytes } = await storeSize(node);
  return diskBytes - liveBytes * DISK_PER_LIVE_BYTE;
}

/** Returns the processor time of the start in milliseconds. */
async function killUnderLoad(node: ServerProcess, workload: Workload): Promise<number> {
  // Requests that the kill interrupts may fail.
  const interrupted = workload.round().catch(() => undefined);
  await node.kill('SIGKILL');
  node.start();
  await waitFor('a healthy node', () => node.ready().then(() => true), START_PATIENCE_MS);
  const startMs = (await node.cpuSeconds()) * 1000;
  await interrupted;
  return startMs;
}

async function soak(meter: RetentionMeter): Promise<Sample[]> {
  const env = { ...meter.env, MILLRACE_MEMORY_LIMIT: String(LIMIT_BYTES) };
  // The list of closed connections would take the whole run to fill.
  const servers = await startServers({ nodes: 3, env, config: 'max_closed_clients: 100' });
  const probe = new StallProbe(servers.first);
  const incidents = new Incidents(servers.nodes);
  const samples: Sample[] = [];
  let opened: Workload | undefined;
  try {
    const workload = (opened = await Workload.open(servers.first.url, 3));
    console.log(row(['messages', ...QUANTITIES.map(({ name }) => name)]));
    while (samples.length < PERIODS) {
      const startMs = await killUnderLoad(servers.nodes[2]!, workload);
      await incidents.beginPeriod();
      const endMs = performance.now() + (MINUTES * 60_000) / PERIODS;
      const client = async (): Promise<void> => {
        while (performance.now() < endMs) await workload.round().catch((error: unknown) => incidents.excuse(error));
      };
      await Promise.all(Array.from({ length: CLIENTS }, client));
      const stallMs = await probe.take();
      const retained = await meter.measure(servers.first);
      // The collection for that measurement is no stall of the server's.
      await probe.take();
      const sample = {
        ...workload.totals,
        ...retained,
        startMs,
        stallMs,
        excessDiskBytes: await excessDiskBytes(servers.first),
      };
      samples.push(sample);
      console.log(row([String(sample.published), ...QUANTITIES.map(({ key, unit }) => sample[key] / unit)]));
    }
    return samples;
  } catch (error) {
    await incidents.printLogs();
    throw error;
  } finally {
    await Promise.all([probe.stop(), opened?.close()]);
    await servers.stop('SIGKILL');
  }
}

/** Returns true if no quantity grew more than allowed. */
function report(samples: readonly Sample[]): boolean {
  const gained = (key: 'published' | 'kept'): number => samples.at(-1)![key] - samples[0]![key];
  console.log(`\nOver the last ${gained('published')} messages, of which ${gained('kept')} are kept:`);
  console.log(row(['', 'per 1M messages', 'growth', 'allowed']));
  const verdicts = QUANTITIES.map(({ name, key, unit, noise, perKept, errors = 0 }) => {
    const points = samples.map((sample): Point => [sample.published, sample[key]]);
    const perMessage = slope(points);
    const growth = perMessage * gained('published');
    const allowed = noise + perKept * gained('kept') + errors * slopeError(points) * gained('published');
    console.log(
      row([name, (perMessage * 1e6) / unit, growth / unit, allowed / unit, growth <= allowed ? 'ok' : 'GROWS']),
    );
    return growth <= allowed;
  });
  return !verdicts.includes(false);
}

const meter = new RetentionMeter();
try {
  process.exitCode = report((await soak(meter)).slice(WARM_UP_PERIODS)) ? 0 : 1;
} finally {
  meter.close();
}
