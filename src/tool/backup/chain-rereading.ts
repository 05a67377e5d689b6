/**
 * Looks for damage in the files of earlier runs. Each run reads a share of its chain, and notes in its record which parts
 * those were, so that the next run continues with the others.
 */
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Context } from '../context.ts';
import { REREAD_WITHIN_MS } from '../time-limits.ts';
import { checkFile, CONFIG_FILE, INCREMENTS_FILE, type Backup, type BackupPart } from './chain-files.ts';

/** A run fills its share up to this size with parts that are not due yet. So it reads all of a smaller chain. */
export const SHARE_BYTES = 32 * 1024 * 1024;
/** A part is due after this many runs, whatever the clock says. */
export const REREAD_WITHIN_RUNS = 7;

/** Returns the positions of the parts that the run at `nowMs` reads. A checksum covers a whole file, so none is split. */
export function shareOf(parts: readonly Pick<BackupPart, 'bytes' | 'time' | 'reread'>[], nowMs: number): Set<number> {
  const nextRunMs = nowMs + (nowMs - Date.parse(parts.at(-1)!.time));
  const candidates = parts.map(({ bytes = 0 }, position) => {
    const readBy = Math.max(
      position,
      parts.findLastIndex(({ reread }) => reread?.includes(position)),
    );
    return { position, bytes, readBy };
  });
  const share = new Set<number>();
  let leftBytes = SHARE_BYTES;
  for (const { position, bytes, readBy } of candidates.sort((a, b) => a.readBy - b.readBy)) {
    const isDue =
      parts.length - readBy >= REREAD_WITHIN_RUNS || nextRunMs - Date.parse(parts[readBy]!.time) > REREAD_WITHIN_MS;
    if (!isDue && bytes > leftBytes) continue;
    share.add(position);
    leftBytes -= bytes;
  }
  return share;
}

/**
 * Reads this run's share, and any file whose size is wrong or that was changed after the last run. Resolves with the
 * positions of the parts that it has read. @throws if a file is missing, damaged or unreadable
 */
export async function rereadShare(directory: string, { parts }: Backup): Promise<number[]> {
  const lastRun = await stat(join(directory, parts.length > 1 ? INCREMENTS_FILE : CONFIG_FILE));
  const share = shareOf(parts, Date.now());
  for (const [position, part] of parts.entries()) {
    const { live } = part;
    const { size, mtimeMs } = await stat(join(directory, part.file));
    const liveChangedMs = live === undefined ? 0 : (await stat(join(directory, live.file))).mtimeMs;
    if (size !== part.bytes || Math.max(mtimeMs, liveChangedMs) > lastRun.mtimeMs) share.add(position);
    if (!share.has(position)) continue;
    await checkFile(directory, part);
    if (live !== undefined) await checkFile(directory, live);
  }
  return [...share];
}

/** Like `rereadShare`, for every file of every run. */
export async function rereadAll(directory: string, backup: Backup, context: Context): Promise<number[]> {
  const { parts } = backup;
  for (const { live } of parts) if (live !== undefined) await checkFile(directory, live);
  await verify(directory, backup, context);
  return [...parts.keys()];
}

/** Reads all that a restore of the last run needs, and resolves with the number of its messages. */
export async function verify(directory: string, backup: Backup, context: Context): Promise<number> {
  const { checkBackup } = await import('./chain-content.ts');
  return checkBackup(directory, backup, context);
}
