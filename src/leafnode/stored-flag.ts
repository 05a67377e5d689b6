/**
 * Keeps a message from being stored twice when two JetStreams are configured as if they were one: they have the same
 * domain, or none, and a leaf link joins their system accounts. The reference server would extend the hub's JetStream
 * to the spoke. Here each side has its own, and both may have a stream for the same subject. So a message that a stream
 * captures on one side crosses the link with a flag, and no stream on the other side stores it again.
 *
 * The flag is the name of a queue group, which servers that don't know it ignore.
 */
import type { Message } from '../protocol/index.ts';
import type { AccountSubjects } from '../router/index.ts';

export const STORED_FLAG = '$MILLRACE.STORED';
const FLAG_BYTES = Buffer.from(STORED_FLAG);
/**
 * A second flag of this kind: the message is only for the queue groups that it names. A node sends such a copy when
 * another node has passed the message on to it for a group, after the copy for all other receivers has crossed.
 */
export const GROUPS_ONLY_FLAG = '$MILLRACE.GROUPS';
const GROUPS_ONLY_BYTES = Buffer.from(GROUPS_ONLY_FLAG);

export const EXTENSION_WARNING =
  "The hub's JetStream is not extended to a leaf node: each side has its own streams, and a message that one side " +
  'stores is not stored on the other. Give each side its own domain, as in jetstream { domain: hub }';
export const SAME_DOMAIN_WARNING =
  'Both sides of the leaf link have JetStream, but no different domains: streams with the same subject both store ' +
  'a message. Give each side its own domain, as in jetstream { domain: hub }';

export function isCaptured(account: AccountSubjects, { addressBuffer, addressStart, addressEnd }: Message): boolean {
  for (const { subscriber, imported } of account.match(addressBuffer, addressStart, addressEnd).handlers) {
    if (subscriber.kind === 'stream' && imported === undefined) return true;
  }
  return false;
}

export function withStoredFlag(groups: readonly Buffer[]): readonly Buffer[] {
  return [...groups, FLAG_BYTES];
}

export function withGroupsOnlyFlag(groups: readonly Buffer[]): readonly Buffer[] {
  return [...groups, GROUPS_ONLY_BYTES];
}
