/** Tests more seeds of the runs in which streams move, or copy others. */
import { seedsFrom, testReplay, testRuns } from './runs.ts';

testRuns({ moving: seedsFrom(4, 2) }, ['calls of PEER.REMOVE', 'calls of CANCEL_MOVE', 'fault removeNode']);
testRuns({ taking: [1, 3], takingMoving: [1] });
testReplay('moving', 3);
testReplay('taking', 1);
