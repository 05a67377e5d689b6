/**
 * Random runs of the Raft core, described in core-simulation.ts. `SIM_SEED=n` repeats one run, `SIM_SEEDS=n` does the
 * first n.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedsUpTo } from '../harness/seeds.ts';
import { CoreSimulation, type SimulationOptions } from './core-simulation.ts';

const QUICK_SEEDS = 200;
/** Runs in which members lack processor time. */
const STARVED_SEEDS = 100;
/** Runs in which leaders hold entries back from spare members. */
const HOLDING_SEEDS = 100;

test('random runs stay safe, and all groups recover afterwards', () => {
  for (const seed of seedsUpTo(QUICK_SEEDS)) run({ seed });
});

test('runs stay safe while members pause and wait longer for silent leaders', () => {
  for (const seed of seedsUpTo(STARVED_SEEDS)) run({ seed, starved: true });
});

test('runs stay safe while leaders hold entries back from spare members', () => {
  const seeds = seedsUpTo(HOLDING_SEEDS);
  let holds = 0;
  for (const seed of seeds) holds += run({ seed, holding: true }).holds;
  assert.ok(holds > 10 * seeds.length, `entries were held only ${holds} times`);
});

test('a delayed message that ended one repair does not end the next repair: SIM_SEED=1328', () => {
  run({ seed: 1328 });
});

function run(options: SimulationOptions): CoreSimulation {
  try {
    const simulation = new CoreSimulation(options);
    simulation.run();
    return simulation;
  } catch (error) {
    throw new Error(`SIM_SEED=${options.seed} replays this failure`, { cause: error });
  }
}

/** Returns the failure message of the first seed in the range that reveals the planted bug. */
function caught(bug: Omit<SimulationOptions, 'seed'>, from: number, to: number): string {
  for (let each = from; each < to; each++) {
    try {
      new CoreSimulation({ ...bug, seed: each }).run();
    } catch (error) {
      assert.ok(error instanceof assert.AssertionError, 'a check failed, not the harness');
      return error.message;
    }
  }
  assert.fail(`no seed in [${from}, ${to}) shows the planted bug`);
}

test('the checks detect a planted bug: votes are not written to disk', () => {
  assert.match(caught({ forgetVotes: true }, 400, 700), /second vote|has leaders/);
});

test('the checks detect a planted bug: entries of earlier terms are committed by counting replicas', () => {
  assert.match(caught({ commitRule: () => true }, 660, 760), /lacks committed|applied another/);
});

test('the checks detect a planted bug: a replica ignores that it lost data', () => {
  assert.match(
    caught({ ignoreLoss: true }, 1, 100),
    /second vote|lacks committed|was committed before|applied another/,
  );
});

test('the checks detect a planted bug: a leader trusts what a member acknowledged before its restart', () => {
  assert.match(caught({ trustReborn: true }, 1, 20), /was not repaired while idle/);
});

test('the checks detect a planted bug: a lease lasts as long as an election takes', () => {
  assert.match(caught({ leaseMs: 900 }, 940, 1240), /was committed before/);
});

test('the checks detect a planted bug: a lease lasts as long as members wait for a silent leader', () => {
  assert.match(caught({ leaseMs: 3000, starved: true }, 1, 100), /was committed before/);
});

test('two runs with the same seed are identical', () => {
  const first = new CoreSimulation({ seed: 5 });
  const second = new CoreSimulation({ seed: 5 });
  first.run();
  second.run();
  assert.ok(first.trace.length > 100);
  assert.deepEqual(first.trace, second.trace);
});
