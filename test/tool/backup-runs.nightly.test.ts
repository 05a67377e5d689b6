/** Tests which run a restore takes from backups that are unfinished, partly lost, or copied without deleting. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { asBeforeManifests, BackupStage } from './backup-stage.ts';
import { commandLine } from './command-line.ts';

const stage = new BackupStage(commandLine());
const root = temporaryDirectory('runs');

/** Saves A and B once for each word, after it has published that to both. */
async function nights(directory: string, words: string): Promise<void> {
  for (const word of words.split(' ')) {
    for (const stream of ['A', 'B']) await stage.add(stream, word);
    await stage.backUp(`server backup ${directory}`);
  }
}

function lastManifest(directory: string, stream: string): string {
  const files = readdirSync(join(directory, stream)).filter((file) => file.startsWith('run-'));
  return join(directory, stream, files.sort().at(-1)!);
}

function removeLastManifest(directory: string): void {
  for (const stream of ['A', 'B']) rmSync(lastManifest(directory, stream));
}

/** Returns the exit code, the table on one line, and the notes. */
async function dryRun(source: string): Promise<string> {
  const { code, stdout, stderr } = await stage.run(`server restore ${source} --dry-run`);
  return `${code}: ${stdout.split(/\s+/).slice(3).join(' ').trim()}\n${stderr}`;
}

/** The restore must be refused without a change. Runs the commands that it advises. */
async function restoreByAdvice(source: string): Promise<void> {
  const before = await stage.output('stream ls --names');
  const { code, stderr } = await stage.run(`server restore ${source}`);
  assert.deepEqual([code, await stage.output('stream ls --names')], [1, before], stderr);
  for (const [, line] of stderr.matchAll(/: millrace (.*)/g)) await stage.output(line!);
}

describe('runs of a backup', { skip: process.env['TARGET'] !== undefined && 'only Millrace makes increments' }, () => {
  afterEach(() => stage.removeAll());

  test('an unfinished run is only taken on request, and a lost manifest does not pass for one', async () => {
    const directory = join(root, 'unfinished');
    await nights(directory, 'a b c');
    removeLastManifest(directory);
    assert.match(await dryRun(directory), /^0: A 2 B 2\n.* is unfinished/);
    assert.match(await dryRun(`${directory} --partial`), /^0: A 3 B 3\n/);
    removeLastManifest(directory);
    assert.match(await dryRun(directory), /^1: \n.*manifest .* is missing/);
    await stage.removeAll();
    await restoreByAdvice(directory);
    assert.equal(await stage.content('B'), '1:a 2:b 3:c');
  });

  test('an unfinished first run after an upgrade leaves the last run of the earlier version', async () => {
    const directory = join(root, 'upgrade');
    await nights(directory, 'a');
    asBeforeManifests(directory);
    await nights(directory, 'b');
    assert.match(await dryRun(directory), /^0: A 2 B 2\n/);
    removeLastManifest(directory);
    assert.match(await dryRun(directory), /^0: A 1 B 1\n.* is unfinished/);
  });

  test('one copy of a manifest is enough, and names the stream that was lost with the other', async () => {
    const directory = join(root, 'copies');
    const damage = (path: string): void => {
      writeFileSync(path, readFileSync(path, 'utf8').replace('"B"', '"C"'));
    };
    await nights(directory, 'a');
    damage(lastManifest(directory, 'A'));
    assert.match(await dryRun(directory), /^0: A 1 B 1\n/);
    rmSync(join(directory, 'A'), { recursive: true });
    for (const option of ['', '--partial'])
      assert.match(await dryRun(`${directory} ${option}`), /^1: A A\/stream.tar.s2 of this run is missing B 1\n/);
    damage(lastManifest(directory, 'B'));
    assert.match(await dryRun(directory), /^1: \n.* is damaged/);
  });

  test('--keep spares the chains of the last finished run until another has finished', async () => {
    const directory = join(root, 'keep');
    await nights(directory, 'old');
    await stage.removeAll();
    await nights(directory, 'new');
    removeLastManifest(directory);
    await stage.removeAll();
    await stage.add('A');
    const { stderr } = await stage.run(`server backup ${directory} --keep 0s`);
    assert.match(stderr.split('Deleted')[0]!, /began a new chain/);
    assert.match(stderr, /Deleted/);
  });

  for (const isOld of [false, true]) {
    test(`a copy keeps increments of an earlier chain${isOld ? ' and version' : ''}, and no command takes them`, async () => {
      const [directory, copy] = [join(root, `source-${isOld}`), join(root, `copy-${isOld}`)];
      await nights(directory, 'a b c d');
      if (isOld) asBeforeManifests(directory);
      cpSync(directory, copy, { recursive: true });
      await stage.removeAll();
      for (const [night, content] of ['1:x', '1:x 2:x'].entries()) {
        await stage.add('A', 'x');
        await stage.backUp(`server backup ${directory}`);
        cpSync(directory, copy, { recursive: true });
        assert.match(await dryRun(copy), new RegExp(`^0: A ${night + 1}\nLeft out B`));
        assert.equal(await stage.restored(`${copy}/A`), content);
      }
      await stage.removeAll();
      await stage.output(`import --from ${copy}`);
      assert.deepEqual([await stage.output('stream ls --names'), await stage.content('A')], ['A\n', '1:x 2:x']);
    });
  }

  test('a unit with a stream that is damaged, or failed in the run, is restored only by the advised command', async () => {
    const directory = join(root, 'unit');
    await stage.add('A', 'a');
    await stage.output('stream add B --source A');
    await waitFor('the source', async () => (await stage.content('B')) === '1:a');
    await stage.backUp(`server backup ${directory}`);
    await stage.publish('A', 'b');
    const second = await stage.backUp(`server backup ${directory}`);
    await stage.publish('A', 'c');
    writeFileSync(join(directory, 'B.millrace-lock'), `${process.ppid} ${hostname()}\n`);
    assert.equal((await stage.run(`server backup ${directory}`)).code, 1);
    await stage.removeAll();
    await restoreByAdvice(directory);
    assert.equal(await stage.content('A'), '1:a 2:b 3:c');
    await stage.removeAll();
    rmSync(join(directory, 'B', 'increment-1.s2'));
    await stage.add('A', 'newer');
    await restoreByAdvice(`${directory} --at ${second}`);
    await waitFor('the source', async () => (await stage.content('B')) === '1:a 2:newer');
  });
});
