/** Tests that damage in LevelDB's tables is found after two crashes, and left out by a repair. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import { systemFiles } from '../../src/base/platform/system-files.ts';
import { noteStart } from '../../src/storage/log/crash-loop.ts';
import { LevelDisk } from '../../src/storage/log/level-disk.ts';
import { findDamagedTable } from '../../src/storage/log/table-checksums.ts';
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

/** Leaves behind what so many processes would that end without closing the database. */
async function crash(directory: string, times: number): Promise<void> {
  for (let count = 0; count < times; count++) await noteStart(directory);
}

withTable('a flipped bit is found in each data block, and in the index block', async (directory, table) => {
  assert.equal(await findDamagedTable(systemFiles, directory), undefined);
  const intact = await readFile(table);
  const inData = Array.from({ length: KEYS / 50 }, (_, at) => intact.indexOf(`value ${at * 50}`));
  for (const at of [...inData, intact.length - 60]) {
    await writeFile(table, intact.with(at, intact[at]! ^ 1));
    assert.equal(await findDamagedTable(systemFiles, directory), table, `byte ${at}`);
  }
});

withTable('a table that a crash has left unfinished is no damage', async (directory, table) => {
  await writeFile(join(directory, '000099.ldb'), (await readFile(table)).subarray(0, 5000));
  await crash(directory, 2);
  await reopen(directory);
});

withTable('the tables are checked after two crashes in a row, and not before', async (directory, table) => {
  await damageFirstKey(table);
  for (let round = 0; round < 2; round++) {
    await crash(directory, 1);
    await reopen(directory);
  }
  await crash(directory, 2);
  await assert.rejects(reopen(directory), { code: 'INDEX_DAMAGED', message: /has a wrong checksum/ });
});

withTable(
  'a database that is in use is not reported as damaged, however often it is opened',
  async (directory, table) => {
    await damageFirstKey(table);
    const disk = await LevelDisk.open(directory, { create: false });
    for (let attempt = 0; attempt < 4; attempt++) await assert.rejects(reopen(directory), { code: 'STORAGE_OPEN' });
    await disk.close();
  },
);

withTable(
  'a repair leaves out the damaged block and no other, and the result can be merged',
  async (directory, table) => {
    await damageFirstKey(table);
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
