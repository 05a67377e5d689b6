/**
 * Tests that no turn of the event loop grows with a stream. The same steps run on a stream and on one five times as long,
 * with slices and blocks so small that both streams are far larger than they are.
 */
import assert from 'node:assert/strict';
import { ENDPOINTS, findEndpoint } from '../../../src/api/routes.ts';
import { test } from '../../harness/computing-test.ts';
import { withAllFaulty } from '../../sim/faulty.ts';
import { withSmallLimits } from '../../sim/probed.ts';
import { SMALL_LIMITS } from '../../sim/rare/small-limits.ts';
import { assertNoViolation, playScenario } from '../../sim/scenario.ts';
import type { Stage } from '../../sim/stage.ts';
import { World } from '../../sim/world.ts';
import { LongStream, STEPS } from './long-stream-steps.ts';
import { VisitCounter, type Visits } from './visit-counter.ts';

const SUBJECTS = [600, 3000] as const;
const MAX_GROWTH = 2;
/** Work in the background, such as a checkpoint, may fall into any step. Its slices are this large. */
const BACKGROUND: Visits = { blocks: 20, subjects: 300 };
/** What a step has begun may go on for this long. */
const AFTERMATH_MS = 500;
const SIZING =
  /^(api|base\/concurrency\/slices|stream\/(store|removal|expiry|records\/read-ahead))| (SLICE_BYTES|STEP_SEQS|CHUNK_BITS|MAX_BATCH_MESSAGES|APPLY_BUDGET_MS)/;
const LIMITS = Object.entries(SMALL_LIMITS)
  .flatMap(([path, limits = {}]) => Object.keys(limits).map((name) => `${path} ${name}`))
  .filter((limit) => SIZING.test(limit));
/** With their smallest values, these would make the test slow. */
const VALUES = {
  'api/long-json.ts SLICE_ITEMS': 64,
  'consumer/interest-sweep.ts STEP_SEQS': 64,
  'stream/entries/sequenced-batch.ts MAX_BATCH_MESSAGES': 32,
  'stream/store/spans/span-index.ts MAX_UNSTORED': 1000,
  'base/concurrency/slices.ts SLICE_EFFORT': 128,
  'stream/removal/purge.ts MESSAGES_PER_STEP': 64,
  'stream/removal/purge.ts MIN_MESSAGES_PER_STEP': 32,
  'stream/store/block-cache.ts BLOCK_SLOTS': 32,
  'stream/store/spans/span-builder.ts PAGE_BYTES': 512,
  'stream/store/spans/span-builder.ts PAIRS_PER_STEP': 256,
  'stream/store/subject-figures.ts PAGE_BYTES': 512,
  'stream/store/subject-lookups.ts SUBJECTS_PER_SLICE': 64,
  'stream/store/sliced-sort.ts SORTED_PER_SLICE': 64,
  'stream/store/sliced-sort.ts COMPARED_PER_SLICE': 64,
};
/** These only choose leaders and nodes. What follows is an election, a new replica or a deletion, which have their steps. */
const ONLY_PLACING = /LEADER\.STEPDOWN|PEER\.|MOVE\.|^SERVER\.|^META\.|^ACCOUNT\.PURGE/;

async function measure(subjects: number): Promise<{ visits: Map<string, Visits>; calls: Set<string> }> {
  const [counter, visits] = [new VisitCounter(), new Map<string, Visits>()];
  const options = { nodes: 3, patienceMs: 3600e3 };
  const world = new World({ ...options, seed: 1 });
  let calls = new Set<string>();
  const script = async (stage: Stage): Promise<void> => {
    const stream = new LongStream(stage, subjects);
    ({ calls } = stream);
    for (const [name, step] of Object.entries(STEPS)) {
      await step(stream);
      await world.sleep(AFTERMATH_MS);
      visits.set(name, counter.take());
    }
  };
  const play = (): Promise<void> => playScenario(world, { title: '', options, script });
  await withSmallLimits(LIMITS, () => withAllFaulty(counter.changes, play), VALUES);
  assertNoViolation(world.history);
  return { visits, calls };
}

test('no call, start or election visits more blocks or subjects in one turn when the stream is longer', async () => {
  const short = await measure(SUBJECTS[0]);
  const long = await measure(SUBJECTS[1]);
  const grown = [...long.visits].flatMap(([step, visits]) =>
    (['blocks', 'subjects'] as const).flatMap((kind) => {
      const before = short.visits.get(step)![kind];
      return visits[kind] > MAX_GROWTH * Math.max(before, BACKGROUND[kind])
        ? `${step}: ${before} and ${visits[kind]} ${kind}`
        : [];
    }),
  );
  assert.deepEqual(grown, []);
  const called = new Set([...long.calls].map((subject) => findEndpoint(subject)?.endpoint));
  const leftOut = ENDPOINTS.filter((endpoint) => !called.has(endpoint) && !ONLY_PLACING.test(endpoint.subject));
  assert.deepEqual(
    leftOut.map(({ subject }) => subject),
    [],
  );
});
