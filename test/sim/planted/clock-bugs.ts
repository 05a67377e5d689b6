/** Bugs that tests plant in the clocks of streams, to show that the simulation finds an early expiry. */
import { StreamClock } from '../../../src/stream/stream-clock.ts';
import { faulty } from '../faulty.ts';
import type { PlantedBug } from './planted-bug.ts';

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
    kind: 'timing',
    plan: { faults: ['clockLeap'], clocksBehindMs: 0, durationMs: 4000 },
  },
} satisfies Record<string, PlantedBug>;
