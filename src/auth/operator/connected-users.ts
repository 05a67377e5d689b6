/** Applies an account's new claims to its connected clients and leaf links. */
import type { AccountClaims, RefusalCause } from '../claims/index.ts';
import { closeSurplus, type FrontEnd } from '../../server/index.ts';
import type { Authenticators } from '../login/index.ts';
import { type CloseReason, ERR } from '../../protocol/index.ts';

const DISCONNECTIONS: Readonly<Record<RefusalCause, readonly [reason: CloseReason, error: string | undefined]>> = {
  revoked: ['Credentials Revoked', ERR.userRevoked],
  userExpired: ['Authentication Expired', ERR.userExpired],
  accountExpired: ['Authentication Expired', ERR.accountExpired],
  notConfigured: ['Authentication Failure', ERR.authorization],
  bearer: ['Authentication Failure', ERR.authorization],
  terms: ['Credentials Revoked', undefined],
};

/** Disconnects the users that are no longer allowed, and changes the limits of the others. */
export function reviewConnectedUsers(
  frontEnd: FrontEnd,
  authenticators: Authenticators,
  account: string,
  claims: AccountClaims | undefined,
): void {
  for (const holder of frontEnd.rightsHolders()) {
    const { identity } = holder;
    const review = identity?.account === account ? authenticators.review(identity, claims) : undefined;
    if (review?.kind === 'refused') holder.close(...DISCONNECTIONS[review.cause], `connection closed: ${review.why}`);
    else if (review?.kind === 'admitted') holder.changeIdentity(review.identity);
  }
  const staying = [...frontEnd.connections()].filter(({ identity }) => identity?.account === account);
  closeSurplus(staying, staying[0]?.identity?.maxConnections ?? Infinity);
}
