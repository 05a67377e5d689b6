/** Reads a stream for `sub`, through an ordered consumer that ends with the command, or through a durable one. */
import type {
  Consumer,
  ConsumerConfig,
  ConsumerMessages,
  JetStreamClient,
  OrderedConsumerOptions,
} from '@nats-io/jetstream';
import { onInterruption, type Context } from '../context.ts';
import { AdvisedError, apiCode, CONSUMER_NOT_FOUND, ToolError, UsageError } from '../failure.ts';
import type { PrintMessage } from '../message-form.ts';
import { optionName } from '../parse.ts';
import { count, flag, text, time, type Input } from '../parameters/index.ts';
import { REPLAY_HEARTBEAT_MS } from '../time-limits.ts';
import { formatCountOf } from '../units.ts';
import { stopAfter } from './stop-after.ts';

export const REPLAY_OPTIONS = {
  stream: text('Read this stream, starting with the next message unless another option says where', {
    placeholder: 'STREAM',
  }),
  all: flag('Start with the first message of the stream'),
  last: flag('Start with its last message'),
  lastPerSubject: flag('Start with the last message of each subject'),
  new: flag('Start with the next message that it stores'),
  startSequence: count('Start at this sequence', { also: ['start-seq'] }),
  since: time('Start at this time, or this long ago'),
  untilEnd: flag('Stop at the end of the stream', { short: 'T', also: ['terminate-at-end'] }),
  durable: text(
    'Read through this durable consumer, which remembers the position; it is created if it does not exist',
    {
      placeholder: 'CONSUMER',
    },
  ),
  originalPace: flag('Keep the original intervals between messages'),
} as const;

/** The `err_code`s with which work queues and interest streams refuse an ordered consumer. */
const REFUSED_FOR_RETENTION = new Set<number | undefined>([10084, 10098, 10099, 10100, 10101, 10134]);

type StartInput = Input<typeof REPLAY_OPTIONS>;

/** Options for reading a stream, including those that `sub` shares. */
interface ReplayInput extends StartInput {
  readonly subjects: readonly string[];
  readonly headersOnly: boolean;
  readonly count: number | undefined;
  readonly wait: number | undefined;
}

/** Options of `sub` that can not be combined with a stream. */
const FOR_LISTENING = [
  'queue',
  'inbox',
  'matchReplies',
  'ignore',
  'ack',
  'timestamp',
  'deltaTime',
  'dump',
  'reportSubjects',
  'reportSubscriptions',
  'graph',
] as const;
type ForListening = Readonly<Record<(typeof FOR_LISTENING)[number], unknown>>;

function startOptions(input: StartInput): readonly boolean[] {
  const { all, last, lastPerSubject, startSequence, since } = input;
  return [all, last, lastPerSubject, input.new, startSequence !== undefined, since !== undefined];
}

export function readsStream(input: StartInput): boolean {
  const { stream, durable, untilEnd, originalPace } = input;
  return (stream ?? durable) !== undefined || untilEnd || originalPace || startOptions(input).includes(true);
}

export async function readStream(
  input: ReplayInput & ForListening,
  print: PrintMessage,
  context: Context,
): Promise<void> {
  for (const name of FOR_LISTENING) {
    if (input[name] !== undefined && input[name] !== false) {
      throw new UsageError(`--${optionName(name)} and a stream exclude each other`);
    }
  }
  if (startOptions(input).filter(Boolean).length > 1)
    throw new UsageError('--all, --last, --last-per-subject, --new, --start-sequence and --since exclude each other');
  const signal = context.untilInterrupted();
  const connection = await context.connect({ reconnects: true });
  const js = await context.jetstream(connection);
  const stream = input.stream ?? (await streamOf(input.subjects, context));
  const consumer =
    input.durable === undefined
      ? await orderedConsumer(js, stream, input)
      : await durableConsumer(js, stream, input.durable, input);
  const { num_pending: waiting, config } = await consumer.info(true);
  context.note(`Reading ${stream}, where ${formatCountOf(waiting, 'message')} ${waiting === 1 ? 'waits' : 'wait'}`);
  if (input.untilEnd && waiting === 0) return;
  const messages = await consumer.consume({ idle_heartbeat: REPLAY_HEARTBEAT_MS });
  onInterruption(signal, () => {
    messages.stop();
  });
  if (input.untilEnd) void stopAtEnd(consumer, messages);
  const acknowledge = config.ack_policy !== 'none';
  await printStored(messages, input, print, acknowledge);
  // The client may still hold the last acknowledgement. After Ctrl-C the server may be gone.
  if (acknowledge && !signal.aborted) await connection.flush();
}

