/** Plays every cell of the sweep over LevelDB's files. `TEST_TITLE='zeros, single'` chooses some of them. */
import { INDEX_CELLS, testIndexCell } from './index-faults.ts';

for (const cell of INDEX_CELLS) testIndexCell(cell);
