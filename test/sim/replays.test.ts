/** Tests busy durable consumers without acks under random faults. */
import assert from 'node:assert/strict';
import { Reservation } from '../../src/consumer/delivery/reservation.ts';
import { ReplicatedConsumer } from '../../src/consumer/state/replicated-state.ts';
import { test } from '../harness/computing-test.ts';
import { assertFound, faulty, withFaulty } from './bug-search.ts';
import { simulate } from './simulation.ts';

const SHOWN_EVENTS = 40;
const only = process.env['SIM_SEED'];
const clone = Reflect.get(ReplicatedConsumer.prototype, 'clone');

for (const seed of only === undefined ? [5] : [Number(only)]) {
  test(`a busy consumer without acks delivers no message twice (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'replays' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

const BUGS = [
  {
    what: 'a message that is sent without a reservation',
    seed: 2,
    faulty: faulty(Reservation, { take: () => true }),
  },
  {
    what: 'a leader that ignores the reservation of the previous one',
    seed: 6,
    faulty: faulty(ReplicatedConsumer, {
      clone() {
        return Object.assign(clone.call(this), { reservedThrough: 0 });
      },
    }),
  },
];

for (const bug of BUGS) {
  test(`the simulation finds a planted bug: ${bug.what}`, () =>
    withFaulty(bug.faulty, () => assertFound({ ...bug, change: (plan) => plan, interference: () => ({}) }, 'replays')));
}
