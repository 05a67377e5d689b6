/** The commands `account backup` and `account restore`, for all streams of an account, with one directory for each. */
import { mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { StreamInfo, StreamState } from '@nats-io/jetstream';
import { MQTT_GATE_STREAM, MQTT_STREAM_PREFIX } from '../../base/mqtt-session-api.ts';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { AdvisedError, apiCode, describe, STREAM_NOT_FOUND, ToolError } from '../failure.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import type { Column } from '../output/index.ts';
import { argument, flag } from '../parameters/index.ts';
import { backUp, READ_ALL, type BackupOptions } from '../streams/backup.ts';
import { finishRenames, leftOut, retire, streamChainsIn, timeOf, type Chains } from '../streams/backup-chains.ts';
import { runToRestore } from '../streams/backup-damage.ts';
import {
  discardUnfinished,
  holdsBackup,
  isDamage,
  isUnfinished,
  readListing,
  type BackupPart,
} from '../streams/backup-files.ts';
import { applyKeep, checkKeep, KEEP, makeRoom } from '../streams/backup-keep.ts';
import { LOCK, withChainLock, withLock } from '../streams/backup-lock.ts';
import { streamInfo } from '../streams/configure.ts';
import { leftFolders, leftFolderText } from '../streams/left-folders.ts';
import type { Restoration, RestoreJob } from '../streams/restoration.ts';
import { beginRehearsal, restorationOf, RESTORE_OPTIONS } from '../streams/restore.ts';
import { noteUnfinished } from '../streams/unfinished.ts';
import { formatCount } from '../units.ts';
import { inOrder, saveInOrder } from './backup-order.ts';
import { levelWithMirrors } from './queue-mirrors.ts';

interface Row {
  readonly stream: string;
  readonly messages?: number;
  readonly error?: string | undefined;
}

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Stream', cell: ({ stream }) => stream },
  { title: 'Messages', align: 'right', cell: ({ messages }) => (messages === undefined ? '' : formatCount(messages)) },
  { title: 'Problem', cell: ({ error }) => error ?? '' },
];

/** The outcome for each stream. One that fails doesn't hold up the others. */
class Report {
  readonly #context: Context;
  readonly #rows = new Map<string, Row>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** A stream has one row, which keeps its first problem. */
  add(row: Row): void {
    const before = this.#rows.get(row.stream);
    this.#rows.set(row.stream, { ...before, ...row, error: before?.error ?? row.error });
  }

  fail(stream: string, error: unknown): void {
    this.add({ stream, error: describe(error) });
    if (error instanceof AdvisedError) this.#context.note(`${stream}: ${error.advice}`);
  }

  /** Runs `work`. If that fails, the stream gets a row with the problem, and the result is undefined. */
  async attempt<T>(stream: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (this.#context.brokenOff) throw error;
      this.fail(stream, error);
      return undefined;
    }
  }

