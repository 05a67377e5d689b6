/** Streams whose limits add up to exactly that of their account. */
import assert from 'node:assert/strict';
import { NS_PER_MS, outcomeOf } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const MAX_BYTES = 512 * 1024;
const ACCOUNT = {
  nodes: 3,
  accounts: `SMALL { jetstream { max_file: ${3 * MAX_BYTES} }, users: [{ user: small, password: secret }] }`,
};

/** Publishes from four clients for some seconds, and returns the codes of the errors. */
async function errorsOf(stage: Stage, subject: string): Promise<(number | undefined)[]> {
  const { world, random } = stage;
  const errors = new Set<number | undefined>();
  const untilMs = world.nowMs + 5_000;
  const publish = async (): Promise<void> => {
    const client = stage.client('publisher', { user: 'small' });
    while (world.nowMs < untilMs) {
      const outcome = outcomeOf(await client.request(subject, 'x'.repeat(random.integer(1_000, 60_000))));
      if (outcome.kind === 'refused') errors.add(outcome.error?.err_code);
      await world.sleep(random.pick([0, 0, 0, 300]));
    }
  };
  await Promise.all(Array.from({ length: 4 }, publish));
  return [...errors];
}

scenario(
  'a stream that fills its account replaces old messages, unless another takes its room',
  ACCOUNT,
  async (stage) => {
    const client = stage.client('owner', { user: 'small' });
    await createStream(stage, 'FREE', {}, client);
    await createStream(stage, 'FULL', { num_replicas: 3, max_bytes: MAX_BYTES, max_age: 400 * NS_PER_MS }, client);
    assert.deepEqual(await errorsOf(stage, 'FULL'), []);
    await stage.world.sleep(4_000);
    for (let count = 0; count < 20; count++) await client.request('FREE', 'x'.repeat(60_000));
    await stage.world.sleep(2_000);
    assert.deepEqual(await errorsOf(stage, 'FULL'), [10_002]);
  },
);
