/**
 * Parses the options for logins and accounts: `authorization`, `accounts`, `system_account`, `no_auth_user`.
 * Unsupported options are errors, because the administrator would rely on their protection.
 */
import { isNkey } from '../../base/logins/nkey.ts';
import { callout } from './callout.ts';
import { mappings } from './mappings.ts';
import { assembleOperator, type OperatorDraft } from './operator.ts';
import { GLOBAL_ACCOUNT, ACCOUNT_JETSTREAM, ACCOUNT_LIMITS } from './options.ts';
import type {
  AccountJetStreamOptions,
  AccountOptions,
  CalloutOptions,
  OperatorOptions,
  AccountTraceOptions,
  PermissionOptions,
  SecurityOptions,
  SubjectMappingOptions,
  UserOptions,
} from './options.ts';
import { permissions } from './permissions.ts';
import { type Position, Problems } from '../tables/problems.ts';
import { secret, text, texts, timeout, type Reading } from '../tables/readers.ts';
import { assembleSharing } from '../sharing/import-rules.ts';
import { accountTrace } from './message-trace.ts';
import { inert, nested, section, set, unsupported, readMap, within } from '../tables/section.ts';
import { readExports, readImports, type ExportDraft, type ImportDraft } from '../sharing/sharing.ts';
import { rowsOf, valuesOf, type DraftOf } from '../tables/table.ts';
import { DEFAULT_AUTH_TIMEOUT_MS } from '../time-limits.ts';
import { users } from './users.ts';
import { type ConfigEntry, type ConfigValue, kindName } from '../syntax/values.ts';

const DEFAULT_SYSTEM_ACCOUNT = '$SYS';

export interface SecurityDraft {
  user?: string;
  password?: string;
  token?: string;
  timeoutMs?: number;
  /** Users of the global account. */
  users: UserOptions[];
  mappings: readonly SubjectMappingOptions[];
  /** Default for users without permissions of their own. */
  permissions?: PermissionOptions;
  accounts: AccountDraft[];
  callout?: CalloutOptions;
  systemAccount?: string;
  noSystemAccount?: boolean;
  noAuthUser?: string;
  position?: Position;
}

interface AccountDraft {
  readonly name: string;
  readonly position: Position;
  readonly users: UserOptions[];
  jetStream?: AccountJetStreamOptions | 'enabled' | 'disabled';
  readonly exports: ExportDraft[];
  readonly imports: ImportDraft[];
  mappings?: readonly SubjectMappingOptions[];
  trace?: AccountTraceOptions;
  /** Default for users without permissions of their own. */
  permissions?: PermissionOptions;
  limits: DraftOf<typeof ACCOUNT_LIMITS>;
}

export function emptySecurity(): SecurityDraft {
  return { users: [], accounts: [], mappings: [] };
}

const authorization = section<SecurityDraft>([
  ['user username', set('user', text)], // The only user.
  ['pass password', set('password', secret)], // Plain, or a bcrypt hash.
  ['token', set('token', secret)], // A token that clients send in place of user and password.
  ['timeout', set('timeoutMs', timeout)], // Seconds, or a duration, in which a client must log in.
  ['users', within('users', users)], // A list, see [`users`](#users).
  /** Permissions of users that have none of their own. */
  ['permissions permission default_permissions default_permission', set('permissions', permissions)],
  ['auth_callout auth_hook', set('callout', callout)], // A service decides about logins; a change needs a restart.
  ['proxy_required', unsupported()],
]);

/** Reads `authorization { … }`. */
export function authorizationOption(draft: { readonly security: SecurityDraft }, reading: Reading): void {
  draft.security.position = reading.position;
  readMap(authorization, draft.security, reading);
}

const accountJetStream = section<DraftOf<typeof ACCOUNT_JETSTREAM>>([
  ...rowsOf(ACCOUNT_JETSTREAM),
  ['cluster_traffic', inert()],
]);

