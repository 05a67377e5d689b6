/** Tests that a read of the index that fails once at a start changes nothing that lasts. */
import assert from 'node:assert/strict';
import { addConsumer, api } from '../clients/jetstream.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

/** Enough for several pages of a listing. */
const CONSUMERS = 150;
const STORAGES = ['memory', 'file'];

async function countsOf({ operator }: Stage, stream: string): Promise<[number, number] | undefined> {
  type Info = { state: { consumer_count: number; messages: number } };
  const info = await api<Info>(operator.admin, `STREAM.INFO.${stream}`);
  return info && [info.state.consumer_count, info.state.messages];
}

scenario(
  'whichever read of the index fails at a start, the streams keep their consumers and messages',
  { nodes: 1, isTestOnly: true, patienceMs: 600_000 },
  async (stage) => {
    const { world, operator } = stage;
    const node = world.nodes[0]!;
    for (const storage of STORAGES) {
      await createStream(stage, storage, { storage });
      await operator.admin.request(storage, 'kept');
      for (let at = 0; at < CONSUMERS; at++) assert.ok(await addConsumer(operator.admin, `${storage}.c${at}`, {}));
    }
    await restart(stage, world.nodes);
    node.kill();
    const saved = node.volume;
    for (let failing = 1, reads = Infinity; failing <= reads; failing++) {
      reads = 0;
      node.volume = saved.copy();
      node.volume.failsIndexRead = () => ++reads === failing;
      node.start();
      await world.sleep(500);
      node.volume.failsIndexRead = undefined;
      // The node may refuse this start, or keep a stream closed.
      for (const storage of node.isRunning ? STORAGES : []) {
        const [consumers] = (await countsOf(stage, storage)) ?? [CONSUMERS];
        assert.equal(consumers, CONSUMERS, `${storage}, with read ${failing}`);
      }
      await restart(stage, world.nodes);
      for (const storage of STORAGES) {
        const counts = await stage.eventually(`${storage} answers`, () => countsOf(stage, storage));
        assert.deepEqual(counts, [CONSUMERS, storage === 'file' ? 1 : 0], `${storage}, after read ${failing}`);
      }
      node.kill();
      // A start that has failed has not made its later reads.
      if (reads === failing) reads++;
    }
  },
);
