/** Owns the writing of small files that survive power loss: both the content and the directory entry are synced. */
import { rename, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { openPatiently } from './open-files.ts';

export async function exists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/** Resolves when the content is on disk. The file's name is only durable after `syncDirectory`. */
export async function writeDurably(path: string, content: Buffer | string): Promise<void> {
  const file = await openPatiently(path, 'w');
  try {
    await file.writeFile(content);
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Replaces a file's content. Resolves when the new content would survive power loss. Until then the file has either the
 * old or the new content.
 */
export async function replaceDurably(path: string, content: Buffer | string): Promise<void> {
  await writeDurably(`${path}.new`, content);
  await rename(`${path}.new`, path);
  await syncDirectory(dirname(path));
}

/** Makes created, renamed and deleted names in this directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await openPatiently(path, 'r');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
