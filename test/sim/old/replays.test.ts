/** Tests busy durable consumers without acks under random faults. */
import assert from 'node:assert/strict';
import { Dispatcher } from '../../../src/consumer/core/dispatcher.ts';
import { test } from '../../harness/computing-test.ts';
import { assertFound, faulty, withFaulty } from './bug-search.ts';
import { simulate } from './simulation.ts';

const SHOWN_EVENTS = 40;
const only = process.env['SIM_SEED'];

for (const seed of only === undefined ? [5] : [Number(only)]) {
  test(`a busy consumer without acks delivers no message twice (SIM_SEED=${seed})`, async () => {
    const { violations, recent } = await simulate({ seed, kind: 'replays' });
    assert.deepEqual(violations, [], recent.slice(-SHOWN_EVENTS).join('\n'));
  });
}

test('the simulation finds a planted bug: a message that is sent before its delivery is recorded', () => {
  const sendsAtOnce = faulty(Dispatcher, {
    get recordsFirst() {
      return false;
    },
  });
  const bug = { what: 'a message that is sent before its delivery is recorded', seed: 2 };
  return withFaulty(sendsAtOnce, () =>
    assertFound({ ...bug, change: (plan) => plan, interference: () => ({}) }, 'replays'),
  );
});
