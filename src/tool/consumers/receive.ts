/** The commands `consumer next` and `consumer sub`, which receive messages from a consumer. */
import type { ConsumerMessages, JetStreamClient, JsMsg } from '@nats-io/jetstream';
import { command } from '../command.ts';
import type { ApiClient } from '../connection/index.ts';
import { onInterruption } from '../context.ts';
import { ToolError, UsageError } from '../failure.ts';
import { MESSAGE_FORM, printerOf, type PrintMessage } from '../message-form.ts';
import { count, duration, flag, text, toggle, withDefault, type Input } from '../parameters/index.ts';
import { PULL_MS, SHORTEST_PULL_MS } from '../time-limits.ts';
import { consumerInfo, NAME, STREAM } from './configure.ts';

const RECEIVING = {
  stream: STREAM,
  consumer: NAME,
  ack: toggle('Acknowledge messages (on unless --no-ack)'),
  nak: flag('Reject messages, so that they are redelivered'),
  nakDelay: duration('Delay of the redelivery after --nak'),
  term: flag('Terminate messages: they are not redelivered, and not counted as acknowledged'),
  ...MESSAGE_FORM,
  priorityGroup: text('Pull for this priority group', { placeholder: 'GROUP' }),
} as const;

type ReceivingInput = Input<typeof RECEIVING> & { readonly count: number | undefined };

async function show(message: JsMsg, print: PrintMessage, number: number): Promise<void> {
  const { stream, consumer, deliveryCount, pending } = message.info;
  const time = message.time.toISOString();
  const position = { stream, seq: message.seq, time, consumer, deliveries: deliveryCount, pending };
  const { subject, data, headers } = message;
  await print({ subject, data, headers, position }, number);
}

/** Waits for the confirmation of an acknowledgement, so that printed messages are not redelivered. */
async function settle(message: JsMsg, outcome: Outcome, nakDelay: number | undefined): Promise<void> {
  switch (outcome) {
    case 'ack':
      if (!(await message.ackAck()))
        throw new ToolError(`the acknowledgement of message ${message.seq} was not confirmed`);
      return;
    case 'nak':
      message.nak(nakDelay);
      return;
    case 'term':
      message.term();
      return;
    case 'none':
      return;
  }
}

type Outcome = 'ack' | 'nak' | 'term' | 'none';

/** Chooses `none` if the consumer has no acknowledgements, as the server would confirm none. @throws {UsageError} */
async function outcomeOf(input: ReceivingInput, api: ApiClient): Promise<Outcome> {
  const { ack, nak, nakDelay, term } = input;
  if ([ack === true, nak, term].filter(Boolean).length > 1)
    throw new UsageError('--ack, --nak and --term exclude each other');
  if (nakDelay !== undefined && !nak) throw new UsageError('--nak-delay needs --nak');
  if (nak) return 'nak';
  if (term) return 'term';
  if (ack === false) return 'none';
  const { config } = await consumerInfo(api, input.stream, input.consumer);
  return config.ack_policy === 'none' ? 'none' : 'ack';
}

function onlyPrints({ ack, nak, term }: ReceivingInput): boolean {
  return ack === false && !nak && !term;
}

export const NEXT = command({
  summary: 'Pull and acknowledge the next messages',
  parameters: {
    ...RECEIVING,
    count: withDefault(count('Number of messages', { short: 'n' }), 1),
    wait: duration('How long to wait for them (default: --timeout)'),
  },
  examples: [
    'consumer next ORDERS worker',
    'consumer next ORDERS worker --count 10 --raw',
    'consumer next ORDERS worker --nak',
  ],
  run: async (input, context) => {
    const print = printerOf(input, context, input.count);
    const outcome = await outcomeOf(input, await context.api());
    context.output.whenClosed = onlyPrints(input) ? 'end' : 'fail';
    const js = await context.jetstream();
    const consumer = await js.consumers.get(input.stream, input.consumer);
    const messages = await consumer.fetch({
      max_messages: input.count,
      expires: Math.max(SHORTEST_PULL_MS, input.wait ?? context.settings.timeoutMs),
      ...(input.priorityGroup !== undefined && { group: input.priorityGroup }),
    });
    let received = 0;
    for await (const message of messages) {
      received += 1;
      await show(message, print, received);
      await settle(message, outcome, input.nakDelay);
    }
    if (received === 0) throw new ToolError('no message in time; --wait gives it longer');
    // The server does not answer --nak and --term. After the flush it has received them.
    await (await context.connect()).flush();
  },
});

export const SUB = command({
  summary: 'Receive messages continuously, and acknowledge them',
  details: 'Runs until Ctrl-C unless --count is given.',
  parameters: { ...RECEIVING, count: count('Stop after this many messages', { short: 'n' }) },
  examples: ['consumer sub ORDERS worker', 'consumer sub ORDERS worker --count 100 --raw'],
  run: async (input, context) => {
    const print = printerOf(input, context, input.count);
    const signal = context.untilInterrupted();
    const connection = await context.connect({ reconnects: true });
    const outcome = await outcomeOf(input, await context.api());
    context.output.whenClosed = input.count === undefined || onlyPrints(input) ? 'end' : 'fail';
    const source = await sourceOf(await context.jetstream(connection), input, signal);
    context.note(`Receiving from ${input.consumer} of ${input.stream}`);
    let received = 0;
    for await (const message of source) {
      received += 1;
      await show(message, print, received);
      await settle(message, outcome, input.nakDelay);
      if (received === input.count) break;
    }
    // After Ctrl-C the server may be gone.
    if (!signal.aborted) await connection.flush();
  },
});

async function sourceOf(
  js: JetStreamClient,
  input: ReceivingInput,
  signal: AbortSignal,
): Promise<AsyncIterable<JsMsg>> {
  const { stream, consumer: name, priorityGroup, count } = input;
  const { config } = await (await js.jetstreamManager(false)).consumers.info(stream, name);
  if (config.deliver_subject !== undefined) {
    return stopping(await (await js.consumers.getPushConsumer(stream, name)).consume(), signal);
  }
  const consumer = await js.consumers.get(stream, name);
  const group = priorityGroup === undefined ? {} : { group: priorityGroup };
  if (count === undefined) return stopping(await consumer.consume(group), signal);
  return pull(count, signal, (wanted) => consumer.fetch({ max_messages: wanted, expires: PULL_MS, ...group }));
}

function stopping(messages: ConsumerMessages, signal: AbortSignal): ConsumerMessages {
  onInterruption(signal, () => {
    messages.stop();
  });
  return messages;
}

/** Requests no more messages than wanted: others would be redelivered to another client only after a delay. */
async function* pull(
  count: number,
  signal: AbortSignal,
  fetch: (wanted: number) => Promise<ConsumerMessages>,
): AsyncGenerator<JsMsg> {
  let left = count;
  while (left > 0 && !signal.aborted) {
    for await (const message of stopping(await fetch(Math.min(left, MAX_AT_ONCE)), signal)) {
      left -= 1;
      yield message;
    }
  }
}

const MAX_AT_ONCE = 100;
