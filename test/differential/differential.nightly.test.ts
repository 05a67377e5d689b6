/** Runs a seeded sample of the differential tester, and tests its own parts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DIFFERENCES } from '../conformance/differences.ts';
import { MILLRACE } from '../harness/server-process.ts';
import { compare } from './comparison.ts';
import { generateProgram } from './generator.ts';
import { REFERENCE_DIFFERENCES } from './known/index.ts';
import type { Program } from './program.ts';
import { describeFinding } from './report.ts';
import { inWaves, shrink } from './shrink.ts';
import { Tester, withDisturbedCluster, withReference, type Comparison } from './tester.ts';
import type { Outcome } from './trial.ts';

const SAMPLE = Array.from({ length: 8 }, (_, offset) => generateProgram(1 + offset));
const peer = process.env['PEER'] ?? '';

async function assertSampleAgrees(comparison: Comparison): Promise<void> {
  const tester = await Tester.start(comparison);
  try {
    const outcomes = await tester.run(SAMPLE);
    const findings = outcomes.filter(({ finding }) => finding !== undefined);
    assert.deepEqual(
      findings.map((outcome) => describeFinding(outcome, comparison)),
      [],
    );
    assert.ok(outcomes.every(({ steps }) => steps > 0));
  } finally {
    await tester.stop();
  }
}

// One node only: on a busy machine, a cluster has elections that no step asked for, which leave requests unanswered.
test('random programs get the same answers from a server that crashes as from one that is left alone', async () => {
  assert.ok(SAMPLE.some(({ steps }) => steps.some(({ step }) => step.kind === 'restart')));
  const { ours, ...rest } = withDisturbedCluster(MILLRACE);
  await assertSampleAgrees({ ...rest, ours: { ...ours, title: 'crashing server', nodes: 1 } });
});

test('random programs get the same answers as from the reference server', { skip: peer === '' && 'needs PEER' }, () =>
  assertSampleAgrees(withReference(MILLRACE, peer)),
);

test('each rule for a known difference names one row of docs/compatibility.md', () => {
  for (const { row } of REFERENCE_DIFFERENCES) {
    assert.equal(DIFFERENCES.filter(({ what }) => what.startsWith(row)).length, 1, row);
  }
});

test('a comparison names each member that differs, and ignores times', () => {
  const ours = { state: { messages: 1, last_ts: 'a', deleted: [2] }, headers: 'Nats-Time-Stamp: 1\r\n' };
  const theirs = { state: { messages: 2, last_ts: 'b', deleted: [2, 3] }, headers: 'Nats-Time-Stamp: 2\r\n' };
  assert.deepEqual(compare(ours, theirs), [
    { path: 'state.messages', ours: 1, theirs: 2 },
    { path: 'state.deleted.1', ours: undefined, theirs: 3 },
  ]);
});

test('programs that are shrunk together each keep only the steps that their difference needs', async () => {
  // The difference shows at step 9, after step 0 and one of the steps 3 and 5.
  const outcomeOf = (program: Program): Outcome => {
    const has = (wanted: number): boolean => program.steps.some(({ position }) => position === wanted);
    const differs = has(0) && (has(3) || has(5)) && has(9);
    const finding = { position: 9, of: 'state', mismatches: [{ path: 'x', ours: 1, theirs: 2 }] } as const;
    return { program, steps: 0, known: [], isCutShort: false, finding: differs ? finding : undefined };
  };
  const run = inWaves((programs) => Promise.resolve(programs.map(outcomeOf)));
  const shrunk = await Promise.all([1, 2].map((seed) => shrink(outcomeOf(generateProgram(seed)), run)));
  assert.deepEqual(
    shrunk.map(({ program }) => `${program.seed}: ${program.steps.map(({ position }) => position).join()}`),
    ['1: 0,5,9', '2: 0,5,9'],
  );
});
