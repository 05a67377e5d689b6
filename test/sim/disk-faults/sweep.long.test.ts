/** Plays the cells of the sweep of disk faults in which 0.5 or 0.6 lost messages, and one with a repair from peers. */
import { testCell } from './sweep.ts';

testCell({ target: 'record', fault: 'passing error', role: 'single server', moment: 'while running' });
testCell({ target: 'record', fault: 'lasting error', role: 'single server', moment: 'while running' });
testCell({ target: 'pack', fault: 'flip', role: 'single server', moment: 'while running' });
testCell({ target: 'record', fault: 'lasting error', role: 'leader', moment: 'while running' });
testCell({ target: 'tail', fault: 'passing error', role: 'all nodes', moment: 'at a second start' });
