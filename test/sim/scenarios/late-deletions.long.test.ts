/** A mirror's node learns of its deletion only after the origin was replaced, as can happen in a restore. */
import assert from 'node:assert/strict';
import { addConsumer, api, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

const QUEUE = { retention: 'interest', num_replicas: 3 };
const FROZEN_MS = 20_000;

for (const [how, external] of Object.entries({ directly: undefined, 'by its domain': { api: '$JS.hub.API' } })) {
  for (const first of ['mirror', 'origin']) {
    const title = `a mirror that names its origin ${how} spares the next origin's consumer (${first} deleted first)`;
    scenario(title, { nodes: 3, jetstream: 'domain: hub' }, async (stage) => {
      const { world, operator } = stage;
      const consumers = async (): Promise<string[]> => {
        await world.sleep(5000);
        return (await api<{ consumers: string[] }>(operator.admin, 'CONSUMER.NAMES.S'))!.consumers;
      };
      await createStream(stage, 'S', QUEUE);
      await createStream(stage, 'T', { mirror: { name: 'S', external } });
      const [name] = await consumers();
      assert.ok(name);
      await api(operator.admin, 'STREAM.DELETE.T');
      assert.deepEqual(await consumers(), []);

      await createStream(stage, 'T', { mirror: { name: 'S', external } });
      assert.deepEqual(await consumers(), [name]);
      const late = world.node((await streamInfo(operator.admin, 'T'))!.cluster!.leader!);
      const client = stage.client('other', { node: world.nodes.find((node) => node !== late)!, stays: true });
      late.freeze(FROZEN_MS);
      await world.sleep(FROZEN_MS / 2);
      for (const stream of first === 'mirror' ? ['T', 'S'] : ['S', 'T'])
        assert.ok(await api(client, `STREAM.DELETE.${stream}`, { abandon_replicas: true }));
      await createStream(stage, 'S', { ...QUEUE, num_replicas: 1 }, client);
      assert.ok(await addConsumer(client, `S.${name}`, {}));
      await client.request('S', 'owed');
      await world.sleep(FROZEN_MS);
      assert.deepEqual(await storedPayloads(client, 'S'), ['owed']);
    });
  }
}
