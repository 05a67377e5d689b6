/** Names the command with which an operator gives up messages that can't be read, so that their readers continue. */
import type { Seq } from '../../base/brand.ts';
import type { ConsumerHost } from '../types.ts';

/** `ranges`: of sequences, ascending. Only `stream rmm` takes all of them; the other commands cover the first one. */
export function giveUpCommand(
  stream: Pick<ConsumerHost, 'config' | 'subjectOf'>,
  ranges: readonly (readonly [first: number, last: number])[],
  consumer = 'CONSUMER',
): string {
  const { name, denyDelete, denyPurge, maxMsgsPerSubject } = stream.config;
  const [first, last] = ranges[0]!;
  if (!denyDelete) {
    const sequences = ranges.map(([from, to]) => (from === to ? from : `${from}-${to}`)).join();
    return `millrace stream rmm ${quoted(name)} ${sequences}`;
  }
  // In a bucket, the older values of the key go too. One of them would otherwise become its value again.
  const subject = denyPurge || maxMsgsPerSubject <= 0 ? undefined : stream.subjectOf(first as Seq)?.toString();
  if (subject !== undefined)
    return `millrace stream purge ${quoted(name)} --subject ${quoted(subject)} --seq ${first + 1}`;
  return `millrace consumer reset ${quoted(name)} ${quoted(consumer)} ${last + 1}`;
}

/** Clients choose names and subjects, and an operator pastes the command into a shell. */
function quoted(word: string): string {
  return /^[\w.-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
