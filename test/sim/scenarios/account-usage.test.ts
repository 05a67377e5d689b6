/** Tests that an account's info, which is kept as running totals, agrees with its streams after each kind of change. */
import assert from 'node:assert/strict';
import { api } from '../clients/jetstream.ts';
import { scenario } from '../scenario.ts';

interface Listed {
  readonly config: { readonly storage: string; readonly max_bytes: number; readonly num_replicas: number };
  readonly state: { readonly bytes: number; readonly consumer_count: number };
}

scenario("an account's info is the sum of its streams", { nodes: 3 }, async (stage) => {
  const { admin } = stage.operator;
  const change = async (name: string, body?: object): Promise<void> => {
    const answer = name.includes('.') ? await api(admin, name, body) : await admin.request(name, 'a message');
    assert.ok(answer, name);
    await stage.world.sleep(3000);
    const { streams } = (await api(admin, 'STREAM.LIST')) as unknown as { streams: Listed[] };
    const sum = (of: (stream: Listed) => number, storage?: string): number =>
      streams.reduce(
        (total, each) => total + ((storage ?? each.config.storage) === each.config.storage ? of(each) : 0),
        0,
      );
    const held = ({ state, config }: Listed): number => state.bytes * config.num_replicas;
    const reserved = ({ config }: Listed): number => Math.max(0, config.max_bytes);
    const expected = {
      storage: sum(held, 'file'),
      memory: sum(held, 'memory'),
      reserved_storage: sum(reserved, 'file'),
      reserved_memory: sum(reserved, 'memory'),
      streams: streams.length,
      consumers: sum(({ state }) => state.consumer_count),
    };
    const info = (await api(admin, 'INFO')) as unknown as Record<string, number>;
    assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, info[key]])), expected, name);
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
