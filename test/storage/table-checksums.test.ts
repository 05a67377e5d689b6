/** Tests that damage in LevelDB's tables is found at each start, mended from their copy, and left out by a repair. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import { systemFiles } from '../../src/base/platform/system-files.ts';
import { LevelDisk } from '../../src/storage/log/level-disk.ts';
import { findDamagedTables } from '../../src/storage/log/table-checksums.ts';
import { fastTemporaryFolder } from '../harness/store-folders.ts';

const KEYS = 1000;
const ALL = { from: Buffer.from('key'), to: Buffer.from('kez') };
const keyOf = (number: number): Buffer => Buffer.from(`key ${String(number).padStart(4, '0')}`);

/** Declares a test on a closed database with one table of several blocks. */
function withTable(title: string, body: (directory: string, table: string) => Promise<void>): void {
  test(title, async () => {
    const root = await mkdtemp(join(fastTemporaryFolder(), 'millrace-tables-'));
    const directory = join(root, 'db');
    try {
      const disk = await LevelDisk.open(directory, { create: true });
      const batch = disk.batch();
      for (let number = 0; number < KEYS; number++) batch.put(keyOf(number), Buffer.from(`value ${number}`));
      await disk.write(batch, false);
      await disk.flush();
      await disk.close();
      await body(
        directory,
        join(
          directory,
          (await readdir(directory)).find((name) => name.endsWith('.ldb'))!,
        ),
      );
    } finally {
      await rm(root, { recursive: true });
    }
  });
}

/** Raises the first key above those after it, which makes LevelDB abort when it merges the table. */
async function damageFirstKey(table: string): Promise<void> {
  const content = await readFile(table);
  content[content.indexOf(keyOf(0)) + keyOf(0).length - 1]! ^= 8;
  await writeFile(table, content);
}

const reopen = async (directory: string): Promise<void> => (await LevelDisk.open(directory, { create: false })).close();

async function mendedFiles(disk: LevelDisk, copy: string): Promise<string[]> {
  const files: string[] = [];
  for await (const { mended } of disk.verify(copy)) if (mended !== undefined) files.push(mended);
  return files;
}

withTable(
  'a flipped bit is found in each data block, the filter, the index and the footer',
  async (directory, table) => {
    assert.deepEqual(await findDamagedTables(systemFiles, directory), []);
    const intact = await readFile(table);
    const inData = Array.from({ length: KEYS / 50 }, (_, at) => intact.indexOf(`value ${at * 50}`));
    const metaIndex = intact.indexOf('filter.leveldb');
    for (const at of [...inData, metaIndex - 500, metaIndex, ...[60, 48, 44, 1].map((back) => intact.length - back)]) {
      await writeFile(table, intact.with(at, intact[at]! ^ 1));
      assert.deepEqual(await findDamagedTables(systemFiles, directory), [table], `byte ${at}`);
    }
  },
);

withTable('a table that a crash has left unfinished is no damage, and is deleted', async (directory, table) => {
  const content = await readFile(table);
  await writeFile(join(directory, '000098.ldb'), content.subarray(0, 5000));
  await writeFile(join(directory, '000099.ldb'), content.fill(0, 4096, 8192));
  await reopen(directory);
  assert.doesNotMatch((await readdir(directory)).join(), /00009/);
});

withTable('a database with a damaged table is refused at each start', async (directory, table) => {
  await damageFirstKey(table);
  for (let start = 0; start < 2; start++) await assert.rejects(reopen(directory), { code: 'INDEX_DAMAGED' });
});

withTable('a table and its copy mend each other while the database is open', async (directory, table) => {
  const copy = `${directory}.copy`;
  const disk = await LevelDisk.open(directory, { create: false });
  await disk.copyTo(copy, Infinity);
  const copied = join(
    copy,
    (await readdir(copy)).find((name) => name.includes('.ldb'))!,
  );
  for (const file of [table, copied]) {
    await damageFirstKey(file);
    assert.deepEqual(await mendedFiles(disk, copy), [file]);
    assert.deepEqual(await mendedFiles(disk, copy), []);
    assert.equal(String(await disk.get(keyOf(0))), 'value 0');
  }
  for (const file of [table, copied]) await damageFirstKey(file);
  await assert.rejects(mendedFiles(disk, copy), { code: 'INDEX_DAMAGED' });
  await disk.close();
  assert.equal(await LevelDisk.restore(copy, `${directory}.new`), false);
});

withTable('a damaged table is not copied', async (directory, table) => {
  const disk = await LevelDisk.open(directory, { create: false });
  await damageFirstKey(table);
  await assert.rejects(disk.copyTo(`${directory}.copy`, Infinity), { code: 'INDEX_DAMAGED' });
  await disk.close();
});

withTable(
  'a database that is in use is not reported as damaged, however often it is opened',
  async (directory, table) => {
    const disk = await LevelDisk.open(directory, { create: false });
    await damageFirstKey(table);
    for (let attempt = 0; attempt < 4; attempt++) await assert.rejects(reopen(directory), { code: 'STORAGE_OPEN' });
    assert.deepEqual(await findDamagedTables(systemFiles, directory), [table]);
    await disk.close();
  },
);

withTable(
  'a repair leaves out the damaged block and no other, and the result can be merged',
  async (directory, table) => {
    await damageFirstKey(table);
    await assert.rejects(reopen(directory));
    await LevelDisk.repair(directory);
    const disk = await LevelDisk.open(directory, { create: false });
    await disk.compact();
    const keys: Buffer[] = [];
    for await (const key of disk.keys(ALL)) keys.push(key);
    await disk.close();
    const lost = KEYS - keys.length;
    assert.ok(lost > 0 && lost < KEYS / 4, `${lost} keys are lost`);
    assert.deepEqual(
      keys,
      keys.map((_, at) => keyOf(lost + at)),
    );
  },
);
