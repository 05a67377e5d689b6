/** Tests that backups only add: after a mistake, a disaster or a kill, every earlier run can still be restored. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs, { cpSync, mkdirSync, readdirSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { startServers, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { asBeforeManifests, BackupStage, chainNames } from './backup-stage.ts';
import { CommandLine } from './command-line.ts';

const millrace = new CommandLine();
const stage = new BackupStage(millrace);
const root = temporaryDirectory('chains');
let servers: Servers;
before(async () => {
  servers = await startServers({ nodes: 1 });
  millrace.url = servers.first.url;
});
afterEach(() => stage.removeAll());
after(() => servers.stop());

async function restartServer(meanwhile: (store: string) => void = () => undefined): Promise<void> {
  await servers.first.kill('SIGTERM');
  meanwhile(join(servers.directory, servers.first.name));
  servers.first.start();
  await servers.first.ready();
  await waitFor('the client to reconnect', async () => (await stage.client()).flush().then(() => true));
}

test('--at gives every earlier run exactly, across a delete, a purge, a new stream and an empty server', async () => {
  const directory = join(root, 'mistakes');
  const runs = new Map<string, string>();
  const night = async (): Promise<void> => {
    runs.set(await stage.backUp(`server backup ${directory}`), await stage.content('S'));
  };
  const tooEarly = new Date(Date.now() - 1).toISOString();
  await stage.add('S', 'a b c');
  await night();
  for (const mistake of ['stream rmm S 2 --force', 'stream rmm S 4 --force', 'stream purge S --force']) {
    await stage.publish('S', 'd e');
    await stage.output(mistake);
    await night();
  }
  await stage.output('stream rm S --force');
  await stage.add('S', 'new');
  await night();
  await stage.output('stream rm S --force');
  assert.match((await stage.run(`server backup ${directory} --keep 0s`)).stderr, /S no longer exists; kept its backup/);
  assert.equal(chainNames(directory), 'S.* S.*');

  assert.deepEqual([...runs.values()], ['1:a 2:b 3:c', '1:a 3:c 4:d 5:e', '1:a 3:c 5:e 6:d 7:e', '', '1:new']);
  for (const [time, content] of runs) {
    assert.equal(await stage.restored(`${directory}/S --at ${time}`), content);
    await stage.output(`server restore ${directory} --at ${time}`);
    assert.equal(await stage.content('S'), content);
    await stage.removeAll();
  }
  await assert.rejects(stage.restored(`${directory}/S --at ${tooEarly}`), /has no backup from before/);
  const newest = await stage.run(`server restore ${directory}`);
  assert.equal(newest.code, 1);
  await stage.output(/Left out S, .* millrace (.*)/.exec(newest.stderr)![1]!);
  assert.equal(await stage.content('S'), '1:new');
});

test('an increment never joins two histories, after a disk was put back or a memory stream has restarted', async () => {
  const [directory, snapshot] = [join(root, 'histories'), join(root, 'disk')];
  await stage.add('FILE', 'a');
  await stage.add('MEMORY', '', '--storage memory');
  await restartServer((store) => {
    cpSync(store, snapshot, { recursive: true });
  });
  for (const stream of ['FILE', 'MEMORY']) await stage.publish(stream, 'lost lost');
  const first = await stage.backUp(`server backup ${directory}`);
  await restartServer((store) => {
    rmSync(store, { recursive: true });
    cpSync(snapshot, store, { recursive: true });
  });
  for (const stream of ['FILE', 'MEMORY']) await stage.publish(stream, 'x y z');
  await stage.output('stream rmm FILE 3 --force');
  await stage.output(`server backup ${directory}`);
  assert.equal(chainNames(directory), 'FILE FILE.* MEMORY MEMORY.*');
  assert.equal(await stage.restored(`${directory}/FILE`), '1:a 2:x 4:z');
  assert.equal(await stage.restored(`${directory}/MEMORY`), '1:x 2:y 3:z');
  assert.equal(await stage.restored(`${directory}/FILE --at ${first}`), '1:a 2:lost 3:lost');
  assert.equal(await stage.restored(`${directory}/MEMORY --at ${first}`), '1:lost 2:lost');
});

test('a kill at any rename loses no run, and the next backup finishes the work', async (context) => {
  const directory = join(root, 'killed');
  await stage.add('GONE', 'g');
  await stage.add('KEPT', 'k');
  await stage.add('NEW', 'old');
  const first = await stage.backUp(`server backup ${directory}`);
  for (const stream of ['GONE', 'NEW']) await stage.output(`stream rm ${stream} --force`);
  await stage.add('NEW', 'new');
  await stage.publish('KEPT', 'l');
  const states: string[] = [];
  const { rename } = fs.promises;
  context.mock.method(fs.promises, 'rename', (from: string, to: string) => {
    states.push(join(root, `killed-${states.length}`));
    cpSync(directory, states.at(-1)!, { recursive: true, filter: (path) => !path.endsWith('-lock') });
    return rename(from, to);
  });
  syncBuiltinESMExports();
  await stage.output(`server backup ${directory}`);
  context.mock.restoreAll();
  syncBuiltinESMExports();

  assert.ok(states.length >= 6, `${states.length} renames`);
  const assertFirstRun = async (state: string): Promise<void> => {
    for (const [stream, content] of Object.entries({ GONE: '1:g', KEPT: '1:k', NEW: '1:old' }))
      assert.equal(await stage.restored(`${state}/${stream} --at ${first}`), content, state);
  };
  for (const state of states) {
    await assertFirstRun(state);
    assert.match(await stage.restored(`${state}/NEW`), /^1:(old|new)$/);
    await stage.output(`server backup ${state}`);
    assert.equal(chainNames(state), 'GONE.* KEPT NEW NEW.*', state);
    assert.equal(await stage.restored(`${state}/KEPT`), '1:k 2:l');
    assert.equal(await stage.restored(`${state}/NEW`), '1:new');
    await assertFirstRun(state);
  }
});

test('a chain that an earlier version left as .old is restored, and is kept by the next run', async () => {
  const directory = join(root, 'left');
  await stage.add('S', 'old');
  const first = await stage.backUp(`server backup ${directory}`);
  renameSync(join(directory, 'S'), join(directory, 'S.old'));
  await stage.removeAll();
  assert.match(await stage.output(`server restore ${directory} --dry-run`), /^S +1$/m);
  await stage.add('S', 'new');
  await stage.output(`server backup ${directory}`);
  assert.equal(chainNames(directory), 'S S.*');
  assert.equal(await stage.restored(`${directory}/S --at ${first}`), '1:old');
});

test('--keep deletes only chains that ended long enough ago, and never the last whole one', async () => {
  const directory = join(root, 'kept');
  await stage.add('S', 'a');
  await stage.output(`server backup ${directory}`);
  for (const days of [3, 1]) {
    const time = new Date(Date.now() - days * 86_400_000).toISOString().replaceAll(':', '-');
    cpSync(join(directory, 'S'), join(directory, `S.${time}`), { recursive: true });
  }
  mkdirSync(join(directory, 'S.mine'));
  await stage.output(`server backup ${directory}`);
  writeFileSync(join(directory, 'S', 'stream.tar.s2'), 'damage');
  const damaged = await stage.run(`server backup ${directory} --keep 1h`);
  assert.equal(damaged.code, 1);
  assert.match(damaged.stdout, /^S +1 +the former chain is damaged/m);
  assert.equal(chainNames(directory), 'S S.* S.* S.mine');
  await stage.output(`server backup ${directory} --keep 2d`);
  assert.equal(chainNames(directory), 'S S.* S.* S.mine');
  await stage.output(`stream backup S ${directory}/S/ --incremental --keep 1h`);
  assert.equal(chainNames(directory), 'S S.* S.mine');
  assert.equal(await stage.restored(`${directory}/S`), '1:a');
  assert.equal((await stage.run(`account backup ${directory} --keep 1h`)).code, 2);
});

test('files that a user has put beside or into a backup are never deleted', async () => {
  const directory = join(root, 'shared');
  await stage.add('S', 'a');
  await stage.output(`server backup ${directory}`);
  for (const folder of ['S', 'notes', 'notes.new', 'notes.old']) {
    mkdirSync(join(directory, folder), { recursive: true });
    writeFileSync(join(directory, folder, 'mine.txt'), '');
  }
  await stage.removeAll();
  await stage.add('S', 'b');
  await stage.backUp(`server backup ${directory}`);
  await stage.output(`server backup ${directory} --keep 0s`);
  assert.equal(chainNames(directory), 'S S.* notes notes.new notes.old');
  for (const folder of readdirSync(directory).filter((name) => name !== 'S'))
    assert.deepEqual(readdirSync(join(directory, folder)), ['mine.txt']);
});

test('a second run is refused while the first one lives, and the lock of a killed run does not count', async () => {
  const directory = join(root, 'locked');
  await stage.add('S', 'a');
  await stage.output(`server backup ${directory}`);
  for (const [lock, line] of [
    ['.millrace-lock', `server backup ${directory}`],
    ['S.millrace-lock', `stream backup S ${directory}/S --incremental`],
  ] as const) {
    const path = join(directory, lock);
    writeFileSync(path, `${servers.first.pid!} ${hostname()}\n`);
    await assert.rejects(stage.output(line), /another backup is writing/);
    writeFileSync(path, `${spawnSync('true').pid} ${hostname()}\n`);
    await stage.output(line);
    writeFileSync(path, '1 another-machine\n');
    utimesSync(path, new Date(0), new Date(Date.now() - 60_000));
    await stage.output(line);
  }
  assert.deepEqual(readdirSync(directory), ['S']);
});

test('a stream that was deleted long ago is left out, and the dry run finds what the restore refuses', async () => {
  const directory = join(root, 'conflicts');
  await stage.output('stream add A_OLD --subjects "orders.>"');
  await stage.output(`server backup ${directory}`);
  await stage.removeAll();
  await stage.output('stream add B_NEW --subjects "orders.*"');
  for (const stream of ['NAME', 'SUBJECT']) await stage.add(stream);
  await stage.output(`server backup ${directory}`);
  assert.match((await stage.run(`server restore ${directory} --dry-run`)).stderr, /still exist: B_NEW, NAME, SUBJECT/);
  await stage.removeAll();
  assert.match((await stage.run(`server restore ${directory}`)).stderr, /^Left out A_OLD, .*\n$/);
  await stage.removeAll();

  // Versions before 0.3 left such a backup in place.
  asBeforeManifests(directory);
  renameSync(join(directory, readdirSync(directory).sort()[0]!), join(directory, 'A_OLD'));
  await stage.add('NAME', 'newer');
  await stage.output('stream add OTHER --subjects SUBJECT');
  for (const option of ['--dry-run', '']) {
    const { code, stdout } = await stage.run(`server restore ${directory} ${option} --json`);
    const rows = JSON.parse(stdout) as readonly { readonly stream: string; readonly error?: string }[];
    const refused = rows.filter(({ error }) => error !== undefined).map(({ stream }) => stream);
    assert.deepEqual([code, refused], [1, ['A_OLD', 'NAME', 'SUBJECT']], option);
  }
  const line = `stream restore ${directory}/NAME --dry-run --name FREE --subjects free`;
  assert.match(await stage.output(line), /has FREE with 0 messages/);
  await assert.rejects(stage.output(`${line} --replicas 3`), /this is a single server/);
});

test('an import from a backup takes the current chains, and fails if one is unfinished', async () => {
  const directory = join(root, 'imported');
  for (const word of ['old', 'new']) {
    await stage.add('S', word);
    await stage.output(`server backup ${directory}`);
    await stage.removeAll();
  }
  mkdirSync(join(directory, 'SILENT'));
  await assert.rejects(stage.output(`import --from ${directory}`), /SILENT\/backup.json/);
  await stage.output(`import --from ${directory} S`);
  assert.equal(await stage.content('S'), '1:new');
});

test('a stream that is restored from increments takes nothing twice from its source, even what it had removed', async () => {
  const directory = join(root, 'sourced');
  const holds = (content: string): Promise<boolean> =>
    waitFor(`INTO to hold ${content}`, async () => (await stage.content('INTO')) === content);
  await stage.add('FROM', 'a');
  await stage.output('stream add INTO --source FROM');
  await stage.output(`server backup ${directory}`);
  await stage.publish('FROM', 'b');
  await holds('1:a 2:b');
  await stage.output('stream purge INTO --force');
  await stage.output(`server backup ${directory}`);
  await stage.removeAll();
  await stage.output(`server restore ${directory}`);
  await stage.publish('FROM', 'c');
  await holds('3:c');
});
