/** When a node keeps, gives up and makes the copy of its index on a disk that is nearly full. */
import assert from 'node:assert/strict';
import { silentLogger } from '../../src/base/logger.ts';
import { pause } from '../../src/base/runtime.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { IndexRanges, openNodeStorage } from '../../src/storage/index.ts';
import { SPACE_POLL_MS, UPKEEP_REVIEW_MS } from '../../src/storage/time-limits.ts';
import { nodeId } from '../cluster-unit/link-harness.ts';
import { test } from '../harness/computing-test.ts';
import { SimulatedFiles } from '../sim/machine/simulated-files.ts';
import { simulatedIndexes } from '../sim/machine/simulated-index.ts';
import { Volume } from '../sim/machine/volume.ts';
import { assertNoViolation } from '../sim/scenario.ts';
import { World } from '../sim/world.ts';

const MIB = 2 ** 20;
/** The volume's own low-water mark. */
const MARK_MIB = 32;
const IDLE_MS = SPACE_POLL_MS + 10 * UPKEEP_REVIEW_MS;

async function openStore({ clients: runtime }: World) {
  const files = new SimulatedFiles(new Volume(), runtime);
  const space = { totalBytes: 300 * MIB, freeBytes: 200 * MIB };
  files.spaceOf = () => Promise.resolve({ ...space });
  const devices = { files, indexes: simulatedIndexes(files) };
  const names = { directory: '/', node: nodeId('n1'), clusterName: '' };
  const storage = await openNodeStorage({ ...names, runtime, logger: silentLogger, bootstrap: true, devices });
  let keys = 0;
  return {
    storage,
    async growIndex(mib: number): Promise<void> {
      const batch = storage.disk.batch();
      for (let at = 0; at < 4 * mib; at++) batch.put(Buffer.of(0xf0, keys++), Buffer.alloc(MIB / 4), { isNew: true });
      await storage.disk.write(batch, true);
      await pause(runtime, IDLE_MS);
    },
    async leaveFree(mib: number): Promise<void> {
      space.freeBytes = mib * MIB;
      await pause(runtime, IDLE_MS);
    },
    erase: () => storage.disk.erase!(3 as GroupId, IndexRanges.of([1])),
    async copiedMiB(): Promise<number> {
      const hasCopy = (await files.list('/')).includes('db.copy');
      return hasCopy ? Math.round((files.directory('/db.copy').index?.bytes ?? 0) / MIB) : 0;
    },
  };
}

function withStore(title: string, body: (store: Awaited<ReturnType<typeof openStore>>) => Promise<void>): void {
  test(title, async () => {
    const world = new World({ seed: 1, nodes: 0 });
    await world.run(async () => {
      const store = await openStore(world);
      await body(store);
      await store.storage.close();
    });
    assertNoViolation(world.history);
  });
}

withStore('the copy of the index may take the room that publishes must leave for a merge', async (store) => {
  await store.growIndex(22);
  await store.erase();
  await store.leaveFree(MARK_MIB + 4);
  await store.growIndex(2);
  await store.erase();
  assert.equal(await store.copiedMiB(), 24);
});

withStore(
  'without room for an update, a check of the index keeps the old copy, and an erasure removes it',
  async (store) => {
    await store.growIndex(2);
    await store.erase();
    await store.leaveFree(MARK_MIB);
    // Too little for the cleaner to delete a segment.
    await store.growIndex(0.75);
    await store.storage.disk.mendIndex!();
    for await (const { mended } of store.storage.disk.verifyIndex!()) assert.equal(mended, undefined);
    assert.equal(await store.copiedMiB(), 2);
    await store.erase();
    assert.equal(await store.copiedMiB(), 0);
  },
);

withStore('a copy that was given up returns when it fits', async (store) => {
  await store.leaveFree(MARK_MIB);
  await store.growIndex(2);
  await store.erase();
  await store.leaveFree(MARK_MIB + 1);
  assert.equal(await store.copiedMiB(), 0);
  await store.leaveFree(MARK_MIB + 3);
  assert.equal(await store.copiedMiB(), 2);
});

withStore('publishes leave room for what the copy lacks, besides a merge', async (store) => {
  await store.leaveFree(MARK_MIB);
  await store.growIndex(20);
  await store.erase();
  await store.leaveFree(50);
  assert.deepEqual([await store.copiedMiB(), store.storage.lowOnSpace], [0, true]);
  await store.leaveFree(54);
  assert.deepEqual([await store.copiedMiB(), store.storage.lowOnSpace], [20, false]);
});
