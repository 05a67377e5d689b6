/**
 * Finds the other nodes that a message will go to, from its subject alone, before the rest of it has arrived. Unlike
 * `importedCopies`, it also follows answers, and leaves stream imports to the match.
 */
import { type Accounts, arrivalIn, arrivalsAfter } from '../imports/imported-copies.ts';
import type { NodePeer } from '../subscription.ts';
import type { Publisher } from '../types.ts';

export function linksAhead(router: Accounts, { account, nextDraw }: Publisher, subject: Buffer): NodePeer[] {
  const first = arrivalIn(router, account, subject, nextDraw);
  if (first === undefined) return [];
  const arrivals = [first, ...arrivalsAfter(router, first, ({ handlers, plain }) => [...handlers, ...plain])];
  return arrivals.flatMap(({ match }) => match.hops.flatMap(({ peer }) => (peer.kind === 'node' ? peer : [])));
}
