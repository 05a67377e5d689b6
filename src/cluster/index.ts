/**
 * Public interface of cluster/: the nodes of a cluster, the links between them, and the catalogue of streams. Order of
 * construction for a node of a cluster:
 *
 *     const links = await createLinks({ node, clusterName, listen, ... });
 *     const host = await createRaftHost({ transport: links.raft, ... });      // raft/
 *     const cluster = await createCluster({ host, peers: { links, routes, ... }, ... });
 *     cluster.onCatalogueChange(...); cluster.onTraffic(...); cluster.serve(...);   // before the start
 *     await cluster.start();
 *
 * A standalone server omits `createLinks` and `peers`, and its host's transport drops all frames. gRPC and protobuf are
 * only loaded if there are peers.
 */
import type { GrpcLinks } from './transport/grpc-links.ts';
import type { ClusterNodeOptions, LinkOptions } from './options.ts';
import { StandaloneNode } from './standalone-node.ts';
import type { ClusterNode } from './types.ts';

export * from './types.ts';
export { holdersOf } from './catalogue/catalogue-state.ts';
export { HeldGroups } from './held-groups.ts';
export { hasTag } from './catalogue/placement.ts';
export { fileState, volatileState, type DurableState } from './node-state.ts';
export type { GrpcLinks } from './transport/grpc-links.ts';
export type { PeerOptions, PeerTlsOptions } from './options.ts';

/** Creates gRPC links. They start to listen when the cluster starts. */
export async function createLinks(options: LinkOptions): Promise<GrpcLinks> {
  const links = await import('./transport/grpc-links.ts');
  return new links.GrpcLinks(options);
}

export async function createCluster(options: ClusterNodeOptions): Promise<ClusterNode> {
  if (options.peers === undefined) return new StandaloneNode(options);
  const { ClusteredNode } = await import('./clustered-node.ts');
  return new ClusteredNode(options, options.peers);
}
