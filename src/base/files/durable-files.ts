/** Writes small files so that they survive power loss: both the content and the directory entry are synced. */
import { dirname } from 'node:path';
import type { FileSystem } from './file-system.ts';

export async function exists(files: FileSystem, path: string): Promise<boolean> {
  try {
    await files.stat(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/** True if a read has failed because the file is gone, or because the disk has lost a sector of it. */
export function isMissing(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'EIO';
}

/** Gives a file that never changes a second name. Some file systems have no hard links, and get a copy. */
export async function linkOrCopy(files: FileSystem, from: string, to: string): Promise<void> {
  await files.link(from, to).catch(async () => writeDurably(files, to, await files.readFile(from)));
}

/** Resolves when the content is on disk. The file's name is only durable after `syncDirectory`. */
export async function writeDurably(
  files: FileSystem,
  path: string,
  content: Buffer | string,
  mode: 'replace' | 'write' = 'replace',
): Promise<void> {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content;
  const file = await files.open(path, mode);
  try {
    // After a short write, the next one reports the reason.
    for (let at = 0; at < bytes.length;) at += await file.write([bytes.subarray(at)], at);
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Replaces a file's content. Resolves when the new content would survive power loss. Until then the file has either the
 * old or the new content.
 */
export async function replaceDurably(files: FileSystem, path: string, content: Buffer | string): Promise<void> {
  await writeDurably(files, `${path}.new`, content);
  await files.rename(`${path}.new`, path);
  await files.syncDirectory(dirname(path));
}
