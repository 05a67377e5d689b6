/**
 * Reads the archives of a backup: verifies that they are complete, and joins a full backup with its increments into one
 * archive. This file is loaded when a backup is verified, has several parts, or is not restored unchanged.
 */
import type { ArchivedMessage } from '../../archive/index.ts';
import type { Context } from '../context.ts';
import { ToolError } from '../failure.ts';
import { formatCount } from '../units.ts';
import { archivedMessages, withoutOrigin, type ArchiveContent, type ArchiveHead } from './archive-content.ts';
import { readPart, removedAt, type Backup, type BackupPart, type Range } from './chain-files.ts';
import { openConfig } from '../streams/closed-stream.ts';

/**
 * Verifies a backup, and returns the number of messages that it restores.
 * @throws {ToolError} if it is damaged, or differs from its cut
 */
export async function checkBackup(directory: string, backup: Backup, context: Context): Promise<number> {
  let messages = 0;
  for await (const kept of keptMessages(directory, backup)) messages += kept.length;
  const { state, config } = backup.parts.at(-1)!;
  // A standard archive of a busy bucket has newer values too.
  if (messages >= state.messages) return messages;
  const problem = wrongCount(config.name!, messages, state);
  context.note(`Incomplete: ${problem}. It changed meanwhile, and only Millrace 0.3 or later can make up for that.`);
  return messages;
}

function wrongCount(stream: string, found: number, { messages }: BackupPart['state']): string {
  return `the backup of ${stream} has ${formatCount(found)} messages, and the stream had ${formatCount(messages)}`;
}

/**
 * Verifies the last increment of a backup without reading the earlier parts. Those had all messages up to their cut, so
 * it must have the live ones after that. Returns the number of messages that the backup restores.
 * @throws {ToolError} if it is damaged, or differs from its cut
 */
export async function checkIncrement(directory: string, { parts }: Backup): Promise<number> {
  const [before, part] = parts.slice(-2) as [BackupPart, BackupPart];
  const { first_seq: firstSeq, last_seq: lastSeq, messages } = part.state;
  const from = Math.max(firstSeq, before.state.last_seq + 1);
  let expected = Math.max(0, lastSeq + 1 - from);
  for (const [first, last] of await removedAt(directory, part))
    expected -= Math.max(0, last + 1 - Math.max(first, from));
  const isKept = keeper(from, await removedAt(directory, part));
  let found = 0;
  for await (const some of messagesOf(directory, part)) found += some.filter(({ seq }) => isKept(seq)).length;
  if (found === expected) return messages;
  throw new ToolError(
    `${part.file} has ${formatCount(found)} new messages, and the stream had ${formatCount(expected)}`,
  );
}

function messagesOf(
  directory: string,
  part: BackupPart,
  head?: ArchiveHead,
): AsyncGenerator<readonly ArchivedMessage[]> {
  return archivedMessages(readPart(directory, part), part.file, head);
}

/**
 * Yields the messages of all parts, without those removed from the stream before the last backup.
 * @throws {ToolError} at the end, if they differ from the cut
 */
export async function* keptMessages(directory: string, { parts }: Backup): AsyncGenerator<readonly ArchivedMessage[]> {
  const newest = parts.at(-1)!;
  const isKept = keeper(parts.length === 1 ? 0 : newest.state.first_seq, await removedAt(directory, newest));
  let [last, count] = [0, 0];
  for (const part of parts) {
    for await (const messages of messagesOf(directory, part)) {
      const kept = messages.filter(({ seq }) => seq > last && isKept(seq));
      last = Math.max(last, messages.at(-1)!.seq);
      count += kept.length;
      if (kept.length > 0) yield kept;
    }
  }
  if (newest.exact !== undefined && count !== newest.state.messages)
    throw new ToolError(wrongCount(newest.config.name!, count, newest.state));
}

/** Returns a function that tells whether a sequence still existed at the last backup. Call it in ascending order. */
function keeper(first: number, removed: Iterable<Range>): (seq: number) => boolean {
  const ranges: Iterator<Range, unknown> = removed[Symbol.iterator]();
  let next = ranges.next();
  return (seq) => {
    while (next.done !== true && next.value[1] < seq) next = ranges.next();
    return seq >= first && (next.done === true || seq < next.value[0]);
  };
}

export function hasSources({ parts }: Backup): boolean {
  return (openConfig(parts.at(-1)!.config).sources ?? []).length > 0;
}

/** Joins the content of all parts. */
export async function contentOf(directory: string, backup: Backup): Promise<ArchiveContent> {
  const newest = backup.parts.at(-1)!;
  const head: ArchiveHead = { consumers: [] };
  const reading = messagesOf(directory, newest, head);
  await reading.next();
  await reading.return(undefined);
  const { consumers: atCut = {} } = newest;
  const older = head.consumers.filter(({ name }) => !Object.hasOwn(atCut, name));
  const kept = keptMessages(directory, backup);
  const messages = hasSources(backup) ? withoutOrigins(kept) : kept;
  return {
    state: newest.state,
    lineage: newest.lineage ?? head.lineage,
    ids: head.ids,
    consumers: [...older, ...Object.entries(atCut).map(([name, json]) => ({ name, json }))],
    messages,
  };
}

async function* withoutOrigins(
  messages: AsyncIterable<readonly ArchivedMessage[]>,
): AsyncGenerator<readonly ArchivedMessage[]> {
  for await (const some of messages) yield some.map(withoutOrigin);
}
