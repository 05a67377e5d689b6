/**
 * Authenticates the clients of one listener. For each login it calls `decide`, fetches any slow proof that is
 * still needed, and calls it again. Each round uses the rules in force, so a reload also applies to logins that are
 * under way.
 */
import type { Claims } from '../../base/logins/nats-jwt.ts';
import type { PastLogin } from '../../base/logins/past-login.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { AccountClaims } from '../claims/index.ts';
import {
  type AuthenticationAttempt,
  type AuthenticationOutcome,
  type Authenticator,
  createNonce,
  type Identity,
} from '../../server/index.ts';
import { ERR } from '../../protocol/index.ts';
import { decide, shownName } from './decide.ts';
import type { Accepted, Need, Refused } from './decision.ts';
import type { KnownLogins } from './known-logins.ts';
import { presentRights } from './past-logins.ts';
import { type CalloutAnswer, type CalloutSettings, type Proofs, proofsOf } from './proofs.ts';
import type { LoginRules } from './rules.ts';

/** The result of a lookup that got no answer, so that the account may or may not exist. */
export const RESOLVER_AWAY = Symbol('the resolver is away');

export type Resolved<T> = T | undefined | typeof RESOLVER_AWAY;

/** The accounts that an operator has signed. */
export interface SignedAccounts {
  /** Returns the claims if they are at hand and need no renewal. */
  current(account: string): AccountClaims | undefined;
  /** Asks the resolver for the claims. */
  lookup(account: string): Promise<Resolved<AccountClaims>>;
}

export interface CalloutService {
  /** Calls `settle` once, later. The returned function cancels the request. */
  ask(
    attempt: AuthenticationAttempt & { readonly claims?: Claims | undefined },
    settings: CalloutSettings,
    settle: (answer: CalloutAnswer) => void,
  ): () => void;
  /** Tells the service in `account` that a client about which it was asked did not get in. */
  refused(refusal: { account: string; attempt: AuthenticationAttempt; user: string; reason: string }): void;
}

export interface AuthenticatorParts {
  readonly runtime: Runtime;
  readonly known: KnownLogins;
  /** Undefined if the configuration has no operator, or no callout service can be asked. */
  readonly accounts?: SignedAccounts | undefined;
  readonly callout?: CalloutService | undefined;
  readonly accepted: (decision: Accepted, proofs: Proofs) => void;
  readonly refused: (decision: Refused) => void;
}

type Cancel = () => void;

/** Three parts in base64url, of which the first is a JSON object. */
const JWT = /^eyJ[\w-]*\.[\w-]*\.[\w-]*$/;

export class ListenerAuthenticator implements Authenticator {
  rules: LoginRules;
  readonly #parts: AuthenticatorParts;

  constructor(rules: LoginRules, parts: AuthenticatorParts) {
    this.rules = rules;
    this.#parts = parts;
  }

  /** False with a `no_auth_user`: clients without credentials may refuse to connect if INFO asks for a login. */
  get advertised(): boolean {
    const { anybody, defaultUser, callout } = this.rules;
    return anybody === undefined && (callout !== undefined || (defaultUser?.identity.user ?? '') === '');
  }

  get anonymous(): Identity | undefined {
    return this.rules.anybody;
  }

  get hasDefaultUser(): boolean {
    return this.rules.defaultUser !== undefined;
  }

  get expectsToken(): boolean {
    return this.rules.token !== undefined;
  }

