/** Owns checking whether the priority groups of a consumer have a pinned client. */
import type { ConsumerInfo } from '@nats-io/jetstream';

/** Missing in the library's type. */
interface PriorityGroups {
  readonly priority_groups?: readonly { readonly pinned_client_id?: string }[];
}

/** Returns true if all priority groups have a pinned client. */
export function isPinned(info: ConsumerInfo): boolean {
  const { priority_groups: groups = [] } = info as PriorityGroups;
  return info.config.priority_policy === 'pinned_client' && groups.every(({ pinned_client_id: id = '' }) => id !== '');
}
