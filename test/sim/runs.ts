/** Declares the tests that do random simulated runs. Both tiers of the suite use it, with seeds of their own. */
import assert from 'node:assert/strict';
import { test } from '../harness/computing-test.ts';
import { STRICT_ROUNDS } from './disasters/verdict.ts';
import { assertNoViolation } from './scenario.ts';
import { type Kind, simulate } from './simulation.ts';

const SPARE_SEEDS = 40;

/** The promise of each kind of run, and the counts that show that its runs put it to the test. */
const PROMISES: Readonly<Record<Kind, readonly [promise: string, ...counts: string[]]>> = {
  clients: ['servers keep their promises to clients under faults', 'publishes done'],
  devices: ['MQTT devices keep their sessions and messages', 'MQTT publishes of QoS 2'],
  workers: ['no worker waits for its ack wait', 'workers that never waited'],
  models: ['replicas agree with their models, and recover without help', 'modelled publishes', 'modelled deliveries'],
  moving: ['streams change their members without losing acknowledged messages', 'calls of UPDATE'],
  taking: ['mirrors and sources have each message once and in order', 'modelled publishes'],
  takingMoving: ['mirrors and sources have each message once and in order while they move', 'fault reshuffle'],
  drifting: ['no lease outlives its leader if clocks run at different speeds', 'modelled publishes'],
  starved: ['a cluster with too little processor time keeps its guarantees', 'fault scarceTime'],
  timing: ['jobs run after clocks were corrected, even if they became due without a leader', 'modelled publishes'],
  blackouts: ['memory streams restart with their durable consumers, and serve them', 'memory streams begun again'],
  survivors: ['memory streams begin again after most of their nodes restarted', 'memory streams begun again'],
  reading: ['no replica answers a linearizable read with an old state', 'gets at followers'],
  jobs: ['job queues keep the order of their keys and the times of their retries', 'modelled deliveries'],
  replays: ['a busy consumer without acks delivers no message twice', 'modelled deliveries'],
  deadLetters: ['every job is done or has exactly one dead letter', 'dead letters'],
  disasters: ['data that still exists comes back, or is set aside', STRICT_ROUNDS],
  answers: ['each option and each mistake gets its exact answer', 'conformance scenarios', 'programs compared'],
  scenarios: ['the written scenarios hold with other timings', 'scenarios played'],
};

/**
 * Declares a test for each kind. Its runs together must reach the counts of the kind, and `moreCounts`. A change of the
 * server changes all runs, so if the given seeds don't reach them, the next ones follow.
 */
export function testRuns(seeds: Partial<Record<Kind, readonly number[]>>, moreCounts: readonly string[] = []): void {
  for (const [kind, given] of Object.entries(seeds) as [Kind, readonly number[]][]) {
    const [promise, ...counts] = PROMISES[kind];
    test(`${promise} (--${kind})`, async () => {
      const missing = new Set([...counts, ...moreCounts]);
      for (const seed of [...given, ...seedsFrom(Math.max(...given) + 1, SPARE_SEEDS)]) {
        if (missing.size === 0 && !given.includes(seed)) break;
        const history = await simulate(kind, seed);
        assertNoViolation(history, `npm run sim -- --seeds 1 --from ${seed} --${kind} --verbose`);
        for (const what of history.counts.keys()) missing.delete(what);
      }
      assert.deepEqual([...missing], [], 'no run has counted these');
    });
  }
}

export function seedsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}

/** Declares a test that two runs have the same log, and the same bytes for each client at the same times. */
export function testReplay(kind: Kind, seed: number): void {
  test(`a seed replays exactly (--${kind})`, async () => {
    const [first, second] = [await simulate(kind, seed), await simulate(kind, seed)];
    assertNoViolation(first);
    assert.deepEqual(second.lines(), first.lines());
    assert.equal(second.digest, first.digest);
    assert.ok((first.counts.get('modelled publishes') ?? Infinity) > 20);
  });
}
