/**
 * Observes the link to each other node for `/routez`: its number, its start, and the time of a round trip. A request
 * measures that time, when a link comes up and at intervals. It asks which nodes the other one reaches, to tell a node
 * that is down from a broken link.
 */
import type { NodeId } from '../base/brand.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import { type Runtime, type Timer, wallUsAt } from '../base/runtime.ts';
import type { ClusterNode } from '../cluster/index.ts';
import { FIRST_ROUND_TRIP_DELAY_MS, ROUND_TRIP_DELAY_MS, ROUND_TRIP_TIMEOUT_MS } from './time-limits.ts';

export interface RouteObservation {
  readonly id: number;
  readonly sinceUs: number;
  /** Undefined until the first measurement. */
  readonly rttUs: number | undefined;
}

interface Route {
  readonly id: number;
  readonly sinceMs: number;
  rttUs?: number;
  /** Nodes that the other one reached when it was last asked. */
  reached?: readonly string[];
  timer?: Timer;
}

type Cluster = Pick<ClusterNode, 'node' | 'nodes' | 'calls' | 'onNodesChange'>;

export class RouteWatch {
  readonly #cluster: Cluster;
  readonly #runtime: Runtime;
  /** The links that are up. */
  readonly #routes = new Map<NodeId, Route>();
  #lastId = 0;
  #stopped = false;

  /** `cluster` must not have been started yet. */
  constructor(cluster: Cluster, runtime: Runtime) {
    this.#cluster = cluster;
    this.#runtime = runtime;
    cluster.calls.serve('reachedNodes', () => ({ nodes: [...this.#routes.keys()] }));
    cluster.onNodesChange(() => {
      this.#review();
    });
  }

  /** Undefined: the link to the node is not up. */
  of(node: NodeId): RouteObservation | undefined {
    const route = this.#routes.get(node);
    if (route === undefined) return undefined;
    const { id, sinceMs, rttUs } = route;
    return { id, sinceUs: wallUsAt(this.#runtime, sinceMs), rttUs };
  }

  /** True if a connected node reached `node` when it was last asked, or has not been asked yet. */
  mayBeUpForOthers(node: NodeId): boolean {
    return [...this.#routes.values()].some(({ reached }) => reached?.includes(node) ?? true);
  }

  stop(): void {
    this.#stopped = true;
    this.#review();
  }

  #review(): void {
    const others = this.#cluster.nodes().filter(({ node, up }) => up && node !== this.#cluster.node);
    const watched = new Set(this.#stopped ? [] : others.map(({ node }) => node));
    for (const [node, { timer }] of this.#routes) {
      if (watched.delete(node)) continue;
      timer?.cancel();
      this.#routes.delete(node);
    }
    for (const node of watched) {
      const route = { id: ++this.#lastId, sinceMs: this.#runtime.monotonicMs() };
      this.#routes.set(node, route);
      void this.#measure(node, route, FIRST_ROUND_TRIP_DELAY_MS);
    }
  }

  async #measure(node: NodeId, route: Route, nextDelayMs: number): Promise<void> {
    const sentMs = this.#runtime.monotonicMs();
    const answer = await this.#cluster.calls.call(node, 'reachedNodes', {}, ROUND_TRIP_TIMEOUT_MS).catch(reportIfBug);
    route.rttUs = Math.round((this.#runtime.monotonicMs() - sentMs) * 1000);
    route.reached = answer?.nodes ?? [];
    if (this.#routes.get(node) !== route) return;
    route.timer = this.#runtime.after(nextDelayMs, () => void this.#measure(node, route, ROUND_TRIP_DELAY_MS));
  }
}
