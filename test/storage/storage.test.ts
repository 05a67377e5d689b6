/** Runs the storage tests on each kind of disk, and tests that are specific to one of them. */
import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { type KeyValueDisk, NodeStorage, openNodeStorage } from '../../src/storage/index.ts';
import { EncryptedDisk } from '../../src/storage/encryption/encrypted-disk.ts';
import { holdsRecords, journalKey } from '../../src/storage/keys.ts';
import { LevelDisk } from '../../src/storage/log/level-disk.ts';
import { createLogDirectory, DirectoryFiles } from '../../src/storage/log/segment-files.ts';
import { LoggedDisk } from '../../src/storage/log/logged-disk.ts';
import { newStoreKey } from '../../src/storage/encryption/store-lock.ts';
import { ValueCipher } from '../../src/storage/encryption/value-cipher.ts';
import { SimulatedDisk } from './simulated-disk.ts';
import { openStorage, storageSuite, type Place } from './suite.ts';

storageSuite('simulated disk', () => {
  const disk = new SimulatedDisk();
  return Promise.resolve({ open: () => Promise.resolve(disk.mount()), dispose: () => Promise.resolve() });
});

/** `cover` can wrap the disk each time that it is opened. */
async function placeOnLog(cover: (disk: LoggedDisk) => KeyValueDisk): Promise<Place> {
  const directory = await mkdtemp(join(tmpdir(), 'millrace-storage-'));
  const files = new DirectoryFiles(join(directory, 'log'));
  await createLogDirectory(join(directory, 'log'));
  let disk: LoggedDisk | undefined;
  return {
    open: async () => {
      const database = await LevelDisk.open(join(directory, 'db'), { create: disk === undefined });
      disk = await LoggedDisk.open({ files, database, databaseMark: 1, mayBeLarge: holdsRecords });
      return cover(disk);
    },
    dispose: async () => {
      await disk?.close();
      await rm(directory, { recursive: true });
    },
  };
}

storageSuite('batch log and LevelDB', () => placeOnLog((disk) => disk));

storageSuite('encrypted batch log and LevelDB', () => {
  const storeKey = newStoreKey();
  return placeOnLog((disk) => new EncryptedDisk(disk, new ValueCipher(storeKey, 'chacha')));
});

async function withDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const parent = await mkdtemp(join(tmpdir(), 'millrace-storage-'));
  try {
    await body(join(parent, 'data'));
  } finally {
    await rm(parent, { recursive: true });
  }
}

async function removeIdentity(directory: string): Promise<void> {
  for (const name of ['identity.json', 'identity.copy.json']) await rm(join(directory, name));
}

function open(directory: string, changes: { bootstrap?: boolean; node?: string; clusterName?: string } = {}) {
  return openNodeStorage({
    directory,
    node: (changes.node ?? 'n1') as NodeId,
    clusterName: changes.clusterName ?? 'c1',
    runtime: new SystemRuntime(),
    logger: silentLogger,
    bootstrap: changes.bootstrap ?? false,
  });
}

test('a new directory is created only if requested, and opened again later', () =>
  withDirectory(async (directory) => {
    await assert.rejects(open(directory), { code: 'STORAGE_IDENTITY' });
    await (await open(directory, { bootstrap: true })).close();
    await (await open(directory)).close();
    // Starting again with the same command line must not create a new node.
    await (await open(directory, { bootstrap: true })).close();
  }));

test('a directory of another node or cluster is refused', () =>
  withDirectory(async (directory) => {
    await (await open(directory, { bootstrap: true })).close();
    await assert.rejects(open(directory, { node: 'n2' }), { code: 'STORAGE_IDENTITY', message: /its own name/ });
    await assert.rejects(open(directory, { clusterName: 'c2' }), { code: 'STORAGE_IDENTITY' });
  }));

test('a directory with an identity but no log, or a log but no identity, is refused', () =>
  withDirectory(async (directory) => {
    await (await open(directory, { bootstrap: true })).close();
    await rm(join(directory, 'log'), { recursive: true });
    const refusal = { code: 'STORAGE_IDENTITY', message: /has an identity but no log.*move the content/ };
    await assert.rejects(open(directory, { bootstrap: true }), refusal);
    await rm(join(directory, 'db'), { recursive: true });
    await assert.rejects(open(directory, { bootstrap: true }), refusal);
    await rm(directory, { recursive: true });
    await (await open(directory, { bootstrap: true })).close();
    await removeIdentity(directory);
    await assert.rejects(open(directory, { bootstrap: true }), { code: 'STORAGE_IDENTITY', message: /not empty/ });
  }));

test('an incomplete directory left by an interrupted first start is created again', () =>
  withDirectory(async (directory) => {
    await (await open(directory, { bootstrap: true })).close();
    await removeIdentity(directory);
    await writeFile(join(directory, 'identity.json.new'), '');
    await (await open(directory, { bootstrap: true })).close();
  }));

test('a second process that opens the same directory gets an error that says so', () =>
  withDirectory(async (directory) => {
    const storage = await open(directory, { bootstrap: true });
    await assert.rejects(open(directory), { code: 'STORAGE_OPEN', message: /in use/ });
    await storage.close();
  }));

test('LevelDB’s own log may be lost, because the batch log contains its data', () =>
  withDirectory(async (directory) => {
    const storage = await open(directory, { bootstrap: true });
    for (let count = 0; count < 5; count++) await storage.commit(storage.begin());
    const last = storage.durableCounter;
    const copy = `${directory}-copy`;
    await cp(directory, copy, { recursive: true });
    await storage.close();
    const names = await readdir(join(copy, 'db'));
    await writeFile(
      join(
        copy,
        'db',
        names.find((name) => name.endsWith('.log'))!,
      ),
      '',
    );
    const again = await open(copy);
    assert.deepEqual(again.gaps, []);
    assert.equal(again.startCounter, last);
    await again.close();
  }));

