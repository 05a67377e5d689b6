/** Plays a cell of the sweep over LevelDB's files in which version 0.5 let damage reach the copy of the index. */
import { testIndexCell } from './index-faults.ts';

testIndexCell({ file: 'catalogue in a table', fault: 'flip', role: 'single server' });
