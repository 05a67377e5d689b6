/** Tests order by key and retries under random faults. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import { assertJobBugFound, PLANTED_JOB_BUGS } from './planted-job-bugs.ts';
import { simulate } from './simulation.ts';

const SHOWN_EVENTS = 40;
const only = process.env['SIM_SEED'];

for (const seed of only === undefined ? [4] : [Number(only)]) {
  test(`job queues keep the order of their keys and the times of their retries (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'jobs' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

for (const bug of PLANTED_JOB_BUGS) {
  test(`the simulation finds a planted bug: ${bug.what}`, () => assertJobBugFound(bug));
}
