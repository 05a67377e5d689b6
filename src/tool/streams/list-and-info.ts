/** The commands that list streams and show their configuration, state and subjects. */
import type { StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import type { Column, Output } from '../output/index.ts';
import { argument, choice, flag, nonEmpty, optional, text } from '../parameters/index.ts';
import { formatAge, formatBytes, formatCount, formatTime } from '../units.ts';
import { NAME, streamInfo } from './configure.ts';
import { streamText } from './info-text.ts';
import { showState } from './state.ts';
import { noteUnfinished } from './unfinished-work.ts';

export const INFO = command({
  summary: 'Show the configuration, state and conditions of a stream',
  parameters: { stream: NAME, state: flag('Show the state without the configuration') },
  examples: ['stream info ORDERS', 'stream info ORDERS --state', 'stream info ORDERS --json'],
  run: async ({ stream, state }, context) => {
    const info = await streamInfo((await context.api()).withConditions(), stream);
    noteUnfinished([info], context);
    if (state) await showState(info, context);
    else await context.output.document(info, () => streamText(info, context.output));
  },
});

export const LIST_COLUMNS: readonly Column<StreamInfo>[] = [
  { title: 'Name', cell: ({ config }) => config.name },
  { title: 'Subjects', cell: ({ config }) => shorten((config.subjects as string[] | undefined)?.join(', ') ?? '') },
  { title: 'Messages', align: 'right', cell: ({ state }) => formatCount(state.messages) },
  { title: 'Bytes', align: 'right', cell: ({ state }) => formatBytes(state.bytes) },
  { title: 'Created', cell: ({ created }) => formatTime(created) },
  { title: 'Last message', align: 'right', cell: lastMessage },
];
const LONGEST_CELL = 40;

function shorten(text: string): string {
  return text.length <= LONGEST_CELL ? text : `${text.slice(0, LONGEST_CELL - 1)}…`;
}

function lastMessage({ state }: StreamInfo): string {
  if (state.last_seq === 0) return 'never';
  // A stream that was imported or restored without messages has the zero time.
  const lastMs = Date.parse(state.last_ts);
  return lastMs > 0 ? `${formatAge(Date.now() - lastMs)} ago` : 'unknown';
}

export const LS = command({
  summary: 'List streams',
  parameters: {
    subject: nonEmpty(text('Only streams that store this subject', { placeholder: 'SUBJECT' })),
    names: flag('Print only their names', { short: 'n' }),
    verbose: flag('Also show storage, consumers and replicas', { short: 'v' }),
    all: flag('No effect: streams of buckets are always listed', { short: 'a' }),
  },
  examples: ['stream ls', 'stream ls --verbose', 'stream ls --subject orders.new --names'],
  run: async ({ subject, names, verbose }, context) => {
    const api = await context.api();
    const filter = subject === undefined ? {} : { subject };
    if (names) {
      const found = await api.list<string>('STREAM.NAMES', 'streams', filter);
      await context.output.names(found);
      return;
    }
    const streams = await context.listToShow<StreamInfo>('STREAM.LIST', 'streams', filter);
    noteUnfinished(streams, context);
    const columns = verbose ? REPORT_COLUMNS : LIST_COLUMNS;
    await context.output.document(streams, () => context.output.table(columns, streams, 'No streams.'));
  },
});

const REPORT_COLUMNS: readonly Column<StreamInfo>[] = [
  { title: 'Stream', cell: ({ config }) => config.name },
  { title: 'Storage', cell: ({ config }) => config.storage },
  { title: 'Consumers', align: 'right', cell: ({ state }) => formatCount(state.consumer_count) },
  { title: 'Messages', align: 'right', cell: ({ state }) => formatCount(state.messages) },
  { title: 'Bytes', align: 'right', cell: ({ state }) => formatBytes(state.bytes) },
  { title: 'Subjects', align: 'right', cell: ({ state }) => formatCount(state.num_subjects ?? 0) },
  {
    title: 'Deleted',
    align: 'right',
    cell: ({ state }) => formatCount((state as { num_deleted?: number }).num_deleted ?? 0),
  },
  { title: 'Replicas', cell: replicas },
];

/** Lists the servers, the leader first, with replicas that are offline or lag. */
function replicas({ cluster, config }: StreamInfo): string {
  const others = cluster?.replicas ?? [];
  const names = others.map(
    (replica) => replica.name + (replica.offline ? ' offline' : replica.current ? '' : ' behind'),
  );
  const leader = cluster === undefined ? '' : (cluster.leader ?? 'no leader');
  return [leader === '' ? String(config.num_replicas) : `${leader}*`, ...names].join(', ');
}

const ORDERS = {
  name: (a: StreamInfo, b: StreamInfo) => (a.config.name < b.config.name ? -1 : 1),
  messages: (a: StreamInfo, b: StreamInfo) => b.state.messages - a.state.messages,
  bytes: (a: StreamInfo, b: StreamInfo) => b.state.bytes - a.state.bytes,
  consumers: (a: StreamInfo, b: StreamInfo) => b.state.consumer_count - a.state.consumer_count,
  storage: (a: StreamInfo, b: StreamInfo) => (a.config.storage < b.config.storage ? -1 : 1),
} as const;

type Order = keyof typeof ORDERS;

export const REPORT = command({
  summary: 'Compare messages, consumers and replicas of all streams',
  parameters: {
    subject: nonEmpty(text('Only streams that store this subject', { placeholder: 'SUBJECT' })),
    cluster: nonEmpty(text('Only streams of this cluster', { placeholder: 'NAME' })),
    sort: choice('Order of the rows (default: name)', ['name', 'messages', 'bytes', 'consumers', 'storage']),
    consumers: flag('Short for --sort consumers', { short: 'o' }),
    messages: flag('Short for --sort messages', { short: 'm' }),
    name: flag('Short for --sort name', { short: 'n' }),
    storage: flag('Short for --sort storage', { short: 't' }),
    reverse: flag('Reverse the order', { short: 'R' }),
    leaders: flag('Also print the number of leaders on each server', { short: 'l' }),
  },
  examples: ['stream report', 'stream report --sort bytes', 'stream report --leaders'],
  run: async (input, context) => {
    const filter = input.subject === undefined ? {} : { subject: input.subject };
    const streams = await context.listToShow<StreamInfo>('STREAM.LIST', 'streams', filter);
    noteUnfinished(streams, context);
    const short = (['consumers', 'messages', 'storage'] as const).find((order) => input[order]);
    const order: Order = input.sort ?? short ?? 'name';
    const sorted = streams
      .filter(({ cluster }) => input.cluster === undefined || cluster?.name === input.cluster)
      .sort(ORDERS[order]);
    if (input.reverse) sorted.reverse();
    const { output } = context;
    await output.document(sorted, () => {
      const table = output.table(REPORT_COLUMNS, sorted, 'No streams.');
      return input.leaders ? `${table}\n${leadersTable(sorted, output)}` : table;
    });
  },
});

/** For streams and consumers. */
export function leadersTable(led: readonly Pick<StreamInfo, 'cluster'>[], output: Output): string {
  const counts = new Map<string, number>();
  for (const { cluster } of led) {
    const leader = cluster === undefined ? undefined : (cluster.leader ?? 'none');
    if (leader !== undefined) counts.set(leader, (counts.get(leader) ?? 0) + 1);
  }
  const rows = [...counts].sort(([a], [b]) => (a < b ? -1 : 1));
  return output.table(LEADER_COLUMNS, rows, 'This is not a cluster.');
}

const LEADER_COLUMNS: readonly Column<readonly [string, number]>[] = [
  { title: 'Leader', cell: ([leader]) => leader },
  { title: 'Leads', align: 'right', cell: ([, count]) => formatCount(count) },
];

export const SUBJECTS = command({
  summary: 'List the subjects of a stream with their number of messages',
  parameters: {
    stream: NAME,
    only: optional(nonEmpty(argument('SUBJECT', 'Only subjects that match this'))),
    filter: nonEmpty(text('Only subjects that match this', { placeholder: 'SUBJECT' })),
    sort: choice(
      'Order of the rows (default: name)',
      ['name', 'messages'],
      {},
      { subjects: 'name', count: 'messages' },
    ),
    reverse: flag('Reverse the order', { short: 'R' }),
    names: flag('Print only the subjects', { short: 'n' }),
  },
  examples: ['stream subjects ORDERS', 'stream subjects ORDERS "orders.eu.*" --sort messages'],
  run: async ({ stream, only, filter = only ?? '>', sort, reverse, names }, context) => {
    const api = await context.api();
    const subjects: Record<string, number> = {};
    let offset = 0;
    for (;;) {
      const page = await api.request<StreamInfo>(`STREAM.INFO.${stream}`, { subjects_filter: filter, offset });
      const found = Object.entries(page.state.subjects ?? {});
      for (const [subject, count] of found) subjects[subject] = count;
      offset += found.length;
      if (found.length === 0 || offset >= page.total) break;
    }
    const rows = Object.entries(subjects).sort(([a], [b]) => (a < b ? -1 : 1));
    if (sort === 'messages') rows.sort(([, a], [, b]) => b - a);
    if (reverse) rows.reverse();
    await context.output.document(subjects, () =>
      names
        ? rows.map(([subject]) => `${subject}\n`).join('')
        : context.output.table(SUBJECT_COLUMNS, rows, 'No messages.'),
    );
  },
});

const SUBJECT_COLUMNS: readonly Column<readonly [string, number]>[] = [
  { title: 'Subject', cell: ([subject]) => subject },
  { title: 'Messages', align: 'right', cell: ([, count]) => formatCount(count) },
];
