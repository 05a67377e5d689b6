/** Owns showing that the simulation finds a planted bug, with as few runs as possible. */
import assert from 'node:assert/strict';
import type { PlanKind } from './plan.ts';
import type { PlantedBug } from './planted-bugs.ts';
import { simulate } from './simulation.ts';

/** Most seeds that may pass before one must reveal the bug. */
const LUCKY_SEEDS = 30;

/** Tries the seed that is known to reveal the bug. A change of the product changes all runs, so it then tries others. */
export async function assertFound(bug: PlantedBug, kind: PlanKind): Promise<void> {
  const { what, seed: known = 1, change } = bug;
  for (const seed of new Set([known, ...Array.from({ length: LUCKY_SEEDS }, (_, at) => at + 1)])) {
    const { violations } = await simulate({ seed, kind, interference: bug.interference(), change });
    if (violations.length === 0) continue;
    if (seed !== known) console.log(`To save time, give "seed: ${seed}" to the planted bug "${what}".`);
    return;
  }
  assert.fail('no run has shown it');
}

export { faulty, type Faulty, withFaulty } from '../faulty.ts';
