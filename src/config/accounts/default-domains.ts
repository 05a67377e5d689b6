/**
 * Implements `default_js_domain`: clients of an account without JetStream on this server use that of another domain,
 * reached through a leaf connection, as if it were local. It works by mapping the API's subjects.
 */
import type { AccountOptions, SecurityOptions } from './options.ts';
import type { Position, Problems } from '../tables/problems.ts';

/** Subjects that stay on their own side of a link, and what follows `$JS.<domain>.API.` in their place. */
const SUBJECTS = { '$JS.API.>': '>', '$KV.>': '$KV.>', '$OBJ.>': '$OBJ.>' };

const ACCOUNT_KEY = /^A[A-Z2-7]{55}$/;

/** The domain for each account; empty for a server without a domain. */
export type DefaultDomains = Readonly<Record<string, string>>;

export function withDefaultDomains(
  security: SecurityOptions,
  domains: DefaultDomains,
  where: { readonly hasJetStream: boolean; readonly position: Position | undefined; readonly problems: Problems },
): SecurityOptions {
  const { hasJetStream, position, problems } = where;
  const fail = (account: string, reason: string): void => {
    problems.error(position, `default_js_domain: "${account}" ${reason}`);
  };
  for (const [name, domain] of Object.entries(domains)) {
    const account = security.accounts.find((each) => each.name === name);
    const isSigned = security.operator !== undefined && ACCOUNT_KEY.test(name);
    if (account === undefined && !isSigned) fail(name, 'is not one of the accounts');
    else if (name === security.systemAccount) fail(name, 'is the system account, which has no JetStream');
    else if (domain !== '' && !/^[^.*>\s]+$/.test(domain)) fail(name, `has an invalid domain name "${domain}"`);
    else if (domain !== '' && hasJetStream && account?.jetStream !== undefined) {
      fail(name, 'has JetStream on this server, which its clients are to use');
    }
  }
  return { ...security, accounts: security.accounts.map((account) => withDefaultDomain(account, domains)) };
}

export function withDefaultDomain(account: AccountOptions, domains: DefaultDomains): AccountOptions {
  const domain = domains[account.name] ?? '';
  if (domain === '') return account;
  const added = Object.entries(SUBJECTS).map(([source, rest]) => ({
    source,
    destinations: [{ subject: `$JS.${domain}.API.${rest}`, percent: 100, cluster: undefined }],
  }));
  return { ...account, mappings: [...account.mappings, ...added] };
}
