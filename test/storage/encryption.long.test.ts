/**
 * Tests encrypted stores: that their files show no data, which keys open them, and how an unencrypted store is
 * encrypted.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cp, mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { type CipherName, type EncryptionOptions, type NodeStorage, openNodeStorage } from '../../src/storage/index.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { EncryptedDisk } from '../../src/storage/encryption/encrypted-disk.ts';
import { entryKey, hardStateKey, holdsRecords } from '../../src/storage/keys.ts';
import { LoggedDisk } from '../../src/storage/log/logged-disk.ts';
import { newStoreKey } from '../../src/storage/encryption/store-lock.ts';
import { ValueCipher } from '../../src/storage/encryption/value-cipher.ts';
import { fastTemporaryFolder } from '../harness/store-folders.ts';
import { storedTexts } from '../harness/stored-text.ts';
import { Random } from '../sim/random.ts';
import { FaultyDatabase, FaultyFiles } from './faulty-files.ts';

const GROUP = 5 as GroupId;
const SMALL = 'a small text of a user';
/** Large values are stored in the log, small ones in its index. */
const LARGE = 'a large text of a user. '.repeat(400);
const TEXTS = [SMALL, LARGE.slice(0, 40)];

function withKey(passphrase: string, previousPassphrase?: string, cipher: CipherName = 'chacha'): EncryptionOptions {
  return { passphrase, previousPassphrase, cipher };
}

function open(directory: string, encryption?: EncryptionOptions): Promise<NodeStorage> {
  const runtime = new SystemRuntime();
  const node = 'n1' as NodeId;
  const names = { directory, node, clusterName: 'c1' };
  return openNodeStorage({ ...names, runtime, logger: silentLogger, bootstrap: true, encryption });
}

async function write(storage: NodeStorage, from: number): Promise<void> {
  for (const [at, text] of [SMALL, LARGE].entries()) {
    const batch = storage.begin();
    batch.put(entryKey(GROUP, (from + at) as LogIndex), Buffer.from(text));
    await storage.commit(batch);
  }
}

async function assertHolds(storage: NodeStorage, from: number): Promise<void> {
  for (const [at, text] of [SMALL, LARGE].entries()) {
    const value = await storage.disk.get(entryKey(GROUP, (from + at) as LogIndex));
    assert.ok(value?.equals(Buffer.from(text)), `value ${from + at}`);
  }
}

async function withDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const parent = await mkdtemp(join(fastTemporaryFolder(), 'millrace-encryption-'));
  try {
    await body(join(parent, 'data'));
  } finally {
    await rm(parent, { recursive: true });
  }
}

async function digestOf(directory: string): Promise<string> {
  const hash = createHash('sha256');
  for (const name of (await readdir(directory, { recursive: true })).sort()) {
    hash.update(name).update(await readFile(join(directory, name)).catch(() => 'a directory'));
  }
  return hash.digest('hex');
}

test('an encrypted value can be decrypted only with its key, undamaged, and in any process with the same store key', () => {
  const storeKey = newStoreKey();
  const [key, other] = [Buffer.from('key'), Buffer.from('other')];
  const reader = new ValueCipher(storeKey, 'chacha');
  for (const name of ['chacha', 'aes'] as const) {
    for (const value of [Buffer.alloc(0), Buffer.from(SMALL), Buffer.from(LARGE)]) {
      const sealed = new ValueCipher(storeKey, name).seal(key, value);
      assert.deepEqual(reader.open(key, sealed), value);
      assert.equal(reader.open(other, sealed), undefined);
      assert.equal(new ValueCipher(newStoreKey(), name).open(key, sealed), undefined);
      for (let at = 0; at < sealed.length; at += 1 + (sealed.length >> 6)) {
        const damaged = Buffer.from(sealed);
        damaged[at]! ^= 4;
        assert.equal(reader.open(key, damaged), undefined, `${name}: byte ${at} of ${sealed.length}`);
      }
      assert.equal(reader.open(key, sealed.subarray(0, -1)), undefined);
    }
  }
});

test('equal values are encrypted differently, even by two processes with copies of the same store', () => {
  const storeKey = newStoreKey();
  const value = Buffer.from(SMALL);
  const nonces = new Set<string>();
  for (const cipher of [new ValueCipher(storeKey, 'aes'), new ValueCipher(storeKey, 'aes')]) {
    for (let count = 0; count < 100; count++) nonces.add(cipher.seal(value, value).toString('hex', 0, 24));
  }
  assert.equal(nonces.size, 200);
});

test('an encrypted store contains no readable values, and opens again with its key', () =>
  withDirectory(async (directory) => {
    const storage = await open(directory, withKey('one'));
    await write(storage, 1);
    assert.deepEqual(await storedTexts(directory, TEXTS), []);
    await storage.close();
    const again = await open(directory, withKey('one', undefined, 'aes'));
    await assertHolds(again, 1);
    await write(again, 3);
    await again.close();
    // The index can be rebuilt from the log without the key.
    await rm(join(directory, 'db'), { recursive: true });
    const third = await open(directory, withKey('one'));
    await assertHolds(third, 1);
    await assertHolds(third, 3);
    await third.close();
    assert.deepEqual(await storedTexts(directory, [...TEXTS, 'one']), []);
  }));

