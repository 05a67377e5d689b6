/** Tests the faults that few random plans have, each in a run that asks for it. */
import { DAMAGE_NAMES } from './operations.ts';
import { testFault } from './runs.ts';

for (const damage of DAMAGE_NAMES) testFault('models', { fault: 'damage', damage }, [`damage ${damage}`]);
testFault('clients', { fault: 'readErrors' }, ['reads failed']);
testFault('models', { fault: 'failedSync' }, ['fault failedSync']);
testFault('models', { fault: 'newDisks' }, ['disks replaced while idle']);
testFault('moving', { fault: 'reshuffle' }, ['calls of PEER.REMOVE', 'calls of CANCEL_MOVE']);
testFault('moving', { fault: 'removeNode' }, ['nodes removed']);
