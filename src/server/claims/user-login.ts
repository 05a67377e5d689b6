/** Owns deciding whether the claims of a user and of its account let it be connected now, and with which rights. */
import { BlockList, isIP } from 'node:net';
import { flagIn, type JsonObject, numberIn, objectIn, textIn, textsIn } from '../../base/json-fields.ts';
import { type Claims, untimely } from '../../base/nats-jwt.ts';
import { ERR } from '../protocol/index.ts';
import type { Identity, IdentityExpiry } from '../client/login/connection-auth.ts';
import { UserPermissions } from '../client/login/permissions.ts';
import { CONNECTION_TYPES, type ConnectionType, type PermissionOptions } from '../config/index.ts';
import type { AccountClaims } from './account-claims.ts';
import { permissionClaims } from './permission-claims.ts';
import { fillTemplates } from './scope-template.ts';
import { allowedSeconds } from './time-ranges.ts';

/** Claims that a user must not have if the key that signed it has a scope. */
const SCOPED_MEMBERS = [
  ...['pub', 'sub', 'resp', 'subs', 'data', 'payload', 'src', 'times', 'times_location'],
  ...['bearer_token', 'allowed_connection_types', 'proxy_required'],
];

/** A client's verified login. It is checked again when the claims of its account change. */
export interface UserLogin {
  readonly claims: Claims;
  /** The claims as the client sent them. Undefined: an auth callout service made them. */
  readonly jwt: string | undefined;
  readonly host: string;
  readonly connectionType: ConnectionType;
}

export interface LoginRules {
  /** Whether to refuse users that are signed by the account's own key. */
  readonly strictSigningKeys: boolean;
  readonly systemAccount: string;
  readonly nowMs: number;
}

export type Admission =
  | { readonly kind: 'admitted'; readonly identity: Identity; readonly isBearer: boolean }
  | { readonly kind: 'refused'; readonly why: 'signer' | 'revoked' | 'expired' | 'bearer' | 'terms' };

function refused(why: Extract<Admission, { kind: 'refused' }>['why']): Admission {
  return { kind: 'refused', why };
}

/** Returns the account that the user's claims name. */
export function accountOfUser({ issuer, nats }: Claims): string {
  return textIn(nats, 'issuer_account') || issuer;
}

export function admit(login: UserLogin, account: AccountClaims, rules: LoginRules): Admission {
  const { claims } = login;
  const nowSeconds = Math.floor(rules.nowMs / 1000);
  if (!maySign(claims.issuer, account, rules.strictSigningKeys)) return refused('signer');
  if (untimely(account.claims, nowSeconds) !== undefined || untimely(claims, nowSeconds) !== undefined) {
    return refused('expired');
  }
  if (isRevoked(claims, account)) return refused('revoked');
  const scope = account.signers.get(claims.issuer);
  if (scope !== undefined && SCOPED_MEMBERS.some((member) => isSaid(claims.nats[member]))) return refused('terms');
  const terms = scope === undefined ? claims.nats : objectIn(scope, 'template');
  const isBearer = flagIn(terms, 'bearer_token');
  if (isBearer && account.disallowsBearers) return refused('bearer');
  const permissions = permissionsOf(claims, account, scope === undefined ? undefined : terms);
  const secondsLeft = allowedSeconds(terms, new Date(rules.nowMs));
  const mayCome = allowsType(terms, login.connectionType) && allowsHost(terms, login.host);
  if (!mayCome || secondsLeft === 0 || permissions === 'impossible') return refused('terms');
  const limit = (name: 'subs' | 'payload'): number => numberIn(terms, name, claims.version === 1 ? -1 : 0);
  const identity: Identity = {
    account: account.key,
    isSystemAccount: account.key === rules.systemAccount,
    user: claims.subject,
    signed: {
      jwt: isBearer ? undefined : login.jwt,
      issuer: claims.issuer,
      name: claims.name,
      tags: textsIn(claims.nats, 'tags'),
    },
    permissions: permissions && new UserPermissions(permissions),
    responses: permissions?.responses,
    maxPayload: lower(limit('payload'), account.terms.maxPayloadBytes),
    maxSubscriptions: lower(limit('subs'), account.terms.maxSubscriptions),
    maxConnections: lower(account.terms.maxConnections, -1),
    expiry: expiryOf(claims, account, rules.nowMs + secondsLeft * 1000),
  };
  return { kind: 'admitted', identity, isBearer };
}

