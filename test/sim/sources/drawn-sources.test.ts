/** Tests random streams with sources against a naive model. */
import { test } from '../../harness/computing-test.ts';
import { byTier, seedsUpTo } from '../../harness/seeds.ts';
import { assertNoViolation, playScenario } from '../scenario.ts';
import { HUB } from '../sites.ts';
import { World } from '../world.ts';
import { SourceRun } from './source-run.ts';

const PATIENCE_MS = 200_000;

for (const seed of seedsUpTo(byTier({ merge: 20, all: 200 }))) {
  const title = `each source brings its messages once and in order, through edits, cuts and restarts (SIM_SEED=${seed})`;
  test(title, async () => {
    const options = { ...HUB, nodes: seed % 4 === 0 ? 3 : 1, patienceMs: PATIENCE_MS };
    const world = new World({ ...options, seed });
    await playScenario(world, { title, options, script: (stage) => new SourceRun(stage).run() });
    assertNoViolation(world.history);
  });
}
