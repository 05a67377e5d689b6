/**
 * Keeps an authenticator for each listener of a server, with the logins that this listener accepts, and updates them
 * when the configuration changes.
 */
import type { Logger } from '../../base/logger.ts';
import type { AccountClaims, Admission, UserLogin } from '../claims/index.ts';
import type { Authenticator, Identity } from '../../server/index.ts';
import type { ServerOptions } from '../../config/index.ts';
import { ListenerAuthenticator, type AuthenticatorParts } from './listener-authenticator.ts';
import { KnownLogins } from './known-logins.ts';
import { type LoginSettings, loginRules } from './rules.ts';
import { admitUnderOperator } from './signed-users.ts';

type LoginOptions = Pick<ServerOptions, 'security' | 'tls' | 'webSocket' | 'mqtt' | 'leafNodes'>;

const LISTENERS = {
  client: ({ security }) => ({ security }),
  websocket: ({ security, webSocket }) => ({ security: webSocket?.security ?? security }),
  mqtt: ({ security, mqtt }) => ({ security: mqtt?.security ?? security }),
  leafnode: leafSettings,
  // As in the reference server, `no_auth_user` of the WebSocket listener counts for servers, but not its user or token.
  leafnodeOverWebSocket: (options) => {
    const own = options.webSocket?.security;
    return leafSettings({ ...options, security: own?.anonymous.kind === 'user' ? own : options.security });
  },
  // The monitoring port shows the users' names, and doesn't ask for the certificate that the client port may demand.
  console: ({ security, tls }) => ({ security, needsSecret: true, ...(tls?.verify === true && { takesNames: false }) }),
} satisfies Record<string, (options: LoginOptions) => LoginSettings>;

export type AuthenticatorName = keyof typeof LISTENERS;

function leafSettings({ security, leafNodes }: LoginOptions): LoginSettings {
  const login = leafNodes?.listener?.login;
  return { security: login?.security ?? security, openAccount: login?.account };
}

function settingsOf(listener: AuthenticatorName, options: LoginOptions): LoginSettings {
  return { takesNames: !mapsCertificates(options), ...LISTENERS[listener](options) };
}

function mapsCertificates({ tls, webSocket, mqtt, leafNodes }: LoginOptions): boolean {
  return [tls, webSocket?.tls, mqtt?.tls, leafNodes?.listener?.tls].some((each) => each?.mapUsers === true);
}

interface SignedLogin {
  readonly login: UserLogin;
  /** Scope of the key that signed the user, as text. */
  readonly scope: string | undefined;
}

export class Authenticators {
  /** Logins that were refused because of `resolver_pinned_accounts`. */
  unpinnedLogins = 0;
  readonly #parts: AuthenticatorParts;
  readonly #logger: Logger;
  /** Each is prepared when it is first used. */
  readonly #byListener = new Map<AuthenticatorName, ListenerAuthenticator>();
  readonly #signedLogins = new WeakMap<Identity, SignedLogin>();
  #options: LoginOptions;

  constructor(
    options: LoginOptions,
    parts: Omit<AuthenticatorParts, 'known' | 'accepted' | 'refused'> & { readonly logger: Logger },
  ) {
    this.#options = options;
    this.#logger = parts.logger;
    this.#parts = {
      ...parts,
      known: new KnownLogins(parts.logger),
      accepted: ({ identity, signed: login }, { accounts }) => {
        if (login === undefined) return;
        this.#signedLogins.set(identity, { login, scope: scopeOf(login, accounts.get(identity.account)!) });
      },
      refused: ({ cause }) => {
        if (cause === 'notPinned') this.unpinnedLogins++;
      },
    };
    this.#warnOfUsersWithoutProof();
  }

  /** Returns the same object for the life of the server. */
  of(name: AuthenticatorName): Authenticator {
    return this.#of(name);
  }

  /** Applies to all further logins, and to those that are still being decided. */
  configure(options: LoginOptions): void {
    this.#options = options;
    this.#parts.known.begin();
    for (const [name, authenticator] of this.#byListener)
      authenticator.rules = loginRules(settingsOf(name, options), this.#parts.known);
    this.#warnOfUsersWithoutProof();
  }

  /**
   * Checks a connected user against the present claims of its account. Undefined: it did not log in with claims that an
   * operator vouches for.
   */
  review(identity: Identity, account: AccountClaims | undefined): Admission | undefined {
    const past = this.#signedLogins.get(identity);
    const { rules } = this.#of('client');
    if (past === undefined || rules.operator === undefined) return undefined;
    if (account === undefined) {
      // Only a reload removes an account from a resolver in memory.
      const cause = rules.operator.resolver.kind === 'memory' ? 'notConfigured' : 'accountExpired';
      return { kind: 'refused', cause, why: 'the account was deleted' };
    }
    const nowMs = this.#parts.runtime.wallUs() / 1000;
    const admission = admitUnderOperator({ ...rules, operator: rules.operator }, past.login, account, nowMs);
    if (admission.kind === 'refused') return admission;
    if (scopeOf(past.login, account) !== past.scope) {
      return { kind: 'refused', cause: 'terms', why: 'the scope of its signing key has changed' };
    }
    this.#signedLogins.set(admission.identity, past);
    return admission;
  }

  #of(name: AuthenticatorName): ListenerAuthenticator {
    return this.#byListener.getOrInsertComputed(
      name,
      () => new ListenerAuthenticator(loginRules(settingsOf(name, this.#options), this.#parts.known), this.#parts),
    );
  }

  #warnOfUsersWithoutProof(): void {
    if (mapsCertificates(this.#options)) return;
    const securities = Object.values(LISTENERS).map((settings) => settings(this.#options).security);
    const defaults = securities.map(({ anonymous }) => (anonymous.kind === 'user' ? anonymous.user : undefined));
    const users = [...new Set(securities)]
      .flatMap(({ accounts }) => accounts.flatMap((account) => account.users))
      .filter(({ user, password, isNkey }) => password === '' && isNkey !== true && !defaults.includes(user));
    if (users.length === 0) return;
    this.#logger.warn(
      { users: [...new Set(users.map(({ user }) => user))] },
      'Users without a password log in by their name alone, because no listener has verify_and_map',
    );
  }
}

function scopeOf({ claims }: UserLogin, { signers }: AccountClaims): string | undefined {
  return JSON.stringify(signers.get(claims.issuer));
}
