/**
 * Tracks which cluster this node belongs to, and refuses nodes of any other cluster. A cluster's identity is that of
 * its meta group: a random text, chosen when the cluster is formed and stored by every member. Names and addresses
 * don't distinguish clusters: a new cluster may have the name of another one, and its nodes may get addresses that
 * nodes of the other one had.
 *
 * A node without an identity, because its store is new or it has none, takes that of the cluster to which its own
 * routes lead. If they lead to no cluster, as those of a seed do, it takes that of the first cluster whose routes lead
 * to it.
 *
 * A single server with streams founds a cluster by itself, and marks its identity as grown. The nodes that were added
 * for it may have formed a cluster of their own before it returned. It invites them, and they follow if they have no
 * streams.
 *
 * A rescue gives the cluster a new identity. Disks that took no part in it keep the old one. Their nodes are refused
 * and told why, even if they still consider themselves a majority.
 */
import type { NodeId } from '../base/brand.ts';
import { LinkFailure } from './link-failures.ts';
import type { Approach } from './links.ts';

/** How a cluster with a new identity distinguishes its own nodes from those that it left behind. */
export interface Refounding {
  /** The identity that a rescue has prepared, and that other nodes may have taken already. */
  readonly nextId: string | undefined;
  /** Oldest first. */
  readonly formerIds: readonly string[];
  /** Nodes that continued with the cluster, and may not have taken the new identity yet. */
  readonly survivors: readonly NodeId[];
}

/** First characters of the identity of a cluster that grew from a single server. No random identity has a hyphen. */
export const GROWN = 'grown-';
const ANOTHER_CLUSTER = new LinkFailure('this node belongs to another cluster', { code: 'anotherCluster' });
/** The refusal by which a grown cluster invites a node of another cluster. */
export const INVITATION = new LinkFailure(`${ANOTHER_CLUSTER.message}, which grew from a single server`, {
  code: 'invitation',
});

export interface ClusterIdentityOptions {
  /** Returns the identity of this node's own meta group; empty if it has none. */
  readonly own: () => string;
  /** False once each of this node's routes has led to a node, or if it has none. */
  readonly awaitsRoutes: () => boolean;
  /** Identities of the nodes with a working link. */
  readonly connected: () => Iterable<string>;
}

export class ClusterIdentity {
  readonly #options: ClusterIdentityOptions;
  /** Identity of the cluster that this node joins or routes messages for; empty if not known yet. */
  #joined = '';
  #refounding: Refounding | undefined;
  /** Identities of the clusters that this process has left. */
  readonly #left = new Set<string>();

  constructor(options: ClusterIdentityOptions) {
    this.#options = options;
  }

  /** Call it at the start, and with each change. */
  setRefounding(refounding: Refounding): void {
    this.#refounding = refounding;
  }

  /** A connected node has changed its identity in a rescue. A node that has none of its own follows it. */
  changed(former: string, id: string): void {
    if (this.#options.own() === '' && former !== '' && former === this.#joined && id !== '') this.#joined = id;
  }

  /** This node has left the cluster `id`, and refuses its nodes until they have left it, too. */
  left(id: string): void {
    this.#left.add(id);
    this.#joined = '';
  }

  /**
   * Returns a reason to refuse a node with the identity `theirs` (empty if it has none), or undefined. If the node is
   * accepted, this node belongs to its cluster from now on.
   */
  refusal(theirs: string, approach: Approach, node?: NodeId): LinkFailure | undefined {
    if (this.#refounding !== undefined && theirs !== '') {
      const { nextId, formerIds, survivors } = this.#refounding;
      if (theirs === nextId) return undefined;
      if (formerIds.includes(theirs)) {
        const isOurs = node !== undefined && survivors.includes(node) && theirs === formerIds.at(-1);
        const text = `the cluster ${theirs} was founded anew without this node`;
        return isOurs ? undefined : new LinkFailure(text, { code: 'leftBehind', clusterId: theirs });
      }
    }
    const ours = this.#options.own() || this.#joined;
    if (approach === 'memory' && theirs === '')
      return new LinkFailure('only a member of a cluster may remember this node');
    if (theirs === '' || theirs === ours) return undefined;
    if (this.#isBound() || this.#left.has(theirs)) return ANOTHER_CLUSTER;
    const mayJoin = approach === 'called' || (approach === 'route' && !this.#options.awaitsRoutes());
    if (!mayJoin) return new LinkFailure('this node joins the cluster that its own routes lead to');
    this.#joined = theirs;
    return undefined;
  }

  /**
   * True if this node can't change to another cluster. A cluster that it only joined, without storing its meta group,
   * can be left once none of its nodes is connected, because it may have been formed again.
   */
  #isBound(): boolean {
    if (this.#options.own() !== '') return true;
    if (this.#joined === '') return false;
    for (const identity of this.#options.connected()) if (identity === this.#joined) return true;
    return false;
  }
}
