/** Tests the batch log together with LevelDB: a read that never returns, and damage in both at once. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import { crc32c } from '../../src/base/bytes/checksum.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { IndexRanges, systemDevices } from '../../src/storage/index.ts';
import { firstEntries } from '../../src/storage/key-value-disk.ts';
import {
  entryKey,
  GROUPS_RANGE,
  hardStateKey,
  holdsRecords,
  JOURNAL_RANGE,
  journalKey,
  packKey,
  persistentPageKey,
  persistentPointKey,
} from '../../src/storage/keys.ts';
import { LevelDisk } from '../../src/storage/log/level-disk.ts';
import { LoggedDisk } from '../../src/storage/log/logged-disk.ts';
import { rebuildIndex, type RebuildOptions } from '../../src/storage/log/rebuild-index.ts';
import { DirectoryFiles } from '../../src/storage/log/segment-files.ts';
import { fastTemporaryFolder } from '../harness/store-folders.ts';
import { within } from '../harness/wait-for.ts';

const GROUP = 100 as GroupId;
const DATABASE_ID = 'database';
const small = (number: number): Buffer => hardStateKey(number as GroupId);
const large = (number: number): Buffer => entryKey(GROUP, number as LogIndex);

type Changes = readonly (readonly [key: Buffer, text?: string])[];

async function inStore(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(fastTemporaryFolder(), 'millrace-index-'));
  try {
    await mkdir(join(directory, 'log'));
    await (await LevelDisk.open(join(directory, 'db'), { create: true })).close();
    await body(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

async function open(directory: string, files = new DirectoryFiles(join(directory, 'log'))): Promise<LoggedDisk> {
  const database = await LevelDisk.open(join(directory, 'db'), { create: false });
  return LoggedDisk.open({ files, database, databaseMark: crc32c(Buffer.from(DATABASE_ID)), mayBeLarge: holdsRecords });
}

/** Writes one segment and one table. Each value fills a block of a table. */
async function write(directory: string, ...batches: Changes[]): Promise<void> {
  const disk = await open(directory);
  for (const changes of batches) {
    const batch = disk.batch();
    for (const [key, text] of changes) {
      if (text === undefined) batch.delete(key);
      else batch.put(key, Buffer.from(text.padEnd(4096)));
    }
    await disk.write(batch, true);
  }
  await disk.close();
}

async function textsOf(disk: LoggedDisk, range = GROUPS_RANGE): Promise<string[]> {
  return (await firstEntries(disk, range, Infinity)).map(([, value]) => value.toString().trim());
}

async function damage(folder: string, text: string): Promise<void> {
  let found = 0;
  for (const name of await readdir(folder)) {
    const content = await readFile(join(folder, name));
    if (!content.includes(text)) continue;
    content[content.indexOf(text)]! ^= 1;
    await writeFile(join(folder, name), content);
    found++;
  }
  assert.ok(found > 0, `${folder} has no "${text}"`);
}

async function textsAfterRebuild(
  directory: string,
  range = GROUPS_RANGE,
  options: Partial<RebuildOptions> = {},
): Promise<string[]> {
  const outcome = await rebuildIndex({
    ...systemDevices,
    directory,
    databaseId: DATABASE_ID,
    runtime: new SystemRuntime(),
    logger: silentLogger,
    isIntact: (_, value) => !value.includes('wrong checksum'),
    reason: 'a test',
    onlyIfExact: false,
    hasPeers: false,
    ...options,
  });
  assert.equal(outcome, 'salvaged');
  const disk = await open(directory);
  return textsOf(disk, range).finally(() => disk.close());
}

