/**
 * The label that a node stores with each stream's data: its account, name and configuration. With it, the messages can
 * still be read after the catalogue has forgotten the stream.
 */
import type { GroupId, RaftHost } from '../../raft/index.ts';
import type { StoredReplica, StreamAssignment, StreamLabel } from '../types.ts';

export function labelOf({ account, name, createdUs, config, firstConfig = config }: StreamAssignment): StreamLabel {
  return { account, name, createdUs, config: firstConfig };
}

/** Undefined for a memory stream. */
export function storedReplica(host: Pick<RaftHost, 'stored'>, group: GroupId): StoredReplica | undefined {
  const stored = host.stored.describe(group);
  if (stored?.storage !== 'file') return undefined;
  return { group, groupName: stored.name, label: stored.label as StreamLabel | undefined };
}
