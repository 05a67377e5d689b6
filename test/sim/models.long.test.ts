/** Tests more seeds of the runs in which streams are compared with their models. */
import { seedsFrom, testRuns } from './runs.ts';

const DAMAGES = ['damage flipInIndex', 'damage flipInLog', 'damage holeInLog', 'damage lostEnd'];

testRuns({ models: [...seedsFrom(2, 6), 87, 230, 684, 1655] }, [
  ...DAMAGES,
  'fault failedSync',
  'disks replaced while idle',
]);
testRuns({ drifting: [1], timing: [1, 2], starved: [1], jobs: [2], replays: [1] });
