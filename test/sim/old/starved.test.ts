/** Tests nodes that lack processor time: all of them, some, or one after the other. */
import assert from 'node:assert/strict';
import { test } from '../../harness/computing-test.ts';
import type { Fault, Plan } from './plan.ts';
import { simulate } from './simulation.ts';

const SEEDS: readonly number[] = [2, 3, 6];
/** Most seeds that may pass before one must reveal the planted bug. */
const LUCKY_SEEDS = 30;
/** About one run in fifty shows a clock that stops with its process. The search starts with such a run. */
const SUSPICIOUS_SEED = 119;
const SHOWN_EVENTS = 40;

for (const seed of SEEDS) {
  test(`a cluster with too little processor time keeps its guarantees, and recovers without help (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'starved' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

/** Runs a seed with only this fault, and returns the highest term of any stream. */
async function latestTerm(seed: number, fault: Fault): Promise<number> {
  const faultPauseMs = fault === 'slowReading' ? { min: 60_000, max: 60_001 } : { min: 300, max: 900 };
  const change = (plan: Plan): Plan => ({ ...plan, faults: [fault], faultPauseMs });
  const result = await simulate({ seed, kind: 'starved', durationMs: 9000, change });
  return result.latestTerm;
}

test('no leader is replaced because all nodes pause for short times', async () => {
  assert.equal(await latestTerm(1, 'scarceTime'), 1);
});

test('no leader is replaced because all nodes read their messages more and more slowly', async () => {
  for (const seed of [1, 5]) assert.equal(await latestTerm(seed, 'slowReading'), 1, `SIM_SEED=${seed}`);
});

test('the simulation finds a planted bug: a clock that stops with its process, so that a lease outlives its leader', async () => {
  const faults: readonly Fault[] = ['stall'];
  for (let seed = SUSPICIOUS_SEED; seed < SUSPICIOUS_SEED + LUCKY_SEEDS; seed++) {
    const interference = { clockStopsWithProcess: true };
    const { violations } = await simulate({
      seed,
      kind: 'starved',
      interference,
      change: (plan) => ({ ...plan, faults }),
    });
    if (violations.length > 0) return;
  }
  assert.fail('the planted bug stayed hidden');
});
