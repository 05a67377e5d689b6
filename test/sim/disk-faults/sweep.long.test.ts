/** Plays the cells of the sweep of disk faults in which version 0.5 lost messages, and one with a repair from peers. */
import { testCell } from './sweep.ts';

testCell({ target: 'record', fault: 'passing error', role: 'single server' });
testCell({ target: 'record', fault: 'lasting error', role: 'single server' });
testCell({ target: 'pack', fault: 'flip', role: 'single server' });
testCell({ target: 'record', fault: 'lasting error', role: 'leader' });
