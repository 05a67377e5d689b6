/** A marker file that tells the next start to rebuild the index, because the running node found it damaged. */
import { join } from 'node:path';
import { exists } from '../../base/files/durable-files.ts';
import type { FileSystem } from '../../base/files/file-system.ts';

const FILE = 'index-damaged';

/**
 * Writes the marker synchronously, because the process is about to exit. If that fails, the next start may detect the
 * damage itself.
 */
export function noteDamage(files: FileSystem, directory: string): void {
  try {
    files.touchNow(join(directory, FILE));
  } catch {
    // The damage is reported in any case. The marker only saves the next start from detecting it again.
  }
}

export function wasFoundDamaged(files: FileSystem, directory: string): Promise<boolean> {
  return exists(files, join(directory, FILE));
}

export async function forgetDamage(files: FileSystem, directory: string): Promise<void> {
  await files.remove(join(directory, FILE));
}
