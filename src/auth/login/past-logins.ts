/**
 * Looks up the present permissions of a client that logged in earlier and may have left, as when its MQTT will is due.
 * It is a pure function of the listener's login rules. Claims are judged as of their login, so that a revocation or a
 * changed scope counts, but their mere expiry does not.
 */
import type { Grant, PastLogin } from '../../base/logins/past-login.ts';
import type { AccountClaims } from '../claims/index.ts';
import type { Identity } from '../../server/index.ts';
import { CONNECTION_TYPES, type ConnectionType } from '../../config/index.ts';
import { decideByCallout } from './callout-users.ts';
import { type LoginRules, TOKEN_USER } from './rules.ts';
import { admitUnderOperator } from './signed-users.ts';

/** `signed`: the account's present claims, under an operator. Undefined: the client could no longer log in. */
export function presentRights(
  rules: LoginRules,
  login: PastLogin,
  { account, signed }: { readonly account: string; readonly signed: AccountClaims | undefined },
): Identity | undefined {
  const { user, grant } = login;
  const type = CONNECTION_TYPES.find((each) => each === login.connectionType);
  const identity =
    rules.anybody ?? (grant && type ? granted(rules, grant, type, signed) : configured(rules, user, type));
  if (identity !== undefined) return identity.account === account ? identity : undefined;
  // A name alone doesn't lead to claims. The node that stored it has checked them.
  const mayHaveClaims = type === undefined && (rules.operator ?? rules.callout) !== undefined;
  return mayHaveClaims ? { account, user, isSystemAccount: false } : undefined;
}

function configured(rules: LoginRules, name: string, type: ConnectionType | undefined): Identity | undefined {
  const unnamed = name === TOKEN_USER ? rules.token : name === '' ? rules.defaultUser : undefined;
  const user = unnamed ?? rules.byName.get(name) ?? rules.byKey.get(name);
  return type !== undefined && user?.connectionTypes?.includes(type) === false ? undefined : user?.identity;
}

function granted(
  rules: LoginRules,
  { claims, host, atMs }: Grant,
  connectionType: ConnectionType,
  account: AccountClaims | undefined,
): Identity | undefined {
  const { operator, callout } = rules;
  if (operator !== undefined && account !== undefined) {
    const login = { claims, jwt: undefined, host, connectionType };
    const admission = admitUnderOperator({ ...rules, operator }, login, account, atMs);
    return admission.kind === 'admitted' ? admission.identity : undefined;
  }
  if (callout === undefined) return undefined;
  const proofs = { answer: { kind: 'user', claims }, host, connectionType } as const;
  const decision = decideByCallout({ ...rules, callout }, proofs, { nowMs: atMs, loginName: '' });
  return decision.kind === 'accepted' ? decision.identity : undefined;
}
