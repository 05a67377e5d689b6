/** Tests linearizable reads at all replicas under random faults. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import { assertFound } from './bug-search.ts';
import { PLANTED_READ_BUGS } from './planted-read-bugs.ts';
import { simulate } from './simulation.ts';

const SHOWN_EVENTS = 40;
const seed = Number(process.env['SIM_SEED'] ?? 1);

test(`no replica answers a linearizable read with an old state (SIM_SEED=${seed})`, async () => {
  const { violations, recent, followerReads } = await simulate({ seed, kind: 'reading' });
  assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  assert.ok(followerReads > 0);
});

for (const bug of PLANTED_READ_BUGS) {
  test(`the simulation finds a planted bug: ${bug.what}`, () => assertFound(bug, 'reading'));
}
