/** The report `server report connections`: all clients of all servers. */
import type { Column } from '../../output/index.ts';
import { choice, duration, integer, nonEmpty, text, withDefault } from '../../parameters/index.ts';
import { formatCount } from '../../units.ts';
import { CLIENT_COLUMNS, measureClients, readClients, trafficColumn, type Client, type Counter } from './clients.ts';
import { FILTERS, type Report } from './report.ts';

const RATE_COLUMNS = [
  trafficColumn('In per second', 'in', (row) => row.per_second),
  trafficColumn('Out per second', 'out', (row) => row.per_second),
];

const TOTAL_COLUMNS: readonly Column<Client>[] = [
  { title: 'Client', cell: ({ lang, version }) => [lang ?? '', version ?? ''].join(' ').trim() },
  { title: 'Up', align: 'right', cell: ({ uptime }) => uptime },
  trafficColumn('In', 'in', (row) => row),
  trafficColumn('Out', 'out', (row) => row),
  { title: 'Subscriptions', align: 'right', cell: ({ subscriptions }) => formatCount(subscriptions) },
  { title: 'Closed', cell: ({ reason }) => reason ?? '' },
];

/** For each value of --sort: the servers' name for that order, and the field that it compares. */
const ORDERS = {
  'in-msgs': ['msgs_from', 'in_msgs'],
  'in-bytes': ['bytes_from', 'in_bytes'],
  'out-msgs': ['msgs_to', 'out_msgs'],
  'out-bytes': ['bytes_to', 'out_bytes'],
  subs: ['subs', 'subscriptions'],
  uptime: ['uptime', 'cid'],
  cid: ['cid', 'cid'],
} as const satisfies Record<string, readonly [string, Counter | 'subscriptions' | 'cid']>;

const CONNECTION_PARAMETERS = {
  ...FILTERS,
  account: nonEmpty(text('Only clients of this account', { placeholder: 'NAME' })),
  username: nonEmpty(text('Only clients that logged in as this user', { placeholder: 'NAME' })),
  state: withDefault(choice('Which ones', ['open', 'closed', 'all']), 'open'),
  sort: withDefault(choice('Order of the rows', Object.keys(ORDERS) as (keyof typeof ORDERS)[]), 'in-msgs'),
  duration: withDefault(duration('How long to measure messages and bytes; 0s ranks by their totals'), 1000, '1s'),
  top: withDefault(integer('Most clients to show'), 1000),
} as const;

export const CONNECTIONS: Report<typeof CONNECTION_PARAMETERS> = {
  name: 'connections',
  summary: 'Compare the clients of all servers',
  parameters: CONNECTION_PARAMETERS,
  prepare: (input, context) => async () => {
    const { account: acc, username: user, state, top } = input;
    const [sort, by] = ORDERS[input.sort];
    const options = { state: ['open', 'closed', 'all'].indexOf(state), acc, user };
    const isMeasured = by !== 'subscriptions' && by !== 'cid' && state !== 'closed' && input.duration > 0;
    const all = isMeasured
      ? await measureClients(context, { ...input, by }, options)
      : (await readClients(context, input, { ...options, sort, limit: Math.max(1, top) }))
          .flatMap(({ server, data }) => data.connections.map((row) => ({ ...row, server: server.name })))
          .sort((a, b) => (by === 'cid' ? a.cid - b.cid : b[by] - a[by]));
    const [rows, columns] = [
      all.slice(0, top),
      [...CLIENT_COLUMNS, ...(isMeasured ? RATE_COLUMNS : []), ...TOTAL_COLUMNS],
    ];
    return { document: rows, text: context.output.table(columns, rows, 'No connections.') };
  },
};
