/** The reports `servers`, `cpu` and `mem` of `server report`: the load and traffic of each server. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Column } from '../../output/index.ts';
import { choice, withDefault } from '../../parameters/index.ts';
import { formatAge, formatBytes, formatCount } from '../../units.ts';
import { FIRST_RATE_MS, Rate } from '../../watching.ts';
import { serverStatistics, silentAmong, type Statistics } from '../all-servers.ts';
import { FILTERS, isMeant, type Report } from './report.ts';

interface ServerRow extends Statistics {
  readonly rates: { readonly in: number; readonly out: number };
}

const SERVER_COLUMNS: readonly Column<ServerRow>[] = [
  { title: 'Server', cell: ({ server }) => server.name },
  { title: 'Cluster', cell: ({ server }) => server.cluster ?? '' },
  { title: 'Version', cell: ({ server }) => server.ver },
  { title: 'CPU', align: 'right', cell: ({ statsz }) => `${Math.round(statsz.cpu)}%` },
  { title: 'Memory', align: 'right', cell: ({ statsz }) => formatBytes(statsz.mem) },
  { title: 'Connections', align: 'right', cell: ({ statsz }) => formatCount(statsz.connections) },
  { title: 'Subscriptions', align: 'right', cell: ({ statsz }) => formatCount(statsz.subscriptions) },
  { title: 'Slow', align: 'right', cell: ({ statsz }) => formatCount(statsz.slow_consumers) },
  { title: 'In', align: 'right', cell: ({ statsz }) => formatCount(statsz.received.msgs) },
  { title: 'Out', align: 'right', cell: ({ statsz }) => formatCount(statsz.sent.msgs) },
  { title: 'In/s', align: 'right', cell: ({ rates }) => formatCount(Math.round(rates.in)) },
  { title: 'Out/s', align: 'right', cell: ({ rates }) => formatCount(Math.round(rates.out)) },
  { title: 'Up', align: 'right', cell: ({ statsz }) => formatAge(Date.now() - Date.parse(statsz.start)) },
];

const SERVER_ORDERS = {
  name: () => 0,
  cpu: (a: Statistics, b: Statistics) => b.statsz.cpu - a.statsz.cpu,
  mem: (a: Statistics, b: Statistics) => b.statsz.mem - a.statsz.mem,
  conns: (a: Statistics, b: Statistics) => b.statsz.connections - a.statsz.connections,
} as const;

function serversReport(name: string, summary: string, sort: keyof typeof SERVER_ORDERS) {
  const parameters = {
    ...FILTERS,
    sort: withDefault(choice('Order of the rows', ['name', 'cpu', 'mem', 'conns']), sort),
  } as const;
  const report: Report<typeof parameters> = {
    name,
    summary,
    parameters,
    prepare: (input, context) => {
      const rates = new Map<string, { readonly in: Rate; readonly out: Rate }>();
      const withRates = (row: Statistics): ServerRow => {
        const rate = rates.getOrInsertComputed(row.server.id, () => ({ in: new Rate(), out: new Rate() }));
        const { received, sent } = row.statsz;
        return { ...row, rates: { in: rate.in.next(received.msgs), out: rate.out.next(sent.msgs) } };
      };
      return async () => {
        let all = await serverStatistics(context);
        // A rate takes two readings, also for a server that has just appeared.
        if (all.some(({ server }) => !rates.has(server.id))) {
          for (const row of all) withRates(row);
          await delay(FIRST_RATE_MS);
          all = await serverStatistics(context);
        }
        context.noteSilent(silentAmong(all, all));
        const rows = all.filter(isMeant(input)).toSorted(SERVER_ORDERS[input.sort]).map(withRates);
        return { document: rows, text: context.output.table(SERVER_COLUMNS, rows, 'No servers.') };
      };
    },
  };
  return report;
}

export const SERVERS = serversReport('servers', 'Compare load, clients and traffic of the servers', 'name');
export const CPU = serversReport('cpu', 'Compare the servers, highest processor usage first', 'cpu');
export const MEMORY = serversReport('mem', 'Compare the servers, highest memory usage first', 'mem');
