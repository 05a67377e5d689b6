/** Plays the cells of the sweep of disk faults in which version 0.5 lost messages, and one for each other mechanism. */
import { testCell } from './sweep.ts';

testCell({ target: 'record', fault: 'passing error', role: 'single server' });
testCell({ target: 'record', fault: 'lasting error', role: 'single server' });
testCell({ target: 'pack', fault: 'flip', role: 'single server' });
testCell({ target: 'record', fault: 'lasting error', role: 'leader' });
testCell({ target: 'record', fault: 'hang', role: 'leader' });
testCell({ target: 'pack', fault: 'flip', role: 'leader with a peer away' });