  rightsOf(account: string, login: PastLogin): Identity | undefined {
    return presentRights(this.rules, login, { account, signed: this.#parts.accounts?.current(account) });
  }

  challenge(): string | undefined {
    return this.rules.operator !== undefined || this.rules.byKey.size > 0 ? createNonce() : undefined;
  }

  authenticate(attempt: AuthenticationAttempt, settle: (outcome: AuthenticationOutcome) => void): Cancel {
    /** Cancels the proof that is being fetched. */
    const cancels: Cancel[] = [];
    let calloutAccount: string | undefined;
    const proceed = (proofs: Proofs): void => {
      const decision = decide(this.rules, proofs, this.#parts.runtime.wallUs() / 1000);
      if (decision.kind === 'accepted') {
        this.#parts.accepted(decision, proofs);
        settle({ kind: 'accepted', identity: decision.identity });
      } else if (decision.kind === 'refused') {
        this.#parts.refused(decision);
        const user = this.#refusedName(proofs);
        if (calloutAccount !== undefined) {
          this.#parts.callout?.refused({ account: calloutAccount, attempt, user, reason: decision.why });
        }
        settle(refusal(decision, user));
      } else {
        if (decision.kind === 'needsCallout') calloutAccount = decision.settings.account;
        cancels.push(this.#fetch(decision, attempt, proofs, proceed));
      }
    };
    proceed(proofsOf(attempt, this.rules.operator));
    return () => {
      for (const cancel of cancels) cancel();
    };
  }

  /** Calls `fetched` once with the completed proofs, at once or later. */
  #fetch(need: Need, attempt: AuthenticationAttempt, proofs: Proofs, fetched: (proofs: Proofs) => void): Cancel {
    const { known, accounts, callout } = this.#parts;
    switch (need.kind) {
      case 'needsSecret': {
        const { user, pass, authToken } = attempt.options.credentials;
        // Old clients send the token as the user name.
        const given = need.of === 'password' ? pass : authToken || user;
        const cancel = known.secret(need.secret).check(given, `${need.user} ${attempt.host}`, (matches) => {
          fetched({ ...proofs, secrets: new Map(proofs.secrets).set(need.secret, matches) });
        });
        return cancel ?? (() => undefined);
      }
      case 'needsAccount': {
        const found = (claims: Resolved<AccountClaims>): void => {
          if (claims === RESOLVER_AWAY) fetched({ ...proofs, unresolved: need.account });
          else fetched(this.#withAccounts(proofs, [need.account, claims]));
        };
        const atHand = accounts?.current(need.account);
        if (atHand === undefined && accounts !== undefined) return whenResolved(accounts.lookup(need.account), found);
        found(atHand);
        return () => undefined;
      }
      case 'needsCallout': {
        // Services find the JWT in its usual place, also if it is the sentinel's or came as a token.
        const credentials = { ...attempt.options.credentials, jwt: proofs.signed?.jwt ?? offeredJwt(attempt) };
        const asked = { ...attempt, options: { ...attempt.options, credentials }, claims: need.claims };
        return callout!.ask(asked, need.settings, (answer) => {
          fetched({ ...this.#withAccounts(proofs), answer });
        });
      }
    }
  }

  /** Forgets claims that were replaced while the login waited, so that the decision asks for them again. */
  #withAccounts(proofs: Proofs, ...added: (readonly [string, AccountClaims | undefined])[]): Proofs {
    const unchanged = [...proofs.accounts].filter(([name, claims]) => this.#parts.accounts?.current(name) === claims);
    return { ...proofs, accounts: new Map([...unchanged, ...added]) };
  }

  /** Returns who a refused client tried to be, as far as that may be shown. */
  #refusedName(proofs: Proofs): string {
    const { certificate, claimedKey, signed } = proofs;
    if (typeof certificate === 'object') return this.rules.certificates.find(certificate) ?? certificate.subject;
    // A client may have sent its seed by mistake.
    const key = claimedKey.startsWith('U') ? claimedKey : '';
    return shownName(this.rules, proofs) || key || (signed?.claims.subject ?? '');
  }
}

/** Cancelling frees `callback` at once, and with it the login's credentials, however long `result` takes. */
function whenResolved<T>(result: Promise<T>, callback: ((value: T) => void) | undefined): Cancel {
  void result.then((value) => callback?.(value));
  return () => (callback = undefined);
}

function offeredJwt({ tokenMayBeJwt, options: { credentials } }: AuthenticationAttempt): string {
  return tokenMayBeJwt === true && JWT.test(credentials.authToken) ? credentials.authToken : credentials.jwt;
}

function refusal({ why, cause }: Refused, user: string): AuthenticationOutcome {
  // Client libraries give up after two errors about their login, also if those speak of a timeout.
  if (cause === 'undecided') return { kind: 'refused', error: undefined, reason: 'Authentication Timeout', why, user };
  const isUnknownUser = cause === 'unknownUser';
  return { kind: 'refused', error: ERR.authorization, reason: 'Authentication Failure', why, user, isUnknownUser };
}
