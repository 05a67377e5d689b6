/** Prepares the users and tokens that a listener accepts as look-up tables, by which decide.ts checks a login. */
import { canonicalName, type ClientCertificate, type Identity, UserPermissions } from '../../server/index.ts';
import {
  type AccountOptions,
  type CalloutOptions,
  GLOBAL_ACCOUNT,
  type PermissionOptions,
  type SecurityOptions,
  type UserOptions,
  withoutCalloutRequests,
} from '../../config/index.ts';
import type { KnownLogins } from './known-logins.ts';

/** The name under which monitoring and events show a client that logged in with the token. */
export const TOKEN_USER = '[REDACTED]';

export interface LoginSettings {
  readonly security: SecurityOptions;
  /** Account of all who enter while no login is configured. Undefined: the global one. */
  readonly openAccount?: string | undefined;
  /** Whether to refuse clients without credentials, also if there is a `no_auth_user` or a `default_sentinel`. */
  readonly needsSecret?: boolean;
  /** Whether a user without a password or key logs in by its name. */
  readonly takesNames?: boolean;
}

export interface ConfiguredUser {
  readonly identity: Identity;
  /** The password or token, or its bcrypt hash. Empty: there is none. */
  readonly secret: string;
  readonly connectionTypes: UserOptions['connectionTypes'];
  /** Whether the user logs in without the callout service. */
  readonly skipsCallout: boolean;
}

export interface LoginRules extends Pick<SecurityOptions, 'systemAccount' | 'timeoutMs' | 'operator' | 'callout'> {
  readonly needsSecret: boolean;
  readonly takesNames: boolean;
  /** Identity of every client. Undefined: a login is configured. */
  readonly anybody: Identity | undefined;
  /** The user of clients without credentials. Undefined: they are refused. */
  readonly defaultUser: ConfiguredUser | undefined;
  readonly token: ConfiguredUser | undefined;
  readonly byName: ReadonlyMap<string, ConfiguredUser>;
  readonly byKey: ReadonlyMap<string, ConfiguredUser>;
  readonly certificates: CertificateUsers;
  readonly accounts: ReadonlyMap<string, AccountOptions>;
}

export function loginRules(settings: LoginSettings, known: KnownLogins): LoginRules {
  const { security, openAccount, needsSecret = false, takesNames = false } = settings;
  const { systemAccount, timeoutMs, operator, callout, anonymous, token, tokenPermissions } = security;
  const accounts = new Map(security.accounts.map((account) => [account.name, account]));
  const prepare = (account: AccountOptions, user: UserOptions): ConfiguredUser => {
    const skipsCallout =
      callout !== undefined && (callout.users.includes(user.user) || !isDelegated(account.name, callout));
    const permissions = account.name === callout?.account ? withoutCalloutRequests(user.permissions) : user.permissions;
    return {
      identity: identityOf(account, user.user, { systemAccount, permissions, known }),
      secret: user.password,
      connectionTypes: user.connectionTypes,
      skipsCallout,
    };
  };
  const [byName, byKey] = [new Map<string, ConfiguredUser>(), new Map<string, ConfiguredUser>()];
  for (const account of security.accounts) {
    for (const user of account.users) (user.isNkey === true ? byKey : byName).set(user.user, prepare(account, user));
  }
  const permissions = token === undefined ? undefined : tokenPermissions;
  const unnamed = prepare(accounts.get(GLOBAL_ACCOUNT)!, {
    user: token ? TOKEN_USER : '',
    password: token ?? '',
    permissions,
  });
  const noAuthUser = anonymous.kind === 'user' ? (byName.get(anonymous.user) ?? byKey.get(anonymous.user)) : undefined;
  const account = openAccount ?? GLOBAL_ACCOUNT;
  return {
    systemAccount,
    timeoutMs,
    operator,
    callout,
    needsSecret,
    takesNames,
    anybody:
      anonymous.kind === 'anybody' ? { account, isSystemAccount: account === systemAccount, user: '' } : undefined,
    // An empty token is none, as in the reference server.
    defaultUser: noAuthUser ?? (anonymous.kind === 'global' || token === '' ? unnamed : undefined),
    token: token === undefined || token === '' ? undefined : unnamed,
    byName,
    byKey,
    certificates: new CertificateUsers(byName.keys()),
    accounts,
  };
}

/** Whether the service decides about the account's users. As in the reference server, it always does for the global one. */
export function isDelegated(account: string, { allowedAccounts }: CalloutOptions): boolean {
  return allowedAccounts.length === 0 || account === GLOBAL_ACCOUNT || allowedAccounts.includes(account);
}

function identityOf(
  account: AccountOptions,
  user: string,
  settings: {
    readonly systemAccount: string;
    readonly permissions: PermissionOptions | undefined;
    readonly known: KnownLogins;
  },
): Identity {
  const { systemAccount, permissions, known } = settings;
  const facts = {
    responses: permissions?.responses,
    maxConnections: account.maxConnections >= 0 ? account.maxConnections : undefined,
    account: account.name,
    isSystemAccount: account.name === systemAccount,
    user,
    maxPayload: account.maxPayloadBytes >= 0 ? account.maxPayloadBytes : undefined,
    // As in the reference server, 0 means no limit here.
    maxSubscriptions: account.maxSubscriptions >= 0 ? account.maxSubscriptions || Infinity : undefined,
  };
  return known.identity({ facts, permissions }, () => ({
    ...facts,
    permissions: permissions && new UserPermissions(permissions),
  }));
}

/** Finds the user that a client's certificate names. */
class CertificateUsers {
  readonly #names: ReadonlySet<string>;
  /** User names by their canonical distinguished name. */
  readonly #distinguishedNames = new Map<string, string>();

  constructor(names: Iterable<string>) {
    this.#names = new Set(names);
    for (const name of this.#names) {
      const canonical = name.includes('=') ? canonicalName(name) : undefined;
      if (canonical !== undefined) this.#distinguishedNames.set(canonical, name);
    }
  }

  /**
   * Tries alternative names first, then the complete distinguished name. Returns undefined if there is no such user.
   */
  find({ alternativeNames, subject }: ClientCertificate): string | undefined {
    const name = alternativeNames.find((each) => this.#names.has(each));
    return name ?? this.#distinguishedNames.get(canonicalName(subject) ?? '');
  }
}
