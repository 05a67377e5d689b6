/**
 * The label that a node stores with each stream's data: its account, name and configuration. With it, the messages can
 * still be read after the catalogue has forgotten the stream.
 */
import { isFailedRead, StorageError } from '../../base/errors.ts';
import { type GroupId, type LogCut, META_GROUP, type RaftHost } from '../../raft/index.ts';
import type { StoredReplica, StreamAssignment, StreamLabel } from '../types.ts';
import { CatalogueMachine, NO_LISTENER } from './catalogue-machine.ts';
import { CatalogueState } from './catalogue-state.ts';

export function labelOf({ account, name, createdUs, config, firstConfig = config }: StreamAssignment): StreamLabel {
  return { account, name, createdUs, config: firstConfig };
}

/** Undefined for a memory stream. */
export function storedReplica(host: Pick<RaftHost, 'stored'>, group: GroupId): StoredReplica | undefined {
  const stored = host.stored.describe(group);
  if (stored?.storage !== 'file') return undefined;
  return { group, groupName: stored.name, label: stored.label as StreamLabel | undefined };
}

/**
 * Labels the streams that a version before 0.4 has stored, and resolves with their groups. Call it before the meta group
 * is opened, because its leader may replace this node's catalogue with another history.
 */
export async function labelOldStreams(host: RaftHost): Promise<GroupId[]> {
  const replicas = (await host.storedGroups()).flatMap((group) => storedReplica(host, group) ?? []);
  const old = replicas.filter(({ group, label }) => group !== META_GROUP && label === undefined);
  if (old.length === 0) return [];
  const catalogue = new CatalogueState();
  // If the catalogue is damaged, each stream gets its label when it is opened.
  await host.stored
    .read(META_GROUP, () => new CatalogueMachine(catalogue, NO_LISTENER), requireReadable)
    .catch((error: unknown) => {
      if (isFailedRead(error) && !host.hasCutFiles) throw error;
    });
  const labels = new Map<GroupId, StreamLabel>();
  for (const { group, groupName } of old) {
    const listed = catalogue.streamOfGroup(group);
    if (listed?.groupName === groupName) labels.set(group, labelOf(listed));
  }
  if (labels.size > 0) await host.stored.label(labels);
  return [...labels.keys()];
}

function requireReadable(_: CatalogueMachine, cut: LogCut | undefined): void {
  if (cut?.cause === 'unreadable') throw new StorageError('STORAGE_READ', 'the disk does not return the catalogue');
}
