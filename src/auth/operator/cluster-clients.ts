/**
 * Enforces the connection limits in the claims of accounts across the whole cluster. Each node reports how many clients
 * of a limited account it has, and when the newest came. A login does not wait for other nodes, so logins on several
 * nodes at once can exceed a limit, as a lowered limit does. The node with the newest clients then disconnects them and
 * reports again, until the account is within its limit.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import type { FrontEnd, OtherServers } from '../../server/index.ts';
import { ERR } from '../../protocol/index.ts';
import { CLIENT_COUNTS_TIMEOUT_MS } from '../time-limits.ts';

interface Clients {
  readonly count: number;
  /** When the newest of them connected. */
  readonly newestUs: number;
}

interface Report {
  /** Whether accounts that the report does not name have no clients on the node. */
  readonly isComplete: boolean;
  readonly accounts: readonly (Clients & { readonly account: string })[];
}

export interface ClusterClientsOptions {
  readonly cluster: Pick<ClusterNode, 'node' | 'nodes' | 'isUp' | 'calls' | 'onNodesChange'>;
  readonly frontEnd: FrontEnd;
  readonly runtime: Runtime;
  /** Returns the most clients that the account may have. Negative: any number. */
  readonly limitOf: (account: string) => number;
}

export class ClusterClients implements OtherServers {
  readonly #options: ClusterClientsOptions;
  /** Clients by node and account. A node's entry is replaced when it connects, and dropped when it leaves the cluster. */
  readonly #reported = new Map<NodeId, Map<string, Clients>>();
  /** Accounts whose clients on this node changed in this turn. */
  readonly #changed = new Set<string>();
  /** Connected nodes that were sent a complete report. */
  #informed: readonly NodeId[] = [];

  /** `cluster` must not have been started yet. */
  constructor(options: ClusterClientsOptions) {
    this.#options = options;
    options.frontEnd.accountClients.others = this;
    options.cluster.calls.serve('accountClients', (report, from) => {
      this.#receive(from, report);
    });
    options.cluster.onNodesChange(() => {
      this.#nodesChanged();
    });
  }

  clientsOf(account: string): number {
    return this.#elsewhere(account).reduce((sum, { count }) => sum + count, 0);
  }

  changedHere(account: string): void {
    if (this.#options.limitOf(account) >= 0) this.#reportSoon(account);
  }

  /** Call this when the account's claims have changed. */
  limitChanged(account: string): void {
    if (this.#options.frontEnd.accountClients.of(account).length === 0) return;
    this.#reportSoon(account);
    this.#closeSurplus(account);
  }

  #reportSoon(account: string): void {
    if (this.#changed.size === 0) {
      this.#options.runtime.soon(() => {
        this.#report(this.#informed, this.#changed, { isComplete: false });
        this.#changed.clear();
      });
    }
    this.#changed.add(account);
  }

  #nodesChanged(): void {
    const { cluster, frontEnd } = this.#options;
    const others = cluster.nodes().filter(({ node }) => node !== cluster.node);
    for (const node of this.#reported.keys()) {
      if (!others.some((other) => other.node === node)) this.#reported.delete(node);
    }
    const connected = others.filter(({ up }) => up).map(({ node }) => node);
    const added = connected.filter((node) => !this.#informed.includes(node));
    this.#informed = connected;
    this.#report(added, frontEnd.accountClients.accounts(), { isComplete: true });
  }

  #report(to: readonly NodeId[], named: Iterable<string>, { isComplete }: Pick<Report, 'isComplete'>): void {
    if (to.length === 0) return;
    const report: Report = {
      isComplete,
      accounts: Array.from(named, (account) => ({ account, ...this.#here(account) })),
    };
    for (const node of to) {
      // A node whose link broke gets a complete report later.
      this.#options.cluster.calls.call(node, 'accountClients', report, CLIENT_COUNTS_TIMEOUT_MS).catch(reportIfBug);
    }
  }

  /** An account without a limit is reported without clients, because their changes are not reported. */
  #here(account: string): Clients {
    const { frontEnd, limitOf } = this.#options;
    const ids = limitOf(account) < 0 ? [] : frontEnd.accountClients.of(account);
    const newest = frontEnd.connection(ids.at(-1) ?? 0);
    return { count: ids.length, newestUs: newest?.report().startUs ?? 0 };
  }

  #receive(from: NodeId, { isComplete, accounts }: Report): void {
    const known = (isComplete ? undefined : this.#reported.get(from)) ?? new Map<string, Clients>();
    this.#reported.set(from, known);
    for (const { account, ...clients } of accounts) {
      if (clients.count > 0) known.set(account, clients);
      else known.delete(account);
      this.#closeSurplus(account);
    }
  }

  #elsewhere(account: string): readonly Clients[] {
    return [...this.#reported].flatMap(([node, known]) =>
      this.#options.cluster.isUp(node) ? (known.get(account) ?? []) : [],
    );
  }

  /** Disconnects clients above the account's limit, as far as they are newer than all clients of other nodes. */
  #closeSurplus(account: string): void {
    const { frontEnd, limitOf } = this.#options;
    const limit = limitOf(account);
    if (limit < 0) return;
    const newestElsewhereUs = Math.max(0, ...this.#elsewhere(account).map(({ newestUs }) => newestUs));
    const surplus = frontEnd.accountClients.of(account).slice(Math.max(0, limit - this.clientsOf(account)));
    for (const id of surplus.toReversed()) {
      const connection = frontEnd.connection(id);
      if (connection === undefined || connection.report().startUs < newestElsewhereUs) return;
      connection.close('Maximum Account Connections Exceeded', ERR.maxAccountConnections);
    }
  }
}