function jetStreamOfAccount(draft: AccountDraft, reading: Reading): void {
  const { name, value, position, problems } = reading;
  if (value.kind === 'map') {
    draft.jetStream = valuesOf(ACCOUNT_JETSTREAM, readMap(accountJetStream, {}, reading));
  } else if (value.kind === 'boolean') {
    draft.jetStream = value.value ? 'enabled' : 'disabled';
  } else if (value.kind === 'string' && /^(enabled?|disabled?)$/i.test(value.value)) {
    draft.jetStream = value.value.toLowerCase().startsWith('enable') ? 'enabled' : 'disabled';
  } else {
    problems.error(
      position,
      `${name}: expected a map, a boolean, "enabled" or "disabled", got ${kindName(value.kind)}`,
    );
  }
}

/** The key only identifies the account for tools. Clients belong to it through their own credentials. */
function accountNkey(_draft: AccountDraft, reading: Reading): void {
  const key = text(reading);
  if (key === undefined || isNkey('account', key)) return;
  reading.problems.error(reading.position, `Not a valid public nkey for an account: "${key}"`);
}

const accountLimits = section(rowsOf(ACCOUNT_LIMITS));

const account = section<AccountDraft>([
  ['users', within('users', users)], // See [`users`](#users).
  ['jetstream', jetStreamOfAccount], // A switch, or limits, see below.
  ['limits', nested(accountLimits, (draft: AccountDraft) => draft.limits)], // See below.
  ['exports', within('exports', readExports)], // Subjects offered to other accounts, see below.
  ['imports', within('imports', readImports)], // Subjects of other accounts, see below.
  ['mappings maps', set('mappings', mappings)], // See [`mappings`](#mappings).
  /** Permissions of users that have none of their own. */
  ['default_permissions default_permission', set('permissions', permissions)],
  ['nkey', accountNkey], // Public key, for tools.
  /** Subject for traces of messages whose `traceparent` asks for one, or `{ dest, sampling }`. */
  ['trace_dest msg_trace', set('trace', accountTrace)],
]);

/** Reads `accounts { NAME { … } … }`. */
export function accountsOption(draft: { readonly security: SecurityDraft }, reading: Reading): void {
  const { value, position, problems } = reading;
  if (value.kind !== 'map' && value.kind !== 'array') {
    problems.error(position, `accounts: expected a map, got ${kindName(value.kind)}`);
    return;
  }
  draft.security.position ??= position;
  const noOptions: ConfigValue = { kind: 'map', entries: new Map(), position };
  const names = value.kind === 'array' ? (texts(reading) ?? []) : [];
  if (new Set(names).size < names.length) problems.warn(position, 'accounts: a name is listed twice');
  const entries =
    value.kind === 'map'
      ? [...value.entries.values()].filter((entry) => !isOnlyVariable(entry))
      : [...new Set(names)].map((key) => ({ key, position, value: noOptions }));
  for (const entry of entries) {
    const created = readAccount(entry, problems);
    if (entry.key === GLOBAL_ACCOUNT) problems.error(entry.position, '"$G" is a reserved account');
    else draft.security.accounts.push(created);
  }
}

function readAccount({ key, value, position }: Omit<ConfigEntry, 'usedAsVariable'>, problems: Problems): AccountDraft {
  const created: AccountDraft = { name: key, position, users: [], exports: [], imports: [], limits: {} };
  return readMap(account, created, { name: `accounts.${key}`, value, position, problems });
}

/** Variables, such as shared permissions, may stand among the accounts. One that reads as an account is also one. */
function isOnlyVariable(entry: ConfigEntry): boolean {
  if (!entry.usedAsVariable) return false;
  const asAccount = new Problems();
  readAccount(entry, asAccount);
  return asAccount.errors.length > 0;
}

const UNLIMITED_JETSTREAM = valuesOf(ACCOUNT_JETSTREAM, {});

