/**
 * The console's actions that list the keys of a bucket and the objects of a store. Each is the last message of a subject.
 * A client would get the list from a consumer, which looking at a page must not create.
 */
import { isUtf8 } from 'node:buffer';
import { JETSTREAM_UNAVAILABLE } from '../../../base/api/api-errors.ts';
import { isValidSubject } from '../../../base/matching/subjects.ts';
import { parseObject } from '../../../base/text/json-fields.ts';
import type { EntryPage, ShownMessage } from '../../../console/shapes.ts';
import { keyOfSubject, streamOfBucket, subjectOfKey } from '../../../kv/index.ts';
import { sequence, text } from '../../request-fields.ts';
import { ConsoleError } from '../console-error.ts';
import type { UserSession } from '../user-session.ts';
import { filter, name, type ActionInput } from './input.ts';
import { askForSubjects, MAX_MESSAGES, MAX_RANKED_SUBJECTS } from './reading.ts';
import { isDeletionMarker, pageOf, shown, StoredMessages, type ApiMessage } from './stored-messages.ts';

/** A page ends after so many messages, even if most were deletions or old values. */
const MAX_SCANNED = 500;

interface Listing {
  readonly stream: string;
  readonly subjects: string;
  /** Part of a name, or empty. */
  readonly search: string;
  /** The subject of the entry whose whole name is `search`. */
  readonly searchedSubject: string;
  readonly nameOf: (subject: string) => string;
  readonly isListed: (last: ApiMessage) => boolean;
  readonly show: (last: ApiMessage) => ShownMessage;
}

/** `key`: a part of a key, or a filter with wildcards. */
export async function readKeys(session: UserSession, input: ActionInput): Promise<EntryPage> {
  const stream = streamOfBucket(name(input, 'bucket'));
  const keysOf = (bucket: string): string => subjectOfKey({ bucket, key: '>' });
  const bucket = await bucketInSubjects(new StoredMessages(session, stream), input, keysOf);
  const isFilter = /[*>]/.test(text(input, 'key'));
  const search = isFilter ? '' : text(input, 'key');
  const searchedSubject = subjectOfKey({ bucket, key: search });
  return list(session, input, {
    stream,
    subjects: subjectOfKey({ bucket, key: isFilter ? filter(input, 'key') : '>' }),
    search,
    searchedSubject,
    nameOf: (subject) => keyOfSubject({ bucket, subject }),
    // The whole name finds a deleted key too, for the sake of its history.
    isListed: (last) => last.subject === searchedSubject || !isDeletionMarker(last),
    show: shown,
  });
}

/**
 * Returns the bucket that the stream's subjects name. A mirror has those of the first origin in its chain, unless a
 * transform gives it its own. Without a leader this read fails, whereas one replica would answer a request for the
 * subjects, perhaps with none.
 */
async function bucketInSubjects(
  stored: StoredMessages,
  input: ActionInput,
  subjectsOf: (bucket: string) => string,
): Promise<string> {
  const bucket = name(input, 'bucket');
  const own = await stored.get({ last_by_subj: subjectsOf(bucket) });
  if (own !== undefined || input['isMirror'] !== true) return bucket;
  return (await stored.get({ last_by_subj: subjectsOf('*') }))?.subject.split('.')[1] ?? bucket;
}

export async function readObjects(session: UserSession, input: ActionInput): Promise<EntryPage> {
  const [stream, search] = [`OBJ_${name(input, 'bucket')}`, text(input, 'search')];
  const stored = new StoredMessages(session, stream);
  const prefix = `$O.${await bucketInSubjects(stored, input, (bucket) => `$O.${bucket}.M.>`)}.M.`;
  const subjectIn = (encoding: BufferEncoding): string =>
    prefix + Buffer.from(search, encoding).toString('base64').replaceAll('+', '-').replaceAll('/', '_');
  const isLatin1 = /^[ -\xff]+$/.test(search) && (await stored.get({ last_by_subj: subjectIn('utf8') })) === undefined;
  return list(session, input, {
    stream,
    subjects: `${prefix}>`,
    search,
    searchedSubject: subjectIn(isLatin1 ? 'latin1' : 'utf8'),
    nameOf: (subject) => objectName(subject.slice(prefix.length)),
    isListed: ({ data = '' }) => parseObject(Buffer.from(data, 'base64'))?.['deleted'] !== true,
    show: shownObject,
  });
}

