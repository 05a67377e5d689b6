/** The report `server report busy`: the clients, accounts and API calls that keep each server busy now. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Context } from '../../context.ts';
import { isNoResponders, ToolError } from '../../failure.ts';
import type { Column } from '../../output/index.ts';
import { choice, count, duration, withDefault } from '../../parameters/index.ts';
import { formatCount } from '../../units.ts';
import { type AnsweringServer, documentOf, documentsOf, type Traffic } from '../all-servers.ts';
import { CLIENT_COLUMNS, measureClients, trafficColumn } from './clients.ts';
import { FILTERS, isMeant, type Report } from './report.ts';

const PARAMETERS = {
  ...FILTERS,
  duration: withDefault(duration('How long to measure'), 1000, '1s'),
  sort: withDefault(choice('Rank clients and accounts by messages or by bytes', ['in-msgs', 'in-bytes']), 'in-msgs'),
  top: withDefault(count('Most rows in each table'), 10),
} as const;

interface Activity {
  readonly server: string;
  readonly account: string;
  /** An API call, or `in` or `out` for messages. */
  readonly what: string;
}

interface Counter extends Activity {
  readonly isCall: boolean;
  readonly count: number;
  readonly atMs: number;
}

interface Rate extends Activity {
  readonly per_second: number;
}

interface AccountTraffic {
  readonly account_statz: readonly { readonly acc: string; readonly sent: Traffic; readonly received: Traffic }[];
}

interface HandledCalls {
  readonly calls: readonly { readonly account: string; readonly call: string; readonly count: number }[];
}

const columns = (title: string): readonly Column<Rate>[] => [
  { title: 'Server', cell: ({ server }) => server },
  { title: 'Account', cell: ({ account }) => account },
  { title, cell: ({ what }) => what },
  { title: 'Per second', align: 'right', cell: (row) => formatCount(Math.ceil(row.per_second)) },
];

export const BUSY: Report<typeof PARAMETERS> = {
  name: 'busy',
  summary: 'Show which clients, accounts and API calls keep the servers busy',
  parameters: PARAMETERS,
  prepare: (input, context) => async () => {
    const uncounted = new Set<string>();
    const unit = input.sort === 'in-bytes' ? 'bytes' : 'msgs';
    const read = (): Promise<Counter[]> => readCounters(context, isMeant(input), unit, uncounted);
    const [[before, after], measured] = await Promise.all([
      read().then(async (first) => [first, await delay(input.duration).then(read)] as const),
      measureClients(context, { ...input, by: `in_${unit}` }),
    ]);
    const clients = measured.filter(({ per_second: rates }) => (rates?.in_msgs ?? 0) > 0).slice(0, input.top);
    for (const name of uncounted) context.note(`${name} does not count its API calls.`);
    const busiest = (ofCalls: boolean): Rate[] =>
      ratesBetween(
        before,
        after.filter(({ isCall }) => isCall === ofCalls),
      ).slice(0, input.top);
    const [messages, calls] = [busiest(false), busiest(true)];
    const { output } = context;
    const tables = [
      output.table(
        [...CLIENT_COLUMNS, trafficColumn('In per second', 'in', (row) => row.per_second)],
        clients,
        'No client sends.',
      ),
      output.table(columns(unit === 'bytes' ? 'Bytes' : 'Messages'), messages, 'No messages.'),
      output.table(columns('API call'), calls, 'No API calls.'),
    ];
    return { document: { clients, messages, calls }, text: tables.join('\n') };
  },
};

/** Adds the servers that don't count their calls to `uncounted`. */
async function readCounters(
  context: Context,
  isAsked: (answer: { readonly server: AnsweringServer }) => boolean,
  unit: keyof Traffic,
  uncounted: Set<string>,
): Promise<Counter[]> {
  const startMs = performance.now();
  const answers = await documentsOf<AccountTraffic>(
    context,
    'STATZ',
    { include_unused: true },
    '$SYS.REQ.ACCOUNT.PING',
  );
  const ofServers = answers.filter(isAsked).map(async ({ server, data }) => {
    const messages = data.account_statz.flatMap(({ acc: account, received, sent }) => [
      { account, what: 'in', count: received[unit], isCall: false, atMs: startMs },
      { account, what: 'out', count: sent[unit], isCall: false, atMs: startMs },
    ]);
    const handled = await handledCalls(context, server);
    if (handled === undefined) uncounted.add(server.name);
    const calls = (handled ?? []).map(({ account, call, count: made }) => {
      return { account, what: call.replace(/(\.[*>])+$/, ''), count: made, isCall: true, atMs: performance.now() };
    });
    return [...messages, ...calls].map((counter) => ({ server: server.name, ...counter }));
  });
  return (await Promise.all(ofServers)).flat();
}

async function handledCalls(context: Context, server: AnsweringServer): Promise<HandledCalls['calls'] | undefined> {
  try {
    return (await documentOf<HandledCalls>(context, server, 'MILLRACE.CALLS')).calls;
  } catch (error) {
    if (!(error instanceof ToolError) || !isNoResponders(error.cause)) throw error;
    return undefined;
  }
}

/** Highest first. A server that was silent before has no rates. */
function ratesBetween(before: readonly Counter[], after: readonly Counter[]): Rate[] {
  const keyOf = ({ server, account, what }: Activity): string => JSON.stringify([server, account, what]);
  const total = (counters: readonly Counter[] = []): number => counters.reduce((sum, each) => sum + each.count, 0);
  const [earlier, ofServer] = [Map.groupBy(before, keyOf), Map.groupBy(before, ({ server }) => server)];
  const rates = [...Map.groupBy(after, keyOf)].flatMap(([key, counters]) => {
    const { server, account, what, atMs } = counters[0]!;
    const since = (earlier.get(key) ?? ofServer.get(server))?.at(-1);
    const growth = total(counters) - total(earlier.get(key));
    return since === undefined || growth <= 0
      ? []
      : [{ server, account, what, per_second: growth / ((atMs - since.atMs) / 1000) }];
  });
  return rates.sort((a, b) => b.per_second - a.per_second);
}
