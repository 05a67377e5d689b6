/** The command `stream view`, which prints the messages of a stream a page at a time. */
import { command } from '../command.ts';
import type { ApiClient } from '../connection/index.ts';
import type { Context } from '../context.ts';
import { apiCode, MESSAGE_NOT_FOUND, UsageError } from '../failure.ts';
import { MESSAGE_FORM, printerOf } from '../message-form.ts';
import { count, nonEmpty, numberArgument, optional, text, time } from '../parameters/index.ts';
import { NAME, streamInfo } from './configure.ts';
import { shownMessage, type MessageGetAnswer } from './stored-message.ts';

const PAGE = 10;

export const VIEW = command({
  summary: 'Print the messages of a stream in pages',
  details: 'On a terminal, Enter shows the next page and q quits. Without a terminal, only one page is printed.',
  parameters: {
    stream: NAME,
    size: optional(numberArgument('SIZE', `Messages of a page (default: ${PAGE})`)),
    startSequence: count('Start at this sequence', { also: ['id', 'start-seq'] }),
    since: time('Start at this time, or this long ago'),
    subject: nonEmpty(text('Only messages of this subject', { placeholder: 'SUBJECT' })),
    ...MESSAGE_FORM,
  },
  examples: ['stream view ORDERS', 'stream view ORDERS 50 --since 1h', 'stream view ORDERS --subject "orders.eu.>"'],
  run: async (input, context) => {
    const { stream, startSequence, since, subject = '>' } = input;
    if (startSequence !== undefined && since !== undefined)
      throw new UsageError('--start-sequence and --since exclude each other');
    const print = printerOf(input, context);
    context.output.whenClosed = 'end';
    const api = await context.api();
    await streamInfo(api, stream);
    let onPage = 0;
    let query: Query = since === undefined ? { seq: startSequence ?? 1 } : { start_time: since };
    for (;;) {
      const found = await next(api, stream, { ...query, next_by_subj: subject });
      if (found === undefined) return;
      if (onPage === (input.size ?? PAGE)) {
        if (!(await wantsMore(context))) return;
        onPage = 0;
      }
      if (context.output.json) await context.output.item(found, String);
      else await print(await shownMessage(stream, found));
      onPage += 1;
      query = { seq: found.message.seq + 1 };
    }
  },
});

type Query = { readonly seq: number } | { readonly start_time: string };

/** Returns the next message; undefined at the end of the stream. */
async function next(
  api: ApiClient,
  stream: string,
  query: Query & { readonly next_by_subj: string },
): Promise<MessageGetAnswer | undefined> {
  try {
    return await api.request<MessageGetAnswer>(`STREAM.MSG.GET.${stream}`, query);
  } catch (error) {
    if (apiCode(error) === MESSAGE_NOT_FOUND) return undefined;
    throw error;
  }
}

/** Asks for the next page. False without a terminal. */
async function wantsMore(context: Context): Promise<boolean> {
  if (!context.io.stdout.isTTY) return false;
  const answer = await context.ask('Next page? [Enter, or q] ');
  return answer !== undefined && !/^[qn]/i.test(answer);
}
