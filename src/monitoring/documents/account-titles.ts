/**
 * Looks up the readable name of an account. With an operator, the names of accounts are keys, and their claims have a
 * readable name.
 */
import type { AccountOptions } from '../../config/index.ts';
import type { MonitoringSources } from '../sources.ts';

/** Titles by list of accounts. The registry returns the same list until an account changes. */
const known = new WeakMap<readonly AccountOptions[], ReadonlyMap<string, string>>();

export function accountTitle(sources: Pick<MonitoringSources, 'accountOptions'>, name: string): string {
  const accounts = sources.accountOptions();
  const titles = known.getOrInsertComputed(
    accounts,
    () => new Map(accounts.flatMap((account) => (account.title ? [[account.name, account.title]] : []))),
  );
  return titles.get(name) ?? name;
}
