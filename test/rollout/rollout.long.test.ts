/** Plays one seed of the rollout. `.ci/nightly rollouts` plays fresh ones. */
import assert from 'node:assert/strict';
// The promise tracking of node:test would slow the client library down.
import { test } from '../harness/computing-test.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { describeFailure, playRollout } from './rollout.ts';

for (const seed of seedsUpTo(1)) {
  test(`applications get the right results while leaders step down and nodes restart (SIM_SEED=${seed})`, async () => {
    const verdict = await playRollout({ seed });
    console.log(`The rollout has excused: ${verdict.excused.toString()}`);
    if (verdict.findings.length > 0) assert.fail(describeFailure({ seed }, verdict));
  });
}
