/**
 * Tests that the simulation finds every planted bug, each by its own symptom.
 *
 * Each bug names its symptom, the message of the checker that must find it, and no other violation counts. It also
 * names a kind of run, and changes of the plan that make the symptom likely. Its test reports if it needs more than
 * twenty seeds. The checkers of causes are switched off in these runs, unless the bug is meant for one of them.
 */
import { PLANTED_BUGS } from './planted/all.ts';
import { testFound } from './planted/planted-bug.ts';

for (const bug of Object.values(PLANTED_BUGS)) testFound(bug);
