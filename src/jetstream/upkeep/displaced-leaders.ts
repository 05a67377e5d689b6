/**
 * Remembers which node led a stream until it fell ill, so that the balancer can give the stream back. Every replica
 * keeps that for itself, because the successor may fall ill too.
 */
import type { NodeId } from '../../base/brand.ts';
import type { GroupId, NodeFitness } from '../../raft/index.ts';

export class DisplacedLeaders {
  readonly #fitness: Pick<NodeFitness, 'whyUnfit' | 'isLate'>;
  /** The latest known leader of each stream. */
  readonly #leaders = new Map<GroupId, NodeId>();
  readonly #displaced = new Map<GroupId, NodeId>();

  constructor(fitness: Pick<NodeFitness, 'whyUnfit' | 'isLate'>) {
    this.#fitness = fitness;
  }

  get byGroup(): ReadonlyMap<GroupId, NodeId> {
    return this.#displaced;
  }

  noteLeader(group: GroupId, leader: NodeId): void {
    const former = this.#leaders.get(group) ?? leader;
    this.#leaders.set(group, leader);
    if (former === leader) return;
    const first = this.#displaced.get(group) ?? former;
    // Lateness may come from the load of leading, and would return with the stream.
    const wasIll = this.#fitness.whyUnfit(former) !== undefined && !this.#fitness.isLate(former);
    if (wasIll && first !== leader) this.#displaced.set(group, first);
    else this.#displaced.delete(group);
  }

  keepOnly(isKept: (group: GroupId) => boolean): void {
    for (const group of this.#leaders.keys()) {
      if (isKept(group)) continue;
      this.#leaders.delete(group);
      this.#displaced.delete(group);
    }
  }
}
