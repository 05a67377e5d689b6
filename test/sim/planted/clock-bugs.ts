/** Bugs that tests plant in the cluster's time, to show that the simulation finds an early expiry. */
import { NodeClock } from '../../../src/base/time/node-clock.ts';
import { faulty, sound } from '../faulty.ts';
import type { PlantedBug } from './planted-bug.ts';

const look = sound(NodeClock, 'look');
const EARLY_EXPIRY = /expires early/;

export const CLOCK_BUGS = {
  jumpsAge: {
    what: 'a jump of most clocks makes messages older',
    changes: [faulty(NodeClock, { jumpedBeyondUs: () => 0 })],
    symptom: EARLY_EXPIRY,
    kind: 'models',
    plan: { faults: ['clockLeap'] },
  },
  ownClock: {
    what: 'each node goes by its own clock',
    changes: [
      faulty(NodeClock, {
        look(machineUs) {
          this.agree = (ownUs) => ownUs;
          look.call(this, machineUs);
        },
      }),
    ],
    symptom: EARLY_EXPIRY,
    kind: 'models',
    plan: { faults: ['clockLeap', 'moveLeaders'] },
  },
} satisfies Record<string, PlantedBug>;
