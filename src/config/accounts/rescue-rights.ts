/**
 * Works out from the configuration who may run `server rescue`: users of the system account, or every client if the
 * cluster has no logins.
 */
import type { ServerOptions } from '../server-options.ts';

/**
 * True for a node of a cluster with no logins, accounts or leaf links. Each of its clients can delete every stream
 * already, and there is no system account to log in to, so each may ask for a rescue as well.
 */
export function isOpenToAll({ security, cluster, leafNodes }: ServerOptions): boolean {
  const { anonymous, operator, callout } = security;
  const hasLogins = anonymous.kind !== 'anybody' || operator !== undefined || callout !== undefined;
  return cluster !== undefined && leafNodes === undefined && !hasLogins && security.accounts.length <= 2;
}

/** False if no client could ask for a rescue, because the system account has no users. */
export function hasOperator(options: ServerOptions): boolean {
  const { security } = options;
  if (security.operator !== undefined) return security.operator.systemAccount !== undefined;
  const system = security.accounts.find(({ name }) => name === security.systemAccount);
  return (system?.users.length ?? 0) > 0 || security.callout !== undefined || isOpenToAll(options);
}