function maySign(issuer: string, account: AccountClaims, strict: boolean): boolean {
  return issuer === account.key ? !strict : account.signers.has(issuer);
}

function isRevoked({ subject, issuedAt }: Claims, { revocations }: AccountClaims): boolean {
  return [subject, '*'].some((key) => Object.hasOwn(revocations, key) && issuedAt <= numberIn(revocations, key));
}

/** Whether a claim says anything. Tools write empty members for what is not set. */
function isSaid(value: unknown): boolean {
  if (typeof value !== 'object' || value === null)
    return value !== undefined && value !== null && value !== 0 && value !== false;
  return Object.values(value).some(isSaid);
}

/**
 * Undefined: everything is allowed. `scope`: the permission template of the key that signed the user, if it has one.
 */
function permissionsOf(
  claims: Claims,
  account: AccountClaims,
  scope: JsonObject | undefined,
): PermissionOptions | 'impossible' | undefined {
  if (scope === undefined) return permissionClaims(claims.nats) ?? account.defaultPermissions;
  const template = permissionClaims(scope);
  if (template === undefined) return account.defaultPermissions;
  const user = { name: claims.name, key: claims.subject, tags: textsIn(claims.nats, 'tags') };
  const ofAccount = { name: account.claims.name, key: account.key, tags: account.tags };
  return fillTemplates(template, user, ofAccount) ?? 'impossible';
}

/** Whether the claims allow this type of connection. Unknown names of types are ignored. */
function allowsType(terms: JsonObject, type: ConnectionType): boolean {
  const written = textsIn(terms, 'allowed_connection_types').map((name) => name.toUpperCase());
  return written.length === 0 || CONNECTION_TYPES.some((known) => known === type && written.includes(known));
}

/** Whether the claims allow this address. Old claims have a text with commas instead of a list. */
function allowsHost(terms: JsonObject, host: string): boolean {
  const networks = [...textsIn(terms, 'src'), ...textIn(terms, 'src').split(',')].filter((network) => network !== '');
  if (networks.length === 0) return true;
  const allowed = new BlockList();
  for (const network of networks) {
    const [address = '', bits = ''] = network.trim().split('/');
    const version = isIP(address);
    const isPrefix = /^\d{1,3}$/.test(bits) && Number(bits) <= (version === 4 ? 32 : 128);
    if (version === 0 || !isPrefix) return false;
    allowed.addSubnet(address, Number(bits), version === 4 ? 'ipv4' : 'ipv6');
  }
  return allowed.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4');
}

/** Returns the lower of two limits, where a negative number means no limit. Undefined: neither limits anything. */
function lower(one: number, other: number): number | undefined {
  const limits = [one, other].filter((limit) => limit >= 0);
  return limits.length === 0 ? undefined : Math.min(...limits);
}

function expiryOf(user: Claims, account: AccountClaims, timesEndMs: number): IdentityExpiry | undefined {
  const ofUser = Math.min(user.expiresAt > 0 ? user.expiresAt * 1000 : Infinity, timesEndMs);
  const { expiresAt } = account.claims;
  const ofAccount = expiresAt > 0 ? expiresAt * 1000 : Infinity;
  if (Math.min(ofUser, ofAccount) === Infinity) return undefined;
  return ofUser <= ofAccount
    ? { atMs: ofUser, error: ERR.userExpired }
    : { atMs: ofAccount, error: ERR.accountExpired };
}
