/** Tests which apply level streams use while a node's version is not known. */
import assert from 'node:assert/strict';
import { APPLY_LEVEL, OLDEST_PEER_LEVEL } from '../../../src/stream/apply-level.ts';
import { entryLevel } from '../../../src/stream/entries/entry-format.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

/** Returns the level of each stream's last entry. It covers the nodes that start from now on. */
function watchLevels({ world }: Stage): Map<string, number> {
  const levels = new Map<string, number>();
  for (const node of world.nodes) {
    node.wrapFactories((inner) => ({
      ...inner,
      createStream(options) {
        const stream = inner.createStream(options);
        const apply = stream.apply.bind(stream);
        stream.apply = (entries) => {
          for (const { body } of entries) levels.set(options.config.name, entryLevel(body));
          return apply(entries);
        };
        return stream;
      },
    }));
  }
  return levels;
}

scenario(
  'a node that has been down since the start holds back new streams, but not their settings, until it was seen once',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world, operator } = stage;
    const [levels, absent] = [watchLevels(stage), world.node('n3')];
    const levelOfNext = async (name: string): Promise<number> => {
      levels.delete(name);
      return stage.eventually(`${name} has an entry`, async () => {
        await operator.admin.request(name, 'x');
        return levels.get(name);
      });
    };
    await createStream(stage, 'BEFORE', { num_replicas: 3 });
    await operator.admin.request('BEFORE', 'x');
    for (const node of world.nodes) node.kill();
    for (const node of world.nodes) if (node !== absent) node.start();

    await createStream(stage, 'DURING', { num_replicas: 2, metadata: { 'millrace.reads': 'linearizable' } });
    assert.deepEqual([await levelOfNext('BEFORE'), await levelOfNext('DURING')], [APPLY_LEVEL, OLDEST_PEER_LEVEL]);

    absent.start();
    await stage.healthy();
    absent.kill();
    await world.sleep(5000);
    assert.equal(await levelOfNext('DURING'), APPLY_LEVEL);
  },
);
