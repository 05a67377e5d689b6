/** Owns logins that an auth callout service decides, if the configuration has `auth_callout`. */
import { textIn } from '../../base/json-fields.ts';
import type { Claims } from '../../base/nats-jwt.ts';
import type { Runtime } from '../../base/runtime.ts';
import type {
  AuthenticationAttempt,
  AuthenticationOutcome,
  Authenticator,
  Identity,
} from '../client/login/connection-auth.ts';
import { ERR } from '../protocol/index.ts';
import { type AccountOptions, type CalloutOptions, GLOBAL_ACCOUNT, type SecurityOptions } from '../config/index.ts';
import { admit } from '../claims/index.ts';
import type { CalloutAnswer, CalloutInquiry } from './callout-inquiry.ts';

const REFUSED: AuthenticationOutcome = {
  kind: 'refused',
  error: ERR.authorization,
  reason: 'Authentication Failure',
};
/** Clients try again after a timeout, but may give up after a refusal. The service may still be starting. */
const UNDECIDED: AuthenticationOutcome = {
  kind: 'refused',
  error: ERR.authenticationTimeout,
  reason: 'Authentication Timeout',
};

export class CalloutAuthenticator implements Authenticator {
  readonly advertised = true;
  readonly anonymous = undefined;
  readonly #inquiry: CalloutInquiry;
  #callout: CalloutOptions;
  #security: SecurityOptions;
  readonly #configured: Authenticator;
  readonly #runtime: Runtime;
  /** Users that log in with their own credentials, without the service. */
  #ownUsers: ReadonlySet<string>;

  /** `configured`: decides about users that log in with their own credentials. */
  constructor(
    callout: CalloutOptions,
    parts: {
      readonly security: SecurityOptions;
      readonly configured: Authenticator;
      readonly runtime: Runtime;
      readonly inquiry: CalloutInquiry;
    },
  ) {
    this.#inquiry = parts.inquiry;
    this.#callout = callout;
    this.#security = parts.security;
    this.#configured = parts.configured;
    this.#runtime = parts.runtime;
    this.#ownUsers = ownUsers(callout, parts.security);
  }

  /** Changes the configuration for future logins. */
  configure(callout: CalloutOptions, security: SecurityOptions): void {
    this.#callout = callout;
    this.#security = security;
    this.#ownUsers = ownUsers(callout, security);
  }

  get expectsToken(): boolean {
    return this.#configured.expectsToken === true;
  }

  challenge(): string | undefined {
    return this.#configured.challenge();
  }

  authenticate(
    attempt: AuthenticationAttempt,
    settle: (outcome: AuthenticationOutcome) => void,
  ): (() => void) | undefined {
    if (this.#ownUsers.has(this.#userOf(attempt))) return this.#configured.authenticate(attempt, settle);
    const { account, issuer, xkey } = this.#callout;
    const terms = { account, issuer, xkey, timeoutMs: this.#security.timeoutMs };
    return this.#inquiry.ask(attempt, terms, (answer) => {
      settle(this.#outcome(answer, attempt));
    });
  }

  /** Returns the user that the client claims to be. Without credentials that is `no_auth_user`. */
  #userOf({ options }: AuthenticationAttempt): string {
    const { user, pass, authToken, nkey, jwt } = options.credentials;
    const { anonymous, accounts } = this.#security;
    if (anonymous.kind !== 'user' || [user, pass, authToken, nkey, jwt].some((given) => given !== ''))
      return nkey || user;
    // As in the reference server, the service decides about the global account whatever `allowed_accounts` says.
    const globalUsers = accounts.find(({ name }) => name === GLOBAL_ACCOUNT)?.users ?? [];
    return globalUsers.some((known) => known.user === anonymous.user) ? '' : anonymous.user;
  }

  #outcome(answer: CalloutAnswer, attempt: AuthenticationAttempt): AuthenticationOutcome {
    if (answer.kind === 'silence') return UNDECIDED;
    const identity = answer.kind === 'user' ? this.#identity(answer.claims, attempt) : undefined;
    return identity === undefined ? REFUSED : { kind: 'accepted', identity };
  }

  #identity(claims: Claims, attempt: AuthenticationAttempt): Identity | undefined {
    const { host, connectionType } = attempt;
    const account = this.#security.accounts.find(({ name }) => name === claims.audience);
    const problem = this.#problem(claims, account);
    if (problem !== undefined || account === undefined) {
      this.#inquiry.refused(attempt, this.#callout.account, problem ?? 'account missing');
      return undefined;
    }
    const admission = admit({ claims, jwt: undefined, host, connectionType }, asClaimed(account, claims), {
      strictSigningKeys: false,
      systemAccount: this.#security.systemAccount,
      nowMs: this.#runtime.wallUs() / 1000,
    });
    if (admission.kind === 'refused') {
      this.#inquiry.refused(attempt, this.#callout.account, `the user may not connect: ${admission.why}`);
      return undefined;
    }
    const limit = (most: number): number | undefined => (most < 0 ? undefined : most);
    return {
      ...admission.identity,
      user: claims.name || claims.subject,
      // As in the reference server, limits in the user's claims are ignored.
      maxPayload: limit(account.maxPayloadBytes),
      maxSubscriptions: limit(account.maxSubscriptions || -1),
    };
  }

  /** Returns why the claims are not valid here. Undefined: they are. */
  #problem(claims: Claims, account: AccountOptions | undefined): string | undefined {
    const { issuer, allowedAccounts } = this.#callout;
    if (claims.issuer !== issuer) return 'Wrong issuer for auth callout response';
    if (textIn(claims.nats, 'issuer_account') !== '') return 'the user names an issuer account';
    if (account === undefined) return 'No valid account for auth callout response: account missing';
    const isAllowed = allowedAccounts.length === 0 || allowedAccounts.includes(account.name);
    return isAllowed ? undefined : 'the user is for an account that is not allowed';
  }
}

/**
 * Returns the users that log in with their own credentials: those of the service itself, and those of accounts for
 * which the service must not decide.
 */
function ownUsers({ allowedAccounts, users }: CalloutOptions, { accounts }: SecurityOptions): ReadonlySet<string> {
  const apart = accounts.filter(({ name }) => allowedAccounts.length > 0 && !allowedAccounts.includes(name));
  return new Set([...users, ...apart.flatMap((account) => account.users.map(({ user }) => user))]);
}

/**
 * Describes an account of the configuration like one with signed claims, for which the key of the service may sign
 * users.
 */
function asClaimed(terms: AccountOptions, user: Claims): Parameters<typeof admit>[1] {
  return {
    key: terms.name,
    jwt: '',
    claims: { ...user, kind: 'account', expiresAt: 0, notBefore: 0 },
    terms,
    signers: new Map([[user.issuer, undefined]]),
    revocations: {},
    disallowsBearers: false,
    defaultPermissions: undefined,
    tags: [],
    activations: new Map(),
  };
}
