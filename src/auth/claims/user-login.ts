/** Decides whether the claims of a user and of its account let it be connected now, and with which rights. */
import { BlockList, isIP } from 'node:net';
import { CLAIM_FIELDS, fieldProblem, SCOPE, USER_SETTINGS } from '../../base/logins/claim-fields.ts';
import { flagIn, type JsonObject, numberIn, objectIn, textIn, textsIn } from '../../base/text/json-fields.ts';
import { type Claims, timeProblem } from '../../base/logins/nats-jwt.ts';
import { ERR } from '../../protocol/index.ts';
import { type Identity, type IdentityExpiry, UserPermissions } from '../../server/index.ts';
import {
  CONNECTION_TYPES,
  type ConnectionType,
  type PermissionOptions,
  withoutCalloutRequests,
} from '../../config/index.ts';
import type { AccountClaims } from './account-claims.ts';
import { permissionClaims } from './permission-claims.ts';
import { fillTemplates } from './scope-template.ts';
import { allowedSeconds } from './time-ranges.ts';

/** A client's verified login. It is checked again when the claims of its account change. */
export interface UserLogin {
  readonly claims: Claims;
  /** The claims as the client sent them. Undefined: an auth callout service made them. */
  readonly jwt: string | undefined;
  readonly host: string;
  readonly connectionType: ConnectionType;
  /** The name to show for the user. Empty or undefined: its public key. */
  readonly name?: string;
}

export interface AdmissionRules {
  /** Whether to refuse users that are signed by the account's own key. */
  readonly strictSigningKeys: boolean;
  readonly systemAccount: string;
  readonly nowMs: number;
  /** Unix time in seconds at which the operator's claims expire. */
  readonly endsAt?: number;
}

export type RefusalCause = 'revoked' | 'userExpired' | 'accountExpired' | 'notConfigured' | 'bearer' | 'terms';

/** `why` is for the log. */
export type Admission =
  | { readonly kind: 'admitted'; readonly identity: Identity }
  | { readonly kind: 'refused'; readonly cause: RefusalCause; readonly why: string };

function refused(cause: RefusalCause, why: string): Admission {
  return { kind: 'refused', cause, why };
}

/** Returns the account that the user's claims name. */
export function accountOfUser({ issuer, nats }: Claims): string {
  return textIn(nats, 'issuer_account') || issuer;
}

export function admit(login: UserLogin, account: AccountClaims, rules: AdmissionRules): Admission {
  const { claims } = login;
  const scope = account.signers.get(claims.issuer);
  const invalid = invalidity(claims, account, rules);
  if (invalid !== undefined) return invalid;
  const settings = scope === undefined ? claims.nats : objectIn(scope, 'template');
  const isBearer = flagIn(settings, 'bearer_token');
  if (isBearer && account.disallowsBearers) return refused('bearer', 'the account allows no bearer tokens');
  if (!allowsType(settings, login.connectionType))
    return refused('terms', `the user may not connect as ${login.connectionType}`);
  if (!allowsHost(settings, login.host)) return refused('terms', 'the user may not connect from this address');
  const secondsLeft = allowedSeconds(settings, new Date(rules.nowMs));
  if (secondsLeft === 0) return refused('terms', 'the user may not connect at this time of day');
  const claimed = permissionsOf(claims, account, scope === undefined ? undefined : settings);
  if (claimed === 'impossible') return refused('terms', "the templates in the signing key's scope can't be filled");
  const permissions = account.callout === undefined ? claimed : withoutCalloutRequests(claimed);
  const limit = (name: 'subs' | 'payload'): number => {
    const value = numberIn(settings, name, claims.version === 1 ? -1 : 0);
    // Callout services for configured accounts often leave the limits out, because the reference server ignores them.
    return account.isConfigured && value === 0 ? -1 : value;
  };
  const identity: Identity = {
    account: account.key,
    isSystemAccount: account.key === rules.systemAccount,
    user: login.name === undefined || login.name === '' ? claims.subject : login.name,
    signed: {
      isBearer,
      jwt: isBearer ? undefined : login.jwt,
      issuer: claims.issuer,
      name: claims.name,
      tags: textsIn(claims.nats, 'tags'),
    },
    grant: { claims, host: login.host, atMs: rules.nowMs },
    permissions: permissions && new UserPermissions(permissions),
    responses: permissions?.responses,
    maxPayload: lower(limit('payload'), account.settings.maxPayloadBytes),
    maxSubscriptions: lower(limit('subs'), account.settings.maxSubscriptions),
    maxConnections: lower(account.settings.maxConnections, -1),
    expiry: expiryOf(claims, account, {
      timesEndMs: (Math.floor(rules.nowMs / 1000) + secondsLeft) * 1000,
      endsAt: rules.endsAt ?? Infinity,
    }),
  };
  return { kind: 'admitted', identity };
}

