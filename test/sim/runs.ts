/** Declares the tests that do random simulated runs. They name no seeds, but say what their runs must reach. */
import assert from 'node:assert/strict';
import { test } from '../harness/computing-test.ts';
import { type Asked, changesAskingFor, flagsOf } from './asked.ts';
import { STRICT_ROUNDS } from './disasters/verdict.ts';
import type { Plan, PlanKind } from './plan.ts';
import { assertNoViolation } from './scenario.ts';
import { type Kind, simulate } from './simulation.ts';

/** Most runs reach their counts, so a search that takes this many seeds has failed. */
const MOST_SEEDS = 40;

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
  reading: ['no replica answers a linearizable read with an old state', 'gets at followers', 'gets under a read lease'],
  jobs: ['job queues keep the order of their keys and the times of their retries', 'modelled deliveries'],
  replays: ['a busy consumer without acks delivers no message twice', 'modelled deliveries'],
  sick: ['a sick minority holds up no client of the healthy nodes', 'timed orders', 'timed new streams'],
  gentle: ['if nothing has failed, nothing is lost', 'publishes behind a purge', 'planned restarts'],
  results: ['every job has exactly one result or one dead letter', 'results done', 'pipelines checked'],
  deadLetters: [
    'every job is done or has exactly one dead letter',
    'dead letters',
    'jobs that left after their letter',
  ],
  disasters: ['data that still exists comes back, or is set aside', STRICT_ROUNDS],
  answers: ['each option and each mistake gets its exact answer', 'conformance scenarios', 'programs compared'],
  disks: ['a faulty disk costs no message that has an intact copy', 'disk faults played'],
  bursts: ['a burst between two nodes arrives whole, through a bounded link', 'calls beside a burst', 'crowded links'],
  scenarios: ['the written scenarios hold with other timings', 'scenarios played'],
};

/** Declares a test that runs at least this many seeds of a kind, and more until they have reached the kind's counts. */
export function testRuns(kind: Kind, seeds: number): void {
  const [promise, ...counts] = PROMISES[kind];
  test(`${promise} (--${kind})`, () => runUntilCounted(kind, { seeds, counts }));
}

/** Declares a test whose runs have only this fault, until they have reached `counts`. */
export function testFault(kind: PlanKind, asked: Asked, counts: readonly string[]): void {
  test(`${PROMISES[kind][0]} (--${kind}${flagsOf(asked)})`, () => runUntilCounted(kind, { seeds: 1, counts, asked }));
}

/** Declares a test with one gentle run, whose plan has these changes. It must reach `counts`. */
export function testGentle(title: string, changes: Partial<Plan>, counts: readonly string[]): void {
  test(title, async () => {
    const history = await simulate('gentle', 1, { changes });
    assertNoViolation(history);
    for (const what of counts) assert.ok(history.counts.has(what), `the run has not counted ${what}`);
  });
}

/** Declares a test that two runs have the same log, and the same bytes for each client at the same times. */
export function testReplay(kind: Kind, asked: Asked = {}): void {
  test(`a seed replays exactly (--${kind}${flagsOf(asked)})`, async () => {
    const run = () => simulate(kind, 1, { changes: changesAskingFor(asked) });
    const [first, second] = [await run(), await run()];
    assertNoViolation(first, `npm run sim -- --seeds 1 --${kind}${flagsOf(asked)} --verbose`);
    assert.deepEqual(second.lines(), first.lines());
    assert.equal(second.digest, first.digest);
    assert.notEqual(first.digest, 0);
  });
}

interface Goal {
  readonly seeds: number;
  readonly counts: readonly string[];
  readonly asked?: Asked;
}

async function runUntilCounted(kind: Kind, { seeds, counts, asked = {} }: Goal): Promise<void> {
  const missing = new Set(counts);
  for (let seed = 1; seed <= seeds || missing.size > 0; seed++) {
    assert.ok(seed <= MOST_SEEDS, `no run has counted ${[...missing].join(', ')}`);
    const history = await simulate(kind, seed, { changes: changesAskingFor(asked) });
    assertNoViolation(history, `npm run sim -- --seeds 1 --from ${seed} --${kind}${flagsOf(asked)} --verbose`);
    for (const what of history.counts.keys()) missing.delete(what);
  }
}
