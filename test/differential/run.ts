/**
 * `npm run differential`: runs random programs on Millrace and on the reference server in PEER, or without PEER on a
 * disturbed cluster and a single server.
 *
 * It runs `--programs` (500) of them from `--seed` (1) on, or only `--seeds 3,17`, whose differences it shrinks one by
 * one. `--steps` replays only those steps of a seed. `--together` (100) is how many run at once, `--minutes` when it
 * starts no more, and `--shrink` (5) how many kinds of differences it reduces to a minimal program. MILLRACE names
 * another executable to test. It exits with 1 if it finds a difference that is not listed as known.
 */
import { parseArgs } from 'node:util';
import { exitWithUsageIfAsked } from '../../scripts/usage.ts';
import { MILLRACE } from '../harness/server-process.ts';
import { generateProgram } from './generator.ts';
import { selectSteps, type Program } from './program.ts';
import { describeFinding, Totals } from './report.ts';
import { inWaves, shrink, symptomOf } from './shrink.ts';
import { Tester, withDisturbedCluster, withReference } from './tester.ts';
import type { Outcome } from './trial.ts';

exitWithUsageIfAsked(import.meta.filename);

const { values } = parseArgs({
  options: {
    programs: { type: 'string', default: '500' },
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string' },
    steps: { type: 'string' },
    together: { type: 'string', default: '100' },
    minutes: { type: 'string' },
    shrink: { type: 'string', default: '5' },
  },
});

function wholeNumber(text: string, least: number): number {
  const number = Number(text);
  if (!Number.isSafeInteger(number) || number < least) throw new Error(`"${text}" is no whole number from ${least} on`);
  return number;
}

function chosenPrograms(): Program[] {
  if (values.seeds !== undefined) return values.seeds.split(',').map((text) => generateProgram(wholeNumber(text, 0)));
  const seed = wholeNumber(values.seed, 0);
  const positions = values.steps?.split(',').map((text) => wholeNumber(text, 0));
  if (positions !== undefined) return [selectSteps(generateProgram(seed), positions)];
  return Array.from({ length: wholeNumber(values.programs, 1) }, (_, offset) => generateProgram(seed + offset));
}

/** The findings by symptom, each group with its earliest difference first. */
function groupsOf(findings: readonly Outcome[]): Outcome[][] {
  const groups = new Map<string | undefined, Outcome[]>();
  for (const each of findings.toSorted((a, b) => a.steps - b.steps)) {
    groups.set(symptomOf(each), [...(groups.get(symptomOf(each)) ?? []), each]);
  }
  return [...groups.values()].sort((a, b) => b.length - a.length);
}

const programs = chosenPrograms();
const together = wholeNumber(values.together, 1);
const toShrink = values.steps === undefined ? wholeNumber(values.shrink, 0) : 0;
const endMs = values.minutes === undefined ? Infinity : wholeNumber(values.minutes, 1) * 60_000;
const peer = process.env['PEER'] ?? '';
const comparison = peer === '' ? withDisturbedCluster(MILLRACE) : withReference(MILLRACE, peer);
const totals = new Totals();
const tester = await Tester.start(comparison);
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void tester.stop().finally(() => process.exit(1)));
try {
  for (let from = 0; from < programs.length; from += together) {
    for (const outcome of await tester.run(programs.slice(from, from + together), programs.length === 1))
      totals.add(outcome);
    console.error(totals.summary);
    if (performance.now() > endMs) break;
  }
  const groups = values.seeds === undefined ? groupsOf(totals.findings) : totals.findings.map((each) => [each]);
  const run = inWaves((wave) => tester.run(wave, true));
  const shortest = await Promise.all(groups.map(async ([first], at) => (at < toShrink ? shrink(first!, run) : first!)));
  for (const [at, outcome] of shortest.entries()) {
    const seeds = groups[at]!.map(({ program }) => program.seed);
    console.log(
      `${describeFinding(outcome, comparison)}\n  ${seeds.length} with this symptom: ${seeds.slice(0, 10).join(' ')}\n`,
    );
  }
} finally {
  await tester.stop();
}
console.log([...totals.knownDifferences, totals.summary].join('\n'));
process.exitCode = totals.findings.length === 0 ? 0 : 1;
