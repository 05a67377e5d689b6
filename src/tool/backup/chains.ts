/**
 * Manages the directories of a stream's backup chains, each a full backup with its increments. `STREAM` has the current
 * one. A chain that ends is *retired* as `STREAM.<time>`, and only chain-expiry.ts deletes it. Its successor is written
 * as `STREAM.new`, so a run that is killed may leave that behind, or `STREAM.old` if it was of a version before 0.3.
 */
import { readdir, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { shellWord } from '../../base/text/shell-word.ts';
import { systemFiles } from '../../base/platform/system-files.ts';
import { ignoreAbsence, ToolError } from '../failure.ts';
import {
  CONFIG_FILE,
  DATA_FILE,
  chainFilesIn,
  discardUnfinished,
  filesIn,
  holdsBackup,
  holdsChainFiles,
  isDamage,
  isThere,
  readBackup,
  readListing,
  removeIfEmpty,
  type Backup,
} from './chain-files.ts';
import { confirmLock } from './lock.ts';

/** Has no colons, which some file systems refuse. */
const RETIRED = /^(.+)\.(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3}Z)$/;
const LEFT_BEHIND = /^(.+)\.(?:new|old)$/;

export interface RetiredChain {
  readonly directory: string;
  /** When its successor began, or a run found that the stream was gone. */
  readonly endMs: number;
}

/** The chains of one stream. */
export interface Chains {
  /** The directory of the current chain. It may not exist. */
  readonly directory: string;
  /** Oldest first. */
  readonly retired: readonly RetiredChain[];
  /** The directories of complete chains that a killed run has not renamed. */
  readonly leftBehind?: readonly string[];
}

/** One run of a backup: a chain without the parts after it. */
export interface Run {
  readonly directory: string;
  readonly backup: Backup;
  /** True if its chain had ended without a successor at the time that was asked for. */
  readonly isGone: boolean;
  /** True if `backup` names another state than its archives do. */
  readonly isAdjusted?: boolean;
}

/** Returns the chains in a directory by the name of their current one, sorted. */
export async function chainsIn(parent: string): Promise<ReadonlyMap<string, Chains>> {
  const all = new Map<string, { directory: string; retired: RetiredChain[]; leftBehind: string[] }>();
  const entries = (await readdir(parent, { withFileTypes: true })).filter((entry) => !entry.isFile());
  for (const entry of entries.map(({ name }) => name).sort()) {
    const isLeftBehind = LEFT_BEHIND.test(entry) && (await holdsBackup(join(parent, entry)));
    const [, stem, hour, minute, second] = (isLeftBehind ? LEFT_BEHIND : RETIRED).exec(entry) ?? [];
    const name = stem ?? entry;
    const chains = all.getOrInsert(name, { directory: join(parent, name), retired: [], leftBehind: [] });
    if (isLeftBehind) chains.leftBehind.push(join(parent, entry));
    if (hour !== undefined)
      chains.retired.push({ directory: join(parent, entry), endMs: Date.parse(`${hour}:${minute!}:${second!}`) });
  }
  return all;
}

/**
 * Like `chainsIn`, for the backup of an account. No stream has a dot in its name, unlike a file system's `.snapshot`. A
 * stream may be called `lost+found`, but at the root of a volume that directory is the file system's, and empty or
 * unreadable.
 */
export async function streamChainsIn(parent: string): Promise<ReadonlyMap<string, Chains>> {
  const all = new Map([...(await chainsIn(parent))].filter(([name]) => !name.includes('.')));
  const found = (await readdir(join(parent, 'lost+found')).catch(ignoreForeign)) ?? [];
  // Files that fsck has recovered are named after their inodes: #1234.
  if (found.every((name) => name.startsWith('#')) && all.get('lost+found')?.retired.length === 0)
    all.delete('lost+found');
  return all;
}

