/** Tests the timers that the groups of a node share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atMoment, nextMoment } from '../../src/base/shared-moments.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

function clock() {
  const time = new VirtualTime();
  return { time, runtime: new SimulatedRuntime(time, new Random(1)) };
}

test('tasks that were put off at different times run in one callback', async () => {
  const { time, runtime } = clock();
  const events: string[] = [];
  await time.run(nextMoment(runtime, 100) - runtime.monotonicMs());
  for (const name of ['a', 'b']) {
    await time.run(20);
    atMoment(runtime, nextMoment(runtime, 100, 50), () => {
      events.push(name);
      runtime.soon(() => events.push('turn'));
    });
  }
  await time.run(55);
  assert.deepEqual(events, []);
  await time.run(10);
  assert.deepEqual(events, ['a', 'b', 'turn', 'turn']);
});

test('a cancelled task does not run, and leaves its moment to the others', async () => {
  const { time, runtime } = clock();
  const ran: string[] = [];
  const atMs = nextMoment(runtime, 100);
  const add = (name: string) => atMoment(runtime, atMs, () => ran.push(name));
  const first = add('first');
  first.cancel();
  const [second] = [add('second'), add('third')];
  second.cancel();
  first.cancel();
  await time.run(200);
  assert.deepEqual(ran, ['third']);
});
