/**
 * `npm run bench -- warm-up [flood|awaited]`: the rate at which a new node stores messages, in ten equal steps from its first
 * message on. `flood` has 1,000 messages in flight, and `awaited` has one. RUNS and SCALE apply.
 */
import assert from 'node:assert/strict';
import { repeatedContest, runParts, scaled, type Figure } from './contest.ts';
import { stateAt } from './fill.ts';
import { runLoad } from './load-generator.ts';

const STREAM = 'WARM';
const STEPS = 10;
const PAYLOAD_BYTES = 128;

function compare({ perStep, inFlight }: { perStep: number; inFlight: number }): Promise<void> {
  const title = `${PAYLOAD_BYTES} B, ${inFlight} in flight, messages/s`;
  return repeatedContest(title, { nodes: 1 }, async ({ jsm, servers }) => {
    await jsm.streams.add({ name: STREAM });
    const figures: Figure[] = [];
    for (let step = 1; step <= STEPS; step++) {
      const { rate } = await runLoad('js', servers.first.port, STREAM, perStep, PAYLOAD_BYTES, inFlight);
      figures.push([`up to message ${step * perStep}`, rate]);
    }
    assert.equal((await stateAt(servers.first, STREAM)).messages, STEPS * perStep);
    return figures;
  });
}

await runParts({
  flood: () => compare({ perStep: scaled(50_000), inFlight: 1000 }),
  awaited: () => compare({ perStep: scaled(1000), inFlight: 1 }),
});
