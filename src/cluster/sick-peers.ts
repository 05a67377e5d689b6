/** Keeps a client's request from waiting for a sick node, where it can do without that one. */
import type { NodeId } from '../base/brand.ts';
import { isMajority } from '../base/majority.ts';
import type { Runtime } from '../base/runtime.ts';
import { SICK_NODE_ANSWER_MS, SLOW_NODE_ANSWER_MS } from '../base/time-limits.ts';
import type { GroupId } from '../raft/index.ts';
import type { ClusterNode, NodeInfo } from './types.ts';

/** Returns any of the fittest responsive peers among `nodes`. */
export function fittestPeer(
  cluster: Pick<ClusterNode, 'node' | 'host' | 'isResponsive'>,
  nodes: readonly NodeId[],
  runtime: Pick<Runtime, 'random'>,
): NodeId | undefined {
  const peers = nodes.filter((node) => node !== cluster.node && cluster.isResponsive(node));
  const grades = peers.map((node) => cluster.host.fitness.gradeOf(node));
  const best = Math.min(...grades);
  const fittest = peers.filter((_node, at) => grades[at] === best);
  return fittest[Math.floor(runtime.random() * fittest.length)];
}

/** Returns the group's leader if that is well, while this node is sick or avoids its disk, and may never catch up. */
export function leaderToReadFrom(
  cluster: Pick<ClusterNode, 'node' | 'host' | 'leaders'>,
  group: GroupId,
): NodeId | undefined {
  const { fitness } = cluster.host;
  const leader = fitness.avoidsDisk || fitness.isSick(cluster.node) ? cluster.leaders.leaderOf(group) : undefined;
  return leader === undefined || leader === cluster.node || fitness.isSick(leader) ? undefined : leader;
}

/** If most nodes seem sick, the cause is probably on this node, or shared by all. */
function areMostWell(cluster: Pick<ClusterNode, 'host'>, nodes: readonly NodeId[]): boolean {
  return isMajority(nodes, (node) => !cluster.host.fitness.isSick(node));
}

/** Returns the nodes that are down, or sick. A node that has only just fallen silent may be busy, and is not among them. */
export function nodesNotToAwait(cluster: Pick<ClusterNode, 'nodes' | 'host' | 'isResponsive'>): ReadonlySet<NodeId> {
  const { fitness } = cluster.host;
  const infos = cluster.nodes();
  const judges = areMostWell(
    cluster,
    infos.map(({ node }) => node),
  );
  const mayBeBusy = ({ node, silentForMs = Infinity }: NodeInfo): boolean =>
    !cluster.isResponsive(node) && silentForMs < SLOW_NODE_ANSWER_MS && fitness.whyUnfit(node) === undefined;
  const hopeless = infos.filter((info) => !info.up || (judges && fitness.isSick(info.node) && !mayBeBusy(info)));
  return new Set(hopeless.map(({ node }) => node));
}

/**
 * Returns the responsive peers, each with its time for a question to all of them. An unfit one is asked too, because it
 * may well answer from memory, but gets little time.
 */
export function peersToAsk(
  cluster: Pick<ClusterNode, 'node' | 'nodes' | 'host' | 'isResponsive'>,
  timeoutMs: number,
): { readonly node: NodeId; readonly timeoutMs: number }[] {
  const nodes = cluster.nodes().map(({ node }) => node);
  const sickMs = areMostWell(cluster, nodes) ? SICK_NODE_ANSWER_MS : timeoutMs;
  const peers = nodes.filter((node) => node !== cluster.node && cluster.isResponsive(node));
  return peers.map((node) => ({ node, timeoutMs: cluster.host.fitness.gradeOf(node) > 0 ? sickMs : timeoutMs }));
}
