/** Gives labels (catalogue/stream-label.ts) to the streams that a version before 0.4 has stored. */
import { isFailedRead, StorageError } from '../../base/errors.ts';
import { type GroupId, type LogCut, META_GROUP, type RaftHost } from '../../raft/index.ts';
import { CatalogueMachine, NO_LISTENER } from '../catalogue/catalogue-machine.ts';
import { CatalogueState } from '../catalogue/catalogue-state.ts';
import { labelOf, storedReplica } from '../catalogue/stream-label.ts';
import type { StreamLabel } from '../types.ts';

/**
 * Resolves with the groups that have got a label. Call it before the meta group is opened, because its leader may replace
 * this node's catalogue with another history.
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
