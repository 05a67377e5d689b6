/**
 * Notices that processes keep ending without closing the index. If LevelDB aborts one, none of our code runs, so this is
 * the only sign. A file in the index's directory has the times of the latest starts, and a clean stop removes it.
 */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CRASH_LOOP_MS } from '../time-limits.ts';

const FILE = 'STARTS';
/** One crash is not enough, because the check that follows reads the whole index, and delays the start. */
const CRASHES = 2;

/** Notes this start, and returns true if it follows enough crashes. The count then begins again. */
export async function noteStart(directory: string): Promise<boolean> {
  const path = join(directory, FILE);
  const nowMs = Date.now();
  const noted = await readFile(path, 'latin1').catch(() => '');
  const recent = noted.split(' ').filter((atMs) => Math.abs(nowMs - Number(atMs)) < CRASH_LOOP_MS);
  const isLoop = recent.length >= CRASHES;
  // If the directory can't be written, LevelDB is about to report why.
  await writeFile(path, [...(isLoop ? [] : recent), nowMs].join(' ')).catch(() => undefined);
  return isLoop;
}

export async function noteStop(directory: string): Promise<void> {
  // A file that stays only leads to a needless check.
  await rm(join(directory, FILE)).catch(() => undefined);
}
