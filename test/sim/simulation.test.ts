/** Tests a random run with clients, that a seed replays exactly, and a planted bug that needs no luck to show. */
import { PLANTED_BUGS } from './planted/all.ts';
import { testFound } from './planted/planted-bug.ts';
import { testReplay, testRuns } from './runs.ts';

testRuns('clients', 1);
testReplay('models');
testFound(PLANTED_BUGS.rashAck);
