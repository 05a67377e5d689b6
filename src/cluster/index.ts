/**
 * Public interface of cluster/: the nodes of a cluster, the links between them, and the catalogue of streams.
 *
 * Nodes find each other through the configured routes, and each pair keeps one link. Together they run the *meta
 * group*, a Raft group that replicates the *catalogue*: the list of nodes and streams, and of which nodes hold each
 * stream. The meta leader only changes that list, and every node then opens or deletes its own replicas to match. This
 * module doesn't know what a stream is, and hosts any state machine. Read it in this order:
 *
 *     types.ts                        nodes, the catalogue, and what the cluster offers to its users.
 *     clustered-node.ts               connects the parts below. standalone-node.ts is the same for a single server.
 *     links.ts                        how frames reach another node. transport/ carries them, and wire/ encodes them.
 *     known-nodes.ts                  finds the other nodes.
 *     call-table.ts                   what one node can ask another.
 *     meta/meta-joiner.ts             opens or joins the meta group, or forms it with meta/formation.ts.
 *     catalogue/catalogue-state.ts    the catalogue. catalogue-writer.ts changes it, and placement.ts chooses nodes.
 *     held-groups.ts                  opens and deletes this node's replicas; reconfigurator.ts moves a group.
 *     leader-table.ts, interest.ts    tell the other nodes which groups this one leads, and what it subscribes to.
 *     rescue/rescue.ts                recovers groups that can't elect a leader.
 *
 * A node of a cluster is constructed in this order:
 *
 *     const links = await createLinks({ node, clusterName, listen, ... });
 *     const host = await createRaftHost({ transport: links.raft, ... });      // raft/
 *     const cluster = await createCluster({ host, peers: { links, routes, ... }, ... });
 *     cluster.catalogue.onChange(...); cluster.onTraffic(...); cluster.calls.serve(...);   // before the start
 *     await cluster.start();
 *
 * A standalone server omits `createLinks` and `peers`, and its host's transport drops all frames. gRPC and protobuf are
 * only loaded if there are peers.
 */
import { resolveAll } from '../base/platform/host-lookup.ts';
import type { ClusteredNode } from './clustered-node.ts';
import type { NodeLinks } from './transport/node-links.ts';
import type { ClusterNodeOptions, LinkOptions } from './options.ts';
import { StandaloneNode } from './standalone-node.ts';
import type { ClusterNode } from './types.ts';

export * from './types.ts';
export type { Answer, CallHandler, CallName, Question } from './call-table.ts';
export type { MessagePosition, Weight } from './rescue/step-messages.ts';
export { holdersOf } from './catalogue/catalogue-state.ts';
export { HeldGroups } from './held-groups.ts';
export { hasTag } from './catalogue/placement.ts';
export { fittestPeer, leaderToReadFrom, nodesNotToAwait, peersToAsk } from './sick-peers.ts';
export { fileState, volatileState, type DurableState } from './node-state.ts';
export type { NodeLinks } from './transport/node-links.ts';
export type { PeerOptions, PeerTlsOptions } from './options.ts';

/** The network services that a clustered node needs: links and name resolution. */
export interface PeerNetwork {
  /** Creates the links. They start to listen when the cluster starts. */
  createLinks(options: LinkOptions): Promise<NodeLinks>;
  /** Resolves a name to all of its IP addresses. */
  readonly resolve: (host: string) => Promise<readonly string[]>;
}

/** Creates gRPC links. */
export async function createLinks(options: LinkOptions): Promise<NodeLinks> {
  const links = await import('./transport/grpc-links.ts');
  return new links.GrpcLinks(options);
}

export const systemNetwork: PeerNetwork = { createLinks, resolve: resolveAll };

let clusteredCode: Promise<{ readonly ClusteredNode: typeof ClusteredNode }> | undefined;

/** Loads the code that only nodes with peers need. Later calls don't wait for the module loader. */
export function loadClusteredCode(): NonNullable<typeof clusteredCode> {
  return (clusteredCode ??= import('./clustered-node.ts'));
}

export async function createCluster(options: ClusterNodeOptions): Promise<ClusterNode> {
  if (options.peers === undefined) return new StandaloneNode(options);
  const code = await loadClusteredCode();
  return new code.ClusteredNode(options, options.peers);
}
export type { LevelStatus } from './types.ts';
export { FIRST_REVISION } from './types.ts';
export { labelOf } from './catalogue/stream-label.ts';
