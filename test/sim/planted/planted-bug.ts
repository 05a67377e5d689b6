/** Defines a planted bug, and searches for a simulated run that shows its symptom. */
import { test } from '../../harness/computing-test.ts';
import { searchSeeds } from '../../harness/seeds.ts';
import type { DisasterPlan } from '../disasters/disasters.ts';
import { type Faulty, withAllFaulty } from '../faulty.ts';
import type { History } from '../history.ts';
import type { Plan } from '../plan.ts';
import { type Kind, simulate } from '../simulation.ts';

/** A bug's plan should make its symptom so likely that a search needs a tenth of these. */
const MOST_SEEDS = 200;

export interface PlantedBug {
  readonly what: string;
  /** A bug that is meant for a checker also gets past the server's own invariants. */
  readonly changes: readonly Faulty[];
  /** The violation that it causes. No other one counts as finding it. */
  readonly symptom: RegExp;
  /** The runs that find it: their kind, and changes of their plans that make the symptom likely. */
  readonly kind: Kind;
  readonly plan?: Partial<Plan>;
  readonly disaster?: Partial<DisasterPlan>;
}

/** Unless a bug asks for them, its runs have no checkers of causes, which would end them before the symptom shows. */
export function changesFor({ plan }: PlantedBug): Partial<Plan> {
  return { isPlain: true, ...plan };
}

export function symptomIn({ violations }: History, { symptom }: PlantedBug): string | undefined {
  return violations.find((violation) => symptom.test(violation));
}

/** Declares a test that tries seeds until one shows the bug's symptom. */
export function testFound(bug: PlantedBug): void {
  const options = { changes: changesFor(bug), disaster: bug.disaster };
  const shows = async (seed: number) => symptomIn(await simulate(bug.kind, seed, options), bug) !== undefined;
  test(`the simulation finds a planted bug: ${bug.what}`, () =>
    withAllFaulty(bug.changes, async () => {
      const seeds = await searchSeeds(MOST_SEEDS, shows);
      if (seeds > MOST_SEEDS / 10) console.log(`"${bug.what}" took ${seeds} seeds: make its plan ask for more.`);
    }));
}
