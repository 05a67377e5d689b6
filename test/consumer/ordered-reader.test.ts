/** A client reads a stream in order while leaders fail and connections break, in a random sequence given by a seed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedsUpTo } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { ConsumerGroup } from './consumer-group.ts';
import { OrderedReader } from './ordered-reader.ts';

const SEEDS = 60;
const ACTIONS = 80;
const SUBJECTS = ['a', 'a', 'b'];
/** Enough steps for every flow control request that confirms deliveries, and for the client's answer. */
const SETTLING_STEPS = 40;
const SETTLING_STEP_MS = 200;

for (const seed of seedsUpTo(SEEDS)) {
  test(`a client with an ordered consumer gets each message once, including the last (SIM_SEED=${seed})`, async () => {
    const random = new Random(seed);
    const group = await ConsumerGroup.open({ replicas: 3, seed });
    const filters = random.pick([[], ['a']]);
    const reader = new OrderedReader(group, filters);
    const wanted: number[] = [];
    let stored = 0;
    const store = async (): Promise<void> => {
      const subject = random.pick(SUBJECTS);
      await group.store([subject, 'm']);
      stored++;
      if (filters.length === 0 || subject === 'a') wanted.push(stored);
    };
    const pass = async (ms: number): Promise<void> => {
      reader.send(await group.run(ms));
      await reader.receive(random.integer(0, 6));
    };

    await reader.begin();
    for (let action = 0; action < ACTIONS; action++) {
      const dice = random.next();
      if (dice < 0.5) for (let count = random.integer(1, 6); count > 0; count--) await store();
      else if (dice < 0.62) {
        await reader.receive(random.integer(0, 4));
        await group.failOver({ lose: random.chance(0.5) });
        reader.lose();
      } else if (dice < 0.68) {
        reader.disconnect();
        await pass(random.integer(0, 50));
        reader.connect();
      }
      await pass(random.pick([1, 5, 30, 400, 6000]));
    }
    // Nothing is published any more, so no later message reveals a gap to the client.
    for (let step = 0; step < SETTLING_STEPS; step++) {
      reader.send(await group.run(SETTLING_STEP_MS));
      await reader.receive();
    }
    assert.deepEqual(reader.seen, wanted);
    const digests = group.replicas.map(({ consumers }) => consumers.registry.digest);
    assert.equal(new Set(digests).size, 1, `digests ${digests.join(' ')}`);
  });
}
