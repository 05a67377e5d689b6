/** The console's actions that read a stream: its messages, whole payloads, keys and subjects. */
import { parseRfc3339 } from '../../../base/time/rfc3339.ts';
import { KeyListing } from '../../../kv/index.ts';
import { sequence, text } from '../../request-fields.ts';
import { ConsoleError } from '../console-error.ts';
import type { Answers } from '../../../console/shapes.ts';
import type { UserSession } from '../user-session.ts';
import { filter, name, type ActionInput } from './input.ts';
import { pageOf, StoredMessages, type ApiMessage } from './stored-messages.ts';

const MAX_MESSAGES = 50;
/** How many messages are read to find the keys of a bucket that has many old values. */
const MAX_SCANNED_VALUES = 150;
/** An answer with payloads ends after it has reached this length, or this number of them. */
const PAYLOAD_CHARACTERS = 2 * 1024 * 1024;
const MAX_PAYLOADS = 256;
/** More subjects than this are not compared, because parsing their list would hold the event loop. */
const MAX_RANKED_SUBJECTS = 5_000;
const SHOWN_SUBJECTS = 100;
/** An offset after the last subject of any stream. */
const PAST_ALL_SUBJECTS = 2 ** 31 - 1;

/** Returns messages from sequence `from` on, oldest first. */
export function readMessages(session: UserSession, input: ActionInput): Promise<Answers['messages']> {
  const stored = new StoredMessages(session, name(input, 'stream'));
  return pageOf(stored.oldestFirst(filter(input, 'subject'), sequence(input, 'from')), {
    count: countOf(input),
    step: 1,
  });
}

/** Returns messages newest first: those up to sequence `upTo` and before the time `before`, if these are given. */
export async function readLatestMessages(session: UserSession, input: ActionInput): Promise<Answers['latestMessages']> {
  const stored = new StoredMessages(session, name(input, 'stream'));
  const before = text(input, 'before');
  if (before !== '' && parseRfc3339(before) === undefined)
    throw new ConsoleError(400, '"before" must be a time in RFC 3339');
  const firstLater = before === '' ? undefined : await stored.get({ start_time: before });
  const upTo = Math.min(sequence(input, 'upTo') || Infinity, (firstLater?.seq ?? Infinity) - 1);
  return pageOf(stored.newestFirst(filter(input, 'subject'), upTo), { count: countOf(input), step: -1 });
}

/** Returns whole payloads from sequence `from` to `upTo`, for a download. */
export async function readPayloads(session: UserSession, input: ActionInput): Promise<Answers['payloads']> {
  const stored = new StoredMessages(session, name(input, 'stream'));
  const upTo = sequence(input, 'upTo') || Infinity;
  const payloads: string[] = [];
  let characters = 0;
  for await (const { seq, data = '' } of stored.oldestFirst(filter(input, 'subject'), sequence(input, 'from'))) {
    if (seq <= upTo) payloads.push(data);
    if (seq >= upTo) break;
    characters += data.length;
    if (characters >= PAYLOAD_CHARACTERS || payloads.length === MAX_PAYLOADS) return { payloads, next: seq + 1 };
  }
  return { payloads };
}

/** Returns keys with their latest values, in the order in which they were written, or with `isNewestFirst` reversed. */
export async function readKeys(session: UserSession, input: ActionInput): Promise<Answers['keys']> {
  const listing = new KeyListing({ bucket: name(input, 'bucket'), keys: filter(input, 'key') });
  const stored = new StoredMessages(session, listing.stream);
  const [subjects, from] = [listing.subjects, sequence(input, 'from')];
  const test = (message: ApiMessage): Promise<boolean> => listing.isCurrent(message, (last) => stored.get(last));
  const settings = { count: MAX_MESSAGES, only: { test, maxScanned: MAX_SCANNED_VALUES } };
  const { messages, ...rest } = await (input['isNewestFirst'] === true
    ? pageOf(stored.newestFirst(subjects, from || Infinity), { ...settings, step: -1 })
    : pageOf(stored.oldestFirst(subjects, from), { ...settings, step: 1 }));
  return { keys: messages.map((message) => listing.withKey(message)), ...rest };
}

interface SubjectsAnswer {
  readonly total: number;
  readonly state: { readonly subjects?: Readonly<Record<string, number>> };
}

export async function readSubjects(session: UserSession, input: ActionInput): Promise<Answers['subjects']> {
  const operation = `STREAM.INFO.${name(input, 'stream')}`;
  const from = (offset: number): Promise<SubjectsAnswer> =>
    session.ask(operation, { subjects_filter: filter(input, 'subject'), offset });
  const { total } = await from(PAST_ALL_SUBJECTS);
  const isRanked = total <= MAX_RANKED_SUBJECTS;
  const { state } = await from(isRanked ? 0 : total - SHOWN_SUBJECTS);
  const subjects = Object.entries(state.subjects ?? {}).map(([subject, messages]) => ({ subject, messages }));
  return { total, isRanked, subjects: subjects.sort((a, b) => b.messages - a.messages).slice(0, SHOWN_SUBJECTS) };
}

export function countOf(input: ActionInput): number {
  return Math.min(MAX_MESSAGES, Math.max(1, Number(input['count']) || 1));
}
