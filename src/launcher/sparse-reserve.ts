/** Gives a temporary store a sparse reserve file, so that its server need not write and sync one full of zeros. */
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MAX_RESERVE_BYTES, RESERVE_FILE, STORE_FOLDER, UNFINISHED_FILE } from '../base/files/store-files.ts';

/** Gives a store that is yet to be created a reserve file that occupies no space. */
export async function addSparseReserve(storeDir: string): Promise<void> {
  const directory = join(storeDir, STORE_FOLDER);
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, UNFINISHED_FILE), '');
  await writeFile(join(directory, RESERVE_FILE), '');
  await truncate(join(directory, RESERVE_FILE), MAX_RESERVE_BYTES);
}
