/** The possible results of deciding a login: an identity, a reason for refusal, or a proof that is still needed. */
import type { Claims } from '../../base/logins/nats-jwt.ts';
import type { UserLogin } from '../claims/index.ts';
import type { Identity } from '../../server/index.ts';
import type { CalloutSettings } from './proofs.ts';

export interface Accepted {
  readonly kind: 'accepted';
  readonly identity: Identity;
  /** The claims to check again when those of the account change. Undefined: the login does not depend on any. */
  readonly signed?: UserLogin;
}

export interface Refused {
  readonly kind: 'refused';
  /** For the log. The client is never told. */
  readonly why: string;
  /** `undecided`: the server could not find out, so the client should try again. */
  readonly cause?: 'undecided' | 'unknownUser' | 'notPinned';
}

export type Need =
  /** Compare the client's password or token with the configured `secret` of `user`. */
  | { readonly kind: 'needsSecret'; readonly secret: string; readonly of: 'password' | 'token'; readonly user: string }
  | { readonly kind: 'needsAccount'; readonly account: string }
  /** `claims`: under an operator, the verified claims with which the client came. */
  | { readonly kind: 'needsCallout'; readonly settings: CalloutSettings; readonly claims?: Claims };

export type Decision = Accepted | Refused | Need;

export function refused(why: string, cause?: Refused['cause']): Refused {
  return { kind: 'refused', why, ...(cause !== undefined && { cause }) };
}
