/**
 * Plays some of the written scenarios (scenarios/) with the timings of a seed, and under the checkers of causes. They
 * reach states that a random plan would need thousands of seeds for, such as a rescue that is cut short at each step.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { checkCauses } from './causes/causes.ts';
import type { History } from './history.ts';
import { collectScenarios, playScenario, type Scenario } from './scenario.ts';
import { World } from './world.ts';

/** So many turns play every scenario. */
const TURNS_PER_ROUND = 25;

let loading: Promise<Scenario[]> | undefined;

function load(): Promise<Scenario[]> {
  const files = readdirSync(join(import.meta.dirname, 'scenarios')).sort();
  return collectScenarios(async () => {
    for (const file of files) await import(`./scenarios/${file.replace('.test.ts', '')}.test.ts`);
  });
}

/** Resolves with the history of the first scenario that fails, or of the last one. */
export async function replayScenarios(
  { seed, turn }: { readonly seed: number; readonly turn: number },
  prepare?: (world: World, plan: object) => void,
): Promise<History> {
  const all = (await (loading ??= load())).filter(({ options }) => options.isTestOnly !== true);
  let history!: History;
  for (const one of all.filter((_, at) => at % TURNS_PER_ROUND === turn % TURNS_PER_ROUND)) {
    const world = new World({ ...one.options, seed });
    history = world.history;
    history.count('scenarios played');
    prepare?.(world, { seed, scenario: one.title });
    await playScenario(world, one, () => {
      checkCauses(world, { seed, keepsCommits: false });
    });
    if (history.violations.length === 0) continue;
    history.violations[0] = `"${one.title}" ${history.violations[0]!}`;
    break;
  }
  return history;
}
