/**
 * Parses the options of operator mode: which operators may sign accounts, and where accounts are loaded from. Without
 * `operator` or `trusted_keys`, the other options have no effect.
 */
import { readFileSync } from 'node:fs';
import { CLAIM_FIELDS, fieldProblem } from '../../base/logins/claim-fields.ts';
import { COMPATIBLE_VERSION, isOlderVersion } from '../../base/api/compatible-version.ts';
import { decodeClaims, type Claims, timeProblem } from '../../base/logins/nats-jwt.ts';
import { flagIn, textIn, textsIn } from '../../base/text/json-fields.ts';
import { isNkey } from '../../base/logins/nkey.ts';
import { systemTimeUs } from '../../base/runtime.ts';
import { decodeText } from '../../base/text/text-encoding.ts';
import type { OperatorOptions, ResolverOptions } from './options.ts';
import type { Position, Problems } from '../tables/problems.ts';
import { text, texts, type Reader, type Reading } from '../tables/readers.ts';
import { resolver } from './resolver.ts';
import { set, type OptionHandler } from '../tables/section.ts';
import type { DialingTlsOptions } from '../tls/tls-options.ts';
import { dialingTls } from '../tls/tls.ts';
import { kindName } from '../syntax/values.ts';

export interface OperatorDraft {
  operators?: readonly { readonly jwt: string; readonly claims: Claims }[];
  /** Keys of operators that are trusted without their claims. */
  trustedKeys?: readonly string[];
  resolver?: ResolverOptions;
  resolverTls?: DialingTlsOptions;
  preload?: readonly { readonly account: string; readonly jwt: string }[];
  pinnedAccounts?: readonly string[];
  sentinel?: string;
  position?: Position;
}

/** A JWT, or a file that contains one, with or without lines of dashes around it. */
const operators: Reader<NonNullable<OperatorDraft['operators']>> = (reading) => {
  const read: { readonly jwt: string; readonly claims: Claims }[] = [];
  for (const written of texts(reading) ?? []) {
    const problem = (reason: string): void => {
      reading.problems.error(reading.position, `error parsing operator JWT: ${reason}`);
    };
    const jwt = written.startsWith('eyJ') ? written : readJwtFile(written, problem);
    if (jwt === undefined) continue;
    const decoded = decodeClaims(jwt);
    if (!decoded.ok) problem(decoded.reason);
    else if (decoded.claims.kind !== 'operator') problem('not an operator claim');
    else {
      const reason = operatorProblem(decoded.claims);
      if (reason !== undefined) problem(reason);
      read.push({ jwt, claims: decoded.claims });
    }
  }
  return read;
};

function operatorProblem(claims: Claims): string | undefined {
  const wanted = textIn(claims.nats, 'assert_server_version');
  const isMet = wanted === '' || (/^\d+\.\d+\.\d+$/.test(wanted) && !isOlderVersion(COMPATIBLE_VERSION, wanted));
  if (!isMet)
    return `the operator expects server version ${wanted}, and this one is compatible with ${COMPATIBLE_VERSION}`;
  return fieldProblem(claims.nats, CLAIM_FIELDS.operator) ?? timeProblem(claims, systemTimeUs() / 1e6);
}

const operatorKeys: Reader<readonly string[]> = (reading) => {
  const keys = texts(reading);
  for (const key of keys?.filter((each) => !isNkey('operator', each)) ?? []) {
    reading.problems.error(reading.position, `trust key "${key}" required to be a valid public operator nkey`);
  }
  return keys;
};

function readJwtFile(path: string, problem: (reason: string) => void): string | undefined {
  try {
    const lines = decodeText(readFileSync(path)).split(/\r?\n/);
    return lines.map((line) => line.trim()).find((line) => line.startsWith('eyJ')) ?? '';
  } catch (error) {
    const missing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    problem(`open ${path}: ${missing ? 'no such file or directory' : (error as Error).message}`);
    return undefined;
  }
}

const preload: Reader<NonNullable<OperatorDraft['preload']>> = ({ value, position, problems }) => {
  if (value.kind !== 'map') {
    problems.error(position, `preload should be a map of account_public_key:account_jwt, got ${kindName(value.kind)}`);
    return undefined;
  }
  const read: { readonly account: string; readonly jwt: string }[] = [];
  for (const { key: account, value: jwt, position: at } of value.entries.values()) {
    if (jwt.kind !== 'string') problems.error(at, 'preload map value should be a string JWT');
    else if (!isAccountJwt(jwt.value)) problems.error(at, 'invalid account JWT');
    else read.push({ account, jwt: jwt.value });
  }
  return read;
};

function isAccountJwt(jwt: string): boolean {
  const decoded = decodeClaims(jwt);
  return decoded.ok && decoded.claims.kind === 'account';
}

function option<Key extends keyof OperatorDraft>(
  key: Key,
  read: Reader<NonNullable<OperatorDraft[Key]>>,
): OptionHandler<{ readonly operator: OperatorDraft }> {
  return (draft, reading: Reading) => {
    draft.operator.position ??= reading.position;
    set<OperatorDraft, Key>(key, read)(draft.operator, reading);
  };
}

