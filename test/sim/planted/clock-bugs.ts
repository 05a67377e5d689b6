/** Bugs that tests plant in the clocks of streams, to show that the simulation finds an early expiry. */
import { StreamClock } from '../../../src/stream/stream-clock.ts';
import { plainStreamConfig } from '../../harness/stream-config.ts';
import { faulty } from '../faulty.ts';
import { subjectsOf } from '../workloads/modelled/stream-plan.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Small jumps are excused, so the messages must be meant to outlast them. */
const AGING = plainStreamConfig({ name: 'S0', subjects: subjectsOf('S0'), numReplicas: 3, maxAgeMs: 60_000 });

export const CLOCK_BUGS = {
  jumpsAge: {
    what: 'a leader logs no step, so that a jump of its clock makes messages older',
    changes: [
      faulty(StreamClock, {
        get unloggedStep() {
          return undefined;
        },
      }),
    ],
    symptom: /expires early/,
    kind: 'models',
    plan: { streams: [AGING], faults: ['clockLeap'] },
  },
} satisfies Record<string, PlantedBug>;