  get failed(): ReadonlySet<string> {
    return new Set([...this.#rows.values()].filter(({ error }) => error !== undefined).map(({ stream }) => stream));
  }

  /** @throws {ToolError} if a stream failed */
  async show(): Promise<void> {
    const { output } = this.#context;
    const rows = [...this.#rows.values()].sort((a, b) => (a.stream < b.stream ? -1 : 1));
    await output.document(rows, () => output.table(COLUMNS, rows, 'No streams.'));
    if (this.failed.size > 0) throw new ToolError(`${this.failed.size} of ${rows.length} streams failed`);
  }
}

const BACKUP_PARAMETERS = {
  directory: argument('DIRECTORY', 'Directory of the backup; it is created if it does not exist'),
  check: flag('Let the server verify all messages first'),
  keep: KEEP,
  readAll: READ_ALL,
} as const;

export const BACKUP = command({
  summary: 'Back up all streams of the account with their consumers',
  parameters: { ...BACKUP_PARAMETERS, incremental: flag('Add new messages to the backup in the directory') },
  examples: ['account backup ./backup', 'account backup ./backup --incremental'],
  run: (input, context) => backUpAccount({ ...input, verifies: input.keep !== undefined || input.readAll }, context),
});

/** Unlike `account backup`, this always reads again what it has written. */
export const VERIFIED_BACKUP = command({
  summary: 'Back up the changes of all streams of the account since the last backup, and verify it',
  details:
    'It reads back what it has written and a share of the earlier files, each of them within seven runs or a week, and fails if one is damaged or missing. Earlier backups stay, unless --keep is given. For other accounts, run it with a user and a directory for each.',
  parameters: BACKUP_PARAMETERS,
  examples: ['server backup ./backup', 'server backup ./backup --keep 30d'],
  run: (input, context) => backUpAccount({ ...input, incremental: true, verifies: true }, context),
});

type AccountBackup = Omit<BackupOptions, 'consumers' | 'rereads'> & {
  readonly keep: number | undefined;
  readonly readAll: boolean;
};

async function backUpAccount(input: AccountBackup, context: Context): Promise<void> {
  const { directory, keep } = input;
  checkKeep(input);
  const api = await context.api();
  await mkdir(directory, { recursive: true });
  await withLock(join(directory, LOCK), async () => {
    const report = new Report(context);
    const listed = await api.list<string>('STREAM.NAMES', 'streams');
    // A list in pages can skip a stream while others are deleted, so each one with a backup is asked for by name.
    const saved = input.incremental ? [...(await streamChainsIn(directory)).keys()] : [];
    const infos = await mapConcurrently([...new Set([...listed, ...saved])], (name) =>
      report.attempt(name, () => infoOrRetire(name, directory, context)),
    );
    const streams = infos.filter((info) => info !== undefined);
    noteUnfinished(streams, context);
    for (const folder of await leftFolders(directory)) context.note(leftFolderText(folder));
    const doubted =
      keep !== undefined && streams.length > 0 ? await makeRoomForAll(directory, keep, report, context) : [];
    const save = async (info: StreamInfo, isRepeated: boolean): Promise<StreamState | undefined> => {
      const stream = info.config.name;
      const rereads = input.readAll || doubted.includes(stream) ? 'all' : 'share';
      const options: BackupOptions = {
        ...input,
        directory: join(directory, stream),
        consumers: true,
        rereads,
        ...(isRepeated && { incremental: true, check: false, rereads: 'nothing' }),
      };
      const result = await report.attempt(stream, () => backUp(info, options, context));
      if (result !== undefined) report.add({ stream, messages: result.messages });
      if (result?.problem !== undefined) report.fail(stream, result.problem);
      return result?.state;
    };
    await saveInOrder(streams, save, context);
    if (keep !== undefined && streams.length === 0)
      context.note('The account has no streams, so --keep deletes nothing.');
    else if (keep !== undefined) await keepOnly(directory, keep, report, context);
    await report.show();
  });
}

/** Undefined: the stream no longer exists. Its chain then ends, so that a restore doesn't bring it back unasked. */
async function infoOrRetire(stream: string, parent: string, context: Context): Promise<StreamInfo | undefined> {
  const directory = join(parent, stream);
  // Not every name of a directory can be part of a subject.
  if (/[\s*>]/.test(stream)) return undefined;
  try {
    return await streamInfo(await context.api(), stream);
  } catch (error) {
    if (apiCode(error) !== STREAM_NOT_FOUND) throw error;
  }
  await withChainLock(directory, async () => {
    await finishRenames(directory);
    if (await isUnfinished(directory)) await discardUnfinished(directory);
    if (!(await holdsBackup(directory))) {
      // A first backup that failed has left its directory empty. Any other is not ours, and stays.
      await rmdir(directory).catch(() => undefined);
      return;
    }
    // A user may keep the backup of a single stream here under another name.
    const listing = await readListing(directory).catch((error: unknown) => {
      if (!isDamage(error)) throw error;
    });
    if (listing && listing.backup.parts[0].config.name !== stream) return;
    context.note(`${stream} no longer exists; kept its backup as ${await retire(directory, Date.now())}`);
  });
  return undefined;
}

/** Returns the chains of the streams for which `--keep` has work. Those of a stream that has failed are left alone. */
async function expiredIn(directory: string, keepMs: number, { failed }: Report): Promise<[string, Chains][]> {
  const all = [...(await streamChainsIn(directory))];
  return all.filter(
    ([name, { retired }]) => !failed.has(name) && retired.some(({ endMs }) => endMs < Date.now() - keepMs),
  );
}

/** Resolves with the streams in whose chains it has met a problem. */
async function makeRoomForAll(directory: string, keepMs: number, report: Report, context: Context): Promise<string[]> {
  const doubted: string[] = [];
  for (const [name, chains] of await expiredIn(directory, keepMs, report))
    if (!(await makeRoom(chains.directory, keepMs, context))) doubted.push(name);
  return doubted;
}

async function keepOnly(directory: string, keepMs: number, report: Report, context: Context): Promise<void> {
  for (const [name, chains] of await expiredIn(directory, keepMs, report)) {
    await report.attempt(name, async () => {
      const problem = await applyKeep(chains.directory, keepMs, context);
      if (problem !== undefined) throw new AdvisedError(problem, 'If that chain stays unusable, delete its directory.');
      const last = chains.retired.at(-1)!.directory;
      if (!(await holdsBackup(chains.directory)) && (await holdsBackup(last)))
        context.note(`${name} no longer exists. Its last chain stays until you delete ${last}`);
    });
  }
}

export const RESTORE = command({
  summary: 'Restore all streams of an account',
  details:
    'A stream that programs or MQTT devices have created again makes way, and keeps its messages and consumers, though a stream in which programs have stored messages needs --merge. Other streams that exist are reported as failures, and not changed. Those that no longer existed at the time of the backup are left out, and named.',
  parameters: { directory: argument('DIRECTORY', 'Directory with the backup'), ...RESTORE_OPTIONS },
  examples: ['account restore ./backup', 'account restore ./backup --dry-run'],
  run: async ({ directory, at, merge, dryRun }, context) => {
    const report = new Report(context);
    const runs = await runsAt(directory, at, report, context);
    const all = new Map<string, Restoration>();
    const saved = runs.map(({ run }) => run);
    for (const { name, run: own, chains } of originsFirst(runs)) {
      const run = levelWithMirrors(own, saved);
      const { config } = run.backup.parts.at(-1)!;
      all.set(name, await restorationOf({ config, run, chains, merges: merge }, context));
    }
    const rehearsal = dryRun ? await beginRehearsal(context) : undefined;
    if (rehearsal === undefined) await restoreAll(await checked(all, report), report);
    else {
      for (const [stream, restoration] of all)
        await report.attempt(stream, async () => {
          report.add({ stream, messages: await restoration.rehearse(rehearsal) });
        });
    }
    await report.show();
    rehearsal?.end();
  },
});

type Chosen = Pick<RestoreJob, 'run' | 'chains'> & { readonly name: string };

/**
 * A mirror or source that is restored before its origin would follow the stream that a program has put in the origin's
 * place. It would lose its position, and later copy all restored messages again.
 */
function originsFirst(runs: readonly Chosen[]): ReadonlySet<Chosen> {
  const lastPartOf = ({ run }: Chosen): BackupPart => run.backup.parts.at(-1)!;
  // A backup without an identity may be that of a deleted stream, and keeps its place (see `runsAt`).
  const movable = runs.filter((each) => lastPartOf(each).identity !== undefined);
  const byName = new Map(movable.map((each) => [lastPartOf(each).config.name, each]));
  return inOrder(runs, (each) => {
    const { mirror, sources } = lastPartOf(each).config;
    return (mirror ? [mirror] : (sources ?? [])).flatMap(({ name }) => byName.get(name) ?? []);
  });
}

/** Returns the restores that may go ahead. */
async function checked(all: ReadonlyMap<string, Restoration>, report: Report): Promise<Map<string, Restoration>> {
  for (const [stream, restoration] of all) await report.attempt(stream, () => restoration.check());
  const { failed } = report;
  return new Map([...all].filter(([stream]) => !failed.has(stream)));
}

/**
 * The MQTT broker must not see sessions without their queues, or queues without their sessions. It pauses while one of
 * its streams is sealed, so the least important one is sealed first, and restored last.
 */
async function restoreAll(all: Map<string, Restoration>, report: Report): Promise<void> {
  const gate = [...all].filter(([stream]) => stream === MQTT_GATE_STREAM);
  const others = [...all].filter(([stream]) => stream !== MQTT_GATE_STREAM);
  for (const [stream, restoration] of gate) await report.attempt(stream, () => restoration.reserve());
  for (const [stream, restoration] of others) await report.attempt(stream, () => restoration.holdEarly());
  const isMqtt = ([stream]: readonly [string, unknown]): boolean => stream.startsWith(MQTT_STREAM_PREFIX);
  const { failed } = report;
  for (const [stream, restoration] of [...others.filter(isMqtt), ...gate, ...others.filter((each) => !isMqtt(each))]) {
    if (failed.has(stream)) continue;
    await report.attempt(stream, async () => {
      report.add({ stream, messages: (await restoration.carryOut()).state.messages });
    });
  }
}

/**
 * Returns the runs to restore, newest first: versions before 0.3 left the backup of a deleted stream in place, and it
 * must not take the subjects of its successor. @throws {ToolError} if all streams are left out
 */
async function runsAt(
  directory: string,
  at: string | undefined,
  report: Report,
  context: Context,
): Promise<readonly Chosen[]> {
  const all = await streamChainsIn(directory);
  const runs: Chosen[] = [];
  for (const [name, chains] of all) {
    await report.attempt(name, async () => {
      const run = await runToRestore(chains, at);
      if (run === undefined) context.note(`Left out ${name}, which has only later backups.`);
      else if (run.isGone) context.note(leftOut(name, run));
      else runs.push({ name, run, chains });
    });
  }
  if (all.size > 0 && runs.length + report.failed.size === 0)
    throw new ToolError('the backup of that time has no streams; --at names another time');
  return runs.sort((a, b) => Date.parse(timeOf(b.run)) - Date.parse(timeOf(a.run)));
}
