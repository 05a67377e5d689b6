/** Owns where tests keep the data of servers, and sparing them disk work that is not under test. */
import { statfsSync } from 'node:fs';
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spaceMarks } from '../../src/storage/disk-space.ts';
import { UNFINISHED_FILE } from '../../src/storage/identity.ts';

const MEMORY_FOLDER = '/dev/shm';
/** Containers often have far less. A server derives its default limits from the free space. */
const MIN_FREE_BYTES = 8 * 2 ** 30;

/** False for benchmarks and trials, which start their servers as tests do, but must measure a real disk. */
export const isTestRun = process.env['NODE_TEST_CONTEXT'] !== undefined;

/**
 * Returns a folder for temporary data, in memory if there is room: tests that share a disk wait for each other's syncs.
 * A killed process leaves the same files in both places. TMPDIR overrides the choice.
 */
export function fastTemporaryFolder(): string {
  if (!isTestRun || process.env['TMPDIR'] !== undefined) return tmpdir();
  try {
    const { bavail, bsize } = statfsSync(MEMORY_FOLDER);
    return bavail * bsize >= MIN_FREE_BYTES ? MEMORY_FOLDER : tmpdir();
  } catch {
    return tmpdir();
  }
}

/**
 * Gives a store that is yet to be created a reserve file that occupies no space. Otherwise each server would write 64 MiB
 * of zeros. The folder is marked as unfinished, because a server refuses any other that has files but no identity.
 */
export async function addSparseReserve(storeDir: string): Promise<void> {
  const directory = join(storeDir, 'jetstream');
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, UNFINISHED_FILE), '');
  await writeFile(join(directory, 'reserve'), '');
  await truncate(join(directory, 'reserve'), spaceMarks(Infinity).reserveBytes);
}
