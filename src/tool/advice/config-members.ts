/**
 * Owns the advice for a configuration file that the server can't decode. The file is checked only after the refusal, so
 * members and values that a newer server knows still pass.
 */
import { CONSUMER_MEMBERS } from '../../base/config/consumer-members.ts';
import type { ConfigMember } from '../../base/config/member.ts';
import { STREAM_MEMBERS } from '../../base/config/stream-members.ts';
import { didYouMean } from '../suggestion.ts';
import type { Advice, Failure } from './adviser.ts';

const STREAM_ROWS: readonly ConfigMember[] = Object.values(STREAM_MEMBERS);
/** Only servers set `direct` and `sourcing`, so these are never suggested. */
const CONSUMER_ROWS: readonly ConfigMember[] = Object.values(CONSUMER_MEMBERS).filter(
  ({ name }) => name !== 'direct' && name !== 'sourcing',
);

/** Descriptions of the Go types that the server's errors name. */
const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^time\.Duration$/, 'a number of nanoseconds, such as 60000000000 for a minute'],
  [/^u?int/, 'a whole number, without quotes or a unit'],
  [/^bool$/, 'true or false, without quotes'],
  [/^string$/, 'a text in quotes'],
  [/^\[\]/, 'a list in square brackets'],
];

export function invalidMember(failure: Failure): Advice {
  return unknownMember(failure) ?? wrongType(failure) ?? wrongChoice(failure);
}

function unknownMember({ text, input }: Failure): Advice {
  const member = /unknown field "([^"]*)"/.exec(text)?.[1];
  if (member === undefined) return undefined;
  const [kind, rows] = 'ackWait' in input ? ['consumer', CONSUMER_ROWS] : ['stream', STREAM_ROWS];
  const members = rows.map(({ name }) => name);
  // A known name was refused: it stands in the wrong object, or the server is older than the setting.
  if (members.includes(member)) return undefined;
  const remedy = didYouMean(member, members) || `. "millrace ${kind} info --json" prints a valid configuration.`;
  return `A ${kind} has no setting "${member}"${remedy}`;
}

function wrongType({ text }: Failure): Advice {
  const [, member, type = ''] = /struct field \S*\.(\w+) of type (\S+)/.exec(text) ?? [];
  const wanted = TYPES.find(([pattern]) => pattern.test(type))?.[1];
  return member === undefined || wanted === undefined ? undefined : `"${member}" must be ${wanted}.`;
}

function wrongChoice({ config }: Failure): Advice {
  for (const { name: member, choices } of [...STREAM_ROWS, ...CONSUMER_ROWS]) {
    const value = config[member];
    if (value === undefined || choices === undefined || choices.some((choice) => choice === value)) continue;
    const guess = typeof value === 'string' ? didYouMean(value, choices) : '';
    return `"${member}" is ${JSON.stringify(value)}, but must be one of ${choices.join(', ')}${guess || '.'}`;
  }
  return undefined;
}
