/** Tests whole servers under random faults, that a seed replays exactly, and that planted bugs are found. */
import assert from 'node:assert/strict';
import { test } from '../harness/computing-test.ts';
import { disasterPlanOf, simulateDisasters } from './disasters/disasters.ts';
import { PLANTED_BUGS, type PlantedBug, withBug } from './planted-bugs.ts';
import { assertNoViolation } from './scenario.ts';
import { devicesPlanOf, planOf, simulateServers } from './simulation.ts';

const SEEDS = [1, 2];
/** Seeds that once revealed a defect. A change of the product changes their timing, so each defect has its own test too. */
const REGRESSIONS = [10, 79, 85, 116, 169, 337, 50, 176, 2558, 2924, 3092, 3362, 4436, 5022];
const DISASTER_SEEDS = [1, 2, 3, 4, 13, 17, 250];
/** Most seeds that may pass before one must reveal a planted bug. */
const LUCKY_SEEDS = 150;

for (const seed of [...SEEDS, ...REGRESSIONS]) {
  test(`whole servers keep their promises under faults (npm run sim:servers -- --seeds 1 --from ${seed})`, async () => {
    assertNoViolation(await simulateServers(planOf(seed)));
  });
}

for (const seed of DISASTER_SEEDS) {
  test(`data that still exists comes back (npm run sim:servers -- --disasters --seeds 1 --from ${seed})`, async () => {
    assertNoViolation(await simulateDisasters(disasterPlanOf(seed)));
  });
}

test('a seed replays exactly: the same log, and the same bytes for each client at the same times', async () => {
  const [first, second] = [await simulateServers(planOf(3)), await simulateServers(planOf(3))];
  assertNoViolation(first);
  assert.deepEqual(second.lines(), first.lines());
  assert.equal(second.digest, first.digest);
});

for (const bug of Object.values<PlantedBug>(PLANTED_BUGS)) {
  test(`the simulation of whole servers finds a planted bug: ${bug.what}`, () =>
    withBug(bug, async () => {
      for (const seed of new Set([bug.seed, ...Array.from({ length: LUCKY_SEEDS }, (_, at) => at + 1)])) {
        const { violations } = await (bug.needs === 'disasters'
          ? simulateDisasters(disasterPlanOf(seed))
          : simulateServers(bug.needs === 'devices' ? devicesPlanOf(seed) : planOf(seed)));
        if (!violations.some((violation) => bug.symptom.test(violation))) continue;
        if (seed !== bug.seed) console.log(`To save time, give "seed: ${seed}" to the planted bug "${bug.what}".`);
        return;
      }
      assert.fail('no run has shown it');
    }));
}