test('an erasure ends while a scan waits for a read of the log, and the scan later gets every entry', () =>
  inStore(async (directory) => {
    const texts = Array.from({ length: 2001 }, (_, at) => `entry ${at}`);
    await write(
      directory,
      texts.map((text, at) => [large(at + 1), text]),
    );
    const erase = (disk: LoggedDisk) => disk.erase(1 as GroupId, IndexRanges.from([[1, 1]]));
    // The first erasure notes which entries the segment has, so the next one need not read it.
    const earlier = await open(directory);
    await within('the first erasure', erase(earlier)).finally(() => earlier.close());
    const files = new DirectoryFiles(join(directory, 'log'));
    const disk = await open(directory, files);
    const openFile = files.open.bind(files);
    const hanging = new Promise<() => void>((hangs) => {
      files.open = async (segment) => {
        if (segment === 1) await new Promise<void>(hangs);
        return openFile(segment);
      };
    });
    const scan = textsOf(disk);
    const release = await hanging;
    try {
      await within('the erasure', erase(disk));
    } finally {
      release();
      await scan.finally(() => disk.close());
    }
    assert.deepEqual(await scan, texts);
  }));

for (const place of ['in the middle', 'at the end']) {
  test(`a batch that is damaged ${place} of a segment loses only what the tables have lost too`, () =>
    inStore(async (directory) => {
      const lost: Changes = [
        [small(2), 'lost twice'],
        [small(3), 'only in a table'],
        [small(4), 'wrong checksum'],
        [large(1), 'large'],
      ];
      const earlier: Changes = [
        [small(1), 'only in the log'],
        [small(3), 'replaced'],
      ];
      await write(directory, earlier, lost, ...(place === 'at the end' ? [] : [[]]));
      await write(directory, [], []);
      await damage(join(directory, 'log'), 'lost twice');
      for (const text of ['lost twice', 'only in the log']) await damage(join(directory, 'db'), text);
      assert.deepEqual(await textsAfterRebuild(directory), ['only in the log', 'only in a table', 'large']);
    }));
}

for (const copyAfter of [undefined, 0, 1]) {
  const copy = copyAfter === undefined ? 'no copy' : `a copy from start ${copyAfter + 1}`;
  test(`old values that damaged blocks uncover do not pass for lost writes, with ${copy}`, () =>
    inStore(async (directory) => {
      const starts: Changes[] = [
        [
          [small(1), 'deleted early'],
          [small(2), 'replaced early'],
        ],
        [[small(1)], [small(2), 'before the hole']],
        [
          [small(3), 'deleted late'],
          [small(4), 'replaced late'],
          [small(5), 'in the hole'],
        ],
        [[small(3)], [small(4), 'after the hole']],
      ];
      for (const [at, changes] of starts.entries()) {
        await write(directory, changes, []);
        if (at !== copyAfter) continue;
        const index = await LevelDisk.open(join(directory, 'db'), { create: false });
        await index.copyTo(join(directory, 'db.copy'), Infinity).finally(() => index.close());
      }
      await damage(join(directory, 'log'), 'in the hole');
      for (const text of ['before the hole', 'after the hole']) await damage(join(directory, 'db'), text);
      assert.deepEqual(await textsAfterRebuild(directory), ['before the hole', 'after the hole', 'in the hole']);
    }));
}

test('a write of one damaged batch does not undo an intact batch before the next', () =>
  inStore(async (directory) => {
    await write(
      directory,
      [],
      [
        [small(1), 'first hole'],
        [small(2), 'deleted'],
        [small(3), 'replaced'],
      ],
      [],
    );
    await write(directory, [[small(2)], [small(3), 'between the holes']], []);
    await write(directory, [[small(4), 'second hole']], [], []);
    for (const text of ['first hole', 'second hole']) await damage(join(directory, 'log'), text);
    await damage(join(directory, 'db'), 'between the holes');
    assert.deepEqual(await textsAfterRebuild(directory), ['first hole', 'between the holes', 'second hole']);
  }));

test('a damaged batch that replaced packs or persistent pages is not recovered by halves', () =>
  inStore(async (directory) => {
    const [point, page] = [persistentPointKey(GROUP), persistentPageKey(GROUP, Buffer.of(1))];
    const pack = (bytes: number): Buffer =>
      packKey(GROUP, { first: 1 as LogIndex, last: 9 as LogIndex, bytes, isCompressed: false });
    const earlier: Changes = [
      [point, 'one page'],
      [page, 'the page'],
      [pack(900), 'old pack'],
    ];
    await write(directory, earlier, [[point, 'no pages'], [page], [pack(900)], [pack(800), 'new pack']], [], []);
    await damage(join(directory, 'log'), 'no pages');
    assert.deepEqual(await textsAfterRebuild(directory), ['one page', 'the page', 'old pack']);
  }));

