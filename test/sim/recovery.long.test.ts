/** Tests more seeds of the runs in which clients outlast faults, and in which nodes lose their memory or their disks. */
import { seedsFrom, testReplay, testRuns } from './runs.ts';

testRuns({ answers: [3, 11] });
testRuns({
  clients: [3, 6],
  devices: [2],
  workers: [2],
  blackouts: seedsFrom(2, 3),
  survivors: [1, 2],
  deadLetters: [2],
  disasters: [1, 2, 3, 4, 13, 23, 43, 66, 250, 10_209, 10_292, 11_660, 31_065, 32_129, 41_447, 52_417],
});
testReplay('clients', 2);
