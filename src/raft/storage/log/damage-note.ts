/** Owns the marker file that tells the next start to rebuild the index, because the running node found it damaged. */
import { writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { exists } from '../../../base/platform/durable-files.ts';

const FILE = 'index-damaged';

/**
 * Writes the marker synchronously, because the process is about to exit. If that fails, the next start may detect the
 * damage itself.
 */
export function noteDamage(directory: string): void {
  try {
    writeFileSync(join(directory, FILE), '');
  } catch {
    // The damage is reported in any case. The marker only saves the next start from detecting it again.
  }
}

export function wasFoundDamaged(directory: string): Promise<boolean> {
  return exists(join(directory, FILE));
}

export async function forgetDamage(directory: string): Promise<void> {
  await rm(join(directory, FILE), { force: true });
}
