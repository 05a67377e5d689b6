/** Tests that an account's info, which is kept as running totals, agrees with its streams after each kind of change. */
import assert from 'node:assert/strict';
import { api } from '../clients/jetstream.ts';
import { checkTotals } from '../epilogue/totals.ts';
import { scenario } from '../scenario.ts';

scenario("an account's info is the sum of its streams", { nodes: 3 }, async (stage) => {
  const { admin } = stage.operator;
  const change = async (name: string, body?: object): Promise<void> => {
    const answer = name.includes('.') ? await api(admin, name, body) : await admin.request(name, 'a message');
    assert.ok(answer, name);
    await stage.world.sleep(3000);
    await checkTotals(stage, 0);
  };
  await change('STREAM.CREATE.A', { name: 'A', num_replicas: 3, max_bytes: 10_000 });
  await change('STREAM.CREATE.B', { name: 'B', storage: 'memory', max_bytes: 500 });
  await change('A');
  await change('B');
  await change('CONSUMER.CREATE.A.c', { stream_name: 'A', config: { durable_name: 'c', ack_policy: 'explicit' } });
  await change('STREAM.LEADER.STEPDOWN.A');
  await change('STREAM.UPDATE.A', { name: 'A', num_replicas: 1, max_bytes: 7000 });
  await change('STREAM.UPDATE.B', { name: 'B', storage: 'memory', num_replicas: 3 });
  await change('STREAM.PURGE.B');
  await change('STREAM.DELETE.A');
});