/** Returns the refusal if the user's claims count for nothing, wherever and however it connects. */
function invalidity(claims: Claims, account: AccountClaims, rules: AdmissionRules): Admission | undefined {
  const nowSeconds = Math.floor(rules.nowMs / 1000);
  if (!maySign(claims.issuer, account, rules.strictSigningKeys)) {
    return refused('terms', 'the key that signed the user may not sign for the account');
  }
  const [ofAccount, ofUser] = [timeProblem(account.claims, nowSeconds), timeProblem(claims, nowSeconds)];
  if (ofAccount !== undefined) return refused('accountExpired', `the account's ${ofAccount}`);
  if (ofUser !== undefined) return refused('userExpired', `the user's ${ofUser}`);
  if (isRevoked(claims, account)) return refused('revoked', 'the user is revoked');
  const scope = account.signers.get(claims.issuer);
  if (scope !== undefined && Object.keys(USER_SETTINGS).some((field) => isSet(claims.nats[field]))) {
    return refused('terms', 'the user has rights of its own, although its signing key has a scope');
  }
  const problem = fieldProblem(claims.nats, CLAIM_FIELDS.user) ?? fieldProblem(scope ?? {}, SCOPE);
  return problem === undefined ? undefined : refused('terms', problem);
}

function maySign(issuer: string, account: AccountClaims, strict: boolean): boolean {
  return issuer === account.key ? !strict : account.signers.has(issuer);
}

function isRevoked({ subject, issuedAt }: Claims, { revocations }: AccountClaims): boolean {
  return [subject, '*'].some((key) => Object.hasOwn(revocations, key) && issuedAt <= numberIn(revocations, key));
}

/** Whether a claim says anything. Tools write empty fields for what is not set. */
function isSet(value: unknown): boolean {
  if (typeof value !== 'object' || value === null)
    return value !== undefined && value !== null && value !== 0 && value !== false;
  return Object.values(value).some(isSet);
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
function allowsType(settings: JsonObject, type: ConnectionType): boolean {
  const written = textsIn(settings, 'allowed_connection_types').map((name) => name.toUpperCase());
  return written.length === 0 || CONNECTION_TYPES.some((known) => known === type && written.includes(known));
}

/** Whether the claims allow this address. Old claims have a text with commas instead of a list. */
function allowsHost(settings: JsonObject, host: string): boolean {
  const networks = [...textsIn(settings, 'src'), ...textIn(settings, 'src').split(',')].filter(
    (network) => network !== '',
  );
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

function expiryOf(
  user: Claims,
  account: AccountClaims,
  { timesEndMs, endsAt }: { readonly timesEndMs: number; readonly endsAt: number },
): IdentityExpiry | undefined {
  const ofUser = Math.min(user.expiresAt > 0 ? user.expiresAt * 1000 : Infinity, timesEndMs);
  const { expiresAt } = account.claims;
  const ofAccount = Math.min(expiresAt > 0 ? expiresAt : Infinity, endsAt) * 1000;
  if (Math.min(ofUser, ofAccount) === Infinity) return undefined;
  return ofUser <= ofAccount
    ? { atMs: ofUser, error: ERR.userExpired }
    : { atMs: ofAccount, error: ERR.accountExpired };
}