interface SecuritySources {
  readonly security: SecurityDraft;
  readonly operator: OperatorDraft;
  readonly jetStream: { readonly enabled?: boolean };
}

/** Adds errors to `problems`. The result is only valid if there are none. */
export function assembleSecurity(
  { security: draft, operator: operatorDraft, jetStream }: SecuritySources,
  problems: Problems,
): SecurityOptions {
  checkModes(draft, problems);
  // JetStream needs a system account, whatever the configuration says.
  const defaultSystem = draft.noSystemAccount === true && jetStream.enabled !== true ? '' : DEFAULT_SYSTEM_ACCOUNT;
  const beside = {
    accounts: draft.accounts.length > 0,
    users: draft.users.length > 0 || draft.user !== undefined || draft.token !== undefined,
    noAuthUser: draft.noAuthUser !== undefined,
    systemAccount: draft.systemAccount,
  };
  const operator = assembleOperator(operatorDraft, beside, problems);
  if (operator !== undefined && draft.callout !== undefined) {
    problems.error(draft.position, 'operators do not allow authorization callouts to be configured directly');
  }
  if (operator !== undefined) return underOperator(operator, draft, operator.systemAccount ?? defaultSystem);
  const systemAccount = draft.systemAccount ?? defaultSystem;
  if (draft.systemAccount !== undefined && !draft.accounts.some(({ name }) => name === systemAccount)) {
    problems.error(draft.position, `system_account "${systemAccount}" is not one of the accounts`);
  }
  const others = draft.accounts.filter(({ name }) => name !== systemAccount);
  const single = draft.user === undefined ? [] : [{ user: draft.user, password: draft.password ?? '' }];
  const byDefault = withPermissions(draft.permissions);
  const globalAccount: AccountOptions = {
    ...emptyAccount(GLOBAL_ACCOUNT),
    users: [...single, ...draft.users].map(byDefault),
    jetStream: others.length === 0 ? UNLIMITED_JETSTREAM : undefined,
    mappings: draft.mappings,
  };
  const sharing = assembleSharing(draft.accounts, problems);
  const accounts = [
    globalAccount,
    ...draft.accounts.map((each) => ({
      ...assembleAccount(each, systemAccount, problems),
      exports: sharing.exports.get(each.name) ?? [],
      imports: sharing.imports.get(each.name) ?? [],
    })),
  ];
  const anonymous = anonymousOf(draft, systemAccount);
  checkUsers(accounts, draft, problems);
  checkCallout(accounts, draft, problems);
  return {
    accounts: withSystemAccount(accounts, systemAccount),
    systemAccount,
    token: draft.token,
    tokenPermissions: draft.permissions,
    anonymous: draft.callout === undefined || anonymous.kind === 'user' ? anonymous : { kind: 'nobody' },
    timeoutMs: draft.timeoutMs ?? DEFAULT_AUTH_TIMEOUT_MS,
    ...(draft.callout !== undefined && { callout: draft.callout }),
  };
}

/**
 * In operator mode, accounts and users come from signed claims. The configuration contributes only the two accounts
 * that every server has.
 */
function underOperator(operator: OperatorOptions, draft: SecurityDraft, systemAccount: string): SecurityOptions {
  return {
    accounts: withSystemAccount([emptyAccount(GLOBAL_ACCOUNT)], systemAccount),
    systemAccount,
    token: undefined,
    tokenPermissions: undefined,
    anonymous: { kind: 'nobody' },
    timeoutMs: draft.timeoutMs ?? DEFAULT_AUTH_TIMEOUT_MS,
    operator,
  };
}

function withSystemAccount(accounts: readonly AccountOptions[], systemAccount: string): readonly AccountOptions[] {
  const isMissing = systemAccount !== '' && !accounts.some(({ name }) => name === systemAccount);
  return isMissing ? [...accounts, emptyAccount(systemAccount)] : accounts;
}

function emptyAccount(name: string): AccountOptions {
  return {
    name,
    users: [],
    jetStream: undefined,
    ...valuesOf(ACCOUNT_LIMITS, {}),
    exports: [],
    imports: [],
    mappings: [],
  };
}

