/** Tests scaling and moving streams, and removing nodes, under random faults. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import { simulate } from './simulation.ts';

const SEEDS = 20;
/** Seeds that once revealed a defect. */
const REGRESSIONS: readonly number[] = [65, 362, 483, 1112, 1238];
const SHOWN_EVENTS = 40;

const only = process.env['SIM_SEED'];
const seeds =
  only === undefined ? Array.from({ length: SEEDS }, (_, at) => at + 1).concat(REGRESSIONS) : [Number(only)];

for (const seed of seeds) {
  test(`streams change their members without losing acknowledged messages (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'moving' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

test('with moving streams, two runs with the same seed are identical', async () => {
  const first = await simulate({ seed: 5, kind: 'moving' });
  const second = await simulate({ seed: 5, kind: 'moving' });
  assert.deepEqual(second.recent, first.recent);
  assert.equal(second.digest, first.digest);
});