test('an encrypted store is refused without its key, and is not changed', () =>
  withDirectory(async (directory) => {
    await (await open(directory, withKey('one'))).close();
    const before = await digestOf(directory);
    const refusals = [
      [undefined, /is encrypted: set jetstream.key/],
      [withKey('other'), /with another key than jetstream.key; .* set jetstream.prev_key/],
      [withKey('other', 'another'), /with neither jetstream.key nor jetstream.prev_key/],
    ] as const;
    for (const [encryption, message] of refusals) {
      await assert.rejects(open(directory, encryption), { code: 'STORAGE_KEY', message });
    }
    assert.equal(await digestOf(directory), before);
  }));

test('a new key replaces the previous one', () =>
  withDirectory(async (directory) => {
    const storage = await open(directory, withKey('one'));
    await write(storage, 1);
    await storage.close();
    await (await open(directory, withKey('two', 'one'))).close();
    // The previous key may still be configured at the next start.
    await (await open(directory, withKey('two', 'one'))).close();
    await assert.rejects(open(directory, withKey('one')), { code: 'STORAGE_KEY' });
    const renewed = await open(directory, withKey('two'));
    await assertHolds(renewed, 1);
    await renewed.close();
  }));

test('an unencrypted store is encrypted completely when it is opened with a key', () =>
  withDirectory(async (directory) => {
    const plain = await open(directory);
    await write(plain, 1);
    const deleted = plain.begin();
    deleted.delete(entryKey(GROUP, 1 as LogIndex));
    await plain.commit(deleted);
    await write(plain, 3);
    const counter = plain.durableCounter;
    await plain.close();
    assert.deepEqual(await storedTexts(directory, TEXTS), TEXTS);
    const storage = await open(directory, withKey('one'));
    assert.deepEqual(await storedTexts(directory, TEXTS), []);
    assert.deepEqual(storage.gaps, []);
    assert.ok(storage.startCounter >= counter);
    assert.equal(await storage.disk.get(entryKey(GROUP, 1 as LogIndex)), undefined);
    await assertHolds(storage, 3);
    await storage.close();
    await assert.rejects(open(directory), { code: 'STORAGE_KEY' });
    const again = await open(directory, withKey('one'));
    await assertHolds(again, 3);
    await again.close();
  }));

test('the identity of a store without a key says nothing of encryption', () =>
  withDirectory(async (directory) => {
    await (await open(directory)).close();
    const identity = JSON.parse(await readFile(join(directory, 'identity.json'), 'utf8')) as object;
    assert.deepEqual(Object.keys(identity), ['format', 'cluster', 'node', 'databaseId', 'checksum']);
    assert.equal((identity as { format: number }).format, 4);
  }));

test('two copies of an encrypted store can both be written to', () =>
  withDirectory(async (directory) => {
    const original = await open(directory, withKey('one'));
    await write(original, 1);
    await original.close();
    const copy = `${directory}-copy`;
    await cp(directory, copy, { recursive: true });
    for (const each of [directory, copy]) {
      const storage = await open(each, withKey('one'));
      await write(storage, 3);
      await assertHolds(storage, 1);
      await assertHolds(storage, 3);
      await storage.close();
    }
  }));

test('a power failure while a store is being encrypted loses no data, and leaves no readable data in the log', async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = new Random(seed);
    const files = new FaultyFiles();
    const database = new FaultyDatabase();
    const parts = { databaseMark: 77, mayBeLarge: holdsRecords, segmentBytes: 96 * 1024 };
    const plain = await LoggedDisk.open({ ...parts, files: files.mount(), database: database.mount() });
    const expected = new Map<string, string>();
    for (let count = 0; count < 60; count++) {
      const number = 1 + random.below(40);
      const key = number % 4 === 0 ? hardStateKey(number as GroupId) : entryKey(GROUP, number as LogIndex);
      const value = `${count}: ${random.chance(0.5) ? SMALL : LARGE}`;
      const batch = plain.batch();
      batch.put(key, Buffer.from(value));
      await plain.write(batch, true);
      expected.set(key.toString('hex'), value);
    }
    await plain.close();
    const through = Math.max(...files.platters.keys());
    const storeKey = newStoreKey();
    const encrypt = async (): Promise<EncryptedDisk> => {
      const cipher = new ValueCipher(storeKey, 'chacha');
      const recode = (key: Buffer, value: Buffer) =>
        cipher.open(key, value) === undefined ? cipher.seal(key, value) : undefined;
      const recoding = { through, recode };
      const disk = await LoggedDisk.open({ ...parts, files: files.mount(), database: database.mount(), recoding });
      return new EncryptedDisk(disk, cipher);
    };
    for (let cuts = random.below(4); cuts > 0; cuts--) {
      void encrypt();
      for (let turns = random.below(300); turns > 0; turns--) await new Promise((resolve) => setImmediate(resolve));
      files.crash(() => random.next());
      database.crash(() => random.next());
    }
    const disk = await encrypt();
    const found = new Map<string, string>();
    for await (const [key, value] of disk.entries({ from: Buffer.from([0]), to: Buffer.from([0xff]) })) {
      found.set(key.toString('hex'), value.toString());
    }
    assert.deepEqual(found, new Map([...expected].sort()), `seed ${seed}`);
    for (const [segment, { seen }] of files.platters) {
      assert.ok(!TEXTS.some((text) => seen.includes(text)), `seed ${seed}: segment ${segment} is plain`);
    }
    await disk.close();
  }
});
