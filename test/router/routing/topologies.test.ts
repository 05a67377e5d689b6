/** A sample of random topologies. `npm run routing` runs more. With PEER, some also run on the reference server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpenLink } from '../../../src/leafnode/open-link.ts';
import { byTier, searchSeeds, SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import { type BatchOptions, runBatch } from './batch.ts';
import { PLANTED_BUGS } from './planted-bugs.ts';

const MOST_PLANTED_BATCHES = 20;
const peer = process.env['PEER'];
const SIMULATED: BatchOptions = {
  seed: 1,
  topologies: byTier({ sample: 3, merge: 12, all: 25 }),
  servers: 'simulated',
  patienceMs: 0,
};
const REAL: BatchOptions = {
  seed: 1,
  topologies: byTier({ sample: 2, merge: 3, all: 6 }),
  nodes: [1, 1],
  servers: 'millrace',
  peer,
  patienceMs: 60_000,
};

async function assertAgrees(options: BatchOptions): Promise<void> {
  const { failures, probes } = await runBatch(options);
  assert.equal(failures.join('\n'), '');
  assert.ok(probes > options.topologies * 20, `only ${probes} probes`);
}

test('random topologies of clusters, links, imports and mappings agree with the model', () => assertAgrees(SIMULATED));

/** In this one, the members of a queue group on two nodes may not see the subject, and another is beyond a link. */
const PASSED_ON: BatchOptions = { ...SIMULATED, seed: 930_112, only: 930_112_001 };

test('a message that crosses a link again for a queue group agrees with the model', async () => {
  assert.deepEqual((await runBatch(PASSED_ON)).failures, []);
});

test('the model finds a planted bug: a link gives the copy for a queue group to all receivers', async (t) => {
  t.mock.getter(OpenLink.prototype, 'plain', () => true);
  assert.equal((await runBatch(PASSED_ON)).failures.length, 1);
});

test('random topologies on complete servers, with streams and consumers, agree with the model', SECOND_TIER, () =>
  assertAgrees(REAL),
);

for (const servers of ['reference', 'mixed'] as const) {
  test(
    `random topologies on ${servers} servers agree with the model`,
    { skip: peer === undefined && 'needs PEER' },
    () => assertAgrees({ ...REAL, servers }),
  );
}

for (const { what, plant } of PLANTED_BUGS) {
  test(`the model finds a planted bug: ${what}`, THIRD_TIER, async (t) => {
    t.after(plant());
    await searchSeeds(MOST_PLANTED_BATCHES, async (seed) => {
      const { failures } = await runBatch({ ...SIMULATED, seed });
      return failures.some((failure) => failure.startsWith('topology '));
    });
  });
}
