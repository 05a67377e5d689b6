/**
 * The command `stream backup`, and the steps of backing up one stream: it adds an increment to the current chain, or
 * begins a new chain with a full backup.
 */
import { access, constants, mkdir, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { AdvisedError, describe, isVolumeFull, ToolError, UsageError } from '../failure.ts';
import { argument, duration, flag } from '../parameters/index.ts';
import { formatBytes, formatCountOf } from '../units.ts';
import { chainsOf, expired, finishRenames, removeOlder, succeed, type Chains } from './backup-chains.ts';
import { checkCheaply } from './backup-damage.ts';
import {
  DATA_FILE,
  discardPart,
  holdsBackup,
  INCREMENTS_FILE,
  isThere,
  readBackup,
  writeIncrements,
  writeWhole,
  type Backup,
} from './backup-files.ts';
import { LOCK, withLock } from './backup-lock.ts';
import { receiveIncrement, receiveWhole, type Wanted } from './backup-transfer.ts';
import { NAME, streamInfo } from './configure.ts';
import type { Snapshot } from './snapshot.ts';
import { noteUnfinished } from './unfinished.ts';

/** After this many parts, the next backup begins a new chain, because a restore reads all parts. */
const MAX_PARTS = 100;

export const KEEP = duration('Delete the chains that were set aside longer ago than this (default: keep all)', {
  placeholder: 'AGE',
});

export const READ_ALL = flag('Read the earlier runs back too, and begin a new chain if they are damaged');

export const BACKUP = command({
  summary: 'Back up a stream to a directory',
  parameters: {
    stream: NAME,
    directory: argument('DIRECTORY', 'Directory of the backup; it is created if it does not exist'),
    consumers: flag('Include consumers with their positions'),
    check: flag('Let the server verify all messages first'),
    incremental: flag('Add new messages to the backup in the directory'),
    keep: KEEP,
    readAll: READ_ALL,
  },
  examples: ['stream backup ORDERS ./orders-backup --consumers', 'stream backup ORDERS ./orders-backup --incremental'],
  run: async (input, context) => {
    const { directory, keep } = input;
    checkKeep(input);
    const info = await streamInfo(await context.api(), input.stream);
    noteUnfinished([info], context);
    const options = { ...input, directory: resolve(directory), verifies: keep !== undefined || input.readAll };
    if (keep !== undefined) await makeRoom(options.directory, keep, context);
    const { config, state, bytes, added, damage } = await backUp(info, options, context);
    await context.output.document({ config, state, bytes, directory }, () => {
      const what = formatCountOf(state.messages, 'message');
      const how = added ? `Added the new messages to ${directory}: it has ${input.stream}` : `Wrote ${input.stream}`;
      return `${how} with ${what}${added ? '' : ` to ${directory}`} (${formatBytes(bytes)}).\n`;
    });
    if (damage !== undefined) throw new ToolError(damage);
    if (keep !== undefined) await applyKeep(await chainsOf(options.directory), keep, context);
  },
});

/** @throws {UsageError} */
export function checkKeep({
  keep,
  incremental,
}: {
  readonly keep: number | undefined;
  readonly incremental: boolean;
}): void {
  if (keep !== undefined && !incremental) throw new UsageError('--keep needs --incremental');
  if (keep !== undefined && keep < 0) throw new UsageError('--keep must not be negative');
}

export async function applyKeep(chains: Chains, keepMs: number, context: Context): Promise<void> {
  for (const directory of await removeOlder(chains, keepMs)) context.note(`Deleted ${directory}.`);
}

/**
 * Applies `--keep` before a run, because on a full volume the run would fail. The newest chain that is whole stays,
 * however old it is, and so do all after it.
 */
export function makeRoom(directory: string, keepMs: number, context: Context): Promise<void> {
  return withChainLock(directory, async () => {
    await finishRenames(directory);
    const chains = await chainsOf(directory);
    if (expired(chains, keepMs).length === 0) return;
    const oldestFirst = [...chains.ended.map((chain) => chain.directory), directory];
    let whole = oldestFirst.length - 1;
    while (whole > 0 && !(await isWhole(oldestFirst[whole]!, context))) whole--;
    await applyKeep({ directory, ended: chains.ended.slice(0, whole) }, keepMs, context);
  });
}

async function isWhole(directory: string, context: Context): Promise<boolean> {
  try {
    await verify(directory, await readBackup(directory), context);
    return true;
  } catch {
    // If it is the current chain, the run reports the damage.
    return false;
  }
}

export interface BackupOptions extends Omit<Wanted, 'stream'> {
  /** Ends with its own name, not with a slash or dot. */
  readonly directory: string;
  readonly incremental: boolean;
  /** Reads a full backup again. An increment, and a chain that replaces another, are read in any case. */
  readonly verifies: boolean;
  /** Also reads the earlier parts of a chain that gets an increment. */
  readonly readAll: boolean;
}

interface BackupResult extends Snapshot {
  /** Bytes written by this backup. */
  readonly bytes: number;
  /** Number of messages that a restore gives. */
  readonly messages: number;
  /** True: it was added to an existing chain. */
  readonly added: boolean;
  /** Set if the former chain was damaged. The new one is sound, but the run fails, so that a person learns of it. */
  readonly damage?: string | undefined;
}

/** Why the current chain can't be continued. */
interface ChainEnd {
  readonly reason: string;
  readonly isDamage?: true;
}

type Job = BackupOptions & Wanted & Pick<StreamInfo, 'created'>;

/** Backs up one stream. @throws {ToolError} if the directory has a backup, and --incremental is not given */
export function backUp(
  { config, created }: StreamInfo,
  options: BackupOptions,
  context: Context,
): Promise<BackupResult> {
  const job = { ...options, stream: config.name, created };
  const { directory } = job;
  return withChainLock(directory, async () => {
    if (job.incremental) await finishRenames(directory);
    const isUsed =
      (await holdsBackup(directory)) || (await isThere(join(directory, job.incremental ? DATA_FILE : INCREMENTS_FILE)));
    if (!isUsed) return beginChain(job, context);
    if (!job.incremental) throw new ToolError(`${directory} already has a backup; --incremental adds to it`);
    const outcome = await addToChain(job, context);
    return 'reason' in outcome ? replaceChain(job, outcome, context) : outcome;
  }).catch((error: unknown) => {
    if (!isVolumeFull(error)) throw error;
    throw new AdvisedError(error, 'Enlarge the volume, or give a shorter --keep. The last whole chain always stays.');
  });
}

/** The lock lies beside the directory, which may be renamed. Where that is impossible, it lies inside. */
export async function withChainLock<T>(directory: string, work: () => Promise<T>): Promise<T> {
  await mkdir(dirname(directory), { recursive: true });
  const isBeside = await access(dirname(directory), constants.W_OK).then(
    () => true,
    () => false,
  );
  if (!isBeside) await mkdir(directory, { recursive: true });
  return withLock(isBeside ? directory + LOCK : join(directory, LOCK), work);
}

/** Writes a full backup. If messages were removed before it had read them, an increment makes it equal to a later cut. */
async function beginChain(job: Job, context: Context): Promise<BackupResult> {
  const { directory, created } = job;
  await mkdir(directory, { recursive: true });
  await rm(join(directory, INCREMENTS_FILE), { force: true });
  let backup: Backup;
  let messages: number;
  try {
    const whole = await receiveWhole(directory, job, context);
    backup = { created, parts: [whole] };
    const rest = whole.exact === false ? await receiveIncrement(directory, backup, job, context) : undefined;
    if (typeof rest === 'string') throw new ToolError(`${job.stream} changed during its backup, and ${rest}`);
    if (rest !== undefined) backup = { created, parts: [whole, rest] };
    const verifies = job.verifies || rest !== undefined;
    messages = verifies ? await verify(directory, backup, context) : whole.state.messages;
    await writeIncrements(directory, backup);
  } catch (error) {
    for (const position of [0, 1]) await discardPart(directory, position);
    throw error;
  }
  await writeWhole(directory, backup);
  const { config, state } = backup.parts.at(-1)!;
  return { config, state, messages, bytes: backup.parts.reduce((sum, part) => sum + part.bytes!, 0), added: false };
}

async function addToChain(job: Job, context: Context): Promise<BackupResult | ChainEnd> {
  const { directory, created } = job;
  const damaged = (error: unknown): ChainEnd => ({ reason: describe(error), isDamage: true });
  if (!(await holdsBackup(directory))) return { reason: 'it is unfinished' };
  const before = await readBackup(directory).catch(damaged);
  if ('reason' in before) return before;
  if (before.created !== created) return { reason: 'the stream was created again' };
  if (before.parts.length >= MAX_PARTS) return { reason: `it has ${MAX_PARTS} parts` };
  const part = await receiveIncrement(directory, before, job, context);
  if (typeof part === 'string') return { reason: part };
  const backup: Backup = { created, parts: [...before.parts, part] };
  const messages = await (
    job.readAll ? verify(directory, backup, context) : verifyAdded(directory, before, backup)
  ).catch(damaged);
  if (typeof messages !== 'number') {
    await discardPart(directory, before.parts.length);
    return messages;
  }
  await writeIncrements(directory, backup);
  return { config: part.config, state: part.state, messages, bytes: part.bytes!, added: true };
}

/** The former chain stays the current one until its successor is complete. */
async function replaceChain(job: Job, { reason, isDamage }: ChainEnd, context: Context): Promise<BackupResult> {
  const { directory, stream } = job;
  const { isOurs } = await context.api();
  // The archives of older versions of nats-server can't be read here.
  const result = await beginChain({ ...job, directory: `${directory}.new`, verifies: job.verifies || isOurs }, context);
  const aside = await succeed(directory);
  context.note(`${stream}: began a new chain, and kept the former one as ${aside!}: ${reason}`);
  return { ...result, damage: isDamage && `the former chain is damaged: ${reason}` };
}

async function verifyAdded(directory: string, before: Backup, backup: Backup): Promise<number> {
  await checkCheaply(directory, before);
  const { checkIncrement } = await import('./backup-content.ts');
  return checkIncrement(directory, backup);
}

export async function verify(directory: string, backup: Backup, context: Context): Promise<number> {
  const { checkBackup } = await import('./backup-content.ts');
  return checkBackup(directory, backup, context);
}
