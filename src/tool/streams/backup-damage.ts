/**
 * Checks the files of a backup before it is restored or continued. For a restore, it also looks for the latest backup
 * run whose files are intact.
 */
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { AdvisedError, describe } from '../failure.ts';
import { restoreCommand, runAt, timeOf, type Chains, type Run } from './backup-chains.ts';
import { CONFIG_FILE, INCREMENTS_FILE, readPart, type Backup, type BackupFile } from './backup-files.ts';

/** Reading this much takes a small part of the time that the command needs to start. */
const ALWAYS_READ_BYTES = 4 * 1024 * 1024;

/** For each file that was read: why it is unusable, or undefined. Runs of one chain share most of their files. */
type Findings = Map<string, string | undefined>;

/** @throws {ToolError} if a file is missing or its checksum is wrong */
export async function checkFiles(run: Run, chains: Chains): Promise<void> {
  const findings: Findings = new Map();
  const problem = await problemOf(run, findings);
  if (problem === undefined) return;
  const whole = await lastWholeBefore(run, chains, findings);
  throw new AdvisedError(
    problem,
    whole === undefined
      ? 'No earlier backup of this stream is whole.'
      : `The last backup that is whole: ${restoreCommand(chains.directory)} --at ${timeOf(whole)}`,
  );
}

/**
 * Checks the files of a chain before a run adds to it, at a cost that doesn't grow with them. A file is read only if its
 * size is wrong, if it was changed after the last run, or if the whole chain is small.
 * @throws {ToolError} if a file is missing or its checksum is wrong
 */
export async function checkCheaply(directory: string, { parts }: Backup): Promise<void> {
  const lastRun = await stat(join(directory, parts.length > 1 ? INCREMENTS_FILE : CONFIG_FILE));
  const isSmall = parts.reduce((sum, { bytes = Infinity }) => sum + bytes, 0) <= ALWAYS_READ_BYTES;
  for (const part of parts) {
    const { size, mtimeMs } = await stat(join(directory, part.file));
    if (isSmall || size !== part.bytes || mtimeMs > lastRun.mtimeMs) await readThrough(directory, part);
  }
}

async function lastWholeBefore(run: Run, chains: Chains, findings: Findings): Promise<Run | undefined> {
  const beforeMs = Date.parse(timeOf(run));
  const earlier = await runAt(chains, beforeMs - 1).catch(() => undefined);
  if (earlier === undefined || Date.parse(timeOf(earlier)) >= beforeMs) return undefined;
  return (await problemOf(earlier, findings)) === undefined ? earlier : lastWholeBefore(earlier, chains, findings);
}

async function problemOf({ directory, backup: { parts } }: Run, findings: Findings): Promise<string | undefined> {
  const { live } = parts.at(-1)!;
  for (const file of [...parts, ...(live === undefined ? [] : [live])]) {
    const path = join(directory, file.file);
    if (!findings.has(path)) findings.set(path, await readThrough(directory, file).catch(describe));
    if (findings.get(path) !== undefined) return findings.get(path);
  }
  return undefined;
}

async function readThrough(directory: string, file: BackupFile): Promise<undefined> {
  const chunks = readPart(directory, file);
  while ((await chunks.next()).done !== true);
  return undefined;
}
