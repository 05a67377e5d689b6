/**
 * Owns interest in a subject or queue group from beyond leaf connections, those of this node and those of other nodes
 * in the cluster.
 */
import type { LeafPeer } from './leaf-peer.ts';
import type { RoutePeer } from './route-peer.ts';

interface FarNode {
  readonly members: number;
  /** Cluster name of the interested leaf servers on that node; empty if there are several. */
  readonly cluster: string;
}

/**
 * Member count announced to other nodes. If all members are beyond leaf connections, `leafs` is the name of their
 * cluster.
 */
export interface ToldMembers {
  readonly members: number;
  readonly leafs?: string | undefined;
}

export class FarInterest {
  /** The number of members by leaf connection; 1 for plain subscribers. */
  readonly links = new Map<LeafPeer, number>();
  /** Nodes on which only leaf servers are interested. */
  readonly nodes = new Map<RoutePeer, FarNode>();
  /** The value of `leafs` that was last sent to other nodes. */
  announced: string | undefined;

  get empty(): boolean {
    return this.links.size === 0 && this.nodes.size === 0;
  }

  setLink(peer: LeafPeer, members: number): void {
    if (members === 0) this.links.delete(peer);
    else this.links.set(peer, members);
  }

  /** `leafs` is undefined if clients of that node are interested as well. */
  setNode(peer: RoutePeer, { members, leafs }: ToldMembers): void {
    if (members === 0 || leafs === undefined) this.nodes.delete(peer);
    else this.nodes.set(peer, { members, cluster: leafs });
  }
}

/**
 * Calculates what to tell other nodes. `own`: the number of local subscribers. The interest of hubs is left out,
 * because each node has its own connection to them.
 */
export function toldMembers(own: number, far: FarInterest): ToldMembers {
  let members = 0;
  let cluster: string | undefined;
  for (const [peer, count] of far.links) {
    if (peer.isHub) continue;
    members += count;
    cluster = cluster === undefined || cluster === peer.cluster ? peer.cluster : '';
  }
  return own > 0 ? { members: own } : { members, leafs: cluster };
}
