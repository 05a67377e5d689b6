/**
 * Damages each file of a backup in each way, and then runs each command on it. A restore is exact or names what it lacks,
 * and no run leaves less to restore than `--keep` promises. The second tier takes a sample, on a small chain.
 */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { isDamage, readBackup } from '../../src/tool/backup/chain-files.ts';
import { REREAD_WITHIN_RUNS, SHARE_BYTES } from '../../src/tool/backup/chain-rereading.ts';
import { PATIENT } from '../harness/patience.ts';
import { byTier, THIRD_TIER } from '../harness/seeds.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { BackupStage, chainNames } from './backup-stage.ts';
import { commandLine } from './command-line.ts';

const stage = new BackupStage(commandLine());
const root = temporaryDirectory('sweep');
const [original, directory] = [join(root, 'original'), join(root, 'backups')];
const skip = process.env['TARGET'] !== undefined && 'only Millrace makes increments';
const MESSAGE_BYTES = 1_000_000;
/** The sample has every seventh case, which is prime to the numbers of faults and commands. */
const STRIDE = byTier({ merge: 7, all: 1 });

/** Each returns the new content of a file, or undefined to remove it. */
const FAULTS: Readonly<Record<string, (content: Buffer) => Uint8Array | undefined>> = {
  missing: () => undefined,
  cut: (content) => content.subarray(0, content.length >> 1),
  flipped: (content) => flipped(content, content.length >> 1),
};

function flipped(content: Buffer, at: number): Uint8Array {
  return content.with(at, content[at]! ^ 1);
}

/** As when a disk does it, the file's time doesn't show the change. */
function damage(file: string, fault: string): void {
  const path = join(directory, file);
  const content = FAULTS[fault]!(fs.readFileSync(path));
  fs.rmSync(path);
  if (content === undefined) return;
  fs.writeFileSync(path, content);
  const { mtime } = fs.statSync(join(original, file));
  fs.utimesSync(path, mtime, mtime);
}

function reset(): void {
  fs.rmSync(directory, { recursive: true, force: true });
  fs.cpSync(original, directory, { recursive: true, preserveTimestamps: true });
}

async function digestOf(stream: string): Promise<string> {
  const { streams } = await (await stage.client()).jetstreamManager(PATIENT);
  const { config, state } = await streams.info(stream, { deleted_details: true });
  const hash = createHash('sha256').update(JSON.stringify({ ...config, name: '', subjects: [] }));
  const deleted = new Set(state.deleted);
  for (let seq = state.first_seq; seq <= state.last_seq; seq++)
    if (!deleted.has(seq)) hash.update(`${seq}`).update((await streams.getMessage(stream, { seq })).data);
  return hash.digest('hex');
}

interface SavedRun {
  /** A time between this run and the next one. */
  readonly time: string;
  readonly digest: string;
}

interface Shape {
  /** The number of runs in the current chain, and the least size of its full backup. */
  readonly runs: number;
  readonly bytes: number;
}

/** Two runs of a retired chain, and then those of the current one. */
let saved: SavedRun[] = [];

async function build(shape: Shape): Promise<void> {
  saved = [];
  fs.rmSync(original, { recursive: true, force: true });
  for (const { runs, bytes } of [{ runs: 2, bytes: 0 }, shape]) {
    await stage.removeAll();
    await stage.add('S', 'a b c');
    const client = await stage.client();
    for (let left = bytes; left > 0; left -= MESSAGE_BYTES)
      await client.request('S', randomBytes(MESSAGE_BYTES), PATIENT);
    for (let run = 0; run < runs; run++) {
      if (run === 1) await stage.output('stream rmm S 2 --force');
      await client.request('S', `run ${saved.length}`, PATIENT);
      saved.push({ time: await stage.backUp(`server backup ${original}`), digest: await digestOf('S') });
    }
  }
}

/** Returns the files to damage. From a long chain it takes only the first and last increments, and no manifests. */
function files(): string[] {
  const all = fs
    .readdirSync(original)
    .flatMap((chain) => fs.readdirSync(join(original, chain)).map((file) => join(chain, file)));
  return all.filter((file) => !/run-|increment-(?!1\.|2\.|99\.)/.test(file)).sort();
}

const restoreLine = (options = ''): string => `stream restore ${directory}/S --name COPY --subjects copy ${options}`;
const isCurrent = (file: string): boolean => dirname(file) === 'S';

