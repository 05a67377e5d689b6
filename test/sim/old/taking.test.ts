/** Tests mirrors and sources under random faults. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import { assertFound } from './bug-search.ts';
import { PLANTED_TAKER_BUGS } from './planted-taker-bugs.ts';
import { simulate } from './simulation.ts';

const SEEDS = 3;
const MOVING_SEEDS = 1;
/** Seeds that once revealed a defect, here or in the simulation's own rules. */
const REGRESSIONS: readonly number[] = [10031, 20040];
const SHOWN_EVENTS = 40;

const only = process.env['SIM_SEED'];

function seedsOf(count: number, regressions: readonly number[]): number[] {
  return only === undefined ? Array.from({ length: count }, (_, at) => at + 1).concat(regressions) : [Number(only)];
}

for (const seed of seedsOf(SEEDS, REGRESSIONS)) {
  test(`mirrors and sources have each message once and in order (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'taking' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

for (const seed of seedsOf(MOVING_SEEDS, [])) {
  test(`mirrors and sources have each message once and in order while all streams are moved (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'takingMoving' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

test('with mirrors and sources, two runs with the same seed are identical', async () => {
  const first = await simulate({ seed: 2, kind: 'taking' });
  const second = await simulate({ seed: 2, kind: 'taking' });
  assert.deepEqual(second.recent, first.recent);
  assert.equal(second.digest, first.digest);
});

for (const bug of PLANTED_TAKER_BUGS) {
  test(`the simulation finds a planted bug: ${bug.what}`, () => assertFound(bug, 'taking'));
}