test('an old copy of the data, restored after a planned stop, is detected', () =>
  withDirectory(async (directory) => {
    const storage = await open(directory, { bootstrap: true });
    for (const name of ['db', 'log']) await cp(join(directory, name), join(directory, '..', name), { recursive: true });
    for (let count = 0; count < 5; count++) await storage.commit(storage.begin());
    const last = storage.durableCounter;
    await storage.close();
    for (const name of ['db', 'log']) {
      await rm(join(directory, name), { recursive: true });
      await rename(join(directory, '..', name), join(directory, name));
    }
    const back = await open(directory);
    assert.deepEqual(back.gaps.at(-1)?.through, last);
    await back.close();
  }));

test('a directory with another format is refused, and the error names the format', () =>
  withDirectory(async (directory) => {
    await (await open(directory, { bootstrap: true })).close();
    const file = join(directory, 'identity.json');
    const identity = JSON.parse(await readFile(file, 'utf8')) as object;
    await removeIdentity(directory);
    await writeFile(file, JSON.stringify({ ...identity, format: 1, checksum: undefined }));
    await rm(join(directory, 'log'), { recursive: true });
    await assert.rejects(open(directory), { code: 'STORAGE_IDENTITY', message: /format 1/ });
  }));

test('a batch that is missing in the middle of the journal is reported by number', async () => {
  const disk = new SimulatedDisk();
  const storage = await openStorage(disk.mount(), true);
  for (let count = 0; count < 5; count++) await storage.commit(storage.begin());
  disk.crash('lose');
  disk.damage(journalKey(3), () => undefined);
  const again = await openStorage(disk.mount(), false);
  assert.deepEqual(again.gaps, [{ from: 3, through: 3 }]);
  await again.close();
  const third = await openStorage(disk.mount(), false);
  assert.deepEqual(third.gaps, [], 'dealt with');
});

test('an old journal record that replaced a newer one is detected', async () => {
  const disk = new SimulatedDisk();
  const storage = await openStorage(disk.mount(), true);
  for (let count = 0; count < 5; count++) await storage.commit(storage.begin());
  disk.crash('lose');
  disk.damage(journalKey(4), (value) => {
    value[value.length - 1]! ^= 1;
    return value;
  });
  assert.equal((await openStorage(disk.mount(), false)).gaps.length > 0, true);
});

test('a power failure loses only unsynced batches, and these do not count as missing', async () => {
  for (const kept of [0, 1, 2]) {
    const disk = new SimulatedDisk();
    const storage = await openStorage(disk.mount(), true);
    const mounted = storage.disk;
    await storage.commit(storage.begin());
    const before = storage.durableCounter;
    for (const text of ['one', 'two', 'three']) {
      const batch = mounted.batch();
      batch.put(Buffer.from([2]), Buffer.from(text));
      await mounted.write(batch, false);
    }
    disk.crash(kept);
    const again = await openStorage(disk.mount(), false);
    assert.deepEqual(again.gaps, []);
    assert.equal(again.startCounter, before);
    assert.equal((await again.disk.get(Buffer.from([2])))?.toString(), [undefined, 'one', 'two'][kept]);
  }
});

test('after a failed write, the storage refuses all others', async () => {
  for (const outcome of ['lost', 'applied'] as const) {
    const disk = new SimulatedDisk();
    const storage = await openStorage(disk.mount(), true);
    let fatal: Error | undefined;
    storage.onFatal = (error) => {
      fatal = error;
    };
    disk.faults.failNextWrite = outcome;
    await assert.rejects(storage.commit(storage.begin()), { code: 'STORAGE_WRITE' });
    assert.notEqual(fatal, undefined);
    const before = storage.durableCounter;
    await assert.rejects(storage.commit(storage.begin()), { code: 'STORAGE_WRITE' });
    assert.equal(storage.durableCounter, before);
  }
});

test('with a sync interval, writes are synced when the interval has passed', async () => {
  const disk = new SimulatedDisk();
  let nowMs = 0;
  const runtime = Object.assign(new SystemRuntime(), { monotonicMs: () => nowMs });
  const storage = await NodeStorage.open({
    disk: disk.mount(),
    node: 'n1' as NodeId,
    databaseId: 'one',
    bootstrap: true,
    syncInterval: 1000,
    runtime,
    logger: silentLogger,
  });
  await storage.commit(storage.begin());
  assert.equal(storage.needsSync, false);
  nowMs = 1001;
  assert.equal(storage.needsSync, true);
  await storage.commit(storage.begin(), 'forced');
  const { durableCounter } = storage;
  disk.crash('lose');
  assert.equal((await openStorage(disk.mount(), false)).startCounter, durableCounter);
});

test('a write whose sync may lag is not counted in promises until it is synced, within a second', async () => {
  const disk = new SimulatedDisk();
  let nowMs = 0;
  const runtime = Object.assign(new SystemRuntime(), { monotonicMs: () => nowMs });
  const identity = { node: 'n1' as NodeId, databaseId: 'one', bootstrap: true };
  const storage = await NodeStorage.open({
    ...identity,
    disk: disk.mount(),
    syncInterval: 'always',
    runtime,
    logger: silentLogger,
  });
  const before = storage.durableCounter;
  await storage.commit(storage.begin(), 'lagging');
  assert.deepEqual([storage.durableCounter, storage.needsSync], [before, false]);
  nowMs = 1000;
  assert.equal(storage.needsSync, true);
  await storage.commit(storage.begin());
  assert.deepEqual([storage.durableCounter, storage.needsSync], [before + 2, false]);
});
