/** The command `events`, which prints the events and advisories that servers publish. */
import type { Msg } from '@nats-io/transport-node';
import { command } from '../command.ts';
import { onInterruption, type Context } from '../context.ts';
import { UsageError } from '../failure.ts';
import { stopAfter } from '../messages/stop-after.ts';
import { harmlessLine, type Output } from '../output/index.ts';
import { checkSubject, count, flag, list } from '../parameters/index.ts';
import { formatBytes, formatCount, formatTime } from '../units.ts';

const ADVISORIES = '$JS.EVENT.ADVISORY.>';
const METRICS = '$JS.EVENT.METRIC.>';
const SERVERS = ['$SYS.SERVER.*.SHUTDOWN', '$SYS.SERVER.*.LAMEDUCK', '$SYS.SERVER.*.CLIENT.AUTH.ERR'];
const CLIENTS = ['$SYS.ACCOUNT.*.CONNECT', '$SYS.ACCOUNT.*.DISCONNECT'];

export const EVENTS = command({
  summary: 'Print events of clients, streams, consumers and servers',
  details:
    'Runs until Ctrl-C unless --count is given. Without options it prints all events. Events of clients need a user of the system account.',
  parameters: {
    all: flag('Everything', { short: 'a' }),
    jsAdvisory: flag('Events of streams and consumers'),
    jsMetric: flag('Sampled acknowledgement times of consumers'),
    srvAdvisory: flag('Events of clients and servers'),
    subjects: list('Events on these subjects', { placeholder: 'SUBJECT' }),
    count: count('Stop after this many events', { short: 'n' }),
  },
  examples: ['events', 'events --js-advisory --json', 'events --srv-advisory --user admin --password secret'],
  run: async (input, context) => {
    for (const subject of input.subjects ?? []) checkSubject(subject);
    context.output.whenClosed = 'end';
    const signal = context.untilInterrupted();
    const connection = await context.connect({ reconnects: true });
    const subscriptions = subjectsOf(input).map((subject) => connection.subscribe(subject));
    await connection.flush();
    context.note('Listening for events');
    const stop = (): void => {
      for (const subscription of subscriptions) subscription.unsubscribe();
    };
    onInterruption(signal, stop);
    const quota = stopAfter(input.count, stop);
    await Promise.all(
      subscriptions.map(async (subscription) => {
        for await (const message of subscription) {
          if (quota.take() === undefined) return;
          await print(message, context);
        }
      }),
    );
  },
});

interface Choice {
  readonly all: boolean;
  readonly jsAdvisory: boolean;
  readonly jsMetric: boolean;
  readonly srvAdvisory: boolean;
  readonly subjects: readonly string[] | undefined;
}

/** @throws {UsageError} */
function subjectsOf({ all, jsAdvisory, jsMetric, srvAdvisory, subjects }: Choice): readonly string[] {
  const chosen = jsAdvisory || jsMetric || srvAdvisory || subjects !== undefined;
  if (all && chosen) throw new UsageError('--all excludes the options for single kinds of events');
  const wanted = (own: boolean, names: readonly string[]): readonly string[] => (own || !chosen ? names : []);
  return [
    ...wanted(jsAdvisory, [ADVISORIES]),
    ...wanted(jsMetric, [METRICS]),
    ...wanted(srvAdvisory, [...SERVERS, ...CLIENTS]),
    ...(subjects ?? []),
  ];
}

interface Event {
  readonly type?: string;
  readonly timestamp?: string;
  readonly time?: string;
  readonly [field: string]: unknown;
}

async function print(message: Msg, { output }: Context): Promise<void> {
  let event: Event;
  try {
    event = message.json<Event>();
  } catch {
    event = { data: message.string() }; // with --subjects, a message may be anything
  }
  await output.item(event, () => eventLine(message.subject, event, output));
}

/** Formats an event with its time, type and main facts. Exported for its tests. */
export function eventLine(subject: string, event: Event, { style }: Output): string {
  const name = event.type?.split('.').at(-1)?.replaceAll('_', ' ') ?? subject;
  const facts = Object.entries(event).flatMap(([field, value]) => factText(field, value));
  const time = formatTime(event.timestamp ?? event.time ?? new Date());
  return `${style.dim(time)}  ${style.bold(harmlessLine(name))}  ${harmlessLine(facts.join(', '))}\n`;
}

const LEFT_OUT = new Set(['type', 'id', 'timestamp', 'time', 'response', 'request']);

function factText(field: string, value: unknown): readonly string[] {
  if (LEFT_OUT.has(field) || value === null || value === '') return [];
  const label = field.replaceAll('_', ' ');
  if (typeof value !== 'object') return [`${label} ${typeof value === 'string' ? value : JSON.stringify(value)}`];
  if (Array.isArray(value)) return [`${formatCount(value.length)} ${label}`];
  const { name, host, id, msgs, bytes, acc, user } = value as Readonly<Record<string, string | number | undefined>>;
  if (field === 'client') {
    const who = [user, name].filter((part) => part !== undefined).join(' ');
    return [`client ${id ?? ''}${who === '' ? '' : ` (${who})`} of ${acc ?? '$G'} from ${host ?? 'unknown'}`];
  }
  if (msgs !== undefined) return [`${field} ${formatCount(Number(msgs))} messages, ${formatBytes(Number(bytes ?? 0))}`];
  return name === undefined ? [] : [`${field} ${name}`];
}
