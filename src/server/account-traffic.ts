/** Sums the traffic of all connections of one kind since the server's start, for each account. */
import { addTraffic, noTraffic, type TrafficCounters } from './connection-report.ts';

export interface ConnectionTotals extends TrafficCounters {
  /** Connections that were closed because they read too slowly, or answered no pings. */
  slowConsumers: number;
  staleConnections: number;
}

interface Counted {
  /** Undefined before the login. */
  readonly account: string | undefined;
  readonly traffic: Readonly<TrafficCounters>;
}

export class AccountTraffic {
  readonly #open: () => Iterable<Counted>;
  readonly #closed = new Map<string | undefined, ConnectionTotals>();

  /** `open` returns the connections for which `closed` has not been called. */
  constructor(open: () => Iterable<Counted>) {
    this.#open = open;
  }

  closed({ account, traffic }: Counted, reason: string | undefined): void {
    const totals = totalsOf(this.#closed, account);
    addTraffic(totals, traffic);
    if (reason?.startsWith('Slow Consumer') === true) totals.slowConsumers++;
    if (reason === 'Stale Connection') totals.staleConnections++;
  }

  /** Reads the open connections once, and returns a function that looks up an account. */
  byAccount(): (account: string) => ConnectionTotals {
    const sums = this.#sums();
    return (account) => totalsOf(sums, account);
  }

  total(): ConnectionTotals {
    const total = noTotals();
    for (const each of this.#sums().values()) {
      addTraffic(total, each);
      total.slowConsumers += each.slowConsumers;
      total.staleConnections += each.staleConnections;
    }
    return total;
  }

  #sums(): Map<string | undefined, ConnectionTotals> {
    const sums = new Map(Array.from(this.#closed, ([account, totals]) => [account, { ...totals }]));
    for (const { account, traffic } of this.#open()) addTraffic(totalsOf(sums, account), traffic);
    return sums;
  }
}

export function noTotals(): ConnectionTotals {
  return { ...noTraffic(), slowConsumers: 0, staleConnections: 0 };
}

function totalsOf(sums: Map<string | undefined, ConnectionTotals>, account: string | undefined): ConnectionTotals {
  return sums.getOrInsertComputed(account, noTotals);
}
