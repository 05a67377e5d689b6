/** Builds the archive that a server gets for a backup, and sends it. */
import type { StreamInfo } from '@nats-io/jetstream';
import type { ApiClient } from '../connection/index.ts';
import type { Context } from '../context.ts';
import { encodeArchive, type ArchiveContent } from '../backup/archive-content.ts';
import type { Run } from '../backup/chains.ts';
import { contentOf, hasSources } from '../backup/chain-content.ts';
import { readPart } from '../backup/chain-files.ts';
import { BucketRenaming } from './bucket-renaming.ts';
import type { NatsServerConversion } from './nats-server-conversion.ts';
import { identityOf, type Ancestor, type Lineage } from './recreated-streams.ts';
import { sendArchive } from './send-archive.ts';
import type { StreamDocument } from '../streams/stream-config.ts';

interface Source extends Pick<Run, 'directory' | 'backup' | 'isAdjusted'> {
  /** The content to send in the backup's place, and the names of the holdings that are part of it. */
  readonly merged?: { readonly content: ArchiveContent; readonly holdings: readonly string[] } | undefined;
  /** Undefined unless the backup must be fitted to another kind of server. */
  readonly conversion?: NatsServerConversion | undefined;
  /** Deletes the stream that has the name now. */
  readonly makeWay?: (() => Promise<void>) | undefined;
}

/** Creates a stream from a backup. */
export async function sendBackup(config: StreamDocument, source: Source, context: Context): Promise<StreamInfo> {
  const { parts } = source.backup;
  const sizes = parts.map(({ bytes }) => bytes);
  const total = sizes.includes(undefined) ? undefined : sizes.reduce<number>((sum, size) => sum + size!, 0);
  const progress = context.progress({ label: 'Restoring', total, unit: 'bytes' });
  const api = await context.api();
  const chunks = await archiveOf(api, config.name!, source);
  const request = { config: source.conversion?.config ?? config, state: parts.at(-1)!.state };
  // Both requests leave together. A round trip between them would give programs time to create the stream again.
  const deletion = source.makeWay?.();
  const sending = sendArchive(api, config.name!, request, chunks, (bytes) => {
    progress.add(bytes);
  });
  const [deleted, sent] = await Promise.allSettled([deletion, sending]);
  if (deleted.status === 'rejected' && sent.status === 'rejected') throw deleted.reason;
  const info = await sending;
  progress.end();
  source.conversion?.checkArrival(info);
  return info;
}

/** A full backup that needs no change is sent as it is, so it may also have the format of other tools. */
async function archiveOf(api: ApiClient, stream: string, source: Source): Promise<AsyncIterable<Buffer>> {
  const { directory, backup, merged, conversion } = source;
  const { config, identity, state } = backup.parts.at(-1)!;
  const renaming = BucketRenaming.between(config, stream);
  if (conversion !== undefined)
    return conversion.encode(await contentOf(directory, backup), (content) => renaming?.content(content) ?? content);
  // By these, a later run knows what the stream has got. No mirror or source has copied from such an identity.
  const marks = (merged?.holdings ?? []).map((name): Ancestor => [name, 0]);
  if (identity === undefined && api.isOurs) marks.push([identityOf(backup), state.last_seq]);
  if (backup.parts.length === 1 && !hasSources(backup) && !renaming && marks.length === 0 && !source.isAdjusted) {
    return readPart(directory, backup.parts[0]);
  }
  return encodeArchive(withAncestors(merged?.content ?? (await contentFor(stream, source)), marks));
}

/** The content of a backup, as the stream of this name gets it. */
export async function contentFor(stream: string, { directory, backup }: Source): Promise<ArchiveContent> {
  const saved = await contentOf(directory, backup);
  return BucketRenaming.between(backup.parts.at(-1)!.config, stream)?.content(saved) ?? saved;
}

export function withAncestors(content: ArchiveContent, marks: readonly Ancestor[]): ArchiveContent {
  if (marks.length === 0) return content;
  const { earlier = [] }: Lineage = content.lineage ?? {};
  return { ...content, lineage: { ancestors: [], sources: [], ...content.lineage, earlier: [...marks, ...earlier] } };
}
