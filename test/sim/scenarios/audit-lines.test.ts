/** Tests the log's lines about who has changed a stream or a durable consumer. */
import assert from 'node:assert/strict';
import { addConsumer, api, tryApi } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

const SECRET = 'hunter2';

scenario(
  'each change has one line that names its client, whichever node that is connected to',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    const lines: Readonly<Record<string, unknown>>[] = [];
    for (const node of world.nodes) {
      node.onLog = (event, fields) => {
        if (event.startsWith('audit.')) lines.push({ event, ...fields });
      };
    }
    for (const node of world.nodes) {
      const client = stage.client('script', { node, stays: true });
      await client.connected();
      const twice = async (call: string, body?: object): Promise<void> => {
        for (let round = 0; round < 2; round++) assert.notEqual((await tryApi(client, call, body)).kind, 'unknown');
      };
      const config = { name: 'S', num_replicas: 3 };
      await createStream(stage, 'S', config, client);
      await twice('STREAM.CREATE.S', config);
      await twice('STREAM.UPDATE.S', { ...config, max_age: 3600e9, description: SECRET, metadata: { token: SECRET } });
      for (const maxDeliver of [-1, -1, 5, 5]) await addConsumer(client, 'S.w', { max_deliver: maxDeliver });
      await api(client, 'CONSUMER.CREATE.S.reader', { stream_name: 'S', config: { name: 'reader' } });
      await twice('CONSUMER.DELETE.S.reader');
      await twice('CONSUMER.PAUSE.S.w', { pause_until: '2200-01-01T00:00:00Z' });
      await client.request('S', SECRET);
      await api(client, 'CONSUMER.RESET.S.w', { seq: 2 });
      await twice('STREAM.PURGE.S');
      await twice('CONSUMER.DELETE.S.w');
      await twice('STREAM.DELETE.S');
      assert.deepEqual(
        lines.map(({ event, changes, purged, continuesAt }) => [event, changes ?? purged ?? continuesAt]),
        [
          ['audit.stream.created', undefined],
          ['audit.stream.edited', 'max_age: 0s -> 1h0m0s, description, metadata.token'],
          ['audit.consumer.created', undefined],
          ['audit.consumer.edited', 'max_deliver: -1 -> 5'],
          ['audit.consumer.edited', 'pause_until: none -> 2200-01-01T00:00:00Z'],
          ['audit.consumer.reset', 2],
          ['audit.stream.purged', 1],
          ['audit.consumer.deleted', undefined],
          ['audit.stream.deleted', undefined],
        ],
      );
      for (const { stream, via, user, address } of lines) {
        assert.deepEqual([stream, via, typeof user], ['S', node.name, 'string']);
        assert.ok(typeof address === 'string' && address !== '');
      }
      assert.ok(!JSON.stringify(lines.splice(0)).includes(SECRET));
    }
  },
);

scenario('a durable consumer that is deleted for its inactivity has a line too', { nodes: 1 }, async (stage) => {
  await createStream(stage, 'S');
  await stage.addConsumer('S.w', { inactive_threshold: 1e9 });
  await stage.eventually('the line is written', () => stage.world.nodes[0]!.logged.has('audit.consumer.deleted'));
});

scenario('the purge of a single key or object has no line, unlike one with a wildcard', { nodes: 1 }, async (stage) => {
  const { admin } = stage.operator;
  const filters: unknown[] = [];
  stage.world.nodes[0]!.onLog = (event, { filter }) => {
    if (event === 'audit.stream.purged') filters.push(filter);
  };
  for (const [stream, prefix] of Object.entries({ KV_b: '$KV.b', OBJ_b: '$O.b.C', S: 's' })) {
    await createStream(stage, stream, { subjects: [`${prefix}.>`] });
    for (const last of ['one', '>']) {
      await admin.request(`${prefix}.one`, 'value');
      await api(admin, `STREAM.PURGE.${stream}`, { filter: `${prefix}.${last}` });
    }
  }
  assert.deepEqual(filters, ['$KV.b.>', '$O.b.C.>', 's.one', 's.>']);
});
