/** Tests the kinds of random runs: before a merge the main ones, and at night all of them. */
import { byTier } from '../harness/seeds.ts';
import { PLANTED_BUGS } from './planted/all.ts';
import { testFound } from './planted/planted-bug.ts';
import { testFault, testReplay, testRuns } from './runs.ts';
import { type Kind, KINDS } from './simulation.ts';

const MAIN_KINDS: readonly Kind[] = ['clients', 'devices', 'workers', 'sick', 'gentle', 'disasters', 'bursts'];
const SEEDS = byTier({ merge: 1, all: 3 });

for (const kind of byTier({ merge: MAIN_KINDS, all: KINDS })) testRuns(kind, SEEDS);
for (const kind of byTier({ merge: [], all: ['clients', 'models', 'moving', 'taking', 'sick'] } as const))
  testReplay(kind);
testFault('clients', { workloads: ['leakyQueue'], durationMs: 2000 }, ['entries that dropped jobs']);
testFault('clients', { workloads: ['edges'], durationMs: 2000 }, [
  "copies with their origin's name",
  'links checked at rest',
  'copies checked at rest',
]);
// It needs no luck to show, and proves that a violation fails a run.
testFound(PLANTED_BUGS.rashAck);
