/** When the workloads have ended, the replicas agree, and the servers give back what they have taken. */
import assert from 'node:assert/strict';
import { GroupCheckpoints } from '../../../src/raft/group/checkpoints/group-checkpoints.ts';
import type { Group } from '../../../src/raft/group/group.ts';
import { Host } from '../../../src/raft/host/host.ts';
import { groupOf } from '../inspector.ts';
import { privateOf } from '../probed.ts';
import type { Stage } from '../stage.ts';

/** Time for what no client waits for: the last entries on followers, and requests whose clients have given up. */
export const SETTLING_MS = 10_000;

export async function checkAtRest({ world, operator, inspector }: Stage, wasCalm: boolean): Promise<void> {
  await world.within(
    SETTLING_MS,
    () => `the replicas agree (${operator.problem})`,
    () => operator.replicasAgree(),
  );
  for (const node of world.nodes) {
    const what = (): string => `${node.name} has released its memory (${node.bytesInTransit().join(', ')})`;
    await world.within(SETTLING_MS, what, () => node.bytesInTransit().length === 0);
  }
  for (const { node, host } of inspector.processes) {
    assert(host instanceof Host);
    const { afterEntries, trailingEntries } = host.checkpointPolicy;
    for (const handle of host.groups()) {
      const group = groupOf(handle);
      const until = (what: string, holds: () => boolean) =>
        world.within(SETTLING_MS, `${node} has ${what} group ${handle.id}`, () => !group.isInUse || holds());
      await until('stored the end of the repair of', () => !group.storage.repairing);
      await until('forgotten the former members of', () => {
        const { voters, learners, peers } = handle.status;
        return peers.every((peer) => voters.includes(peer.node) || learners.includes(peer.node));
      });
      if (!wasCalm) continue;
      await until('truncated the log of', () => unheldEntries(group) <= 2 * (afterEntries + trailingEntries));
    }
  }
}

/** The log that was kept for a follower that received a checkpoint stays until the next one, and doesn't count. */
function unheldEntries(group: Group): number {
  const checkpoints = privateOf(group, '#checkpoints');
  assert(checkpoints instanceof GroupCheckpoints);
  const holds = privateOf(checkpoints.sender.holds, '#holds') as ReadonlyMap<unknown, unknown>;
  return group.core.lastIndex - (holds.size > 0 ? checkpoints.checkpointer.durableIndex : group.core.snapshotIndex);
}
