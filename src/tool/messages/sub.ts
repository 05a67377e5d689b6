/** The command `sub`, which prints messages as they are published. Reading streams is in replay.ts. */
import type { NatsConnection } from '@nats-io/transport-node';
import { command } from '../command.ts';
import { onInterruption, type Context } from '../context.ts';
import { UsageError } from '../failure.ts';
import { MESSAGE_FORM, printerOf, type PrintMessage } from '../message-form.ts';
import { charts } from '../output/index.ts';
import { checkSubject, flag, manyArguments, text, type Input } from '../parameters/index.ts';
import { REPORT_INTERVAL_MS } from '../time-limits.ts';
import { Rate, watch } from '../watching.ts';
import { Exchanges } from './exchanges.ts';
import { MessageReceiver, RECEIVING_OPTIONS } from './receiver.ts';
import { readsStream, readStream, REPLAY_OPTIONS } from './replay.ts';

interface Counters {
  readonly messages: number;
  readonly bytes: number;
}

const PARAMETERS = {
  subjects: manyArguments('SUBJECT', 'Subjects to listen on; "*" matches one token, ">" all remaining ones'),
  queue: text('Share the messages with other subscribers of this queue group', { short: 'q', placeholder: 'GROUP' }),
  inbox: flag('Also listen on a new inbox subject, which is printed first', { short: 'i' }),
  matchReplies: flag('Print each request together with its first answer, which may take --timeout'),
  ...RECEIVING_OPTIONS,
  graph: flag('Draw how many messages come in a second, instead of printing them'),
  ...MESSAGE_FORM,
  ...REPLAY_OPTIONS,
} as const;

type SubInput = Input<typeof PARAMETERS>;

export const SUB = command({
  summary: 'Print messages as they arrive',
  details: 'Runs until Ctrl-C unless --count, --wait or --until-end is given.',
  parameters: PARAMETERS,
  examples: [
    'sub "orders.>"',
    'sub orders.new --queue workers --count 10',
    'sub "services.>" --match-replies',
    'sub ">" --ignore "_INBOX.>" --report-subjects --wait 10s',
    'sub --stream ORDERS --all -T',
    'sub "orders.>" --since 1h --raw',
    'sub "orders.>" --translate "jq ."',
  ],
  run: async (input, context) => {
    const print = printerOf(input, context, input.matchReplies ? undefined : input.count);
    for (const subject of [...input.subjects, ...(input.ignore ?? [])]) checkSubject(subject);
    const hasWork = (input.ack || input.durable !== undefined) && (input.count !== undefined || input.untilEnd);
    context.output.whenClosed = hasWork ? 'fail' : 'end';
    if (readsStream(input)) await readStream(input, print, context);
    else await listen(input, print, context);
  },
});

async function listen(input: SubInput, print: PrintMessage, context: Context): Promise<void> {
  if (input.subjects.length === 0 && !input.inbox) throw new UsageError('SUBJECT is missing');
  const signal = context.untilInterrupted();
  const connection = await context.connect({ reconnects: true });
  const { createInbox } = await import('@nats-io/transport-node');
  const subjects = input.inbox ? [createInbox(context.settings.inboxPrefix), ...input.subjects] : input.subjects;
  const listening = input.matchReplies
    ? matched(connection, subjects, input, context)
    : plain(connection, subjects, input);
  await connection.flush();
  context.note(`Listening on ${subjects.join(', ')}`);
  onInterruption(signal, listening.stop);
  const receiver = new MessageReceiver(input, input.graph ? drawn : print, context, listening.stop);
  const ended = new AbortController();
  const drawing = input.graph ? drawRates(receiver, context, AbortSignal.any([signal, ended.signal])) : undefined;
  // Without a reader, the charts fail. That ends the listening, and is awaited below.
  drawing?.catch(listening.stop);
  await listening.deliver(receiver);
  ended.abort();
  await drawing;
  await receiver.finish();
  // The client may still hold the last acknowledgement. After Ctrl-C the server may be gone.
  if (input.ack && !signal.aborted) await connection.flush();
}

/** Prints nothing, as the receiver itself counts the messages. */
const drawn: PrintMessage = () => Promise.resolve();

interface Listening {
  /** Resolves when `stop` was called and all messages until then are taken, or the receiver wants no more. */
  deliver(receiver: MessageReceiver): Promise<void>;
  readonly stop: () => void;
}

function plain(connection: NatsConnection, subjects: readonly string[], { queue }: SubInput): Listening {
  const options = queue === undefined ? {} : { queue };
  const subscriptions = subjects.map((subject) => ({ subject, messages: connection.subscribe(subject, options) }));
  return {
    deliver: async (receiver) => {
      const deliveries = subscriptions.map(async ({ subject, messages }) => {
        for await (const message of messages) if (!(await receiver.take(message, subject))) return;
      });
      await Promise.all(deliveries);
    },
    stop: () => {
      for (const { messages } of subscriptions) messages.unsubscribe();
    },
  };
}

const INBOX_PREFIX = '_INBOX';

function matched(
  connection: NatsConnection,
  subjects: readonly string[],
  { queue }: SubInput,
  { settings }: Context,
): Listening {
  const { inboxPrefix = INBOX_PREFIX, timeoutMs } = settings;
  const exchanges = new Exchanges(connection, { subjects, queue, inboxPrefix, maxWaitMs: timeoutMs });
  return {
    deliver: async (receiver) => {
      for await (const { request, pattern, answer, answeredAfterMs } of exchanges)
        if (!(await receiver.take(request, pattern, answer, answeredAfterMs))) return;
    },
    stop: () => {
      exchanges.stop();
    },
  };
}

/** Draws the live charts of `--graph`. Resolves once `ended` is aborted. */
async function drawRates(counters: Counters, context: Context, ended: AbortSignal): Promise<void> {
  const [messages, bytes] = [new Rate(), new Rate()];
  const series = { messages: [] as number[], bytes: [] as number[] };
  const look = (): Promise<string> => {
    series.messages.push(messages.next(counters.messages));
    series.bytes.push(bytes.next(counters.bytes));
    return Promise.resolve(
      charts(context.output, [
        ['Messages per second', series.messages],
        ['Bytes per second', series.bytes],
      ]),
    );
  };
  await watch({ interval: REPORT_INTERVAL_MS, count: undefined }, context, look, { signal: ended });
}