async function assertCopyIs({ digest }: SavedRun): Promise<void> {
  assert.equal(await digestOf('COPY'), digest);
  await stage.output('stream rm COPY --force');
}

async function assertRestores(run: SavedRun, options = `--at ${run.time}`): Promise<void> {
  await stage.output(restoreLine(options));
  await assertCopyIs(run);
}

/** Restores the last run of the file's chain, which needs all files but the lists of earlier live sequences. */
async function restore(file: string, isDryRun: boolean): Promise<void> {
  const [run, lastPart] = isCurrent(file) ? [saved.at(-1)!, saved.length - 3] : [saved[1]!, 1];
  const options = `${isCurrent(file) ? '' : `--at ${run.time}`} ${isDryRun ? '--dry-run' : ''}`;
  const { code, stderr } = await stage.run(restoreLine(options));
  const isNeeded = !file.endsWith('.live') || file.endsWith(`-${lastPart}.live`);
  assert.equal(code, isNeeded ? 1 : 0, stderr);
  if (!isNeeded && !isDryRun) await assertCopyIs(run);
  assert.equal(await stage.output('stream ls --names'), 'S\n');
  if (!isNeeded) return;
  assert.ok(stderr.includes(file), stderr);
  const advised = /--at (\S+)/.exec(stderr)?.[1];
  assert.equal(advised !== undefined, isCurrent(file) || basename(file).startsWith('increment'), stderr);
  if (advised !== undefined && !isDryRun)
    await assertRestores(
      saved.find(({ time }) => time >= advised)!,
      `--at ${advised}`,
    );
}

/** Only a flipped bit in a large file may take several runs to be found. */
async function nextRuns(file: string, fault: string): Promise<void> {
  const mayWait = fault === 'flipped' && fs.statSync(join(original, file)).size > SHARE_BYTES;
  let outcome = await stage.run(`server backup ${directory}`);
  for (let runs = 1; mayWait && outcome.code === 0 && runs < REREAD_WITHIN_RUNS; runs++)
    outcome = await stage.run(`server backup ${directory}`);
  assert.equal(outcome.code, isCurrent(file) ? 1 : 0, outcome.stdout);
  await assertRestores(saved.at(-1)!, '');
  if (!isCurrent(file)) return;
  assert.ok(outcome.stdout.includes(file), outcome.stdout);
  assert.equal(chainNames(directory), 'S S.* S.*');
  await assertRestores(saved[1]!);
}

async function nextRunWithKeep(file: string): Promise<void> {
  const { code, stdout } = await stage.run(`server backup ${directory} --keep 0s`);
  assert.deepEqual([code, chainNames(directory)], isCurrent(file) ? [1, 'S S.* S.*'] : [0, 'S'], stdout);
  await assertRestores(saved.at(-1)!, '');
  if (isCurrent(file)) await assertRestores(saved[1]!);
}

const COMMANDS: Readonly<Record<string, (file: string, fault: string) => Promise<void>>> = {
  restore: (file) => restore(file, false),
  'dry run': (file) => restore(file, true),
  'next run': nextRuns,
  'next run with --keep': nextRunWithKeep,
};

function sweep(shape: Shape): void {
  before(() => build(shape));
  after(() => stage.removeAll());
  let count = 0;
  for (const [name, command] of Object.entries(COMMANDS)) {
    test(`the ${name} deals with each file that is missing, cut or flipped`, async () => {
      for (const [file, fault] of files().flatMap((each) => Object.keys(FAULTS).map((way) => [each, way] as const))) {
        if (count++ % STRIDE !== 0) continue;
        reset();
        damage(file, fault);
        await command(file, fault).catch((cause: unknown) => {
          throw new Error(`${file} is ${fault}`, { cause });
        });
      }
    });
  }
}

