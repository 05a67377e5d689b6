/**
 * Owns logins with claims: the user's claims are signed by a key of its account, whose claims the operator has signed.
 */
import { objectIn, textIn, textsIn } from '../../base/json-fields.ts';
import { decodeClaims } from '../../base/nats-jwt.ts';
import { decodeSignature, isSignedBy } from '../../base/nkey.ts';
import type { Runtime } from '../../base/runtime.ts';
import type {
  AuthenticationAttempt,
  AuthenticationOutcome,
  Authenticator,
  Identity,
} from '../client/login/connection-auth.ts';
import { createNonce } from '../client/login/nonce.ts';
import { type CloseReason, ERR } from '../protocol/index.ts';
import type { OperatorOptions } from '../config/index.ts';
import type { CalloutInquiry, CalloutTerms } from '../callout/index.ts';
import {
  type AccountClaims,
  accountOfUser,
  admit,
  type Admission,
  type LoginRules,
  type UserLogin,
} from '../claims/index.ts';
import type { TrustedAccounts } from './trusted-accounts.ts';

interface Delegation {
  readonly terms: CalloutTerms;
  /** Whether the service may place clients in this account. */
  allows(account: string): boolean;
}

const REFUSED: AuthenticationOutcome = {
  kind: 'refused',
  error: ERR.authorization,
  reason: 'Authentication Failure',
};

/** Clients try again after a timeout, but may give up after a refusal. */
const UNDECIDED: AuthenticationOutcome = {
  kind: 'refused',
  error: ERR.authenticationTimeout,
  reason: 'Authentication Timeout',
};

interface PastLogin extends UserLogin {
  /** Scope of the key that signed the user, as text. Undefined: the key has none. */
  readonly scope: string | undefined;
}

/** Whether a connected client may stay after the claims of its account changed. */
export type Review =
  | { readonly kind: 'stays'; readonly identity: Identity }
  | { readonly kind: 'goes'; readonly reason: CloseReason; readonly error: string | undefined };

export class ClaimsAuthenticator implements Authenticator {
  readonly advertised = true;
  readonly anonymous = undefined;
  readonly #callout: CalloutInquiry;
  readonly #timeoutMs: number;
  readonly #operator: OperatorOptions;
  readonly #accounts: TrustedAccounts;
  readonly #runtime: Runtime;
  readonly #systemAccount: string;
  readonly #logins = new WeakMap<Identity, PastLogin>();

  constructor(options: {
    readonly operator: OperatorOptions;
    readonly accounts: TrustedAccounts;
    readonly runtime: Runtime;
    readonly systemAccount: string;
    readonly timeoutMs: number;
    readonly callout: CalloutInquiry;
  }) {
    this.#callout = options.callout;
    this.#timeoutMs = options.timeoutMs;
    this.#operator = options.operator;
    this.#accounts = options.accounts;
    this.#runtime = options.runtime;
    this.#systemAccount = options.systemAccount;
  }

  challenge(): string {
    return createNonce();
  }