test('a large value of a damaged batch replaces an earlier one only if it is intact', () =>
  inStore(async (directory) => {
    const earlier: Changes = [
      [large(1), 'original'],
      [large(2), 'replaced'],
    ];
    const lost: Changes = [
      [small(1), 'in the hole'],
      [large(1), 'wrong checksum'],
      [large(2), 'intact'],
    ];
    await write(directory, earlier, lost, [], []);
    await damage(join(directory, 'log'), 'in the hole');
    assert.deepEqual(await textsAfterRebuild(directory), ['in the hole', 'original', 'intact']);
  }));

test('the journal keeps the gap of a damaged batch, in case the start ends right after the rebuild', () =>
  inStore(async (directory) => {
    const batches = [1, 2, 3].map((counter): Changes => [
      [journalKey(counter), `record ${counter}`],
      [small(counter), 'vote'],
    ]);
    await write(directory, ...batches, []);
    await damage(join(directory, 'log'), 'record 2');
    assert.deepEqual(await textsAfterRebuild(directory, JOURNAL_RANGE), ['record 1', 'record 3']);
  }));

const failWith = (code: string): Promise<never> => Promise.reject(Object.assign(new Error(code), { code }));
const { files, indexes } = systemDevices;
const OBSTACLES: Record<string, typeof systemDevices> = {
  STORAGE_READ: {
    indexes,
    files: { ...files, readFile: (path) => (path.endsWith('.ldb') ? failWith('EIO') : files.readFile(path)) },
  },
  STORAGE_FULL: {
    files,
    indexes: {
      restore: (copy, path) => indexes.restore(copy, path),
      repair: (path) => indexes.repair(path),
      open: (path, options) =>
        path.endsWith('db.new') && existsSync(join(path, '../db.salvaged'))
          ? failWith('ENOSPC')
          : indexes.open(path, options),
    },
  },
};

for (const [code, devices] of Object.entries(OBSTACLES)) {
  test(`a hole within a segment stays open if filling it fails with ${code}`, () =>
    inStore(async (directory) => {
      await write(directory, [[small(1), 'before']], [[small(2), 'in the hole']], [[small(3), 'after']], []);
      await damage(join(directory, 'log'), 'in the hole');
      assert.deepEqual(await textsAfterRebuild(directory, GROUPS_RANGE, devices), ['before', 'after']);
    }));

  test(`the last batch before a stop is not given up for ${code}`, () =>
    inStore(async (directory) => {
      await write(directory, [[small(1), 'before']], [[small(2), 'in the hole']]);
      await write(directory, [], []);
      await damage(join(directory, 'log'), 'in the hole');
      await assert.rejects(textsAfterRebuild(directory, GROUPS_RANGE, devices), { code });
      assert.deepEqual(await textsAfterRebuild(directory), ['before', 'in the hole']);
    }));
}

for (const [lost, expected] of [
  ['unrelated', ['unrelated', 'before', 'in the hole']],
  ['in the hole', ['unrelated', 'before']],
] as const) {
  test(`a node with peers fills a hole between segments without the unreadable table that has "${lost}"`, () =>
    inStore(async (directory) => {
      await write(directory, [[small(1), 'unrelated']]);
      await write(directory, [[small(2), 'before']], [[small(3), 'in the hole']]);
      await write(directory, [], []);
      await damage(join(directory, 'log'), 'in the hole');
      const failing = async (path: string): Promise<Buffer> => {
        const content = await files.readFile(path);
        return content.includes(lost) ? failWith('EIO') : content;
      };
      const rebuild = (hasPeers: boolean): Promise<string[]> =>
        textsAfterRebuild(directory, GROUPS_RANGE, { files: { ...files, readFile: failing }, hasPeers });
      await assert.rejects(rebuild(false), { code: 'STORAGE_READ' });
      assert.deepEqual(await rebuild(true), expected);
    }));
}
