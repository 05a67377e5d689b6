/**
 * The console's actions that list the keys of a bucket and the objects of a store. Each is the last message of a subject.
 * A client would get the list from a consumer, which looking at a page must not create.
 */
import { JETSTREAM_UNAVAILABLE } from '../../../base/api/api-errors.ts';
import { isValidSubject } from '../../../base/matching/subjects.ts';
import { parseObject } from '../../../base/text/json-fields.ts';
import type { EntryPage, ShownMessage } from '../../../console/shapes.ts';
import { isDeletion, keyOfSubject, streamOfBucket, subjectOfKey } from '../../../kv/index.ts';
import { sequence, text } from '../../request-fields.ts';
import { ConsoleError } from '../console-error.ts';
import type { UserSession } from '../user-session.ts';
import { filter, name, type ActionInput } from './input.ts';
import { askForSubjects, MAX_MESSAGES, MAX_RANKED_SUBJECTS } from './reading.ts';
import { pageOf, shown, StoredMessages, type ApiMessage } from './stored-messages.ts';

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
}

/** `key`: a part of a key, or a filter with wildcards. `origin`: the bucket that this one mirrors. */
export async function readKeys(session: UserSession, input: ActionInput): Promise<EntryPage> {
  const bucket = await bucketInSubjects(session, input);
  const isFilter = /[*>]/.test(text(input, 'key'));
  const search = isFilter ? '' : text(input, 'key');
  const searchedSubject = subjectOfKey({ bucket, key: search });
  return list(session, input, {
    stream: streamOfBucket(name(input, 'bucket')),
    subjects: subjectOfKey({ bucket, key: isFilter ? filter(input, 'key') : '>' }),
    search,
    searchedSubject,
    nameOf: (subject) => keyOfSubject({ bucket, subject }),
    // The whole name finds a deleted key too, for the sake of its history.
    isListed: ({ subject, hdrs = '' }) =>
      subject === searchedSubject || !isDeletion(atob(hdrs).match(/^[^:\r\n]+(?=:)/gm) ?? []),
  });
}

/** A mirror has the subjects of its origin, unless a transform gives it its own. Without a leader this read fails,
 * whereas one replica would answer a request for the subjects, perhaps with none. */
async function bucketInSubjects(session: UserSession, input: ActionInput): Promise<string> {
  const bucket = name(input, 'bucket');
  const stored = new StoredMessages(session, streamOfBucket(bucket));
  const own = await stored.get({ last_by_subj: subjectOfKey({ bucket, key: '>' }) });
  return own === undefined && text(input, 'origin') !== '' ? name(input, 'origin') : bucket;
}

export function readObjects(session: UserSession, input: ActionInput): Promise<EntryPage> {
  const [bucket, search] = [name(input, 'bucket'), text(input, 'search')];
  const prefix = `$O.${bucket}.M.`;
  return list(session, input, {
    stream: `OBJ_${bucket}`,
    subjects: `${prefix}>`,
    search,
    searchedSubject: prefix + Buffer.from(search).toString('base64').replaceAll('+', '-').replaceAll('/', '_'),
    nameOf: (subject) => Buffer.from(subject.slice(prefix.length), 'base64url').toString(),
    isListed: ({ data = '' }) => parseObject(Buffer.from(data, 'base64'))?.['deleted'] !== true,
  });
}

async function list(session: UserSession, input: ActionInput, listing: Listing): Promise<EntryPage> {
  const stored = new StoredMessages(session, listing.stream);
  const [from, after] = [sequence(input, 'from'), text(input, 'after')];
  const subjects = from === 0 ? await sortableSubjects(session, listing) : undefined;
  if (subjects === undefined) return newestFirst(stored, listing, from);
  const search = listing.search.toLowerCase();
  const entries = subjects
    .map((subject) => ({ subject, name: listing.nameOf(subject) }))
    .filter((entry) => entry.name > after && entry.name.toLowerCase().includes(search))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const messages: ShownMessage[] = [];
  for (const [at, entry] of entries.entries()) {
    const last = await stored.get({ last_by_subj: entry.subject });
    if (last !== undefined && listing.isListed(last)) messages.push(shown(last));
    const unread = entries.length - at - 1;
    if (unread > 0 && (messages.length === MAX_MESSAGES || at + 1 === MAX_SCANNED))
      return { messages, next: entry.name, unread };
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
  const settings = { count: MAX_MESSAGES, step: -1, only: { test, maxScanned: MAX_SCANNED } } as const;
  return pageOf(stored.newestFirst(subjects, from || Infinity), settings);
}