function assembleAccount(
  draft: AccountDraft,
  systemAccount: string,
  problems: Problems,
): Omit<AccountOptions, 'exports' | 'imports'> {
  const { name, users: ofAccount, jetStream = 'disabled', limits } = draft;
  if (name === systemAccount && jetStream !== 'disabled') {
    problems.error(draft.position, 'jetstream can not be enabled on the system account');
  }
  return {
    name,
    users: ofAccount.map(withPermissions(draft.permissions)),
    jetStream: jetStream === 'disabled' ? undefined : jetStream === 'enabled' ? UNLIMITED_JETSTREAM : jetStream,
    ...valuesOf(ACCOUNT_LIMITS, limits),
    mappings: draft.mappings ?? [],
    ...(draft.trace !== undefined && { trace: draft.trace }),
  };
}

/** Returns a function that gives a user these permissions if it has none of its own. */
function withPermissions(byDefault: PermissionOptions | undefined): (user: UserOptions) => UserOptions {
  return (user) => ({ ...user, permissions: user.permissions ?? byDefault });
}

/** How to treat a client that sends no credentials. */
function anonymousOf(draft: SecurityDraft, systemAccount: string): SecurityOptions['anonymous'] {
  if (draft.noAuthUser !== undefined) return { kind: 'user', user: draft.noAuthUser };
  const withUsers = draft.accounts.filter(({ users }) => users.length > 0);
  const hasUsers = draft.users.length > 0 || withUsers.some(({ name }) => name !== systemAccount);
  if (draft.user !== undefined || draft.token !== undefined || hasUsers) return { kind: 'nobody' };
  return withUsers.length > 0 ? { kind: 'global' } : { kind: 'anybody' };
}

function checkModes(draft: SecurityDraft, problems: Problems): void {
  const { user, password, token, users: list, position } = draft;
  if (user !== undefined && token !== undefined) problems.error(position, 'Cannot have a user/pass and token');
  if (user !== undefined && list.length > 0)
    problems.error(position, 'Can not have a single user/pass and a users array');
  if (token !== undefined && list.length > 0) problems.error(position, 'Can not have a token and a users array');
  if (token && draft.accounts.some((each) => each.users.some((one) => one.password !== ''))) {
    problems.warn(position, "authorization: beside a token, the users of accounts can't log in with their passwords");
  }
  // Beside a list of users, `PASS` is the usual name of a variable.
  const hasLogin = user !== undefined || token !== undefined || list.length > 0;
  if (password !== undefined && !hasLogin) problems.error(position, 'authorization: a password needs a user');
}

function checkCallout(accounts: readonly AccountOptions[], draft: SecurityDraft, problems: Problems): void {
  if (draft.callout === undefined) return;
  const { account: own, allowedAccounts } = draft.callout;
  const isUnknown = (wanted: string): boolean => !accounts.some(({ name }) => name === wanted);
  if (isUnknown(own)) problems.error(draft.position, `auth_callout: account "${own}" is not one of the accounts`);
  for (const name of allowedAccounts.filter(isUnknown)) {
    problems.warn(draft.position, `auth_callout: allowed account "${name}" is not one of the accounts`);
  }
}

function checkUsers(accounts: readonly AccountOptions[], draft: SecurityDraft, problems: Problems): void {
  const known = new Set<string>();
  for (const { user, isNkey: isKey } of accounts.flatMap((each) => each.users)) {
    if (known.has(user))
      problems.error(draft.position, `Duplicate ${isKey === true ? 'nkey' : 'user'} "${user}" detected`);
    known.add(user);
  }
  if (draft.noAuthUser !== undefined && !known.has(draft.noAuthUser)) {
    problems.error(
      draft.position,
      `no_auth_user: "${draft.noAuthUser}" not present as user in authorization block or account configuration`,
    );
  }
}
