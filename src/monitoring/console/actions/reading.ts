/** The console's actions that read a stream: its messages, whole payloads, keys and subjects. */
import { parseTimeUs } from '../../../base/time/go-time.ts';
import { sequence, text } from '../../request-fields.ts';
import { ConsoleError } from '../console-error.ts';
import type { Answers } from '../../../console/shapes.ts';
import type { UserSession } from '../user-session.ts';
import { filter, name, type ActionInput } from './input.ts';
import { pageOf, StoredMessages } from './stored-messages.ts';

export const MAX_MESSAGES = 50;
/** An answer with payloads ends after it has reached this length, or this number of them. */
const PAYLOAD_CHARACTERS = 2 * 1024 * 1024;
const MAX_PAYLOADS = 256;
/** More subjects than this are not compared, because parsing their list would hold the event loop. */
export const MAX_RANKED_SUBJECTS = 5_000;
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
  if (before !== '' && parseTimeUs(before) === undefined)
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

interface SubjectsAnswer {
  readonly total: number;
  readonly state: { readonly subjects?: Readonly<Record<string, number>> };
}

/** Counts the messages of each subject that matches `subjects`, from the subject at `offset` on. By default it lists none. */
export function askForSubjects(
  session: UserSession,
  { stream, subjects }: { readonly stream: string; readonly subjects: string },
  offset = PAST_ALL_SUBJECTS,
): Promise<SubjectsAnswer> {
  return session.ask(`STREAM.INFO.${stream}`, { subjects_filter: subjects, offset });
}

export async function readSubjects(session: UserSession, input: ActionInput): Promise<Answers['subjects']> {
  const asked = { stream: name(input, 'stream'), subjects: filter(input, 'subject') };
  const { total } = await askForSubjects(session, asked);
  const isRanked = total <= MAX_RANKED_SUBJECTS;
  const { state } = await askForSubjects(session, asked, isRanked ? 0 : total - SHOWN_SUBJECTS);
  const subjects = Object.entries(state.subjects ?? {}).map(([subject, messages]) => ({ subject, messages }));
  return { total, isRanked, subjects: subjects.sort((a, b) => b.messages - a.messages).slice(0, SHOWN_SUBJECTS) };
}

export function countOf(input: ActionInput): number {
  return Math.min(MAX_MESSAGES, Math.max(1, Number(input['count']) || 1));
}
