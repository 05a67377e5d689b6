/**
 * The commands `rtt` and `latency`, which measure the response times of servers, and the delivery times of messages
 * between two servers.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import { Measurement, resultText, Share } from '../bench/measurement.ts';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { describe, ToolError, UsageError } from '../failure.ts';
import type { Column } from '../output/index.ts';
import { bytes, count, duration, integer, numberArgument, optional, text, withDefault } from '../parameters/index.ts';
import { PROBE_MS, SEND_STEP_MS } from '../time-limits.ts';
import { formatDuration } from '../units.ts';

interface RoundTrips {
  readonly server: string;
  readonly min_ms?: number;
  readonly avg_ms?: number;
  readonly max_ms?: number;
  readonly error?: string;
}

const milliseconds = (value: number | undefined): string =>
  value === undefined ? '' : formatDuration(Math.round(value * 100) / 100);

const COLUMNS: readonly Column<RoundTrips>[] = [
  { title: 'Server', cell: ({ server }) => server },
  { title: 'Shortest', align: 'right', cell: (row) => milliseconds(row.min_ms) },
  { title: 'Average', align: 'right', cell: (row) => milliseconds(row.avg_ms) },
  { title: 'Longest', align: 'right', cell: (row) => milliseconds(row.max_ms) },
  { title: 'Problem', cell: ({ error }) => error ?? '' },
];

const ITERATIONS = 5;

export const RTT = command({
  summary: 'Measure how long each server takes to answer',
  details: 'Measures all servers of --server or the context, one after the other.',
  parameters: {
    times: optional(numberArgument('TIMES', `Number of pings to each server (default: ${ITERATIONS})`)),
    iterations: count('The same as TIMES'),
  },
  examples: ['rtt', 'rtt 20 --server nats://127.0.0.1:4222'],
  run: async ({ times, iterations = times ?? ITERATIONS }, context) => {
    const rows: RoundTrips[] = [];
    for (const server of context.settings.servers) rows.push(await roundTrips(context, server, iterations));
    await context.output.document(rows, () => context.output.table(COLUMNS, rows, ''));
    const failed = rows.filter(({ error }) => error !== undefined).length;
    if (failed > 0) throw new ToolError(`${failed} of ${rows.length} servers did not answer`);
  },
});

async function roundTrips(context: Context, server: string, times: number): Promise<RoundTrips> {
  let connection: NatsConnection | undefined;
  try {
    connection = await context.openAnother(false, [server]);
    const taken: number[] = [];
    for (let i = 0; i < times; i++) {
      const begin = performance.now();
      await connection.flush();
      taken.push(performance.now() - begin);
    }
    const sum = taken.reduce((total, time) => total + time, 0);
    return { server, min_ms: Math.min(...taken), avg_ms: sum / times, max_ms: Math.max(...taken) };
  } catch (error) {
    return { server, error: describe(error) };
  } finally {
    await connection?.close();
  }
}

export const LATENCY = command({
  summary: 'Measure how long messages take, also between two servers',
  parameters: {
    serverB: text('Server of the receiver (default: the same server)', { placeholder: 'URL' }),
    duration: withDefault(duration('How long to measure'), 5000, '5s'),
    rate: withDefault(count('Messages per second'), 1000),
    size: withDefault(bytes('Size of a message', { also: ['msg-size'] }), 8, '8B'),
    count: integer('Stop after this many messages', { short: 'n' }),
  },
  examples: ['latency --duration 10s', 'latency --server nats://127.0.0.1:4222 --server-b nats://127.0.0.1:4223'],
  run: async (input, context) => {
    if (input.size < NUMBER_BYTES) throw new UsageError(`--size: a message has at least ${NUMBER_BYTES} bytes`);
    const receiver = await context.openAnother(false, input.serverB?.split(','));
    const sender = await context.openAnother(false);
    try {
      await measureLatency(sender, receiver, input, context);
    } finally {
      await Promise.all([sender.close(), receiver.close()]);
    }
  },
});

/** Each message starts with its number, which leads to its send time. */
const NUMBER_BYTES = 8;

interface LatencyInput {
  readonly duration: number;
  readonly rate: number;
  readonly size: number;
  readonly count: number | undefined;
}

async function measureLatency(
  sender: NatsConnection,
  receiver: NatsConnection,
  { duration: lengthMs, rate, size, count: maxCount = Infinity }: LatencyInput,
  context: Context,
): Promise<void> {
  const { createInbox } = await import('@nats-io/transport-node');
  const subject = createInbox(context.settings.inboxPrefix);
  const total = Math.max(1, Math.min(maxCount, Math.floor((lengthMs / 1000) * rate)));
  const measurement = new Measurement();
  const progress = context.progress({ label: 'latency', total, unit: 'messages' });
  const share = new Share(measurement, progress);
  const sentAt = new Map<number, number>();
  let received = 0;
  const { promise: finished, resolve: finish }: PromiseWithResolvers<void> = Promise.withResolvers();
  receiver.subscribe(subject, {
    callback: (error, message) => {
      if (error !== null) return;
      const number = Number(Buffer.from(message.data).readBigUInt64BE());
      const since = sentAt.get(number);
      if (since === undefined) return;
      sentAt.delete(number);
      share.done(1, message.data.length, since);
      received += 1;
      if (received === total) finish();
    },
  });
  await receiver.flush();
  await interestIsKnown(sender, subject, receiver);
  const signal = context.untilInterrupted();
  const begin = performance.now();
  share.begin();
  for (let sent = 0; sent < total && !signal.aborted;) {
    const due = Math.min(total, Math.ceil(((performance.now() - begin) / 1000) * rate) + 1);
    for (; sent < due; sent++) {
      const payload = Buffer.alloc(size);
      payload.writeBigUInt64BE(BigInt(sent + 1));
      sentAt.set(sent + 1, performance.now());
      sender.publish(subject, payload);
    }
    if (sent < total) await delay(SEND_STEP_MS);
  }
  await sender.flush();
  if (!signal.aborted) await Promise.race([finished, delay(context.settings.timeoutMs, undefined, { ref: false })]);
  progress.end();
  const result = measurement.result('latency', [share]);
  const lost = sentAt.size;
  await context.output.document({ ...result, lost }, () => resultText(result, context.output));
  if (lost > 0 && !signal.aborted) throw new ToolError(`${lost} of ${total} messages did not arrive`);
}

/** Waits until the sender's server knows the subscription, which reaches another server after a moment. */
async function interestIsKnown(sender: NatsConnection, subject: string, receiver: NatsConnection): Promise<void> {
  const probe = `${subject}.probe`;
  const answers = receiver.subscribe(probe, {
    callback: (_, message) => {
      message.respond();
    },
  });
  await receiver.flush();
  for (let attempt = 0; attempt < PROBES; attempt++) {
    const heard = await sender.request(probe, '', { timeout: PROBE_MS }).then(
      () => true,
      () => false,
    );
    if (heard) break;
    await delay(SEND_STEP_MS * 10);
  }
  answers.unsubscribe();
}

const PROBES = 40;
