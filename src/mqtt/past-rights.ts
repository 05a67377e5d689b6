/**
 * Records a device's login, and finds its rights later, on any server that shares the broker's streams.
 *
 * Servers that are joined by leaf links each have users of their own. A *site* is one such server or cluster. Only the
 * site of a login can say what has become of its user, so the others go by the permissions that were stored with it.
 */
import type { PastLogin, SiteLogin } from '../base/logins/past-login.ts';
import { type Identity, UserPermissions } from '../server/index.ts';
import type { BrokerContext } from './context.ts';

/** A stored login has no open requests, so it matters only that its user may answer at all. */
const SOME_ANSWERS = { max: 1, expiresMs: 0 };

export function recordLogin({ site }: BrokerContext, identity: Identity, connectionType: string): PastLogin {
  const { account, user, grant, permissions, responses } = identity;
  const name = site.nameIn(account);
  if (name === undefined) return { user, connectionType, grant };
  const { publish, subscribe } = permissions?.options ?? {};
  return { user, connectionType, grant, site: { name, publish, subscribe, mayAnswer: responses && true } };
}

export function isOfOtherSite({ site }: BrokerContext, account: string, name: string | undefined): boolean {
  return name !== undefined && name !== (site.nameIn(account) ?? '');
}

/** Undefined: the user is one of this site, and could no longer log in. */
export function rightsOf(context: BrokerContext, account: string, login: PastLogin): Identity | undefined {
  if (!isOfOtherSite(context, account, login.site?.name)) return context.authenticator.rightsOf?.(account, login);
  const { publish, subscribe, mayAnswer } = login.site!;
  const responses = mayAnswer === true ? SOME_ANSWERS : undefined;
  const permissions = publish && subscribe && new UserPermissions({ publish, subscribe, responses });
  return { account, user: login.user, isSystemAccount: false, permissions, responses };
}

/** Equal names prove nothing between sites, nor after a callout, which signs a new key for each connection. */
export function isSameUser(context: BrokerContext, login: PastLogin, { account, user, grant }: Identity): boolean {
  if (login.user !== user) return false;
  if (login.connectionType === undefined) return true;
  if (login.grant?.claims.subject !== grant?.claims.subject) return false;
  return grant !== undefined || !isOfOtherSite(context, account, login.site?.name);
}

/** Stands in for the site that earlier versions don't store. All that is known is that `server` has accepted the will. */
export function presumedSite(server: string, willSubject: string): SiteLogin {
  return { name: server, publish: { allow: [willSubject], deny: [] }, subscribe: { allow: [], deny: [] } };
}