/** The server's refusals speak of the consumer, whereas the cause is a retention that needs acknowledgements. */
async function orderedConsumer(js: JetStreamClient, stream: string, input: ReplayInput): Promise<Consumer> {
  try {
    return await js.consumers.get(stream, orderedOptions(input));
  } catch (error) {
    if (!REFUSED_FOR_RETENTION.has(apiCode(error))) throw error;
    const { config } = await (await js.streams.get(stream)).info(true);
    const kind = config.retention === 'workqueue' ? 'a work queue' : 'a replicated interest stream';
    const refusal = new ToolError(`${stream} is ${kind}, which can't be replayed`, { cause: error });
    throw new AdvisedError(refusal, `To look at its messages and leave them in place: millrace stream view ${stream}`);
  }
}

/**
 * Opens or creates a durable consumer with acknowledgements: messages that were fetched but not printed come again next
 * time.
 */
async function durableConsumer(
  js: JetStreamClient,
  stream: string,
  name: string,
  input: ReplayInput,
): Promise<Consumer> {
  try {
    return await js.consumers.get(stream, name);
  } catch (error) {
    if (apiCode(error) !== CONSUMER_NOT_FOUND) throw error;
  }
  const start = startOptions(input).includes(true) ? input : { ...input, all: true };
  const config = { ...(orderedOptions(start) as Partial<ConsumerConfig>), durable_name: name };
  await (await js.jetstreamManager(false)).consumers.add(stream, { ...config, ack_policy: 'explicit' });
  return js.consumers.get(stream, name);
}

/** Stops at the end of the stream if its last messages were removed before they could be delivered. */
async function stopAtEnd(consumer: Consumer, messages: ConsumerMessages): Promise<void> {
  for await (const { type } of messages.status()) {
    if (type !== 'heartbeat') continue;
    // If the request fails, the next heartbeat repeats it.
    const info = await consumer.info().catch(() => undefined);
    if (info?.num_pending === 0) messages.stop();
  }
}

async function printStored(
  messages: ConsumerMessages,
  input: ReplayInput,
  print: PrintMessage,
  acknowledge: boolean,
): Promise<void> {
  const stop = (): void => {
    messages.stop();
  };
  const quota = stopAfter(input.count, stop);
  const silence = input.wait === undefined ? undefined : setTimeout(stop, input.wait);
  for await (const message of messages) {
    const number = quota.take();
    if (number === undefined) break;
    silence?.refresh();
    const { stream, pending } = message.info;
    const position = { stream, seq: message.seq, time: message.time.toISOString(), pending };
    const { subject, data, headers } = message;
    await print({ subject, data, headers, position }, number);
    if (acknowledge) message.ack();
    if (input.untilEnd && pending === 0) stop();
  }
  clearTimeout(silence);
}

function orderedOptions(input: ReplayInput): Partial<OrderedConsumerOptions> {
  const options: Partial<OrderedConsumerOptions> = {
    deliver_policy: 'new',
    replay_policy: input.originalPace ? 'original' : 'instant',
    headers_only: input.headersOnly,
  };
  if (input.subjects.length > 0) options.filter_subjects = [...input.subjects];
  if (input.all) options.deliver_policy = 'all';
  else if (input.last) options.deliver_policy = 'last';
  else if (input.lastPerSubject) {
    options.deliver_policy = 'last_per_subject';
    options.filter_subjects ??= ['>'];
  } else if (input.startSequence !== undefined) {
    options.deliver_policy = 'by_start_sequence';
    options.opt_start_seq = input.startSequence;
  } else if (input.since !== undefined) {
    options.deliver_policy = 'by_start_time';
    options.opt_start_time = input.since;
  } else if (!input.new && input.untilEnd) options.deliver_policy = 'all';
  return options;
}

async function streamOf(subjects: readonly string[], context: Context): Promise<string> {
  const [subject] = subjects;
  if (subject === undefined) throw new UsageError('SUBJECT is missing, or --stream');
  const names = await (await context.api()).list<string>('STREAM.NAMES', 'streams', { subject });
  if (names.length === 0) throw new ToolError(`no stream stores ${subject}`);
  if (names.length > 1) throw new ToolError(`${subject} is stored by ${names.join(', ')}: name one with --stream`);
  return names[0]!;
}
