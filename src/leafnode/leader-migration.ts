/**
 * Implements `jetstream_cluster_migrate`: while this node's link to a remote is down, the leadership of that account's
 * streams, and of the catalogue, moves to nodes whose link is up. Only a node's own link leads to the hub, so a leader
 * without one can neither copy from the hub nor answer it. If no node is linked, leaders stay where they are.
 */
import type { NodeId } from '../base/brand.ts';
import { settleAll } from '../base/caught-bugs.ts';
import type { Runtime, Timer } from '../base/runtime.ts';
import { NODE_ANSWER_MS } from '../base/time-limits.ts';
import type { ClusterNode } from '../cluster/index.ts';
import { META_GROUP, type GroupHandle } from '../raft/index.ts';
import type { Remote } from './remote.ts';
import { MIGRATION_REVIEW_MS } from './time-limits.ts';

export interface LeaderMigrationParts {
  readonly cluster: Pick<ClusterNode, 'node' | 'nodes' | 'host' | 'catalogue' | 'calls'>;
  readonly runtime: Runtime;
  readonly remotes: () => Iterable<Pick<Remote, 'options' | 'unlinkedMs'>>;
}

export class LeaderMigration {
  readonly #parts: LeaderMigrationParts;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(parts: LeaderMigrationParts) {
    this.#parts = parts;
    parts.cluster.calls.serve('leafAccounts', () => ({ linked: this.#linkedAccounts() }));
  }

  /** Call it when the remotes have changed. */
  watch(): void {
    const { runtime, remotes } = this.#parts;
    const isWanted = [...remotes()].some(({ options }) => options.migrateAfterMs !== undefined);
    if (this.#stopped || this.#timer !== undefined || !isWanted) return;
    this.#timer = runtime.after(MIGRATION_REVIEW_MS, () => {
      void this.#review().finally(() => {
        this.#timer = undefined;
        this.watch();
      });
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  async #review(): Promise<void> {
    const { cluster, runtime } = this.#parts;
    const cutOff = this.#cutOffAccounts();
    if (cutOff.length === 0) return;
    const misplaced = [...cluster.host.groups()].filter(
      (group) => this.#accountsOf(group, cutOff).length > 0 && group.status.peers.length > 0,
    );
    if (misplaced.length === 0) return;
    const linked = await this.#askOthers();
    const transfers = misplaced.map(async (group) => {
      const needed = this.#accountsOf(group, cutOff);
      const fitting = group.status.voters.filter((node) => needed.every((name) => linked.get(node)?.includes(name)));
      const to = fitting[Math.floor(runtime.random() * fitting.length)];
      if (to !== undefined && !this.#stopped) await group.transferLeadership(to);
    });
    // The next review repeats a transfer that failed.
    await settleAll(transfers);
  }

  /** Returns the accounts whose links the leader of `group` needs, if one of them is in `cutOff`. */
  #accountsOf({ id }: GroupHandle, cutOff: readonly string[]): readonly string[] {
    const { cluster, remotes } = this.#parts;
    if (id !== META_GROUP) return cutOff.filter((name) => name === cluster.catalogue.streamOfGroup(id)?.account);
    return [...remotes()].flatMap(({ options }) => (options.migrateAfterMs === undefined ? [] : options.account));
  }

  /** Returns the linked accounts of each node that answers. */
  async #askOthers(): Promise<ReadonlyMap<NodeId, readonly string[]>> {
    const { cluster } = this.#parts;
    const linked = new Map<NodeId, readonly string[]>();
    const others = cluster
      .nodes()
      .filter(({ node, up }) => up && node !== cluster.node && cluster.host.fitness.whyUnfit(node) === undefined);
    const answers = others.map(async ({ node }) => {
      const answer = await cluster.calls.call(node, 'leafAccounts', {}, NODE_ANSWER_MS);
      linked.set(node, answer.linked);
    });
    await settleAll(answers);
    return linked;
  }

  #cutOffAccounts(): readonly string[] {
    const overdue = [...this.#parts.remotes()].filter(
      ({ options, unlinkedMs }) => unlinkedMs !== undefined && unlinkedMs >= (options.migrateAfterMs ?? Infinity),
    );
    return [...new Set(overdue.map(({ options }) => options.account))];
  }

  /** Accounts that have a link, and that this node would not give up itself. */
  #linkedAccounts(): readonly string[] {
    const remotes = [...this.#parts.remotes()];
    const lacking = remotes.filter(
      ({ options, unlinkedMs }) => unlinkedMs !== undefined && options.migrateAfterMs !== undefined,
    );
    return remotes
      .filter(({ unlinkedMs }) => unlinkedMs === undefined)
      .map(({ options }) => options.account)
      .filter((account) => !lacking.some(({ options }) => options.account === account));
  }
}
