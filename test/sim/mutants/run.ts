/**
 * Scores the simulator by bugs that nobody chose. It draws small mutations of the server at random, and runs seeds with
 * each until one fails:
 *
 *     npm run sim:mutants -- [--mutants N] [--draw D] [--survey N] [--seeds N] [--in PATH] [--only NUMBER]
 *
 * A survey of the first seeds, without any mutant, finds out in which of them each would change a value. Only those that
 * some seed reaches count, and only those seeds are run. `--draw` chooses other mutants, `--in` limits them to files
 * whose path begins so, and `--only` repeats some of a draw. A survivor leads to a better check, or into harmless.txt.
 */
import { spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { SOURCES } from '../../harness/test-bundle.ts';
import { bundled } from '../bundled.ts';
import { Random } from '../random.ts';
import { type Mutation, mutationsOf, withSwitches } from './mutations.ts';
import type { SeedResult } from './trial.ts';

const MODULES = ['raft/', 'storage/', 'cluster/', 'stream/', 'consumer/', 'sourcing/', 'jetstream/'];
/** Candidates for each wanted mutant. Some lie in code that no seed reaches. */
const SPARE = 2;
const FIRST_ROUND = 2;
/** A seed that takes longer, even on a busy machine, is in an endless loop. */
const HANG_MS = 120_000;

const text = (value: string) => ({ type: 'string', default: value }) as const;
const { values } = parseArgs({
  options: {
    ...{ mutants: text('100'), draw: text('1'), survey: text('100'), seeds: text('30') },
    in: { type: 'string', multiple: true, default: MODULES },
    only: { type: 'string', multiple: true },
  },
});
const candidates = draw(SPARE * Number(values.mutants));
const program = await bundled('mutants/trial.ts', (source, path) =>
  withSwitches(
    source,
    [...candidates.entries()].filter(([, mutation]) => mutation.path === path),
  ),
);
const surveyed = await runSeeds(Array.from({ length: Number(values.survey) }, (_, at) => at + 1));
for (const { seed, violation } of surveyed)
  if (violation) console.log(`seed ${seed} fails without a mutant: ${violation}`);

const reached = [...candidates.keys()].filter((id) => seedsFor(id).length > 0).slice(0, Number(values.mutants));
const tried = reached.filter((id) => values.only?.includes(String(id)) ?? true);
let open = tried;
// Most mutants fall at once. So all get a few seeds before any gets many, and survivors can be judged meanwhile.
for (let from = 0; from < Number(values.seeds); from = 3 * from + FIRST_ROUND) {
  const to = Math.min(3 * from + FIRST_ROUND, Number(values.seeds));
  for (const id of open)
    if (!isHarmless(id) && (await isFound(id, from, to))) open = open.filter((other) => other !== id);
}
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

/** Runs the mutant's seeds [from, to), and prints the outcome. */
async function isFound(id: number, from: number, to: number): Promise<boolean> {
  const results = await runSeeds(seedsFor(id).slice(from, to), id);
  if (results.length === 0) return false;
  const { seed, violation } = results.at(-1)!;
  const runs = from + results.length;
  const outcome = violation
    ? `found in run ${runs}, seed ${seed}: ${violation.split('\n')[0]!.slice(0, 140)}`
    : `survives ${runs} of ${seedsFor(id).length} seeds`;
  console.log(`${id}, line ${candidates[id]!.line} of ${nameOf(id)}\n    ${outcome}`);
  return violation !== undefined;
}

function draw(count: number): Mutation[] {
  const paths = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).sort();
  const all = paths
    .filter((path) => path.endsWith('.ts') && values.in.some((prefix) => path.startsWith(prefix)))
    .flatMap((path) => mutationsOf(path, readFileSync(join(SOURCES, path), 'utf8')));
  const drawn: Mutation[] = [];
  for (const one of new Random(Number(values.draw)).shuffled(all)) {
    const overlaps = ({ path, start, end }: Mutation): boolean =>
      path === one.path && start < one.end && one.start < end;
    if (drawn.length < count && !drawn.some(overlaps)) drawn.push(one);
  }
  return drawn;
}

/** The kinds of runs take turns. Of each, the seeds come first that meet the mutant most often for their cost. */
function seedsFor(id: number): number[] {
  const worth = ({ differences, costMs }: SeedResult): number => Math.sqrt(new Map(differences).get(id) ?? 0) / costMs;
  const best = surveyed.filter((each) => !each.violation && worth(each) > 0).sort((a, b) => worth(b) - worth(a));
  const turn = (each: SeedResult): number =>
    best.filter(({ kind }) => kind === each.kind).indexOf(each) / (each.kind === 'clients' ? 4 : 1);
  const ordered = best.toSorted((a, b) => Math.floor(turn(a)) - Math.floor(turn(b)));
  return ordered.slice(0, Number(values.seeds)).map(({ seed }) => seed);
}

/** Each mutant gets a process of its own, because it may leave anything behind. A crash or a hang counts as a failure. */
async function runSeeds(seeds: readonly number[], mutant?: number): Promise<SeedResult[]> {
  if (seeds.length === 0) return [];
  const env = { ...process.env, ...(mutant !== undefined && { MUTANT: String(mutant) }) };
  const child = spawn(process.execPath, [...program, ...seeds.map(String)], {
    env,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const watchdog = setTimeout(() => child.kill('SIGKILL'), HANG_MS);
  const results: SeedResult[] = [];
  for await (const line of createInterface(child.stdout)) {
    results.push(JSON.parse(line) as SeedResult);
    watchdog.refresh();
  }
  clearTimeout(watchdog);
  const seed = seeds[results.length];
  if (seed === undefined || (mutant !== undefined && results.at(-1)?.violation !== undefined)) return results;
  return [...results, { seed, kind: '', violation: 'the process hangs or crashes', costMs: 0, differences: [] }];
}
