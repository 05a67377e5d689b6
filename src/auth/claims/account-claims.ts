/** Translates the signed claims of an account to the options of this server. */
import { CLAIM_FIELDS, fieldProblem } from '../../base/logins/claim-fields.ts';
import {
  flagIn,
  type JsonObject,
  listIn,
  numberIn,
  objectIn,
  objectsIn,
  textIn,
  textsIn,
} from '../../base/text/json-fields.ts';
import { type Claims, decodeClaims } from '../../base/logins/nats-jwt.ts';
import { isNkey } from '../../base/logins/nkey.ts';
import { hasWildcards, isLiteralSubject } from '../../base/matching/subjects.ts';
import {
  type AccountJetStreamOptions,
  type AccountOptions,
  type CalloutOptions,
  mappingProblem,
  type PermissionOptions,
  type SubjectMappingOptions,
} from '../../config/index.ts';
import { permissionClaims } from './permission-claims.ts';

/** The general limits that an account with tiers shows. They apply to no stream. */
const BESIDE_TIERS: AccountJetStreamOptions = {
  maxMemoryBytes: 0,
  maxStorageBytes: 0,
  maxStreams: 0,
  maxConsumers: 0,
  maxAckPending: 0,
  memoryMaxStreamBytes: 0,
  storageMaxStreamBytes: 0,
  maxBytesRequired: false,
};

export interface AccountClaims {
  /** The account's public key, which is also its name. */
  readonly key: string;
  readonly jwt: string;
  readonly claims: Claims;
  /**
   * Options that accounts in the configuration have as well, except exports and imports, which depend on other
   * accounts.
   */
  readonly settings: Omit<AccountOptions, 'exports' | 'imports'>;
  /** True for an account of the configuration, for which an auth callout service signs users. */
  readonly isConfigured: boolean;
  /** Further keys that may sign users, with the scope of these users if it is limited. */
  readonly signers: ReadonlyMap<string, JsonObject | undefined>;
  /** By the key of a user: claims issued at or before this Unix time, in seconds, are refused. `*`: all users. */
  readonly revocations: JsonObject;
  readonly disallowsBearers: boolean;
  /** Permissions of users that have none of their own. */
  readonly defaultPermissions: PermissionOptions | undefined;
  /** Undefined: no auth callout service listens in the account. */
  readonly callout: Pick<CalloutOptions, 'users' | 'allowedAccounts' | 'xkey'> | undefined;
  readonly tags: readonly string[];
  /** Activations of other accounts, by the token in the import. */
  readonly activations: ReadonlyMap<string, Claims>;
}

export type ReadAccount =
  | { readonly ok: true; readonly account: AccountClaims }
  | { readonly ok: false; readonly reason: string };

/** Reads the claims of an account. `trustedKeys`: keys of the operator that may sign accounts. */
export function readAccount(jwt: string, trustedKeys: readonly string[]): ReadAccount {
  const decoded = decodeClaims(jwt);
  if (!decoded.ok) return decoded;
  const { claims } = decoded;
  if (claims.kind !== 'account') return { ok: false, reason: 'not an account claim' };
  if (!isNkey('account', claims.subject)) return { ok: false, reason: 'the subject is not an account' };
  if (!trustedKeys.includes(claims.issuer)) return { ok: false, reason: 'the issuer is not trusted' };
  const problem = fieldProblem(claims.nats, CLAIM_FIELDS.account) ?? excess(claims);
  return problem === undefined ? { ok: true, account: accountOf(jwt, claims) } : { ok: false, reason: problem };
}

/** Returns which limit of its operator the account exceeds. Undefined: none. */
function excess({ nats }: Claims): string | undefined {
  const limits = objectIn(nats, 'limits');
  for (const shared of ['imports', 'exports'] as const) {
    const limit = numberIn(limits, shared, -1);
    if (limit >= 0 && listIn(nats, shared).length > limit) {
      return `the account contains more ${shared} than its operator limit of ${limit}`;
    }
  }
  // As in the reference server, this limit counts only if the number of exports is limited.
  const forbidsWildcards = numberIn(limits, 'exports', -1) >= 0 && !flagIn(limits, 'wildcards');
  if (forbidsWildcards && objectsIn(nats, 'exports').some((each) => hasWildcards(textIn(each, 'subject')))) {
    return 'the account contains wildcard exports that are not allowed by the operator';
  }
  return undefined;
}

/**
 * Stands in for a system account whose claims no server has yet, so that a user signed by the account's own key can
 * push them.
 */
export function provisionalAccount(key: string): AccountClaims {
  const times = { issuedAt: 0, expiresAt: 0, notBefore: 0 };
  const limits = { subs: -1, payload: -1, conn: -1, leaf: -1 };
  const names = { issuer: '', subject: key, audience: '', name: '' };
  return accountOf('', { kind: 'account', version: 2, ...names, ...times, nats: { limits } });
}

