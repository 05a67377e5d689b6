/**
 * Finds a part of an account's claims that can't take effect, whatever the other accounts say. Such claims don't
 * replace working ones. They are still used if there are no others, because earlier versions have stored them.
 */
import { objectIn, textIn } from '../../base/text/json-fields.ts';
import { isLiteralSubject } from '../../base/matching/subjects.ts';
import { mappingProblem } from '../../config/index.ts';
import { type AccountClaims, mappingsOf } from './account-claims.ts';
import { ownSharingProblem } from './account-sharing.ts';

/** Returns the first flaw, or undefined. */
export function flawOf(account: AccountClaims): string | undefined {
  const { nats } = account.claims;
  for (const { source, destinations } of mappingsOf(nats)) {
    const problem = mappingProblem(source, destinations);
    if (problem !== undefined) return problem;
  }
  const traced = textIn(objectIn(nats, 'trace'), 'dest');
  if (traced !== '' && !isLiteralSubject(traced))
    return `the destination of traces, "${traced}", is no literal subject`;
  return ownSharingProblem(account);
}
