/** Tests each kind of random run with one seed, that a seed replays exactly, and a few of the planted bugs. */
import { PLANTED_BUGS } from './planted/all.ts';
import { testFound } from './planted/planted-bug.ts';
import { testReplay, testRuns } from './runs.ts';

testRuns({
  clients: [2],
  devices: [2],
  workers: [2],
  models: [1],
  moving: [3],
  taking: [1],
  drifting: [1],
  starved: [1],
  timing: [1],
  blackouts: [1],
  survivors: [1],
  reading: [1],
  jobs: [2],
  replays: [1],
  deadLetters: [1],
  disasters: [2],
});

testReplay('models', 5);

for (const name of ['silentLeader', 'forgottenVote', 'guessedAck', 'rashAck'] as const) testFound(PLANTED_BUGS[name]);
