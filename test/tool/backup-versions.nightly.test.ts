/** Tests backups between this version and earlier ones: this tool restores all, and the last release's tool restores this one's. */
import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { executableOf } from '../harness/release-builds.ts';
import { findRelease, LAST_RELEASE, missingReleases } from '../harness/releases.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { BackupStage, chainNames } from './backup-stage.ts';
import { CommandLine, shellWords } from './command-line.ts';

/** The last release without cuts. Version 0.1 wrote the same files. */
const WITHOUT_CUTS = findRelease('0.2.0')!;
/** The last release whose records have no checksums. */
const WITHOUT_CHECKSUMS = findRelease('0.6.0')!;

describe('backups and earlier versions', { skip: missingReleases() }, () => {
  const [atOld, atNew] = [new CommandLine(), new CommandLine()];
  const [old, current] = [new BackupStage(atOld), new BackupStage(atNew)];
  const root = temporaryDirectory('versions');
  let binary: string;
  let servers: readonly Servers[] = [];
  before(async () => {
    binary = await executableOf(WITHOUT_CUTS);
    servers = await Promise.all([startServers({ nodes: 1, binary }), startServers({ nodes: 1 })]);
    [atOld.url, atNew.url] = [servers[0]!.first.url, servers[1]!.first.url];
  });
  after(async () => {
    await Promise.all(servers.map((each) => each.stop('SIGKILL')));
  });

  async function oldTool({ url }: CommandLine, line: string, tool = binary): Promise<void> {
    const { code, stderr } = await new CommandLine(url, tool).start(shellWords(line)).ended;
    assert.equal(code, 0, stderr);
  }

  test('each run of an old chain is restored, and a backup of the old server keeps that chain', async () => {
    const directory = join(root, 'old');
    await old.add('S', 'a b c');
    await oldTool(atOld, `server backup ${directory}`);
    const first = new Date().toISOString();
    await old.publish('S', 'd');
    await old.output('stream rmm S 2 --force');
    await oldTool(atOld, `server backup ${directory}`);
    assert.equal(await current.restored(`${directory}/S`), '1:a 3:c 4:d');
    await old.publish('S', 'e');
    await old.output(`server backup ${directory}`);
    assert.equal(chainNames(directory), 'S S.*');
    assert.equal(await current.restored(`${directory}/S`), '1:a 3:c 4:d 5:e');
    assert.equal(await current.restored(`${directory}/S --at ${first}`), '1:a 2:b 3:c');
  });

  test('a merge works with the old server, which knows no deletion with a condition', async () => {
    const directory = join(root, 'merge');
    await old.add('M', 'a');
    await old.backUp(`stream backup M ${directory}`);
    await old.output('stream rm M --force');
    await old.add('M', 'b');
    for (let run = 1; run <= 2; run++) await old.output(`stream restore ${directory} --merge`);
    assert.equal(await old.content('M'), '1:a 2:b');
    assert.doesNotMatch(await old.output('stream ls --names'), /MERGING/);
  });

  test("the last release's tool restores the current chain, and one that was retired", async () => {
    const [directory, tool] = [join(root, 'new'), await executableOf(LAST_RELEASE)];
    await current.add('N', 'a b c');
    for (const seq of [2, 4]) {
      await current.output(`server backup ${directory}`);
      await current.publish('N', 'd');
      await current.output(`stream rmm N ${seq} --force`);
    }
    await current.output(`server backup ${directory}`);
    await current.removeAll();
    await current.add('N', 'new');
    await current.output(`server backup ${directory}`);
    await current.removeAll();
    await oldTool(atNew, `server restore ${directory}`, tool);
    assert.equal(await current.content('N'), '1:new');
    const retired = join(directory, readdirSync(directory).sort()[1]!);
    await oldTool(atNew, `stream restore ${retired} --name RETIRED --subjects retired`, tool);
    assert.equal(await current.content('RETIRED'), '1:a 3:c 5:d');
  });

  test('a run of the old tool after the last manifest is the one that is restored', async () => {
    const directory = join(root, 'downgrade');
    await current.removeAll();
    await current.add('D', 'a');
    await current.backUp(`server backup ${directory}`);
    await current.publish('D', 'b');
    await oldTool(atNew, `server backup ${directory}`, await executableOf(WITHOUT_CHECKSUMS));
    assert.match(await current.output(`server restore ${directory} --dry-run`), /^D +2$/m);
  });

  test('this tool and that of 0.6 take turns on one chain, and a list that is lost is noticed', async () => {
    const [directory, tool] = [join(root, 'turns'), await executableOf(WITHOUT_CHECKSUMS)];
    await current.removeAll();
    await current.add('T', 'a b');
    for (const [run, word] of ['old', 'old', 'new', 'old', 'new'].entries()) {
      await current.publish('T', word);
      await current.output(`stream rmm T ${run + 2} --force`);
      const line = `server backup ${directory} --keep 1d`;
      await (word === 'old' ? oldTool(atNew, line, tool) : current.output(line));
      assert.equal(await current.restored(`${directory}/T`), `1:a ${run + 3}:${word}`);
    }
    assert.equal(chainNames(directory), 'T');
    rmSync(join(directory, 'T', 'increments.json'));
    await assert.rejects(current.restored(`${directory}/T`), /increments.json: no such file/);
  });
});
