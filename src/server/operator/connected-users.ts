/**
 * Owns applying new claims of an account to its clients and leaf links: disconnects those that are no longer allowed,
 * and changes the limits of the others.
 */
import type { FrontEnd } from '../client/front-end.ts';
import { closeSurplus } from '../client/login-review.ts';
import type { ClaimsAuthenticator } from './claims-authenticator.ts';

export function reviewConnectedUsers(account: string, frontEnd: FrontEnd, authenticator: ClaimsAuthenticator): void {
  for (const holder of frontEnd.rightsHolders()) {
    const { identity } = holder;
    const review = identity?.account === account ? authenticator.review(identity) : undefined;
    if (review?.kind === 'goes') holder.close(review.reason, review.error);
    else if (review?.kind === 'stays') holder.changeIdentity(review.identity);
  }
  const staying = [...frontEnd.connections()].filter(({ identity }) => identity?.account === account);
  closeSurplus(staying, staying[0]?.identity?.maxConnections ?? Infinity);
}
