/**
 * Checks the logins of clients and leaf links again after users or accounts have changed. Those that are still allowed
 * notice nothing.
 */
import type { SecurityOptions } from '../config/index.ts';
import type { FrontEnd } from './front-end.ts';
import type { RightsHolder } from './rights/rights-holder.ts';
import { ERR } from '../protocol/index.ts';

export function reviewLogins(frontEnd: FrontEnd, { accounts, operator }: SecurityOptions): void {
  for (const holder of frontEnd.rightsHolders()) {
    // An operator's users are checked when their claims change.
    if (operator === undefined || holder.identity?.signed === undefined) holder.reviewLogin();
  }
  const limits = new Map(accounts.map(({ name, maxConnections }) => [name, maxConnections]));
  const clients = new Map<string, RightsHolder[]>();
  for (const connection of frontEnd.connections()) {
    const account = connection.identity?.account;
    if (account === undefined || (limits.get(account) ?? -1) < 0) continue;
    clients.getOrInsert(account, []).push(connection);
  }
  for (const [account, connections] of clients) closeSurplus(connections, limits.get(account)!);
}

/** Closes connections above the account's limit, the newest first. */
export function closeSurplus(connections: readonly RightsHolder[], maxConnections: number): void {
  const byAge = [...connections].sort((a, b) => a.connectionId - b.connectionId);
  for (const surplus of byAge.slice(maxConnections)) {
    surplus.close('Maximum Account Connections Exceeded', ERR.maxAccountConnections);
  }
}
