/** Plays every cell of the sweep of disk faults. `TEST_TITLE='pack, hang'` chooses some of them. */
import { CELLS } from './cells.ts';
import { testCell } from './sweep.ts';

for (const cell of CELLS) testCell(cell);
