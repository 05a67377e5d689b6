/**
 * Decides whether a node of the cluster may still run the previous release. Until none can, leaders keep to its apply
 * level (stream/apply-level.ts), so that its replicas understand every entry, and every node can go back to it.
 */
import type { NodeId } from '../base/brand.ts';
import type { ClusterNode } from '../cluster/index.ts';
import { APPLY_LEVEL, OLDEST_PEER_LEVEL } from '../stream/index.ts';

type Cluster = Pick<ClusterNode, 'nodes' | 'onNodesChange' | 'catalogueIsCurrent'>;

export class OlderNodes {
  readonly #cluster: Cluster;
  /** Until then, the catalogue may lack nodes that joined while this one was down. */
  #isCatalogueCurrent = false;
  /** All nodes, once they have been up with the newest level at the same moment. Empty if an older one was met since. */
  #upgraded: ReadonlySet<NodeId> = new Set();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async start(): Promise<void> {
    this.#cluster.onNodesChange(() => {
      this.#review();
    });
    await this.#cluster.catalogueIsCurrent();
    this.#isCatalogueCurrent = true;
    this.#review();
  }

  get level(): number {
    this.#review();
    return this.#upgraded.size > 0 ? APPLY_LEVEL : OLDEST_PEER_LEVEL;
  }

  /**
   * A node that was never seen has no level, and so counts as older. One that is down may be on its way back to the
   * previous release, whatever it said last. But once the upgrade was seen complete, an outage doesn't undo that.
   */
  #review(): void {
    const nodes = this.#cluster.nodes();
    const isComplete =
      nodes.every(({ applyLevel }) => applyLevel >= APPLY_LEVEL) &&
      (this.#upgraded.size > 0 || (this.#isCatalogueCurrent && nodes.every(({ up, jetstream }) => up || !jetstream)));
    this.#upgraded = new Set(isComplete ? nodes.map(({ node }) => node) : []);
  }
}
