/** The console's actions that publish a message to a stream, or set the value of a key. */
import { countedBytes } from '../../../base/api/message-size.ts';
import { headerValue } from '../../../base/headers/header-block.ts';
import { byteString } from '../../../base/text/byte-string.ts';
import { isLiteralSubject, isSubjectSubset } from '../../../base/matching/subjects.ts';
import { formatShortBytes } from '../../../base/text/quantity-text.ts';
import { BUCKET_STREAM_PREFIX, isKey, streamOfBucket, subjectOfKey } from '../../../kv/index.ts';
import { sequence, text } from '../../request-fields.ts';
import { ConsentNeeded, ConsoleError } from '../console-error.ts';
import type { Answers, StreamInfo } from '../../../console/shapes.ts';
import { headerBlock, type SessionRequest, type UserSession } from '../user-session.ts';
import { name, type ActionInput } from './input.ts';
import { askForSubjects } from './reading.ts';
import { isDeletionMarker, StoredMessages } from './stored-messages.ts';

const HEADER_LINE = /^[!-9;-~]+:\P{Cc}*$/u;
const MSG_ID = 'Nats-Msg-Id';
const ID_PREFIX = 'console-';

/** The message as the user has entered it, with the lines of its headers. */
type Draft = Required<SessionRequest> & { readonly lines: readonly string[] };

/** Publishes `data` (base64) with `headers` (lines of `Name: value`) on a subject of the named stream. */
export async function publish(session: UserSession, input: ActionInput): Promise<Answers['publish']> {
  const stream = name(input, 'stream');
  const plain = messageOf(text(input, 'subject'), input);
  const id = idHeaders(input);
  const info = await streamWithSubject(session, { stream, subject: plain.subject });
  const { config, state } = info;
  if (stream.startsWith(BUCKET_STREAM_PREFIX) || config['max_msgs_per_subject'] === 1)
    await checkOverwrite(session, input, { stream, subject: plain.subject, title: plain.subject });
  const message = withHeaders(plain, id, session, info);
  if (config.no_ack === true) {
    session.publish(message);
    return {};
  }
  const { seq, isDuplicate } = await session.store(message);
  const stored = { seq, isDuplicate: isDuplicate && hasUsersId(input) };
  if (config.retention !== 'interest') return stored;
  return { ...stored, interest: state.consumer_count === 0 ? 'none' : 'possible' };
}

/** `revision`: that of the value which the user has seen, if any. */
export async function putKey(session: UserSession, input: ActionInput): Promise<Answers['putKey']> {
  const [bucket, key] = [name(input, 'bucket'), text(input, 'key')];
  if (!isKey(key)) {
    throw new ConsoleError(400, 'A key consists of letters, digits and - / _ =, with single dots between its parts');
  }
  const [stream, subject] = [streamOfBucket(bucket), subjectOfKey({ bucket, key })];
  const [plain, id] = [messageOf(subject, input), idHeaders(input)];
  const info = await streamWithSubject(session, { stream, subject });
  await checkOverwrite(session, input, { stream, subject, title: key });
  return session.store(withHeaders(plain, id, session, info));
}

/**
 * Asks for consent unless the subject has the value that the user has seen or agreed to replace, or no value. That is
 * checked by a read: a condition in the message would make any other stream that captures it refuse it.
 */
async function checkOverwrite(
  session: UserSession,
  input: ActionInput,
  { stream, subject, title }: Readonly<Record<'stream' | 'subject' | 'title', string>>,
): Promise<void> {
  const consent = text(input, 'consent');
  if (!/^\d*$/.test(consent)) throw new ConsoleError(400, '"consent" must be a revision');
  if (!session.mayAsk(`STREAM.MSG.GET.${stream}`)) {
    if (consent !== '' || (await askForSubjects(session, { stream, subjects: subject })).total === 0) return;
    throw new ConsentNeeded({ warning: `${title} has a value, or had one, that you may not read.`, consent: '0' });
  }
  const last = await new StoredMessages(session, stream).get({ last_by_subj: subject });
  const { seq = 0, hdrs = '', data = '' } = last ?? {};
  const seen = consent === '' ? sequence(input, 'revision') : Number(consent);
  const hasValue = last !== undefined && !isDeletionMarker(last);
  const isRepeat = headerValue(Buffer.from(hdrs, 'base64'), MSG_ID) === ID_PREFIX + text(input, 'id');
  if (seq === seen || (seen === 0 && !hasValue) || isRepeat) return;
  const size = formatShortBytes(Buffer.byteLength(data, 'base64'));
  const change = hasValue ? `got revision ${seq}, which you would overwrite,` : 'was removed';
  const warning =
    seen === 0
      ? `${title} exists already, and you would overwrite its value of ${size}.`
      : `${title} ${change} after the page showed it.`;
  throw new ConsentNeeded({ warning, consent: String(seq) });
}

function hasUsersId(input: ActionInput): boolean {
  return /^Nats-Msg-Id:/m.test(text(input, 'headers'));
}

/** The `id` comes from the page, which uses it again when the user repeats a message whose answer was lost. */
function idHeaders(input: ActionInput): string[] {
  const id = text(input, 'id');
  if (!/^[\w-]*$/.test(id)) throw new ConsoleError(400, '"id" may have only letters, digits, - and _');
  return id === '' || hasUsersId(input) ? [] : [`${MSG_ID}: ${ID_PREFIX}${id}`];
}

/** Adds the console's own headers, unless the message would then exceed a limit. */
function withHeaders(
  plain: Draft,
  own: readonly string[],
  session: UserSession,
  { config, state }: StreamInfo,
): SessionRequest {
  const { subject, lines, payload } = plain;
  const headers = headerBlock([...lines, ...own]);
  const exceeds = (limit = -1, bytes = headers.length + payload.length): boolean => limit > 0 && bytes > limit;
  const keptBytes = config['discard'] === 'new' ? state.bytes : 0;
  const storedBytes = keptBytes + countedBytes('file', Buffer.byteLength(subject), headers.length, payload.length);
  const isTooLarge =
    exceeds(session.maxPayloadBytes) || exceeds(config.max_msg_size) || exceeds(config.max_bytes, storedBytes);
  return isTooLarge ? plain : { subject, headers, payload };
}

function messageOf(subject: string, input: ActionInput): Draft {
  if (!isLiteralSubject(subject)) throw new ConsoleError(400, `"${subject}" is not a subject without wildcards`);
  const lines = text(input, 'headers')
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '');
  const malformed = lines.find((line) => !HEADER_LINE.test(line));
  if (malformed !== undefined) throw new ConsoleError(400, `The header "${malformed}" must have the form Name: value`);
  const data = text(input, 'data');
  const payload = Buffer.from(data, 'base64');
  if (payload.toString('base64') !== data) throw new ConsoleError(400, '"data" must be base64');
  const byteLines = lines.map(byteString);
  return { subject, headers: headerBlock(byteLines), payload, lines: byteLines };
}

/** Returns the stream. Refuses a subject that leads elsewhere, because the user acts on the page of this stream. */
async function streamWithSubject(
  session: UserSession,
  { stream, subject }: { readonly stream: string; readonly subject: string },
): Promise<StreamInfo> {
  const info = await session.ask<StreamInfo>(`STREAM.INFO.${stream}`);
  const { subjects = [] } = info.config;
  if (subjects.some((each) => isSubjectSubset(subject, each))) return info;
  throw new ConsoleError(400, `${stream} does not store ${subject}. Its subjects: ${subjects.join(', ') || 'none'}`);
}
