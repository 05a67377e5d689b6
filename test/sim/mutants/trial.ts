/** Runs the seeds that the command line names, and prints a line of JSON for each. A mutant's first failure ends it. */
import { differences } from './switches.ts';

export interface SeedResult {
  readonly seed: number;
  readonly kind: string;
  readonly violation: string | undefined;
  readonly costMs: number;
  readonly differences: readonly (readonly [mutant: number, count: number])[];
}

const { kindOfSeed, simulate } = await import('../simulation.ts');
for (const seed of process.argv.slice(2).map(Number)) {
  differences.clear();
  const startedUs = process.cpuUsage().user;
  const [violation] = (await simulate(kindOfSeed(seed), seed)).violations;
  const costMs = (process.cpuUsage().user - startedUs) / 1000;
  const result: SeedResult = { seed, kind: kindOfSeed(seed), violation, costMs, differences: [...differences] };
  console.log(JSON.stringify(result));
  if (violation !== undefined && process.env['MUTANT'] !== undefined) break;
}
