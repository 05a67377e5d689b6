/** Keeps the last known memory pressure of every node, in a form that is cheap to look up for each publish. */
import type { NodeId } from '../../base/brand.ts';
import { higherPressure, type MemoryPressure, type NodeMemory } from '../../base/memory/memory-pressure.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import type { GroupId } from '../../raft/index.ts';
import { PRESSURE_FRESH_MS } from '../time-limits.ts';

export class ClusterPressure {
  readonly #cluster: ClusterNode;
  readonly #memory: NodeMemory;
  readonly #runtime: Runtime;
  /** Other nodes whose pressure is not normal. A node that is down holds nothing up. */
  readonly #others = new Map<NodeId, MemoryPressure>();
  #staleAtMs = -Infinity;

  constructor(cluster: ClusterNode, memory: NodeMemory, runtime: Runtime) {
    this.#cluster = cluster;
    this.#memory = memory;
    this.#runtime = runtime;
  }

  ofNode(node: NodeId): MemoryPressure {
    return node === this.#cluster.node ? this.#memory.pressure : (this.#current().get(node) ?? 'normal');
  }

  /** The highest pressure among the members of a stream that has a replica on this node. */
  ofGroup(group: GroupId): MemoryPressure {
    let highest = this.#memory.pressure;
    if (!this.#cluster.clustered || this.#current().size === 0) return highest;
    for (const member of this.#cluster.catalogue.streamOfGroup(group)?.members ?? []) {
      highest = higherPressure(highest, this.#others.get(member) ?? 'normal');
    }
    return highest;
  }

  #current(): ReadonlyMap<NodeId, MemoryPressure> {
    const nowMs = this.#runtime.monotonicMs();
    if (nowMs < this.#staleAtMs) return this.#others;
    this.#staleAtMs = nowMs + PRESSURE_FRESH_MS;
    this.#others.clear();
    for (const { node, up, memoryPressure = 'normal' } of this.#cluster.nodes()) {
      if (up && node !== this.#cluster.node && memoryPressure !== 'normal') this.#others.set(node, memoryPressure);
    }
    return this.#others;
  }
}
