/** Owns `account backup` and `account restore`: all streams of an account, with one directory for each. */
import type { Dirent } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { describe, ToolError } from '../failure.ts';
import type { Column } from '../output/index.ts';
import { argument, flag } from '../parameters/index.ts';
import { backUp } from '../streams/backup.ts';
import { readBackup } from '../streams/backup-files.ts';
import { restore } from '../streams/restore.ts';
import { formatCount } from '../units.ts';

interface Row {
  readonly stream: string;
  readonly messages?: number;
  readonly error?: string;
}

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Stream', cell: ({ stream }) => stream },
  { title: 'Messages', align: 'right', cell: ({ messages }) => (messages === undefined ? '' : formatCount(messages)) },
  { title: 'Problem', cell: ({ error }) => error ?? '' },
];

/** Runs `work` for each stream, and continues after a failure. @throws {ToolError} at the end, if one failed */
async function forEach(
  names: readonly string[],
  context: Context,
  work: (name: string) => Promise<number>,
): Promise<void> {
  const rows: Row[] = [];
  for (const stream of names) {
    try {
      rows.push({ stream, messages: await work(stream) });
    } catch (error) {
      if (context.brokenOff) throw error;
      rows.push({ stream, error: describe(error) });
    }
  }
  await context.output.document(rows, () => context.output.table(COLUMNS, rows, 'No streams.'));
  const failed = rows.filter(({ error }) => error !== undefined).length;
  if (failed > 0) throw new ToolError(`${failed} of ${rows.length} streams failed`);
}

export const BACKUP = command({
  summary: 'Back up all streams of the account with their consumers',
  parameters: {
    directory: argument('DIRECTORY', 'Directory of the backup; it is created if it does not exist'),
    check: flag('Let the server verify all messages first'),
    incremental: flag('Add new messages to the backup in the directory'),
  },
  examples: ['account backup ./backup', 'account backup ./backup --incremental'],
  run: (input, context) => backUpAccount(input, context),
});

/** Unlike `account backup`, this also reads the backup again to verify it. */
export const VERIFIED_BACKUP = command({
  summary: 'Back up the changes of all streams of the account since the last backup, and verify it',
  details: 'Fails if anything is damaged or missing. For other accounts, run it with a user of each.',
  parameters: {
    directory: argument('DIRECTORY', 'Directory of the backup; it is created if it does not exist'),
    check: flag('Let the server verify all messages first'),
  },
  examples: ['server backup ./backup'],
  run: (input, context) => backUpAccount({ ...input, incremental: true, readBack: true }, context),
});

interface AccountBackup {
  readonly directory: string;
  readonly check: boolean;
  readonly incremental: boolean;
  readonly readBack?: boolean;
}

async function backUpAccount(input: AccountBackup, context: Context): Promise<void> {
  const names = await (await context.api()).list<string>('STREAM.NAMES', 'streams');
  await forEach(names, context, async (stream) => {
    const directory = join(input.directory, stream);
    const { state } = await backUp({ ...input, stream, directory, consumers: true }, context);
    return input.readBack === true ? await messagesIn(directory) : state.messages;
  });
}

async function messagesIn(directory: string): Promise<number> {
  const { checkBackup } = await import('../streams/backup-content.ts');
  return checkBackup(directory, await readBackup(directory));
}

/**
 * No stream has a dot in its name, unlike an unfinished backup or a file system's `.snapshot`. A stream may be called
 * `lost+found`, but at the root of a volume that directory is the file system's, and empty or unreadable.
 */
async function isBackup(directory: string, entry: Dirent): Promise<boolean> {
  if (!entry.isDirectory() || entry.name.includes('.')) return false;
  if (entry.name !== 'lost+found') return true;
  const files = await readdir(join(directory, entry.name)).catch(() => []);
  // Files that fsck has recovered are named after their inodes: #1234.
  return files.some((name) => !name.startsWith('#'));
}

export const RESTORE = command({
  summary: 'Restore all streams of an account',
  details: 'Streams that already exist are reported as failures, and not changed.',
  parameters: {
    directory: argument('DIRECTORY', 'Directory with the backup'),
    dryRun: flag('Only verify the backup'),
  },
  examples: ['account restore ./backup', 'account restore ./backup --dry-run'],
  run: async ({ directory, dryRun }, context) => {
    const entries = await readdir(directory, { withFileTypes: true });
    const names: string[] = [];
    for (const entry of entries) if (await isBackup(directory, entry)) names.push(entry.name);
    await forEach(names.sort(), context, async (name) => {
      const path = join(directory, name);
      if (dryRun) return messagesIn(path);
      const backup = await readBackup(path);
      return (await restore(backup.parts.at(-1)!.config, backup, path, context)).state.messages;
    });
  },
});
