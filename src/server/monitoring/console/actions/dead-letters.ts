/** Owns the actions on a consumer's dead letters: finding their streams, listing them, and sending them back. */
import { parseRfc3339 } from '../../../../base/time/rfc3339.ts';
import { activeIn, SETTING_PREFIX } from '../../../../base/setting-keys.ts';
import {
  StoredDeadLetter,
  RedriveError,
  Redriver,
  type RedriveClient,
  type StreamMessage,
} from '../../../../redrive/index.ts';
import { ConsoleError } from '../console-error.ts';
import type { Answers, ConsumerInfoJson, StreamInfo } from '../shapes.ts';
import type { UserSession } from '../user-session.ts';
import { name, sequence, type ActionInput } from './input.ts';
import { headerBlock } from './publishing.ts';
import { countOf } from './reading.ts';
import { pageOf, StoredMessages, type ApiMessage } from './stored-messages.ts';

const SETTING = 'dead_letter';
/** A stream may also hold the dead letters of other consumers. One page of the list reads at most so many messages. */
const MAX_SCANNED = 500;
/** Each message in flight takes the server's memory. */
const AT_ONCE = 16;
/** One request sends back at most so many batches. The page then asks for the rest. */
const MAX_BATCHES = 128;

export async function findDeadLetterStreams(
  session: UserSession,
  input: ActionInput,
): Promise<Answers['deadLetterStreams']> {
  const { stream, consumer } = originOf(input);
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
  const origin = originOf(input);
  const messages = new StoredMessages(session, name(input, 'holder')).newestFirst(
    '>',
    sequence(input, 'upTo') || Infinity,
  );
  const test = (message: ApiMessage): boolean => StoredDeadLetter.from(decoded(message))?.isFrom(origin) === true;
  return pageOf(messages, { count: countOf(input), step: -1, only: { test, maxScanned: MAX_SCANNED } });
}

/** Sends the consumer's dead letters back, from sequence `from` of the stream `holder` to `upTo`, or to its end. */
export async function redrive(session: UserSession, input: ActionInput): Promise<Answers['redrive']> {
  const origin = originOf(input);
  const holderName = name(input, 'holder');
  // A user who may publish but not delete would leave each dead letter behind.
  session.checkMayAsk(`STREAM.MSG.DELETE.${holderName}`);
  const holder = await session.ask<StreamInfo>(`STREAM.INFO.${holderName}`);
  const source = await session.ask<StreamInfo>(`STREAM.INFO.${origin.stream}`);
  const upTo = Math.min(sequence(input, 'upTo') || Infinity, holder.state.last_seq);
  const redriver = new Redriver(clientOf(session), source);
  let [redriven, batches] = [0, 0];
  for await (const letters of redriver.deadLetters(holderName, sequence(input, 'from'), upTo)) {
    const chosen = letters.filter((letter) => letter.isFrom(origin));
    await redriver.sendBack(holder, chosen).catch(explain);
    redriven += chosen.length;
    const last = letters.at(-1)?.message.seq;
    if (++batches >= MAX_BATCHES && last !== undefined) return { redriven, next: last + 1, upTo };
  }
  return { redriven, upTo };
}

function originOf(input: ActionInput): { readonly stream: string; readonly consumer: string } {
  return { stream: name(input, 'stream'), consumer: name(input, 'consumer') };
}

function clientOf(session: UserSession): RedriveClient {
  return {
    atOnce: AT_ONCE,
    get: async (stream, query) => {
      const message = await new StoredMessages(session, stream).get(query);
      return message && decoded(message);
    },
    request: (operation, body) => session.ask(operation, body),
    publish: (subject, headers, payload) =>
      session.store({ subject, headers: headerBlock(headers.map((header) => header.join(': '))), payload }),
  };
}

function decoded({ seq, time, hdrs = '', data = '' }: ApiMessage): StreamMessage {
  const timestampUs = parseRfc3339(time) ?? 0;
  return { seq, timestampUs, headers: Buffer.from(hdrs, 'base64'), payload: Buffer.from(data, 'base64') };
}

/** Throws a failure of the redrive again, as an answer for the page. */
function explain(error: unknown): never {
  if (!(error instanceof RedriveError)) throw error;
  const { cause } = error;
  if (!(cause instanceof ConsoleError))
    throw error.kind === 'interrupted' ? error : new ConsoleError(409, `Not sent: ${error.message}`);
  throw new ConsoleError(
    cause.status,
    `Stopped at ${error.message}: ${cause.message}. Another attempt continues there.`,
  );
}