  authenticate(
    attempt: AuthenticationAttempt,
    settle: (outcome: AuthenticationOutcome) => void,
  ): (() => void) | undefined {
    const jwt = attempt.options.credentials.jwt || (this.#operator.sentinel?.jwt ?? '');
    const decoded = decodeClaims(jwt);
    if (!decoded.ok || decoded.claims.kind !== 'user' || !this.#isPinned(accountOfUser(decoded.claims))) {
      settle(REFUSED);
      return undefined;
    }
    const login: UserLogin = {
      claims: decoded.claims,
      jwt,
      host: attempt.host,
      connectionType: attempt.connectionType,
    };
    const name = accountOfUser(login.claims);
    const known = this.#accounts.current(name);
    if (known !== undefined) return this.#conclude(login, attempt, known, settle);
    let isAwaited = true;
    let withdraw: (() => void) | undefined;
    void this.#accounts.lookup(name).then((account) => {
      if (!isAwaited) return;
      if (account === undefined) settle(REFUSED);
      else withdraw = this.#conclude(login, attempt, account, settle);
    });
    return () => {
      isAwaited = false;
      withdraw?.();
    };
  }

  /** Decides by the claims, unless the account delegates the decision to an auth callout service. */
  #conclude(
    login: UserLogin,
    attempt: AuthenticationAttempt,
    account: AccountClaims,
    settle: (outcome: AuthenticationOutcome) => void,
  ): (() => void) | undefined {
    const outcome = this.#decide(login, attempt, account);
    const delegation = delegationOf(account, login.claims.subject, this.#timeoutMs);
    if (outcome.kind === 'refused' || delegation === undefined) {
      settle(outcome);
      return undefined;
    }
    return this.#callout.ask({ ...attempt, claims: login.claims }, delegation.terms, (answer) => {
      if (answer.kind !== 'user') settle(answer.kind === 'silence' ? UNDECIDED : REFUSED);
      else {
        void this.#decideDelegated({ ...login, claims: answer.claims, jwt: undefined }, delegation).then((decided) => {
          if (decided.kind === 'refused') this.#callout.refused(attempt, account.key, 'the user may not connect');
          settle(decided);
        });
      }
    });
  }

  /**
   * Decides by the claims from the auth callout service. The client can't sign with the key in them, because the server
   * has made it.
   */
  async #decideDelegated(login: UserLogin, delegation: Delegation): Promise<AuthenticationOutcome> {
    const name = accountOfUser(login.claims);
    const account = delegation.allows(name) ? await this.#accounts.lookup(name) : undefined;
    return account === undefined ? REFUSED : this.#accept(admit(login, account, this.#rules()), login, account);
  }

  /** Checks a connected client against the current claims. Undefined: the client did not log in with claims. */
  review(identity: Identity): Review | undefined {
    const past = this.#logins.get(identity);
    if (past === undefined) return undefined;
    const account = this.#accounts.get(identity.account);
    if (account === undefined) return { kind: 'goes', reason: 'Authentication Expired', error: ERR.accountExpired };
    const admission = admit(past, account, this.#rules());
    if (admission.kind === 'refused') return disconnectionFor(admission, account, this.#runtime.wallUs() / 1e6);
    if (scopeOf(past, account) !== past.scope) return { kind: 'goes', reason: 'Credentials Revoked', error: undefined };
    this.#logins.set(admission.identity, past);
    return { kind: 'stays', identity: admission.identity };
  }

  #decide(login: UserLogin, attempt: AuthenticationAttempt, account: AccountClaims): AuthenticationOutcome {
    const admission = admit(login, account, this.#rules());
    const isProved = admission.kind === 'admitted' && (admission.isBearer || hasSigned(login, attempt));
    return isProved ? this.#accept(admission, login, account) : REFUSED;
  }

  #accept(admission: Admission, login: UserLogin, account: AccountClaims): AuthenticationOutcome {
    if (admission.kind === 'refused') return REFUSED;
    const { identity } = admission;
    this.#logins.set(identity, { ...login, scope: scopeOf(login, account) });
    return { kind: 'accepted', identity };
  }

  #isPinned(account: string): boolean {
    const { pinnedAccounts } = this.#operator;
    return pinnedAccounts.length === 0 || account === this.#systemAccount || pinnedAccounts.includes(account);
  }

  #rules(): LoginRules {
    return {
      strictSigningKeys: this.#operator.strictSigningKeys,
      systemAccount: this.#systemAccount,
      nowMs: this.#runtime.wallUs() / 1000,
    };
  }
}

function hasSigned({ claims }: UserLogin, { options, nonce }: AuthenticationAttempt): boolean {
  const signature = decodeSignature(options.credentials.sig);
  if (signature === undefined || nonce === undefined) return false;
  return isSignedBy({ kind: 'user', text: claims.subject }, nonce, signature);
}

function scopeOf({ claims }: UserLogin, { signers }: AccountClaims): string | undefined {
  return JSON.stringify(signers.get(claims.issuer));
}

function disconnectionFor(
  refusal: Extract<Admission, { kind: 'refused' }>,
  account: AccountClaims,
  nowSeconds: number,
): Review {
  switch (refusal.why) {
    case 'revoked':
      return { kind: 'goes', reason: 'Credentials Revoked', error: ERR.userRevoked };
    case 'expired': {
      const { expiresAt } = account.claims;
      const isAccount = expiresAt > 0 && nowSeconds >= expiresAt;
      return {
        kind: 'goes',
        reason: 'Authentication Expired',
        error: isAccount ? ERR.accountExpired : ERR.userExpired,
      };
    }
    case 'bearer':
      return { kind: 'goes', reason: 'Authentication Failure', error: ERR.authorization };
    case 'signer':
    case 'terms':
      return { kind: 'goes', reason: 'Credentials Revoked', error: undefined };
  }
}

/**
 * Returns how the account delegates a login to its auth callout service: `authorization` in its claims. Undefined: the
 * login is not delegated, and the user's own claims decide.
 */
function delegationOf(account: AccountClaims, user: string, timeoutMs: number): Delegation | undefined {
  const authorization = objectIn(account.claims.nats, 'authorization');
  const users = textsIn(authorization, 'auth_users');
  if (users.length === 0 || users.includes(user)) return undefined;
  const allowed = textsIn(authorization, 'allowed_accounts');
  const { key, signers } = account;
  return {
    terms: { account: key, issuer: key, signers, xkey: textIn(authorization, 'xkey') || undefined, timeoutMs },
    allows: (target) => target === key || allowed.includes(target) || allowed.includes('*'),
  };
}
