/**
 * Finds the other nodes that a message will go to, from its subject alone, before the rest of it has arrived. Unlike
 * `importedCopies`, it also follows answers, and leaves stream imports to the match.
 */
import { Message } from '../../protocol/index.ts';
import type { Accounts } from '../imports/imported-copies.ts';
import { Source } from '../source.ts';
import type { NodePeer } from '../subscription.ts';

/** `passed`: together with mappings, imports can lead back to one that the message has come through. */
export function linksAhead(router: Accounts, account: string, subject: Buffer, passed: object[] = []): NodePeer[] {
  const source = new Source('request', router.account(account));
  const given = new Message();
  given.setSubject(subject, 0, subject.length);
  const mapped = router.path.map(source, given, false);
  if (source.isLost) return [];
  const { hops, handlers, plain } = source.match(mapped);
  const address = mapped.addressBuffer.toString('utf8', mapped.addressStart, mapped.addressEnd);
  const inOtherAccounts = [...handlers, ...plain].flatMap(({ subscriber, imported }) => {
    const to = imported === undefined && !passed.includes(subscriber) ? subscriber.destinationOf?.(address) : undefined;
    return to === undefined ? [] : linksAhead(router, to.account, Buffer.from(to.subject), [...passed, subscriber]);
  });
  return [...hops.flatMap(({ peer }) => (peer.kind === 'node' ? peer : [])), ...inOtherAccounts];
}
