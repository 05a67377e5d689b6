/** Finds the other accounts that get a message through imports, and the message's subject in each. */
import { byteString, fromByteString } from '../../base/text/byte-string.ts';
import { Message } from '../../protocol/index.ts';
import type { AccountSubjects } from '../account-subjects.ts';
import type { MatchResult } from '../match/match-result.ts';
import type { MessagePath } from '../message-path.ts';
import { Source } from '../source.ts';

export interface ImportedCopy {
  readonly account: string;
  readonly subject: string;
}

/** The router, as far as the search needs it. */
export interface Accounts {
  readonly path: MessagePath;
  account(name: string): AccountSubjects;
}

/** Follows stream imports and service imports as a message does. `match`: the subject's receivers in `account`. */
export function importedCopies(
  router: Accounts,
  account: AccountSubjects,
  subject: string,
  match: MatchResult,
): ImportedCopy[] {
  const copies = account.streamImports
    .importsOf(byteString(subject))
    .map(([importer, local]) => ({ account: importer, subject: fromByteString(local) }));
  if (match.handlers.length === 0) return copies;
  // Together with mappings, imports can lead back to one that was passed already.
  const follow = (local: string, { handlers }: MatchResult, passed: readonly object[]): void => {
    for (const { subscriber, imported } of handlers) {
      const to = imported === undefined && !passed.includes(subscriber) ? subscriber.destinationOf?.(local) : undefined;
      if (to === undefined) continue;
      const source = new Source('request', router.account(to.account));
      const [request, address] = [new Message(), Buffer.from(to.subject)];
      request.setSubject(address, 0, address.length);
      const mapped = router.path.map(source, request, false);
      if (source.isLost) continue;
      const remote = mapped.addressBuffer.toString('utf8', mapped.addressStart, mapped.addressEnd);
      copies.push({ account: to.account, subject: remote });
      follow(remote, source.match(mapped), [...passed, subscriber]);
    }
  };
  follow(subject, match, []);
  return copies;
}
