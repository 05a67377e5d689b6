/** Tests that the simulation finds every planted bug, each by its own symptom. */
import { PLANTED_BUGS } from './planted/all.ts';
import { testFound } from './planted/planted-bug.ts';

for (const bug of Object.values(PLANTED_BUGS)) testFound(bug);
