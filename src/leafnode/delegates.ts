/**
 * Elects the delegate: the one node that subscribes for its cluster at a hub to which several nodes are connected. With
 * two delegates, the hub would send each of them every message for a stream, which would be stored twice.
 *
 * The nodes inform each other by subscribing to subjects on which nothing is ever published: "I am connected", "I claim
 * the role", and "I am elected". A node that sees no other claim or delegate claims, and asks all other nodes for an
 * answer. Their answers arrive after everything that they announced before, so of two nodes that claimed at the same
 * time, each sees the claim of the other one, and the one with the smaller name becomes the delegate. It continues
 * until its connection ends.
 */
import type { NodeId } from '../base/brand.ts';
import { settleAll } from '../base/caught-bugs.ts';
import type { Runtime } from '../base/runtime.ts';
import { shortHash } from '../base/text/short-hash.ts';
import { SLOW_NODE_ANSWER_MS } from '../base/time-limits.ts';
import type { ClusterNode } from '../cluster/index.ts';
import type { AccountSubjects, Interest, InterestWatcher, SubjectRouter } from '../router/index.ts';
import { DELEGATE_START_MS } from './time-limits.ts';

/** Interest in these subjects is never sent over a leaf connection. */
export const INTERNAL_SUBJECTS = '$MILLRACE.>';
const LINKED = '$MILLRACE.LEAF.LINKED.';
const CLAIMS = '$MILLRACE.LEAF.CLAIMS.';
const ELECTED = '$MILLRACE.LEAF.SPEAKS.';

interface Hub {
  /** Hash of the hub's name, which is the last token of all subjects. */
  readonly hash: string;
  links: number;
  readonly unlink: () => void;
  /** Ends this node's claim. Undefined if it has none. */
  withdraw: (() => void) | undefined;
  /** Ends this node's role as delegate. Undefined if it is not the delegate. */
  cease: (() => void) | undefined;
}

export interface DelegatesOptions {
  readonly router: SubjectRouter;
  readonly account: AccountSubjects;
  readonly runtime: Runtime;
  /** Undefined if there are no other nodes. */
  readonly cluster: Pick<ClusterNode, 'node' | 'nodes' | 'onNodesChange' | 'calls'> | undefined;
}

export class Delegates implements InterestWatcher {
  readonly #options: DelegatesOptions;
  readonly #sinceMs: number;
  /** Hubs to which this node is connected, by cluster name. */
  readonly #hubs = new Map<string, Hub>();
  readonly #listeners: (() => void)[] = [];

  constructor(options: DelegatesOptions) {
    this.#options = options;
    const { account, cluster, runtime } = options;
    this.#sinceMs = runtime.monotonicMs();
    account.watch(this);
    if (cluster === undefined) return;
    const reviewAll = (): void => {
      for (const hub of this.#hubs.values()) this.#review(hub);
    };
    cluster.onNodesChange(reviewAll);
    runtime.after(DELEGATE_START_MS, reviewAll);
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  isDelegate({ cluster }: { readonly cluster: string }): boolean {
    return this.#hubs.get(cluster)?.cease !== undefined;
  }

  /** Call it when a connection to a hub is open, and the returned function when it is closed. */
  linked(cluster: string): () => void {
    const hub = this.#hubs.getOrInsertComputed(cluster, () => {
      const hash = shortHash(cluster);
      return { hash, links: 0, unlink: this.#announce(LINKED + hash), withdraw: undefined, cease: undefined };
    });
    hub.links++;
    this.#review(hub);
    return () => {
      hub.links--;
      if (hub.links > 0) return;
      this.#hubs.delete(cluster);
      hub.unlink();
      hub.withdraw?.();
      hub.withdraw = undefined;
      hub.cease?.();
      hub.cease = undefined;
    };
  }

  interestChanged({ filter }: Interest): void {
    if (![LINKED, CLAIMS, ELECTED].some((prefix) => filter.startsWith(prefix))) return;
    for (const hub of this.#hubs.values()) if (filter.endsWith(hub.hash)) this.#review(hub);
  }

  #review(hub: Hub): void {
    if (hub.cease !== undefined) {
      // Two delegates exist after a failure of the links between nodes. The one with the smaller name continues.
      if (!this.#hasSmaller(ELECTED, hub)) return;
      hub.cease();
      hub.cease = undefined;
      this.#changed();
      return;
    }
    if (hub.withdraw !== undefined) return;
    const isTaken = this.#others(ELECTED, hub).length > 0 || this.#others(CLAIMS, hub).length > 0;
    if (isTaken || this.#hasSmaller(LINKED, hub) || this.#awaitsNodes()) return;
    const { cluster } = this.#options;
    if (cluster === undefined) {
      this.#becomeDelegate(hub);
      return;
    }
    hub.withdraw = this.#announce(CLAIMS + hub.hash);
    void this.#decide(hub, cluster);
  }

  /** Waits until every other node has seen this node's claim, and this node all earlier ones. */
  async #decide(hub: Hub, cluster: NonNullable<DelegatesOptions['cluster']>): Promise<void> {
    const others = cluster.nodes().filter(({ node, up }) => up && node !== cluster.node);
    await settleAll(others.map(({ node }) => cluster.calls.call(node, 'echo', {}, SLOW_NODE_ANSWER_MS)));
    const { withdraw } = hub;
    // The connection to the hub has ended.
    if (withdraw === undefined) return;
    hub.withdraw = undefined;
    if (this.#others(ELECTED, hub).length === 0 && !this.#hasSmaller(CLAIMS, hub)) this.#becomeDelegate(hub);
    withdraw();
  }

  #becomeDelegate(hub: Hub): void {
    hub.cease = this.#announce(ELECTED + hub.hash);
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }

  #awaitsNodes(): boolean {
    const { cluster, runtime } = this.#options;
    if (cluster === undefined || runtime.monotonicMs() - this.#sinceMs >= DELEGATE_START_MS) return false;
    return cluster.nodes().some(({ node, up }) => !up && node !== cluster.node);
  }

  #hasSmaller(prefix: string, hub: Hub): boolean {
    return this.#others(prefix, hub).some((node) => node < this.#options.cluster!.node);
  }

  #others(prefix: string, { hash }: Hub): NodeId[] {
    return Array.from(this.#options.account.exact(prefix + hash)?.nodes ?? [], ({ node }) => node);
  }

  #announce(subject: string): () => void {
    const { router, account } = this.#options;
    return router.subscribe(account.name, subject, () => undefined);
  }
}
