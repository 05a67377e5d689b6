/** Tests whole nodes under crashes, power cuts, damaged disks, network faults and wrong clocks. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import { assertFound } from './bug-search.ts';
import { PLANTED_BUGS } from './planted-bugs.ts';
import { simulate, type SimulationResult } from './simulation.ts';

const SEEDS = 30;
/** Seeds for runs with drifting clocks. The last one once revealed a defect. */
const DRIFTING_SEEDS: readonly number[] = [1, 2, 3, 4, 5, 6, 119];
const TIMING_SEEDS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];
/** Seeds that once revealed a defect. */
const REGRESSIONS: readonly number[] = [681, 1158, 1230, 1856, 2638, 2876, 3461, 7112, 20684, 80155];
const SHOWN_EVENTS = 40;

const only = process.env['SIM_SEED'];
const seeds =
  only === undefined ? Array.from({ length: SEEDS }, (_, at) => at + 1).concat(REGRESSIONS) : [Number(only)];

function assertKept({ violations, recent }: SimulationResult): void {
  assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
}

for (const seed of seeds) {
  test(`a cluster keeps its guarantees, and recovers without help (SIM_SEED=${seed})`, async () => {
    assertKept(await simulate({ seed }));
  });
}

for (const seed of DRIFTING_SEEDS) {
  test(`no lease outlives its leader if clocks run at different speeds (SIM_SEED=${seed})`, async () => {
    assertKept(await simulate({ seed, kind: 'drifting' }));
  });
}

for (const seed of TIMING_SEEDS) {
  test(`jobs run after clocks were corrected, even if they became due without a leader (SIM_SEED=${seed})`, async () => {
    assertKept(await simulate({ seed, kind: 'timing' }));
  });
}

test('two runs with the same seed are identical', async () => {
  const first = await simulate({ seed: 5 });
  const second = await simulate({ seed: 5 });
  assert.deepEqual(second.recent, first.recent);
  assert.equal(second.digest, first.digest);
  assert.ok(first.acknowledgements > 20);
});

for (const bug of PLANTED_BUGS) {
  test(`the simulation finds a planted bug: ${bug.what}`, () => assertFound(bug, 'plain'));
}
