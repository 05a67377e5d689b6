/** Tests memory streams when all or most nodes restart at once: messages are lost, but durable consumers are kept. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import { assertFound } from './bug-search.ts';
import { PLANTED_MEMORY_BUGS } from './planted-memory-bugs.ts';
import { simulate } from './simulation.ts';

const SEEDS = 25;
/** Seeds that once revealed a defect. */
const REGRESSIONS: readonly number[] = [48, 76, 88];
/** Seeds in which surviving nodes must drop their data. */
const SURVIVOR_SEEDS: readonly number[] = [1, 6, 11, 12];
const SHOWN_EVENTS = 40;

const only = process.env['SIM_SEED'];
const seeds =
  only === undefined ? Array.from({ length: SEEDS }, (_, at) => at + 1).concat(REGRESSIONS) : [Number(only)];

for (const seed of seeds) {
  test(`streams in memory restart with their durable consumers, and continue to serve them (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'blackouts' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

for (const seed of only === undefined ? SURVIVOR_SEEDS : []) {
  test(`streams in memory begin again after most of their nodes restarted (--survivors --from ${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'survivors' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

for (const bug of PLANTED_MEMORY_BUGS) {
  test(`the simulation finds a planted bug: ${bug.what}`, () => assertFound(bug, 'blackouts'));
}
