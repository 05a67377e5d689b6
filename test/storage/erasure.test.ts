/** Tests that the files of a real store lose what was erased. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { IndexRanges, type NodeStorage, openNodeStorage } from '../../src/storage/index.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { entryKey } from '../../src/storage/keys.ts';
import { fastTemporaryFolder } from '../harness/store-folders.ts';

const GROUP = 5 as GroupId;
const SMALL = Buffer.from('a small secret, which the index holds');
const LARGE = Buffer.alloc(9000, 'a large secret, which stays in the log; ');
const KEPT = Buffer.alloc(20_000, 'kept');

class Store {
  readonly directory: string;
  storage!: NodeStorage;

  constructor(directory: string) {
    this.directory = directory;
  }

  async open(): Promise<void> {
    const { directory } = this;
    const names = { node: 'n1' as NodeId, clusterName: 'test' };
    const runtime = new SystemRuntime();
    this.storage = await openNodeStorage({ directory, ...names, runtime, logger: silentLogger, bootstrap: true });
  }

  /** Stores or deletes entries, in one batch. */
  async write(values: Record<number, Buffer | undefined>): Promise<void> {
    const batch = this.storage.begin();
    for (const [index, value] of Object.entries(values)) {
      const key = entryKey(GROUP, Number(index) as LogIndex);
      if (value === undefined) batch.delete(key);
      else batch.put(key, value);
    }
    await this.storage.commit(batch);
  }

  /** Flips a bit in the header of the batch that has `text` among its values. */
  async damageBatchWith(text: string): Promise<void> {
    const path = join(
      this.directory,
      (await this.filesWith(text)).find((file) => file.startsWith('log/'))!,
    );
    const content = await readFile(path);
    content[content.lastIndexOf(entryKey(GROUP, 1 as LogIndex), content.indexOf(text))]! ^= 1;
    await writeFile(path, content);
  }

  async filesWith(text: string): Promise<string[]> {
    const found: string[] = [];
    for (const folder of ['db', 'log']) {
      for (const name of await readdir(join(this.directory, folder))) {
        const content = await readFile(join(this.directory, folder, name)).catch((error: unknown) => {
          if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
        });
        // LevelDB has just replaced the file, so its content may be in one that is not listed yet.
        if (content === undefined) return this.filesWith(text);
        if (content.includes(text)) found.push(`${folder}/${name}`);
      }
    }
    return found;
  }
}

for (const restarts of [0, 1, 2]) {
  test(`no file has an erased value, and all other values stay (restarts in between: ${restarts})`, async () => {
    const store = new Store(await mkdtemp(join(fastTemporaryFolder(), 'millrace-erase-')));
    const restart = async (): Promise<void> => {
      await store.storage.close();
      await store.open();
    };
    try {
      await store.open();
      await store.write({ 1: KEPT, 2: SMALL, 3: LARGE, 4: Buffer.from('small and kept') });
      if (restarts > 1) await restart();
      await store.write({ 2: undefined, 3: undefined, 5: KEPT });
      if (restarts > 0) await restart();
      assert.notDeepEqual(await store.filesWith('secret'), []);
      await store.storage.disk.erase!(GROUP, IndexRanges.from([[2, 3]]));
      assert.deepEqual(await store.filesWith('secret'), []);
      await restart();
      const values = [1, 4, 5].map((index) => store.storage.disk.get(entryKey(GROUP, index as LogIndex)));
      assert.deepEqual(await Promise.all(values), [KEPT, Buffer.from('small and kept'), KEPT]);
      assert.deepEqual(store.storage.gaps, []);
    } finally {
      await store.storage.close();
      await rm(store.directory, { recursive: true });
    }
  });
}

test('a damaged batch loses its erased value as well, and its other values stay', async () => {
  const store = new Store(await mkdtemp(join(fastTemporaryFolder(), 'millrace-erase-')));
  try {
    await store.open();
    await store.write({ 1: KEPT, 3: LARGE });
    await store.write({ 3: undefined, 5: KEPT });
    await store.storage.close();
    await store.damageBatchWith('secret');
    await store.open();
    await store.storage.disk.erase!(GROUP, IndexRanges.from([[3, 3]]));
    assert.deepEqual(await store.filesWith('secret'), []);
    const values = [1, 5].map((index) => store.storage.disk.get(entryKey(GROUP, index as LogIndex)));
    assert.deepEqual(await Promise.all(values), [KEPT, KEPT]);
  } finally {
    await store.storage.close();
    await rm(store.directory, { recursive: true });
  }
});

test('a segment that was cut off in a value that is still in use loses its erased value as well', async () => {
  const store = new Store(await mkdtemp(join(fastTemporaryFolder(), 'millrace-erase-')));
  try {
    await store.open();
    await store.write({ 3: LARGE });
    await store.write({ 3: undefined, 5: KEPT });
    await store.storage.close();
    await store.open();
    const path = join(store.directory, (await store.filesWith('secret'))[0]!);
    await truncate(path, (await readFile(path)).indexOf(KEPT) + 100);
    await store.storage.disk.erase!(GROUP, IndexRanges.from([[3, 3]]));
    assert.deepEqual(await store.filesWith('secret'), []);
    assert.notDeepEqual(await store.storage.disk.get(entryKey(GROUP, 5 as LogIndex)), KEPT);
  } finally {
    await store.storage.close();
    await rm(store.directory, { recursive: true });
  }
});
