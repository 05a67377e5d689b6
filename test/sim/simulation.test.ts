/** Tests two kinds of random runs with one seed each, that a seed replays exactly, and two of the planted bugs. */
import { PLANTED_BUGS } from './planted/all.ts';
import { testFound } from './planted/planted-bug.ts';
import { testReplay, testRuns } from './runs.ts';

testRuns({ clients: [4], reading: [1] });
testReplay('models', 5);

for (const name of ['silentLeader', 'rashAck'] as const) testFound(PLANTED_BUGS[name]);