function accountOf(jwt: string, claims: Claims): AccountClaims {
  const { nats, subject: key, version } = claims;
  const limits = objectIn(nats, 'limits');
  const limit = (name: string): number => numberIn(limits, name, version === 1 ? -1 : 0);
  return {
    key,
    jwt,
    claims,
    settings: {
      name: key,
      jwt,
      ...(claims.name !== '' && { title: claims.name }),
      users: [],
      jetStream: jetStreamOf(limits),
      maxPayloadBytes: limit('payload'),
      maxSubscriptions: limit('subs'),
      maxConnections: limit('conn'),
      maxLeafNodes: limit('leaf'),
      mappings: mappingsOf(nats).filter(({ source, destinations }) => !mappingProblem(source, destinations)),
      ...traceOf(objectIn(nats, 'trace')),
    },
    isConfigured: false,
    signers: new Map([
      ...textsIn(nats, 'signing_keys').map((signer) => [signer, undefined] as const),
      ...objectsIn(nats, 'signing_keys').map((scope) => [textIn(scope, 'key'), scope] as const),
    ]),
    revocations: objectIn(nats, 'revocations'),
    disallowsBearers: flagIn(limits, 'disallow_bearer') || flagIn(nats, 'disallow_bearer'),
    defaultPermissions: permissionClaims(objectIn(nats, 'default_permissions')),
    callout: calloutOf(objectIn(nats, 'authorization')),
    tags: textsIn(nats, 'tags'),
    activations: activationsIn(nats),
  };
}

function calloutOf(authorization: JsonObject): AccountClaims['callout'] {
  const users = textsIn(authorization, 'auth_users');
  if (users.length === 0) return undefined;
  const xkey = textIn(authorization, 'xkey') || undefined;
  return { users, allowedAccounts: textsIn(authorization, 'allowed_accounts'), xkey };
}

function activationsIn(nats: JsonObject): ReadonlyMap<string, Claims> {
  const activations = new Map<string, Claims>();
  for (const imported of objectsIn(nats, 'imports')) {
    const token = textIn(imported, 'token');
    const decoded = token === '' ? undefined : decodeClaims(token);
    if (decoded?.ok !== true || decoded.claims.kind !== 'activation') continue;
    if (fieldProblem(decoded.claims.nats, CLAIM_FIELDS.activation) === undefined)
      activations.set(token, decoded.claims);
  }
  return activations;
}

/** Returns where messages with trace headers are traced to. Without a sampling rate all of them are traced. */
function traceOf(trace: JsonObject): Pick<AccountOptions, 'trace'> {
  const destination = textIn(trace, 'dest');
  if (!isLiteralSubject(destination)) return {};
  return { trace: { destination, sampling: numberIn(trace, 'sampling') || 100 } };
}

/** Returns the limits of the account's JetStream. Undefined: the account has none. */
function jetStreamOf(limits: JsonObject): AccountJetStreamOptions | undefined {
  const written = objectIn(limits, 'tiered_limits');
  const tiers = Object.keys(written).map((name) => [name, storageLimits(objectIn(written, name))] as const);
  if (tiers.length === 0) return [storageLimits(limits)].find(allowsStorage);
  return tiers.some(([, tier]) => allowsStorage(tier))
    ? { ...BESIDE_TIERS, tiers: Object.fromEntries(tiers) }
    : undefined;
}

function allowsStorage({ maxMemoryBytes, maxStorageBytes }: AccountJetStreamOptions): boolean {
  return maxMemoryBytes !== 0 || maxStorageBytes !== 0;
}

function storageLimits(limits: JsonObject): AccountJetStreamOptions {
  const bytes = (name: string): number => Math.max(-1, numberIn(limits, name));
  /** Reads a limit where 0 means none. */
  const optional = (name: string): number => numberIn(limits, name) || -1;
  return {
    maxMemoryBytes: bytes('mem_storage'),
    maxStorageBytes: bytes('disk_storage'),
    maxStreams: optional('streams'),
    maxConsumers: optional('consumer'),
    maxAckPending: optional('max_ack_pending'),
    memoryMaxStreamBytes: optional('mem_max_stream_bytes'),
    storageMaxStreamBytes: optional('disk_max_stream_bytes'),
    maxBytesRequired: flagIn(limits, 'max_bytes_required'),
  };
}

/** Reads subject mappings, also invalid ones. A destination without a weight gets all messages. */
export function mappingsOf(nats: JsonObject): readonly SubjectMappingOptions[] {
  const mappings = objectIn(nats, 'mappings');
  return Object.keys(mappings).map((source) => {
    const destinations = objectsIn(mappings, source).map((destination) => ({
      subject: textIn(destination, 'subject'),
      percent: numberIn(destination, 'weight') || 100,
      cluster: textIn(destination, 'cluster') || undefined,
    }));
    return { source, destinations };
  });
}
