/**
 * Runs seeds of the simulation of whole servers, and prints a command that replays each failure:
 *
 *     npm run sim:servers -- [--seeds N] [--from M] [--verbose] [--traffic] [--devices] [--workers] [--disasters] [--plant BUG]
 *
 * With `--devices`, every seed has MQTT devices in place of its other workloads, and with `--workers` workers.
 * With `--disasters`, every seed stands for a run in which disks are lost or rolled back (disasters/).
 * With `--plant`, the servers have one of the bugs in planted-bugs.ts, and the run ends at the first failure.
 */
import { parseArgs } from 'node:util';
import { disasterPlanOf, simulateDisasters } from './disasters/disasters.ts';
import type { History } from './history.ts';
import { PLANTED_BUGS, type PlantedBug, withBug } from './planted-bugs.ts';
import { devicesPlanOf, planOf, simulateServers, workersPlanOf } from './simulation.ts';
import type { World } from './world.ts';

const PROGRESS_SEEDS = 100;
const SHOWN_TRAFFIC_CHARS = 400;

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '200' },
    from: { type: 'string', default: '1' },
    verbose: { type: 'boolean', default: false },
    devices: { type: 'boolean', default: false },
    workers: { type: 'boolean', default: false },
    disasters: { type: 'boolean', default: false },
    plant: { type: 'string' },
    traffic: { type: 'boolean', default: false },
  },
});
const from = Number(values.from);
const bug = new Map<string | undefined, PlantedBug>(Object.entries(PLANTED_BUGS)).get(values.plant);
if (values.plant !== undefined && bug === undefined)
  throw new Error(`--plant: one of ${Object.keys(PLANTED_BUGS).join(', ')}`);
const kind = bug?.needs ?? (['devices', 'workers', 'disasters'] as const).find((name) => values[name]);
let seeds = 0;
const failed: number[] = [];
const counts = new Map<string, number>();
const durations = new Map<string, number[]>();

function prepare({ history }: World): void {
  if (!values.traffic) return;
  history.traffic = (client, direction, text) => {
    history.note(client, `${direction} ${JSON.stringify(text.replace(/x{20,}/g, '…').slice(0, SHOWN_TRAFFIC_CHARS))}`);
  };
}

async function simulate(seed: number): Promise<readonly [plan: object, History]> {
  if (kind === 'disasters') {
    const plan = disasterPlanOf(seed);
    return [plan, await simulateDisasters(plan, prepare)];
  }
  const plan = (kind === 'devices' ? devicesPlanOf : kind === 'workers' ? workersPlanOf : planOf)(seed);
  return [plan, await simulateServers(plan, prepare)];
}

async function runSeed(seed: number): Promise<void> {
  const [plan, history] = await simulate(seed);
  for (const [what, count] of history.counts) counts.set(what, (counts.get(what) ?? 0) + count);
  for (const [what, each] of history.durations) durations.set(what, [...(durations.get(what) ?? []), ...each]);
  if (values.verbose || values.traffic) console.log([JSON.stringify(plan), ...history.lines()].join('\n'));
  if (values.verbose) console.log(`digest ${history.digest}`);
  if (history.violations.length > 0) {
    failed.push(seed);
    console.log(`seed ${seed}: ${history.violations[0]}`);
    console.log(
      `  replay: npm run sim:servers -- --seeds 1 --from ${seed} --verbose${kind ? ` --${kind}` : ''}${bug ? ` --plant ${values.plant}` : ''}`,
    );
  }
}

async function runSeeds(): Promise<void> {
  while (seeds < Number(values.seeds) && (bug === undefined || failed.length === 0)) {
    await runSeed(from + seeds++);
    if (seeds % PROGRESS_SEEDS === 0) console.log(`${seeds} seeds, ${failed.length} failed`);
  }
}

await (bug === undefined ? runSeeds() : withBug(bug, runSeeds));

console.log(
  [...counts]
    .sort()
    .map(([what, count]) => `${what}: ${count}`)
    .join(', '),
);
for (const [what, each] of [...durations].sort()) {
  const at = (share: number): string => each.sort((a, b) => a - b)[Math.ceil(share * each.length) - 1]!.toFixed(0);
  console.log(`${what}: median ${at(0.5)} ms, longest ${at(1)} ms, of ${each.length}`);
}
const { user, system } = process.cpuUsage();
const cost = `${((user + system) / 1000 / seeds).toFixed(0)} ms of processor time each`;
console.log(`${seeds} seeds, ${cost}, ${failed.length} failed${failed.length > 0 ? `: ${failed.join(' ')}` : ''}`);
process.exitCode = failed.length > 0 ? 1 : 0;