/** Options at the top level of the configuration. */
export const operatorRows: readonly (readonly [string, OptionHandler<{ readonly operator: OperatorDraft }>])[] = [
  /** JWT of the operator, or a file with it. */
  ['operator operators root roots root_operator root_operators', option('operators', operators)],
  /** Public keys of operators, in the place of `operator`. */
  ['trusted trusted_keys', option('trustedKeys', operatorKeys)],
  /** Where accounts come from: `MEMORY`, `URL("…")`, or see [`resolver`](#resolver). A reload can change a URL. */
  ['resolver account_resolver accounts_resolver', option('resolver', resolver)],
  ['resolver_preload', option('preload', preload)], // `{ ACCOUNT_KEY: JWT }`.
  ['resolver_pinned_accounts', option('pinnedAccounts', texts)], // Accounts whose clients may connect.
  ['default_sentinel', option('sentinel', text)], // JWT to use for clients that send none.
  /** See [`tls`](#tls): authorities and certificate for a resolver with an `https` URL. */
  ['resolver_tls', option('resolverTls', dialingTls)],
];

/** Settings in the rest of the configuration that are not allowed together with an operator. */
export interface BesideOperator {
  readonly accounts: boolean;
  readonly users: boolean;
  readonly noAuthUser: boolean;
  readonly systemAccount: string | undefined;
}

/** Returns undefined if there is no operator. Adds errors to `problems`; the result is only valid if there are none. */
export function assembleOperator(
  draft: OperatorDraft,
  beside: BesideOperator,
  problems: Problems,
): OperatorOptions | undefined {
  const { operators: given = [], trustedKeys: bareKeys = [], position } = draft;
  const claims = given.map((each) => each.claims);
  if (claims.length + bareKeys.length === 0) return undefined;
  const problem = (message: string): void => {
    problems.error(position, message);
  };
  if (claims.length > 0 && bareKeys.length > 0) problem('`operator` and `trusted_keys` can not be combined');
  if (beside.accounts) problem('operators do not allow Accounts to be configured directly');
  if (beside.users) problem('operators do not allow users to be configured directly');
  if (beside.noAuthUser) problem('no_auth_user not compatible with Trusted Operator');
  const named = claims.map(({ nats }) => textIn(nats, 'system_account')).find((account) => account !== '');
  if (named !== undefined && beside.systemAccount !== undefined && named !== beside.systemAccount) {
    problem('system_account in config and operator JWT must be identical');
  }
  const systemAccount = beside.systemAccount ?? named;
  if (systemAccount !== undefined && !isNkey('account', systemAccount)) {
    problem(`system_account "${systemAccount}" is not a valid public account nkey`);
  }
  const from = draft.resolver ?? accountServerOf(claims);
  if (from === undefined && claims.length > 0) problem('operators require an account resolver to be configured');
  if ((from?.kind === 'full' || from?.kind === 'cache') && systemAccount === undefined) {
    const where = 'the system account needs to be specified in configuration or the operator jwt';
    problem(`using nats based account resolver - ${where}`);
  }
  for (const account of draft.pinnedAccounts ?? []) {
    if (!isNkey('account', account)) problem(`pinned account key "${account}" is not a valid public account nkey`);
  }
  const sentinel = draft.sentinel === undefined ? undefined : decodeClaims(draft.sentinel);
  if (sentinel !== undefined && !(sentinel.ok && sentinel.claims.kind === 'user')) {
    problem('default sentinel JWT not valid');
  } else if (sentinel?.ok === true && !mayBeBearer(sentinel.claims)) {
    problems.warn(position, 'default sentinel must be a bearer token');
  }
  return {
    jwts: given.map(({ jwt }) => jwt),
    trustedKeys: [...bareKeys, ...claims.flatMap(trustedKeys)],
    expiries: new Map(
      claims.flatMap((each) =>
        each.expiresAt > 0 ? trustedKeys(each).map((key) => [key, each.expiresAt] as const) : [],
      ),
    ),
    strictSigningKeys: claims.some(({ nats }) => flagIn(nats, 'strict_signing_key_usage')),
    systemAccount,
    resolver: from ?? { kind: 'memory' },
    resolverTls: draft.resolverTls,
    preload: draft.preload ?? [],
    pinnedAccounts: draft.pinnedAccounts ?? [],
    sentinel: draft.sentinel === undefined ? undefined : { jwt: draft.sentinel },
  };
}

/** A user of a signing key may be one by the key's scope, which only the account's claims tell. */
function mayBeBearer({ nats }: Claims): boolean {
  return flagIn(nats, 'bearer_token') || textIn(nats, 'issuer_account') !== '';
}

/** Returns the account server that the claims of a single operator name. It is the resolver if none is configured. */
function accountServerOf([operator, ...others]: readonly Claims[]): ResolverOptions | undefined {
  const url = operator === undefined || others.length > 0 ? '' : textIn(operator.nats, 'account_server_url');
  return /^https?:\/\//i.test(url) ? { kind: 'url', url: `${url.replace(/\/$/, '')}/accounts/` } : undefined;
}

function trustedKeys({ subject, nats }: Claims): readonly string[] {
  const signing = textsIn(nats, 'signing_keys');
  return flagIn(nats, 'strict_signing_key_usage') ? signing : [subject, ...signing];
}
