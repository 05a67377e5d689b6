/** Compares an imported stream with its source. */
import type { ArchivedMessage } from '../../archive/index.ts';
import type { ApiClient } from '../connection/index.ts';
import { ToolError } from '../failure.ts';
import { archivedMessages, withoutOrigin, type Messages } from '../backup/archive-content.ts';
import { streamInfo } from '../streams/configure.ts';
import { openSnapshot } from '../backup/snapshot.ts';
import type { Sides } from './moves.ts';
import { singleMessage } from './single-messages.ts';

/** Number of random messages to compare, besides the first and the last one. */
const SAMPLES = 100;

/** Describes the first difference between counts and sequences. Copied messages may expire later than on the source. */
export async function difference({ from, to }: Sides, name: string): Promise<string | undefined> {
  const [{ config, state: there }, { state: here }] = await Promise.all([streamInfo(from, name), streamInfo(to, name)]);
  const expires = config.max_age > 0 || config.allow_msg_ttl === true;
  if (expires && there.last_seq === here.last_seq && there.messages <= here.messages) return undefined;
  if (there.messages !== here.messages) return `${there.messages} messages at the source, ${here.messages} here`;
  if (there.last_seq !== here.last_seq) return `last sequence ${there.last_seq} at the source, ${here.last_seq} here`;
  if (there.messages > 0 && there.first_seq !== here.first_seq) {
    return `first sequence ${there.first_seq} at the source, ${here.first_seq} here`;
  }
  return undefined;
}

/** Compares random messages, and resolves with their number. @throws {ToolError} if a message differs */
export async function compareSome({ from, to }: Sides, name: string): Promise<number> {
  const { first_seq: first, last_seq: last, messages } = (await streamInfo(to, name)).state;
  if (messages === 0) return 0;
  const chosen = Array.from({ length: SAMPLES }, () => first + Math.floor(Math.random() * (last - first + 1)));
  const seqs = [...new Set([first, last, ...chosen])];
  const pairs = await Promise.all(
    seqs.map(async (seq) => {
      const [there, here] = await Promise.all([from, to].map((api) => singleMessage(api, name, { seq })));
      return { seq, there, here };
    }),
  );
  // Skips messages that the source has removed meanwhile.
  const other = pairs.find(({ there, here }) => there !== undefined && !isSame(there, here));
  if (other !== undefined) throw differs(name, other.seq);
  return pairs.filter(({ here }) => here !== undefined).length;
}

/** Compares all messages. Neither stream may change meanwhile. */
export async function compareAll({ from, to }: Sides, name: string): Promise<number> {
  return compareMessages(await messagesOf(from, name), await messagesOf(to, name), name);
}

export async function messagesOf(api: ApiClient, name: string): Promise<Messages> {
  const { chunks } = await openSnapshot(api, name, { consumers: false });
  return archivedMessages(chunks, `the snapshot of ${name}`);
}

/** Compares two archives, whose messages are in order of their sequences. */
export async function compareMessages(there: Messages, here: Messages, name: string): Promise<number> {
  const others = singly(here);
  let compared = 0;
  for await (const message of singly(there)) {
    const next = await others.next();
    if (next.done === true || !isSame(message, next.value)) throw differs(name, message.seq);
    compared += 1;
  }
  const rest = await others.next();
  if (rest.done !== true) throw differs(name, rest.value.seq);
  return compared;
}

async function* singly(messages: Messages): AsyncGenerator<ArchivedMessage, undefined> {
  for await (const some of messages) yield* some;
  return undefined;
}

function differs(name: string, seq: number): ToolError {
  return new ToolError(`${name}: message ${seq} is not the same on both servers`);
}

function isSame(one: ArchivedMessage | undefined, other: ArchivedMessage | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return (
    one.seq === other.seq &&
    one.timestampUs === other.timestampUs &&
    one.subject.equals(other.subject) &&
    withoutOrigin(one).headers.equals(withoutOrigin(other).headers) &&
    one.payload.equals(other.payload)
  );
}
