/**
 * Owns reading the archives of a backup: verifies that they are complete, and joins a full backup with its increments
 * into one archive. Loaded when a backup is verified, has several parts, or is not restored unchanged.
 */
import type { ArchivedMessage } from '../../archive/index.ts';
import { archivedMessages, encodeArchive, withoutOrigin, type BackupConsumer } from './archives.ts';
import { readPart, type Backup, type BackupPart } from './backup-files.ts';
import { openConfig } from './closed-stream.ts';

/** Verifies a backup. Returns the number of messages that it restores. @throws {ToolError} if it is damaged */
export async function checkBackup(directory: string, backup: Backup): Promise<number> {
  let messages = 0;
  for await (const kept of keptMessages(directory, backup)) messages += kept.length;
  return messages;
}

function messagesOf(
  directory: string,
  part: BackupPart,
  consumers?: BackupConsumer[],
): AsyncGenerator<readonly ArchivedMessage[]> {
  return archivedMessages(readPart(directory, part), part.file, consumers);
}

/** Yields the messages of all parts, without those removed from the stream before the last backup. */
export async function* keptMessages(directory: string, { parts }: Backup): AsyncGenerator<readonly ArchivedMessage[]> {
  const { state, removed } = parts.at(-1)!;
  const isKept = keeper(parts.length === 1 ? 0 : state.first_seq, removed);
  let last = 0;
  for (const part of parts) {
    for await (const messages of messagesOf(directory, part)) {
      const kept = messages.filter(({ seq }) => seq > last && isKept(seq));
      last = Math.max(last, messages.at(-1)!.seq);
      if (kept.length > 0) yield kept;
    }
  }
}

/** Returns a function that tells whether a sequence still existed at the last backup. Call it in ascending order. */
function keeper(first: number, removed: BackupPart['removed']): (seq: number) => boolean {
  let at = 0;
  return (seq) => {
    while (at < removed.length && removed[at]![1] < seq) at += 1;
    return seq >= first && !(at < removed.length && removed[at]![0] <= seq);
  };
}

export function hasSources({ parts }: Backup): boolean {
  return (openConfig(parts.at(-1)!.config).sources ?? []).length > 0;
}

/** Yields one archive with the content of all parts, in the form that servers restore. */
export async function* joinParts(directory: string, backup: Backup): AsyncGenerator<Buffer> {
  const newest = backup.parts.at(-1)!;
  const consumers: BackupConsumer[] = [];
  // The archive starts with the consumers.
  const reading = messagesOf(directory, newest, consumers);
  await reading.next();
  await reading.return(undefined);
  const kept = keptMessages(directory, backup);
  const messages = hasSources(backup) ? withoutOrigins(kept) : kept;
  yield* encodeArchive({ state: newest.state, consumers, messages });
}

async function* withoutOrigins(
  messages: AsyncIterable<readonly ArchivedMessage[]>,
): AsyncGenerator<readonly ArchivedMessage[]> {
  for await (const some of messages) yield some.map(withoutOrigin);
}
