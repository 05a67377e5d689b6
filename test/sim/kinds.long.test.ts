/** Tests each kind of random run, and that the runs of clients, moves and copies replay exactly. */
import { byTier } from '../harness/seeds.ts';
import { testReplay, testRuns } from './runs.ts';
import { KINDS } from './simulation.ts';

// The scenarios are tests by themselves, and get other timings from the fresh seeds of the third tier.
for (const kind of KINDS) if (kind !== 'scenarios') testRuns(kind, byTier({ sample: 1, merge: 1, all: 3 }));

for (const kind of byTier({ sample: [], merge: ['clients'], all: ['clients', 'moving', 'taking'] } as const))
  testReplay(kind);
