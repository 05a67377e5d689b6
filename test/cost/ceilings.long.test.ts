/** Keeps the cost of a message from rising unseen. `npm run bench -- cost messages --quick --sites` shows where it lies. */
import assert from 'node:assert/strict';
import { test } from '../harness/computing-test.ts';
import { countCalls, type Counts } from './counts.ts';
import { messages } from './simulated-loads.ts';

const [WARM, COUNTED] = [200, 1000];
/** About 5 % above today's counts, which move a little whenever the timing of the simulated servers changes. */
const CEILINGS: Counts = { buffers: 73, promises: 96, timers: 9.1, packets: 8, fileCalls: 1, syncs: 2.2 };

test('a message that is published, replicated, delivered and acknowledged costs no more than its ceilings', async () => {
  let counts = CEILINGS;
  await messages(async (work) => {
    await work(WARM);
    counts = await countCalls(COUNTED, () => work(COUNTED));
  });
  const above = (Object.keys(counts) as (keyof Counts)[]).filter((name) => counts[name] > CEILINGS[name]);
  assert.deepEqual(above, [], JSON.stringify(counts));
});
