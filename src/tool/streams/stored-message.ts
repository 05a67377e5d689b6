/** The commands `stream get` and `stream rmm`, which show or delete stored messages. */
import { command } from '../command.ts';
import { ApiRefusal, UsageError } from '../failure.ts';
import { MESSAGE_FORM, printerOf } from '../message-form.ts';
import type { PrintedMessage } from '../output/index.ts';
import {
  argument,
  flag,
  nonEmpty,
  numberArgument,
  optional,
  parseInteger,
  text,
  time,
  toggle,
} from '../parameters/index.ts';
import { FORCE, NAME } from './configure.ts';

/** The codes with which a stream in memory, and one in files, says that it lacks a sequence. */
const NOT_STORED = new Set([10_043, 10_057]);

/** A message in the API's form. */
export interface MessageGetAnswer {
  readonly message: {
    readonly subject: string;
    readonly seq: number;
    readonly time: string;
    readonly data?: string;
    /** The header block, in base64. */
    readonly hdrs?: string;
  };
}

export const GET = command({
  summary: 'Print one message of a stream',
  parameters: {
    stream: NAME,
    seq: optional(numberArgument('SEQ', 'Sequence of the message')),
    last: flag('The last message'),
    lastFor: text('The last message of this subject', { short: 'S', placeholder: 'SUBJECT' }),
    subject: nonEmpty(
      text('With --last the last message of this subject, otherwise the next one from SEQ on', {
        placeholder: 'SUBJECT',
      }),
    ),
    since: time('The first message since this time, or since this long ago'),
    ...MESSAGE_FORM,
  },
  examples: ['stream get ORDERS 1', 'stream get ORDERS --last', 'stream get ORDERS -S orders.new --raw'],
  run: async (input, context) => {
    const print = printerOf(input, context, 1);
    const api = await context.api();
    const answer = await api.request<MessageGetAnswer>(`STREAM.MSG.GET.${input.stream}`, query(input));
    if (context.output.json) {
      await context.output.document(answer, String);
      return;
    }
    await print(await shownMessage(input.stream, answer));
  },
});

interface Selection {
  readonly seq: number | undefined;
  readonly last: boolean;
  readonly lastFor: string | undefined;
  readonly subject: string | undefined;
  readonly since: string | undefined;
}

function query({ seq, last, lastFor, subject, since }: Selection): object {
  if ([seq, since, lastFor].filter((given) => given !== undefined).length + Number(last) > 1) {
    throw new UsageError('SEQ, --last, --last-for and --since exclude each other');
  }
  if (lastFor !== undefined) return { last_by_subj: lastFor };
  if (last) return { last_by_subj: subject ?? '>' };
  if (since !== undefined) return { start_time: since, ...(subject !== undefined && { next_by_subj: subject }) };
  if (subject !== undefined) return { seq: seq ?? 1, next_by_subj: subject };
  if (seq === undefined) throw new UsageError('SEQ, --last, --last-for, --subject or --since is missing');
  return { seq };
}

export async function shownMessage(stream: string, { message }: MessageGetAnswer): Promise<PrintedMessage> {
  const { MsgHdrsImpl } = await import('@nats-io/transport-node');
  const headers = message.hdrs === undefined ? undefined : MsgHdrsImpl.decode(Buffer.from(message.hdrs, 'base64'));
  return {
    subject: message.subject,
    headers,
    data: Buffer.from(message.data ?? '', 'base64'),
    position: { stream, seq: message.seq, time: message.time },
  };
}

export const DELETE_MESSAGE = command({
  summary: 'Delete messages of a stream',
  parameters: {
    stream: NAME,
    seq: argument('SEQ', 'Sequence of the message, or several as in 5,8-12'),
    erase: toggle('Overwrite its content (default: on)'),
    force: FORCE,
  },
  examples: ['stream rmm ORDERS 1 --force', 'stream rmm ORDERS 5,8-12'],
  run: async ({ stream, seq: wanted, erase, force }, context) => {
    const ranges = parseRanges(wanted);
    const isSingle = !/[,-]/.test(wanted);
    const what = `${isSingle ? 'message' : 'messages'} ${wanted} of ${stream}`;
    const api = await context.api();
    await context.confirm(`Delete ${what}?`, force);
    let answer: object = { success: true };
    for (const [first, last] of ranges) {
      for (let seq = first; seq <= last; seq++) {
        const deletion = api.request<object>(`STREAM.MSG.DELETE.${stream}`, {
          seq,
          ...(erase === false && { no_erase: true }),
        });
        answer = (await (isSingle ? deletion : deletion.catch(ignoreIfGone))) ?? answer;
      }
    }
    await context.output.document(answer, () => `Deleted ${what}.\n`);
  },
});

/** @throws {UsageError} */
function parseRanges(list: string): (readonly [first: number, last: number])[] {
  return list.split(',').map((part) => {
    const [, from = part, to = from] = /^(\d+)-(\d+)$/.exec(part) ?? [];
    const first = parseInteger(from, 1);
    return [first, parseInteger(to, first)];
  });
}

/** A command that was interrupted can be run again. */
function ignoreIfGone(error: unknown): undefined {
  if (error instanceof ApiRefusal && NOT_STORED.has(error.code) && !error.message.includes('not permitted')) return;
  throw error;
}
