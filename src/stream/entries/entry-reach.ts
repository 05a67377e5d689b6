/**
 * Finds the entries that can change the last message of a subject, among those that a replica has not applied yet. It
 * follows the rules by which batch-applier.ts removes messages. In doubt, an entry can change every subject.
 */
import type { LogIndex, ReadLeases } from '../../raft/index.ts';
import { emptyMessageView, readMessage } from '../messages/message-format.ts';
import { PublishHeaders, ROLLUP, SCHEDULE, SCHEDULER } from '../messages/publish-headers.ts';
import { patternIn } from '../store/subject-filter.ts';
import type { StreamConfig, SubjectSpan } from '../types.ts';
import {
  BATCH_HEADER_BYTES,
  batchCount,
  ENTRY_ATOMIC_BATCH,
  ENTRY_BATCH,
  ENTRY_CONSUMER_OPERATION,
  ENTRY_CONSUMER_PROGRESS,
  ENTRY_PREFIX_BATCH,
  entryKind,
} from './entry-format.ts';

/** Each get repeats the search. Beyond so many entries or messages, waiting for all of them is cheaper. */
const MAX_SEARCHED_ENTRIES = 16;
const MAX_SEARCHED_MESSAGES = 128;
const NO_BUFFER = Buffer.alloc(0);
const VIEW = emptyMessageView();
const HEADERS = new PublishHeaders();

/** True if neither a limit nor a consumer removes a message because of another subject's. */
export function keepsSubjectsApart({ retention, discard, maxMsgs, maxBytes }: StreamConfig): boolean {
  return retention === 'limits' && (discard === 'new' || (maxMsgs <= 0 && maxBytes <= 0));
}

/**
 * Returns the last of the entries in (applied, last] that can touch the subject, or `applied` if none can. Only for a
 * stream that `keepsSubjectsApart`.
 */
export function lastEntryTouching(
  log: Pick<ReadLeases, 'entryAt'>,
  applied: LogIndex,
  last: LogIndex,
  subject: SubjectSpan,
): LogIndex {
  if (last - applied > MAX_SEARCHED_ENTRIES) return last;
  let found = applied;
  let messages = 0;
  for (let index = (applied + 1) as LogIndex; index <= last; index++) {
    const entry = log.entryAt(index);
    if (entry?.kind !== 'normal') return last;
    const kind = entryKind(entry.body);
    if (kind === ENTRY_CONSUMER_OPERATION || kind === ENTRY_CONSUMER_PROGRESS) continue;
    // An operation may also change the rules for the entries after it.
    if (kind !== ENTRY_BATCH && kind !== ENTRY_ATOMIC_BATCH && kind !== ENTRY_PREFIX_BATCH) return last;
    messages += batchCount(entry.body);
    if (messages > MAX_SEARCHED_MESSAGES) return last;
    if (batchTouches(entry.body, subject)) found = index;
  }
  return found;
}

function batchTouches(body: Buffer, { buffer, start, end }: SubjectSpan): boolean {
  let touches = false;
  for (let at = BATCH_HEADER_BYTES; !touches && readMessage(body, at, body.length, VIEW); at = VIEW.end) {
    const { subjectStart, headersStart } = VIEW;
    const isSame =
      headersStart - subjectStart === end - start && body.compare(buffer, start, end, subjectStart, headersStart) === 0;
    touches = isSame || removesOtherSubjects();
  }
  VIEW.buffer = NO_BUFFER;
  HEADERS.clear();
  return touches;
}

/** Judges the message in `VIEW`. */
function removesOtherSubjects(): boolean {
  const { buffer, subjectStart, headersStart, payloadStart } = VIEW;
  if (payloadStart === headersStart) return false;
  HEADERS.scan(buffer, headersStart, payloadStart);
  if (HEADERS.has(SCHEDULE) || HEADERS.has(SCHEDULER)) return true;
  if (!HEADERS.has(ROLLUP)) return false;
  return HEADERS.text(ROLLUP) !== 'sub' || patternIn(buffer, subjectStart, headersStart) !== undefined;
}