/** The JavaScript client writes a name into its subject in Latin-1, and the others in UTF-8. */
function objectName(token: string): string {
  const bytes = Buffer.from(token, 'base64url');
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1');
}

/** A description that was cut would be no JSON. So a long one loses the fields that can have any length. */
function shownObject(message: ApiMessage): ShownMessage {
  const whole = shown(message);
  const info = whole.data === message.data ? undefined : parseObject(Buffer.from(message.data ?? '', 'base64'));
  if (info === undefined) return whole;
  const rest = JSON.stringify({ ...info, description: undefined, metadata: undefined, headers: undefined });
  return { ...shown({ ...message, data: Buffer.from(rest).toString('base64') }), bytes: whole.bytes };
}

async function list(session: UserSession, input: ActionInput, listing: Listing): Promise<EntryPage> {
  const stored = new StoredMessages(session, listing.stream);
  const [from, after] = [sequence(input, 'from'), text(input, 'after')];
  const subjects = from === 0 ? await sortableSubjects(session, listing) : undefined;
  if (subjects === undefined) return newestFirst(stored, listing, from);
  const folded = (words: string): string => words.normalize().toLowerCase();
  const search = folded(listing.search);
  // Two subjects can stand for the same name, and a page may end between them.
  const placeOf = (subject: string): string => `${listing.nameOf(subject)}\0${subject}`;
  const lastShown = after === '' ? '' : placeOf(after);
  const entries = subjects
    .filter((subject) => folded(listing.nameOf(subject)).includes(search))
    .map((subject) => ({ subject, place: placeOf(subject) }))
    .filter(({ place }) => place > lastShown)
    .sort((a, b) => (a.place < b.place ? -1 : 1));
  const messages: ShownMessage[] = [];
  for (const [at, entry] of entries.entries()) {
    const last = await stored.get({ last_by_subj: entry.subject });
    if (last !== undefined && listing.isListed(last)) messages.push(listing.show(last));
    const unread = entries.length - at - 1;
    if (unread > 0 && (messages.length === MAX_MESSAGES || at + 1 === MAX_SCANNED))
      return { messages, next: entry.subject, unread };
  }
  return { messages, unread: 0 };
}

/** Undefined: there are too many, or the user may only read messages. Without a leader, that read says what is wrong. */
async function sortableSubjects(session: UserSession, listing: Listing): Promise<string[] | undefined> {
  try {
    if ((await askForSubjects(session, listing)).total > MAX_RANKED_SUBJECTS) return undefined;
    return Object.keys((await askForSubjects(session, listing, 0)).state.subjects ?? {});
  } catch (error) {
    if (error instanceof ConsoleError && (error.status === 403 || error.apiCode === JETSTREAM_UNAVAILABLE.errCode))
      return undefined;
    throw error;
  }
}

function newestFirst(stored: StoredMessages, listing: Listing, from: number): Promise<EntryPage> {
  const subjects = listing.search === '' ? listing.subjects : listing.searchedSubject;
  if (!isValidSubject(subjects)) return Promise.resolve({ messages: [] });
  const test = async (message: ApiMessage): Promise<boolean> =>
    listing.isListed(message) && (await stored.get({ last_by_subj: message.subject }))?.seq === message.seq;
  const settings = {
    count: MAX_MESSAGES,
    step: -1,
    show: listing.show,
    only: { test, maxScanned: MAX_SCANNED },
  } as const;
  return pageOf(stored.newestFirst(subjects, from || Infinity), settings);
}
