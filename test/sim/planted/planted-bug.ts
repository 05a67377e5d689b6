/** Defines a planted bug, and searches for a simulated run that shows its symptom. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import { type Faulty, withAllFaulty } from '../faulty.ts';
import type { History } from '../history.ts';
import type { Plan } from '../plan.ts';
import { type Kind, simulate } from '../simulation.ts';

/** Most seeds that may pass before one must show the symptom. */
const LUCKY_SEEDS = 60;

export interface PlantedBug {
  readonly what: string;
  /** A bug that is meant for a checker also gets past the server's own invariants. */
  readonly changes: readonly Faulty[];
  /** The violation that it causes. No other one counts as finding it. */
  readonly symptom: RegExp;
  /** The runs that find it: their kind, and changes of their plans that make the symptom likely. */
  readonly kind: Kind;
  readonly plan?: Partial<Plan>;
  /** A seed that is known to find it. */
  readonly seed: number;
}

/** Unless a bug asks for them, its runs have no checkers of causes, which would end them before the symptom shows. */
export function changesFor({ plan }: PlantedBug): Partial<Plan> {
  return { isPlain: true, ...plan };
}

export function symptomIn({ violations }: History, { symptom }: PlantedBug): string | undefined {
  return violations.find((violation) => symptom.test(violation));
}

/** Declares a test that tries the known seed. A change of the server changes all runs, so it then tries others. */
export function testFound(bug: PlantedBug): void {
  const search = async (): Promise<void> => {
    for (const seed of new Set([bug.seed, ...Array.from({ length: LUCKY_SEEDS }, (_, at) => at + 1)])) {
      if (symptomIn(await simulate(bug.kind, seed, { changes: changesFor(bug) }), bug) === undefined) continue;
      if (seed !== bug.seed) console.log(`To save time, give "seed: ${seed}" to the planted bug "${bug.what}".`);
      return;
    }
    assert.fail(`no run has shown ${String(bug.symptom)}`);
  };
  test(`the simulation finds a planted bug: ${bug.what}`, () => withAllFaulty(bug.changes, search));
}
