/**
 * Describes the replicas of a consumer for the API's answers. Really a consumer is part of its stream's Raft group. To
 * clients it looks as if it had its own group, on as many of the stream's replicas as its configuration asks for.
 */
import type { StreamAssignment } from '../../cluster/index.ts';
import { consumerReplicas, type ConsumerInfo } from '../../consumer/index.ts';
import type { GroupStatus } from '../../raft/index.ts';
import type { ApiBackend } from '../backend.ts';
import {
  assignedConfig,
  clusterInfoJson,
  replicasJson,
  type NodeKnowledge,
  type ReplicaJson,
  type ReplicaView,
} from '../streams/stream-info-json.ts';
import { shortHash } from '../../base/text/short-hash.ts';

export interface ConsumerHost {
  readonly backend: ApiBackend;
  readonly assignment: StreamAssignment;
  readonly view: ReplicaView;
}

export function consumerClusterJson({ backend, assignment, view }: ConsumerHost, info: ConsumerInfo): object {
  const { config } = info;
  const stream = assignedConfig(assignment);
  const count = consumerReplicas(config, stream);
  if (count === 1 || config.direct) return { name: backend.clusterName, leader: view.status.leader };
  const others = replicasOf(backend.cluster, assignment, view.status, count).filter(
    ({ name }) => name !== view.status.leader,
  );
  return {
    ...clusterInfoJson(backend, assignment, view),
    raft_group: consumerGroupName(assignment, info),
    replicas: others.length > 0 ? others : undefined,
  };
}

/** A consumer has no Raft group of its own, but tools tell consumers apart by the name of one. */
export function consumerGroupName(assignment: StreamAssignment, { name, config }: ConsumerInfo): string {
  const stream = assignedConfig(assignment);
  const storage = config.memStorage || stream.storage === 'memory' ? 'M' : 'F';
  return `C-R${consumerReplicas(config, stream)}${storage}-${shortHash(`${assignment.groupName} ${name}`)}`;
}

/** The leader and `count - 1` other replicas, sorted by name. */
export function replicasOf(
  cluster: NodeKnowledge,
  assignment: StreamAssignment,
  status: GroupStatus,
  count: number,
): ReplicaJson[] {
  const all = replicasJson(cluster, assignment, status);
  const others = all.filter(({ name }) => name !== status.leader).slice(0, count - 1);
  return all.filter((replica) => replica.name === status.leader || others.includes(replica));
}