describe('a small chain', { skip }, () => {
  sweep({ runs: 3, bytes: 0 });

  test('no flipped bit in a record changes what a restore reads from it', async () => {
    reset();
    const read = async (): Promise<unknown> => {
      const { created, parts } = await readBackup(join(directory, 'S'));
      return [
        created,
        parts.map(({ config, state, time, lineage, sha256, live }) => [config, state, time, lineage, sha256, live]),
      ];
    };
    const expected = await read();
    for (const path of ['backup.json', 'increments.json'].map((file) => join(directory, 'S', file))) {
      const content = fs.readFileSync(path);
      for (let at = 0; at < content.length; at += STRIDE ** 2) {
        fs.writeFileSync(path, flipped(content, at));
        assert.deepEqual(await read().catch((error: unknown) => (isDamage(error) ? expected : error)), expected);
      }
      fs.writeFileSync(path, content);
    }
  });

  test('a configuration that a user has edited is restored, and its chain continues', async () => {
    const edited = join(root, 'edited');
    await stage.output(`stream backup S ${edited}`);
    const path = join(edited, 'backup.json');
    const text = fs.readFileSync(path, 'utf8');
    fs.writeFileSync(path, text.replace('"num_replicas": 1', '"num_replicas": 3'));
    assert.equal((await readBackup(edited)).parts[0].config.num_replicas, 3);
    fs.writeFileSync(path, text.replaceAll('"S"', '"COPY"'));
    await stage.output(`stream restore ${edited}`);
    await assertCopyIs(saved.at(-1)!);
    assert.match(await stage.output(`stream backup S ${edited} --incremental`), /^Added/);
  });

  test('a full backup replaces the archive that a killed tool has left', async () => {
    const left = join(root, 'left');
    fs.mkdirSync(left);
    fs.writeFileSync(join(left, 'stream.tar.s2'), 'half');
    await stage.output(`stream backup S ${left}`);
    assert.equal(await stage.restored(left), await stage.content('S'));
  });

  test('a read error fails the run, but neither ends nor deletes a chain', async () => {
    for (const file of files().filter(isCurrent)) {
      reset();
      const [path, away] = [join(directory, file), join(root, 'away')];
      fs.renameSync(path, away);
      fs.symlinkSync(path, path);
      const { code, stdout } = await stage.run(`server backup ${directory} --keep 0s`);
      assert.deepEqual([code, stdout.includes('ELOOP'), chainNames(directory)], [1, true, 'S S.*'], file);
      fs.renameSync(away, path);
      await stage.output(`server backup ${directory}`);
      assert.equal(chainNames(directory), 'S S.*');
    }
  });

  test('after a read error that stays, the advised command leads to a new chain', async () => {
    reset();
    damage('S/stream.tar.s2', 'missing');
    fs.symlinkSync('stream.tar.s2', join(directory, 'S/stream.tar.s2'));
    const [, from, to] = /: mv (\S+) (\S+)/.exec((await stage.run(`server backup ${directory}`)).stderr)!;
    fs.renameSync(from!, to!);
    await stage.output(`server backup ${directory} --keep 0s`);
    assert.equal(chainNames(directory), 'S');
    await assertRestores(saved.at(-1)!, '');
  });

  test('a run that has lost its lock while it was stalled changes nothing more', async (context) => {
    reset();
    const lock = join(directory, 'S.millrace-lock');
    const { open } = fs.promises;
    context.mock.method(fs.promises, 'open', (path: string, flags: string) => {
      if (path.endsWith('.part')) fs.writeFileSync(lock, '1 another-machine\n');
      return open(path, flags);
    });
    syncBuiltinESMExports();
    const { stdout } = await stage.run(`server backup ${directory}`);
    context.mock.restoreAll();
    syncBuiltinESMExports();
    assert.match(stdout, /has lost the lock/);
    assert.deepEqual(fs.readdirSync(join(directory, 'S')), fs.readdirSync(join(original, 'S')));
    assert.ok(fs.existsSync(lock));
  });

  test('--keep leaves the last whole chain of a stream that was deleted', async () => {
    await stage.removeAll();
    await stage.add('OTHER');
    for (const isDamaged of [false, true]) {
      reset();
      if (isDamaged) damage('S/increment-1.s2', 'flipped');
      const { code } = await stage.run(`server backup ${directory} --keep 0s`);
      assert.deepEqual([code, chainNames(directory)], isDamaged ? [1, 'OTHER S.* S.*'] : [0, 'OTHER S.*']);
      await assertRestores(saved.at(isDamaged ? 1 : -1)!);
    }
  });
});

describe('a chain that is larger than the share of a run', { skip: skip || THIRD_TIER.skip }, () => {
  sweep({ runs: 3, bytes: SHARE_BYTES });

  test('--read-all finds at once the damage that is not in the share', async () => {
    reset();
    damage('S/stream.tar.s2', 'flipped');
    await stage.output(`server backup ${directory}`);
    await assert.rejects(stage.output(`server backup ${directory} --read-all`), /began a new chain/);
  });
});

describe('a chain that ends with the next run', { skip: skip || THIRD_TIER.skip }, () => {
  sweep({ runs: 100, bytes: 0 });
});
