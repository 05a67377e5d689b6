/** Runs one seed for each line of JSON on its standard input, and answers with another. */
import { createInterface } from 'node:readline';
import { switches } from './switches.ts';

export interface Trial {
  readonly seed: number;
  readonly mutant?: number | undefined;
  /** Ends the run at this virtual time. */
  readonly untilMs?: number;
}

export interface SeedResult {
  readonly seed: number;
  readonly kind: string;
  readonly violation: string | undefined;
  readonly endMs: number;
  /** The history computes it from all bytes that the clients have received. */
  readonly digest: number;
  readonly costMs: number;
  readonly differences: readonly (readonly [mutant: number, count: number])[];
}

const CUT_SHORT = 'the trial is over';

const { kindOfSeed, simulate } = await import('../simulation.ts');
for await (const line of createInterface(process.stdin)) {
  const { seed, mutant, untilMs } = JSON.parse(line) as Trial;
  const [kind, startedUs] = [kindOfSeed(seed), process.cpuUsage().user];
  let nowMs = (): number => 0;
  switches.active = mutant;
  switches.differences.clear();
  const { violations, digest } = await simulate(kind, seed, {
    prepare({ time, history }) {
      nowMs = () => time.nowMs;
      if (untilMs !== undefined) time.schedule(untilMs + 1, history.violation.bind(history, CUT_SHORT));
    },
  });
  const violation = violations[0]?.endsWith(CUT_SHORT) === true ? undefined : violations[0];
  const [costMs, differences] = [(process.cpuUsage().user - startedUs) / 1000, [...switches.differences]];
  const result: SeedResult = { seed, kind, violation, endMs: nowMs(), digest, costMs, differences };
  console.log(JSON.stringify(result));
}
