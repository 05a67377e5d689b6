/**
 * Random runs of the Raft core, described in core-simulation.ts. `SIM_SEED=n` repeats one run, `SIM_SEEDS=n` does the
 * first n.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { searchSeeds, seedsUpTo, THIRD_TIER } from '../harness/seeds.ts';
import { CoreSimulation, type SimulationOptions } from './core-simulation.ts';

const QUICK_SEEDS = 200;
/** Runs in which members lack processor time. */
const STARVED_SEEDS = 100;
/** Runs in which leaders hold entries back from spare members. */
const HOLDING_SEEDS = 100;
/** Runs in which followers hold read leases. */
const LEASING_SEEDS = 60;
/** Runs for each even number of voters. */
const EVEN_SEEDS = 50;
/** The rarest planted bugs show in about one run of a thousand. */
const MOST_PLANTED_SEEDS = 20_000;

test('random runs stay safe, and all groups recover afterwards', () => {
  for (const seed of seedsUpTo(QUICK_SEEDS)) run({ seed });
});

test('runs stay safe while members pause and wait longer for silent leaders', () => {
  for (const seed of seedsUpTo(STARVED_SEEDS)) run({ seed, starved: true });
});

test('runs stay safe while leaders hold entries back from spare members', async () => {
  const { length } = seedsUpTo(HOLDING_SEEDS);
  let holds = 0;
  for (const seed of seedsUpTo(HOLDING_SEEDS)) holds += run({ seed, holding: true }).holds;
  // Some runs hold little back, so further ones make up for that.
  await searchSeeds(HOLDING_SEEDS, (more) => {
    if (holds <= 10 * length) holds += run({ seed: length + more, holding: true }).holds;
    return holds > 10 * length;
  });
});

test('no entry is committed without a follower that holds a read lease', async () => {
  for (const seed of seedsUpTo(LEASING_SEEDS)) {
    const variant = [{}, { holding: true }, { starved: true }, { evenVoters: 2 }, { evenVoters: 4 }] as const;
    run({ seed, leasing: true, ...variant[seed % variant.length] });
  }
  await searchSeeds(LEASING_SEEDS, (seed) => run({ seed, leasing: true }).leases!.held > 100);
});

for (const evenVoters of [2, 4] as const) {
  test(`${evenVoters} voters lose nothing, and recover, when the disks of half of them are emptied`, async () => {
    for (const seed of seedsUpTo(EVEN_SEEDS)) run({ seed, evenVoters, starved: seed % 3 === 0 });
    await searchSeeds(EVEN_SEEDS, (seed) => run({ seed, evenVoters }).survivedTerms.size > 0);
  });
}

function run(options: SimulationOptions): CoreSimulation {
  try {
    const simulation = new CoreSimulation(options);
    simulation.run();
    return simulation;
  } catch (error) {
    throw new Error(`SIM_SEED=${options.seed} replays this failure`, { cause: error });
  }
}

const PLANTED: Record<string, readonly [bug: Omit<SimulationOptions, 'seed'>, symptom: RegExp]> = {
  'votes are not written to disk': [{ forgetVotes: true }, /second vote|has leaders/],
  'entries of earlier terms are committed by counting replicas': [
    { commitRule: () => true },
    /lacks committed|applied another/,
  ],
  'a replica ignores that it lost data': [
    { ignoreLoss: true },
    /second vote|lacks committed|was committed before|applied another/,
  ],
  'a leader trusts what a member acknowledged before its restart': [
    { trustReborn: true },
    /was not repaired while idle/,
  ],
  'a lease lasts as long as an election takes': [{ leaseMs: 900 }, /was committed before/],
  'a lease lasts as long as members wait for a silent leader': [
    { leaseMs: 3000, starved: true },
    /was committed before/,
  ],
};

for (const [what, [bug, symptom]] of Object.entries(PLANTED)) {
  test(`the checks detect a planted bug: ${what}`, THIRD_TIER, async () => {
    await searchSeeds(MOST_PLANTED_SEEDS, (seed) => {
      try {
        new CoreSimulation({ ...bug, seed }).run();
        return false;
      } catch (error) {
        assert.ok(error instanceof assert.AssertionError, 'a check failed, not the harness');
        return symptom.test(error.message);
      }
    });
  });
}

test('two runs with the same seed are identical', () => {
  const first = new CoreSimulation({ seed: 5 });
  const second = new CoreSimulation({ seed: 5 });
  first.run();
  second.run();
  assert.ok(first.trace.length > 100);
  assert.deepEqual(first.trace, second.trace);
});
