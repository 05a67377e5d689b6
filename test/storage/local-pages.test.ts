/** Tests the local pages of checkpoints: they come back whole or not at all, and never harm the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CheckpointStore, type CheckpointState } from '../../src/storage/checkpoint-store.ts';
import type { GroupId } from '../../src/storage/format/entry.ts';
import { localPagesRange, pageKey, rootKey } from '../../src/storage/keys.ts';
import { MemoryDisk } from '../../src/storage/memory/memory-disk.ts';
import { openJson, sealJson } from '../../src/storage/sealed-value.ts';

const GROUP = 7 as GroupId;
const STATE = {
  index: 1,
  term: 1,
  checksum: 0,
  digest: 0,
  membership: { voters: ['n1'], outgoing: [], learners: [], generation: 0 },
} as unknown as CheckpointState;
const [SHARED, LOCAL, LAST_LOCAL] = ['\x01', '\x10', '\x1f'];

const keyOf = (page: string): Buffer => Buffer.from(page, 'latin1');

function write(store: CheckpointStore, disk: MemoryDisk, pages: Record<string, string>): void {
  store.begin(false);
  for (const [page, text] of Object.entries(pages)) store.writeInto(disk).put(keyOf(page), Buffer.from(text));
  store.complete(disk, STATE);
  while (store.hasGarbage) store.collectGarbage(disk);
}

async function start(disk: MemoryDisk): Promise<{ store: CheckpointStore; texts: string[] }> {
  const store = new CheckpointStore(GROUP, disk);
  const texts: string[] = [];
  await store.readRoot();
  for await (const [, value] of store.load()) texts.push(value.toString());
  return { store, texts };
}

async function filledDisk(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  write((await start(disk)).store, disk, { [SHARED]: 'shared', [LOCAL]: 'local', [LAST_LOCAL]: 'head' });
  return disk;
}

async function storedLocalPages(disk: MemoryDisk): Promise<number> {
  const keys = [];
  for await (const key of disk.keys(localPagesRange(GROUP))) keys.push(key);
  return keys.length;
}

test('local pages come first at a start, and are not among those that other replicas get', async () => {
  const { store, texts } = await start(await filledDisk());
  assert.deepEqual(texts, ['local', 'head', 'shared']);
  assert.deepEqual(store.livePages(), [{ page: SHARED, version: 1 }]);
});

const MISHAPS: Record<string, (disk: MemoryDisk) => void> = {
  'one is damaged': (disk) => {
    disk.put(pageKey(GROUP, keyOf(LOCAL), 1), Buffer.from('no checksum'));
  },
  'one is missing': (disk) => {
    disk.delete(pageKey(GROUP, keyOf(LOCAL), 1));
  },
  'an earlier release has written the root': (disk) => {
    const root = openJson(rootKey(GROUP), disk.getNow(rootKey(GROUP))!) as object;
    disk.put(rootKey(GROUP), sealJson(rootKey(GROUP), { ...root, local: undefined }));
  },
};

for (const [mishap, cause] of Object.entries(MISHAPS)) {
  test(`if ${mishap}, a start holds back the last local page, and the next checkpoint frees them all`, async () => {
    const disk = await filledDisk();
    cause(disk);
    const { store, texts } = await start(disk);
    assert.deepEqual(texts, ['shared']);
    write(store, disk, { [LAST_LOCAL]: 'new head' });
    assert.equal(await storedLocalPages(disk), 1);
    assert.deepEqual((await start(disk)).texts, ['new head', 'shared']);
  });
}
