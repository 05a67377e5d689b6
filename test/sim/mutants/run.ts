/**
 * Scores the simulator by bugs that nobody chose. It draws small mutations of the server at random, and runs seeds with
 * each until one fails:
 *
 *     npm run sim:mutants -- [--mutants N] [--draw D] [--survey N] [--seeds N] [--in PATH] [--only NUMBER] [--jobs N]
 *     npm run sim:mutants -- --former --survey 100 --seeds 100
 *
 * A survey of the first seeds, without any mutant, finds out in which of them each would change a value. Only those that
 * some seed reaches count, and only those seeds are run. `--draw` chooses other mutants, `--in` limits them to files
 * whose path begins so, and `--only` repeats some of a draw. A survivor leads to a better check, or into harmless.txt.
 * `--former` takes faults that the server has had instead, and `--jobs` is the number of processes.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { API } from 'typescript/sync';
import { exitWithUsageIfAsked } from '../../../scripts/usage.ts';
import { SOURCES } from '../../harness/test-bundle.ts';
import { bundled } from '../bundled.ts';
import { Random } from '../random.ts';
import { formerFaults } from './former-faults.ts';
import { type Mutation, mutationsOf, withSwitches } from './mutations.ts';
import type { SeedResult } from './trial.ts';
import { TrialProcess } from './trial-process.ts';

exitWithUsageIfAsked(import.meta.filename);

const MODULES = ['raft/', 'storage/', 'cluster/', 'stream/', 'consumer/', 'sourcing/', 'jetstream/'];
/** Candidates for each wanted mutant. Some lie in code that no seed reaches. */
const SPARE = 2;
const FIRST_ROUND = 2;
/** The runs of these kinds differ most from each other. Any other kind has one seed in each turn. */
const SEEDS_PER_TURN: Readonly<Record<string, number | undefined>> = { clients: 4, answers: 6, scenarios: 6 };

const text = (value: string) => ({ type: 'string', default: value }) as const;
const { values } = parseArgs({
  options: {
    ...{ mutants: text('100'), draw: text('1'), survey: text('200'), seeds: text('30') },
    in: { type: 'string', multiple: true, default: MODULES },
    jobs: text(String(availableParallelism())),
    former: { type: 'boolean', default: false },
    only: { type: 'string', multiple: true },
  },
});
const candidates = values.former ? formerFaults() : draw(SPARE * Number(values.mutants));
const program = await bundled('mutants/trial.ts', (source, path) =>
  withSwitches(
    source,
    [...candidates.entries()].filter(([, mutation]) => mutation.path === path),
  ),
);
const processes = Array.from({ length: Number(values.jobs) }, () => new TrialProcess(program));
const surveyed: SeedResult[] = [];
await forEach(
  Array.from({ length: Number(values.survey) }, (_, at) => at + 1),
  async (seed, trials) => {
    const result = await trials.run({ seed });
    if (result.violation === undefined) surveyed.push(result);
    else console.log(`seed ${seed} fails without a mutant: ${result.violation}`);
  },
);

const reached = [...candidates.keys()].filter((id) => seedsFor(id).length > 0).slice(0, Number(values.mutants));
const tried = reached.filter((id) => values.only?.includes(String(id)) ?? true);
let open = tried;
// Most mutants fall at once. So all get a few seeds before any gets many, and survivors can be judged meanwhile.
for (let from = 0; from < Number(values.seeds); from = 3 * from + FIRST_ROUND) {
  const to = Math.min(3 * from + FIRST_ROUND, Number(values.seeds));
  await forEach(open, async (id, trials) => {
    if (!isHarmless(id) && (await isFound(trials, id, from, to))) open = open.filter((other) => other !== id);
  });
}
for (const trials of processes) trials.close();
const harmless = open.filter(isHarmless).length;
console.log(
  `${tried.length} mutants: ${tried.length - open.length} found, ${harmless} harmless, ${open.length - harmless} to judge`,
);

function nameOf(id: number): string {
  return `${candidates[id]!.path}: ${candidates[id]!.what}`;
}

function isHarmless(id: number): boolean {
  return readFileSync(join(import.meta.dirname, 'harmless.txt'), 'utf8')
    .split('\n')
    .includes(nameOf(id));
}

/** Shares the items out among the processes. */
async function forEach<T>(items: readonly T[], work: (item: T, trials: TrialProcess) => Promise<void>): Promise<void> {
  const left = items.values();
  await Promise.all(
    processes.map(async (trials) => {
      for (const item of left) await work(item, trials);
    }),
  );
}

/** Runs the mutant's seeds [from, to), and prints the outcome. */
async function isFound(trials: TrialProcess, mutant: number, from: number, to: number): Promise<boolean> {
  const seeds = seedsFor(mutant);
  const report = (outcome: string): void => {
    console.log(`${mutant}, line ${candidates[mutant]!.line} of ${nameOf(mutant)}\n    ${outcome}`);
  };
  let isFelt = false;
  for (const [at, { seed, digest }] of seeds.slice(from, to).entries()) {
    const result = await trials.run({ seed, mutant });
    isFelt ||= result.digest !== digest;
    if (result.violation === undefined) continue;
    report(`found in run ${from + at + 1}, seed ${seed}: ${result.violation.split('\n')[0]!.slice(0, 140)}`);
    return true;
  }
  const hint = isFelt ? '' : ', and no client sees a difference';
  if (from < seeds.length) report(`survives ${Math.min(to, seeds.length)} of ${seeds.length} seeds${hint}`);
  return false;
}

function draw(count: number): Mutation[] {
  const paths = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).sort();
  using compiler = new API();
  const all = paths
    .filter((path) => path.endsWith('.ts') && values.in.some((prefix) => path.startsWith(prefix)))
    .flatMap((path) => mutationsOf(path, compiler.createSourceFileFromFile(join(SOURCES, path)).sourceFile));
  const drawn: Mutation[] = [];
  for (const one of new Random(Number(values.draw)).shuffled(all)) {
    const overlaps = ({ path, start, end }: Mutation): boolean =>
      path === one.path && start < one.end && one.start < end;
    if (drawn.length < count && !drawn.some(overlaps)) drawn.push(one);
  }
  return drawn;
}

/** The kinds of runs take turns. Of each, the seeds come first that meet the mutant most often for their cost. */
function seedsFor(id: number): SeedResult[] {
  const worth = ({ differences, costMs }: SeedResult): number => Math.sqrt(new Map(differences).get(id) ?? 0) / costMs;
  const best = surveyed.filter((each) => worth(each) > 0).sort((a, b) => worth(b) - worth(a));
  const turn = (each: SeedResult): number =>
    best.filter(({ kind }) => kind === each.kind).indexOf(each) / (SEEDS_PER_TURN[each.kind] ?? 1);
  const ordered = best.toSorted((a, b) => Math.floor(turn(a)) - Math.floor(turn(b)));
  return ordered.slice(0, Number(values.seeds));
}
