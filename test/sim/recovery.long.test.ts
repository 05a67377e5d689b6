/** Tests more seeds of the runs in which clients outlast faults, and in which nodes lose their memory or their disks. */
import { seedsFrom, testReplay, testRuns } from './runs.ts';

testRuns({
  answers: [3, 11],
  clients: [3],
  devices: [2],
  workers: [2],
  blackouts: [2],
  survivors: [1],
  deadLetters: [2],
  disasters: seedsFrom(1, 4),
});
testReplay('clients', 2);