/** Like `ignoreAbsence`, for a directory that may belong to another user. */
function ignoreForeign(error: unknown): undefined {
  if (!['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) ignoreAbsence(error);
  return undefined;
}

export async function chainsOf(directory: string): Promise<Chains> {
  const all = await chainsIn(dirname(directory)).catch(ignoreForeign);
  return { directory, retired: all?.get(basename(directory))?.retired ?? [] };
}

/** Returns the directory that has the current chain, also after a run was killed between two renames. */
async function currentOf({ directory }: Chains): Promise<string | undefined> {
  for (const each of [directory, `${directory}.new`, `${directory}.old`]) if (await holdsBackup(each)) return each;
  return undefined;
}

/** False for a directory that has nothing to do with backups. An empty one is that of a backup that failed. */
export async function hasChain(chains: Chains): Promise<boolean> {
  const files = await readdir(chains.directory).catch(ignoreForeign);
  const isBegun = files !== undefined && (files.length === 0 || (await chainFilesIn(chains.directory)).length > 0);
  if (basename(chains.directory) === 'lost+found' && !files?.includes(DATA_FILE)) return chains.retired.length > 0;
  return isBegun || chains.retired.length > 0 || (await currentOf(chains).catch(ignoreForeign)) !== undefined;
}

/**
 * Finds the last run that was complete at `atMs`. Undefined: all are later.
 * @throws {ToolError} if the chain that should have it is unreadable
 */
export async function runAt(chains: Chains, atMs: number): Promise<Run | undefined> {
  const earlier = chains.retired.findLast(({ endMs }) => endMs <= atMs);
  const directory = chains.retired.find(({ endMs }) => endMs > atMs)?.directory ?? (await currentOf(chains));
  if (directory !== undefined) {
    const { backup, damage } = await readListing(directory);
    // The times of the runs after the damage are unknown.
    if (damage !== undefined && atMs > Date.parse(backup.parts.at(-1)!.time)) throw new ToolError(damage);
    const run = runsOf(directory, backup).findLast((each) => Date.parse(timeOf(each)) <= atMs);
    if (run !== undefined) return run;
    if (atMs === Infinity) throw new ToolError(`${directory} lacks the increment that completes it`);
  } else if (earlier === undefined || (await holdsChainFiles(chains.directory))) {
    throw new ToolError(`${join(chains.directory, CONFIG_FILE)}: no such file`);
  }
  return earlier && { directory: earlier.directory, backup: await readBackup(earlier.directory), isGone: true };
}

/** Returns the runs of a chain, oldest first. */
export function runsOf(directory: string, { created, parts }: Backup): Run[] {
  return parts.flatMap(({ exact }, at): Run[] =>
    exact === false
      ? []
      : [{ directory, backup: { created, parts: [parts[0], ...parts.slice(1, at + 1)] }, isGone: false }],
  );
}

export function timeOf({ backup }: Run): string {
  return backup.parts.at(-1)!.time;
}

/** By their names on the command line. A list repeats its option. */
export type CommandOptions = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

/** A command, as a shell takes it. */
export function commandText(command: string, args: string | readonly string[], options: CommandOptions): string {
  return ['millrace', command, ...[args].flat().map(shellWord), optionText(options)].join(' ').trimEnd();
}

export function optionText(options: CommandOptions): string {
  const words = Object.entries(options).flatMap(([option, value = false]) => {
    if (typeof value === 'boolean') return value ? `--${option}` : [];
    return [value].flat().map((each) => `--${option} ${shellWord(String(each))}`);
  });
  return words.join(' ');
}

export function restoreCommand(directory: string, options: CommandOptions = {}): string {
  return commandText('stream restore', directory, options);
}

/** The command by which a person ends the current chain. */
export function retireCommand(directory: string): string {
  return `mv ${shellWord(directory)} ${shellWord(retiredName(directory, Date.now()))}`;
}

/** Tells the user how to restore a stream that was gone. */
export function leftOut(stream: string, run: Run): string {
  return `Left out ${stream}, which was deleted after ${timeOf(run)}. To bring it back: ${restoreCommand(run.directory)}`;
}

/** Renames the chain in `from`, and returns its new directory. */
export async function retire(directory: string, endMs: number, from = directory): Promise<string> {
  const retired = retiredName(directory, endMs);
  if (await isThere(retired)) return retire(directory, endMs + 1, from);
  await renameDurably(from, retired);
  return retired;
}

function retiredName(directory: string, endMs: number): string {
  return `${directory}.${new Date(endMs).toISOString().replaceAll(':', '-')}`;
}

/** Makes the complete chain in `<directory>.new` the current one. Returns where the former one is, if there was one. */
export async function succeed(directory: string): Promise<string | undefined> {
  const next = `${directory}.new`;
  const isEmpty = (await filesIn(directory)).length === 0;
  const retired = isEmpty ? undefined : await retire(directory, await beginOf(next));
  await renameDurably(next, directory);
  return retired;
}

/** Completes the renames of a run that was killed. It deletes only a successor that was never complete. */
export async function finishRenames(directory: string): Promise<void> {
  const [next, former] = [`${directory}.new`, `${directory}.old`];
  if (await holdsBackup(next)) await succeed(directory);
  else await discardUnfinished(next).then(() => removeIfEmpty(next));
  if (!(await isThere(join(former, DATA_FILE)))) return;
  if (await isThere(directory)) await retire(directory, await beginOf(directory), former);
  else await renameDurably(former, directory);
}

/** If the chain's record is damaged, the present time is the safe answer: its predecessor is then kept longer. */
async function beginOf(directory: string): Promise<number> {
  try {
    const { parts } = (await readListing(directory)).backup;
    return Date.parse((parts.find(({ exact }) => exact !== false) ?? parts[0]).time);
  } catch (error) {
    if (!isDamage(error)) throw error;
    return Date.now();
  }
}

async function renameDurably(from: string, to: string): Promise<void> {
  await confirmLock(from);
  await rename(from, to);
  await systemFiles.syncDirectory(dirname(to));
}
