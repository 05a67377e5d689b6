/** Simulates the seeds that the command line names (run.ts), and prints a report about them. */
import { parseArgs } from 'node:util';
import { type Asked, changesAskingFor, flagsOf } from './asked.ts';
import { ROUNDS, STRICT_ROUNDS } from './disasters/verdict.ts';
import { withAllFaulty } from './faulty.ts';
import { DAMAGE_NAMES } from './operations.ts';
import { type FaultName, FAULTS, type WorkloadName } from './plan.ts';
import { PLANTED_BUGS } from './planted/all.ts';
import { changesFor, type PlantedBug, symptomIn } from './planted/planted-bug.ts';
import { AILMENT_NAMES } from './sick/sickness.ts';
import { type Kind, KINDS, kindOfSeed, simulate } from './simulation.ts';
import type { World } from './world.ts';

const PROGRESS_SEEDS = 100;
const SHOWN_TRAFFIC_CHARS = 400;
/** From this many rounds of disaster on, that share of them must need no excuse. */
const STRICT = { judgedFrom: 50, leastShare: 2 / 3 };
const FLAG = { type: 'boolean' } as const;

const { values } = parseArgs({
  options: {
    ...(Object.fromEntries(KINDS.map((kind) => [kind, FLAG])) as Record<Kind, typeof FLAG>),
    seeds: { type: 'string', default: '200' },
    from: { type: 'string', default: '1' },
    list: { type: 'string' },
    duration: { type: 'string' },
    workload: { type: 'string', multiple: true },
    fault: { type: 'string' },
    damage: { type: 'string' },
    ailment: { type: 'string' },
    plant: { type: 'string' },
    verbose: { type: 'boolean', default: false },
    traffic: { type: 'boolean', default: false },
  },
});
const bug = new Map<string | undefined, PlantedBug>(Object.entries(PLANTED_BUGS)).get(values.plant);
if (values.plant !== undefined && bug === undefined)
  throw new Error(`--plant: one of ${Object.keys(PLANTED_BUGS).join(', ')}`);
const flagged = values.taking && values.moving ? 'takingMoving' : KINDS.find((kind) => values[kind]);
if (values.ailment !== undefined && flagged !== 'sick') throw new Error('--ailment needs --sick');
const asked: Asked = {
  fault: oneOf('fault', Object.keys(FAULTS) as FaultName[]),
  damage: oneOf('damage', DAMAGE_NAMES),
  ailment: oneOf('ailment', AILMENT_NAMES),
  workloads: values.workload as WorkloadName[] | undefined,
  durationMs: values.duration === undefined ? undefined : Number(values.duration),
};
const changes = { ...(bug && changesFor(bug)), ...changesAskingFor(asked) };
let seeds = 0;
const failed: number[] = [];
const counts = new Map<string, number>();
const durations = new Map<string, number[]>();

function oneOf<Name extends string>(flag: 'fault' | 'damage' | 'ailment', names: readonly Name[]): Name | undefined {
  const name = names.find((each) => each === values[flag]);
  if (name === undefined && values[flag] !== undefined) throw new Error(`--${flag}: one of ${names.join(', ')}`);
  return name;
}

function prepare({ history }: World, plan: object): void {
  if (values.verbose || values.traffic) console.log(JSON.stringify(plan));
  if (!values.traffic) return;
  history.traffic = (client, direction, text) => {
    history.note(client, `${direction} ${JSON.stringify(text.replace(/x{20,}/g, '…').slice(0, SHOWN_TRAFFIC_CHARS))}`);
  };
}

async function runSeed(seed: number): Promise<void> {
  const kind = bug?.kind ?? flagged ?? kindOfSeed(seed);
  const history = await simulate(kind, seed, { changes, disaster: bug?.disaster, prepare });
  for (const [what, count] of history.counts) counts.set(what, (counts.get(what) ?? 0) + count);
  for (const [what, each] of history.durations) durations.set(what, [...(durations.get(what) ?? []), ...each]);
  if (values.verbose || values.traffic) console.log(history.lines().join('\n'));
  if (values.verbose) console.log(`digest ${history.digest}`);
  const [first] = history.violations;
  const violation = bug === undefined ? first : symptomIn(history, bug);
  if (violation === undefined) {
    if (first !== undefined) console.log(`seed ${seed}, which doesn't count: ${first}`);
    return;
  }
  failed.push(seed);
  const how = bug === undefined ? `--${kind}` : `--plant ${values.plant}`;
  console.log(`seed ${seed}: ${violation}`);
  console.log(`  replay: npm run sim -- --seeds 1 --from ${seed} ${how}${flagsOf(asked)} --verbose`);
}

async function runSeeds(): Promise<void> {
  const range = Array.from({ length: Number(values.seeds) }, (_, at) => Number(values.from) + at);
  for (const seed of values.list?.split(',').map(Number) ?? range) {
    if (bug !== undefined && failed.length > 0) return;
    await runSeed(seed);
    if (++seeds % PROGRESS_SEEDS === 0) console.log(`${seeds} seeds, ${failed.length} failed`);
  }
}

await withAllFaulty(bug?.changes ?? [], runSeeds);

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
const [rounds, strictRounds] = [counts.get(ROUNDS) ?? 0, counts.get(STRICT_ROUNDS) ?? 0];
const isLax = rounds >= STRICT.judgedFrom && strictRounds < rounds * STRICT.leastShare;
if (isLax) console.log(`only ${strictRounds} of ${rounds} rounds of disaster were checked without an excuse`);
process.exitCode = failed.length > 0 || isLax ? 1 : 0;
