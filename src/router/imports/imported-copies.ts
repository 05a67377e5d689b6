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
  return [...copies, ...arrivalsAfter(router, { subject, match }, ({ handlers }) => handlers)];
}

/** A message in an account: its subject after that account's mappings, and its receivers there. */
interface Arrival extends ImportedCopy {
  readonly match: MatchResult;
}

/** Undefined if a mapping drops the message. `nextDraw`: see `Publisher`. */
export function arrivalIn(router: Accounts, account: string, subject: Buffer, nextDraw?: number): Arrival | undefined {
  const subjects = router.account(account);
  const source = new Source(
    'request',
    subjects,
    nextDraw === undefined ? undefined : { ...subjects.ownPublisher, nextDraw },
  );
  const message = new Message();
  message.setSubject(subject, 0, subject.length);
  const mapped = router.path.map(source, message, false);
  if (source.isLost) return undefined;
  const address = mapped.addressBuffer.toString('utf8', mapped.addressStart, mapped.addressEnd);
  return { account, subject: address, match: source.match(mapped) };
}

/**
 * Follows a message from account to account, through those of its receivers that `followed` selects. `passed`: together
 * with mappings, imports can lead back to one that the message has come through.
 */
export function arrivalsAfter(
  router: Accounts,
  { subject, match }: Omit<Arrival, 'account'>,
  followed: (match: MatchResult) => readonly MatchResult['handlers' | 'plain'][number][],
  passed: readonly object[] = [],
): Arrival[] {
  return followed(match).flatMap(({ subscriber, imported }) => {
    const to = imported === undefined && !passed.includes(subscriber) ? subscriber.destinationOf?.(subject) : undefined;
    const next = to && arrivalIn(router, to.account, Buffer.from(to.subject));
    return next === undefined ? [] : [next, ...arrivalsAfter(router, next, followed, [...passed, subscriber])];
  });
}
