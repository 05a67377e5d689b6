/** The console's actions on a consumer's dead letters: finding their streams, listing them, and sending them back. */
import { parseTimeUs } from '../../../base/time/go-time.ts';
import { activeIn, SETTING_PREFIX } from '../../../base/api/setting-keys.ts';
import { StoredDeadLetter, type StreamMessage } from '../../../consumer/index.ts';
import type { Answers, ConsumerInfoJson } from '../../../console/shapes.ts';
import { sequence, text } from '../../request-fields.ts';
import type { UserSession } from '../user-session.ts';
import { name, type ActionInput } from './input.ts';
import { countOf } from './reading.ts';
import { checkShownMessage } from './shown.ts';
import { pageOf, StoredMessages, type ApiMessage } from './stored-messages.ts';

const SETTING = 'dead_letter';
/**
 * A stream may also hold the dead letters of other consumers. One page of the list reads at most this many messages.
 */
const MAX_SCANNED = 500;

/** The answer to `CONSUMER.REDRIVE`. */
interface RedriveAnswer {
  readonly redriven: number;
  readonly skipped: number;
  readonly problems: readonly { readonly seq: number; readonly error: string }[];
  readonly resume?: { readonly seq: number; readonly up_to: number };
}

export async function findDeadLetterStreams(
  session: UserSession,
  input: ActionInput,
): Promise<Answers['deadLetterStreams']> {
  const { stream, consumer } = consumerIn(input);
  const { metadata } = (await session.ask<ConsumerInfoJson>(`CONSUMER.INFO.${stream}.${consumer}`)).config;
  const prefix = metadata?.[SETTING_PREFIX + SETTING];
  if (prefix === undefined || !activeIn(metadata).includes(SETTING)) return { names: [] };
  const { streams } = await session.ask<{ readonly streams?: readonly string[] | null }>('STREAM.NAMES', {
    subject: `${prefix}.>`,
  });
  return { names: streams ?? [] };
}

/** Returns the consumer's dead letters in the stream `holder`, newest first, up to sequence `upTo` if that is given. */
export function readDeadLetters(session: UserSession, input: ActionInput): Promise<Answers['deadLetters']> {
  const failedIn = consumerIn(input);
  const messages = lettersIn(session, input).newestFirst('>', sequence(input, 'upTo') || Infinity);
  const test = (message: ApiMessage): boolean => StoredDeadLetter.from(decoded(message))?.isFrom(failedIn) === true;
  return pageOf(messages, { count: countOf(input), step: -1, only: { test, maxScanned: MAX_SCANNED } });
}

/** Sends the consumer's dead letters back, from sequence `from` of the stream `holder` to `upTo`, or to its end. */
export async function redrive(session: UserSession, input: ActionInput): Promise<Answers['redrive']> {
  const { stream, consumer } = consumerIn(input);
  const from = name(input, 'holder');
  const range = { stream: from, seq: sequence(input, 'from'), up_to: sequence(input, 'upTo') };
  const [letters, time] = [lettersIn(session, input), text(input, 'time')];
  // A redrive takes no condition, so a read finds out whether the holder is still the same stream.
  if (time !== '') await checkShownMessage(letters, range.seq, time);
  else if (text(input, 'holderCreated') !== '') await letters.get({ last_by_subj: '>' });
  const { redriven, skipped, problems, resume } = await session.ask<RedriveAnswer>(
    `CONSUMER.REDRIVE.${stream}.${consumer}`,
    { from, resume: range },
  );
  const [first] = problems;
  return {
    redriven,
    skipped,
    ...(first && { problem: `message ${first.seq}: ${first.error}` }),
    ...(resume && { next: resume.seq, upTo: resume.up_to }),
  };
}

function lettersIn(session: UserSession, input: ActionInput): StoredMessages {
  return new StoredMessages(session.expecting(text(input, 'holderCreated')), name(input, 'holder'));
}

function consumerIn(input: ActionInput): { readonly stream: string; readonly consumer: string } {
  return { stream: name(input, 'stream'), consumer: name(input, 'consumer') };
}

function decoded({ seq, time, hdrs = '', data = '' }: ApiMessage): StreamMessage {
  const timestampUs = parseTimeUs(time) ?? 0;
  return { seq, timestampUs, headers: Buffer.from(hdrs, 'base64'), payload: Buffer.from(data, 'base64') };
}
