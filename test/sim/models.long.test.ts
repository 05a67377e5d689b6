/** Tests more seeds of the runs in which streams are compared with their models. */
import { seedsFrom, testRuns } from './runs.ts';

const DAMAGES = ['damage flipInIndex', 'damage flipInLog', 'damage holeInLog', 'damage lostEnd'];

testRuns({ models: seedsFrom(2, 29) }, [...DAMAGES, 'fault failedSync', 'disks replaced while idle']);
testRuns({ drifting: seedsFrom(2, 5), timing: seedsFrom(2, 7), starved: [2, 3] });
