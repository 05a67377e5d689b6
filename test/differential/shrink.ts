/**
 * Shrinks a program that shows a difference, until none of its steps can be left out.
 *
 * Differences are grouped by the kind of step, the fields in its request, and the field that differs in the answer. One
 * program of each group is shrunk.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { selectSteps, type Program } from './program.ts';
import type { Outcome } from './trial.ts';

/** Runs programs side by side, and returns their outcomes in the same order. */
export type RunPrograms = (programs: readonly Program[]) => Promise<readonly Outcome[]>;

/** Describes a difference without positions and names: findings with the same symptom probably have the same cause. */
export function symptomOf({ program, finding }: Outcome): string | undefined {
  if (finding === undefined) return undefined;
  const step = program.steps.find(({ position }) => position === finding.position)?.step;
  // Each form of a request has code of its own, so one fault must not hide that of another form.
  const form = step !== undefined && 'request' in step ? ` {${Object.keys(step.request).join(', ')}}` : '';
  return `${finding.of} at ${step?.kind ?? 'the end'}${form}: ${finding.mismatches[0]?.path.replace(/\d+/g, '#')}`;
}

/** Returns the outcome of the shortest selection of steps that was found to have the same symptom. */
export async function shrink(found: Outcome, run: RunPrograms): Promise<Outcome> {
  const symptom = symptomOf(found);
  for (let best = found; ;) {
    const last = best.finding?.position ?? Infinity;
    const positions = best.program.steps.map(({ position }) => position).filter((position) => position <= last);
    const without = (dropped: readonly number[]): Program =>
      selectSteps(
        found.program,
        positions.filter((position) => !dropped.includes(position)),
      );
    const singles = await run(positions.map((position) => without([position])));
    const spare = positions.filter((_, at) => symptomOf(singles[at]!) === symptom);
    if (spare.length === 0) return { ...best, program: without([]) };
    // Steps that can each be left out may not all be spare together, so the first few of them are tried as well.
    const shorter = await run(spare.slice(1).map((_, at) => without(spare.slice(0, at + 2))));
    best = shorter.findLast((outcome) => symptomOf(outcome) === symptom) ?? singles[positions.indexOf(spare[0]!)]!;
  }
}

/** Lets several callers share `run`, whose calls must not overlap: programs that wait for it are run together. */
export function inWaves(run: RunPrograms): RunPrograms {
  let previous: Promise<unknown> = Promise.resolve();
  let next: { readonly programs: Program[]; readonly outcomes: Promise<readonly Outcome[]> } | undefined;
  return async (programs) => {
    if (next === undefined) {
      const gathered: Program[] = [];
      // The callers of the previous wave ask again before the event loop turns.
      const outcomes = previous
        .then(() => nextTurn())
        .then(() => {
          next = undefined;
          return run(gathered);
        });
      next = { programs: gathered, outcomes };
      previous = outcomes;
    }
    const end = next.programs.push(...programs);
    return (await next.outcomes).slice(end - programs.length, end);
  };
}
