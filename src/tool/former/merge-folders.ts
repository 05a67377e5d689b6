/**
 * Finds the folders in which the restores of version 0.4 kept a recreated stream: `.merging-*` beside the backups, or
 * in the temporary directory if those were read-only. After an interruption, such a folder may have the only copy.
 */
import { access, constants, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { formatCountOf } from '../units.ts';
import { restoreCommand } from '../backup/chains.ts';
import { readBackup, type Backup } from '../backup/chain-files.ts';

export interface LeftFolder {
  readonly directory: string;
  readonly backup: Backup;
  readonly stream: string;
  readonly created: string;
}

/** `backups`: the directory that has a directory for each stream. */
export async function leftFolders(backups: string): Promise<LeftFolder[]> {
  const isReadOnly = await access(backups, constants.W_OK).then(
    () => false,
    () => true,
  );
  const folders = await entriesOf(backups, '.merging-');
  for (const folder of isReadOnly ? await entriesOf(tmpdir(), 'millrace-merging-') : []) {
    // Any user can write there.
    if ((await stat(folder).catch(() => undefined))?.uid === process.getuid?.()) folders.push(folder);
  }
  const found: LeftFolder[] = [];
  for (const folder of folders) {
    for (const directory of await entriesOf(folder, '')) {
      // The recreated stream was deleted only after its copy was complete.
      const backup = await readBackup(directory).catch(() => undefined);
      if (backup?.created === undefined) continue;
      found.push({ directory, backup, stream: backup.parts[0].config.name!, created: backup.created });
    }
  }
  return found;
}

async function entriesOf(directory: string, prefix: string): Promise<string[]> {
  const names = await readdir(directory).catch(() => []);
  return names.filter((name) => name.startsWith(prefix)).map((name) => join(directory, name));
}

export function leftFolderText({ directory, backup, stream }: LeftFolder): string {
  const messages = formatCountOf(backup.parts.at(-1)!.state.messages, 'message');
  const name = `${stream}_NEWER`;
  return `An interrupted restore of ${stream} has left ${messages} in ${directory}. A restore with --merge takes them along. If ${stream} has been restored without them, get them with: ${restoreCommand(directory, { name, subjects: name })}`;
}

export async function removeLeftFolder({ directory }: LeftFolder): Promise<void> {
  try {
    await rm(directory, { recursive: true });
    // Another directory there may be a copy that could not be read, and so was not taken along.
    const rest = await readdir(dirname(directory), { withFileTypes: true });
    if (rest.every((entry) => entry.isFile())) await rm(dirname(directory), { recursive: true });
  } catch {
    // A folder that stays does no harm: the restored stream proves that it has the messages.
  }
}
