/** A sample of random topologies. `npm run routing` runs more. With PEER, some also run on the reference server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byTier, sampleOf } from '../../harness/seeds.ts';
import { type BatchOptions, runBatch } from './batch.ts';
import { PLANTED_BUGS } from './planted-bugs.ts';

const peer = process.env['PEER'];
const SIMULATED: BatchOptions = {
  seed: 1,
  topologies: byTier({ sample: 5, all: 25 }),
  servers: 'simulated',
  patienceMs: 0,
};
const REAL: BatchOptions = {
  seed: 1,
  topologies: byTier({ sample: 2, all: 6 }),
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

test('random topologies on complete servers, with streams and consumers, agree with the model', () =>
  assertAgrees(REAL));

for (const servers of ['reference', 'mixed'] as const) {
  test(
    `random topologies on ${servers} servers agree with the model`,
    { skip: peer === undefined && 'needs PEER' },
    () => assertAgrees({ ...REAL, servers }),
  );
}

for (const { what, shownBy, plant } of sampleOf(PLANTED_BUGS, 4)) {
  test(`the model finds a planted bug: ${what}`, async (t) => {
    t.after(plant());
    const { failures } = await runBatch({ ...SIMULATED, only: shownBy });
    assert.equal(failures.length, 1);
    assert.match(failures[0]!, /^topology /);
  });
}
