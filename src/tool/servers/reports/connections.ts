/** The report `server report connections`: all clients of all servers. */
import type { Column } from '../../output/index.ts';
import { choice, integer, nonEmpty, text, withDefault } from '../../parameters/index.ts';
import { formatBytes, formatCount } from '../../units.ts';
import { documentsOf } from '../all-servers.ts';
import { FILTERS, isMeant, type Report } from './report.ts';

interface Connection {
  readonly cid: number;
  readonly name?: string;
  readonly ip: string;
  readonly account?: string;
  readonly lang?: string;
  readonly version?: string;
  readonly uptime: string;
  readonly rtt?: string;
  readonly subscriptions: number;
  readonly in_msgs: number;
  readonly out_msgs: number;
  readonly in_bytes: number;
  readonly out_bytes: number;
  readonly reason?: string;
}

type ConnectionRow = Connection & { readonly server: string };

const CONNECTION_COLUMNS: readonly Column<ConnectionRow>[] = [
  { title: 'Id', align: 'right', cell: ({ cid }) => String(cid) },
  { title: 'Name', cell: ({ name }) => name ?? '' },
  { title: 'Server', cell: ({ server }) => server },
  { title: 'Account', cell: ({ account }) => account ?? '' },
  { title: 'Address', cell: ({ ip }) => ip },
  { title: 'Client', cell: ({ lang, version }) => [lang ?? '', version ?? ''].join(' ').trim() },
  { title: 'Up', align: 'right', cell: ({ uptime }) => uptime },
  { title: 'In', align: 'right', cell: (row) => `${formatCount(row.in_msgs)}, ${formatBytes(row.in_bytes)}` },
  { title: 'Out', align: 'right', cell: (row) => `${formatCount(row.out_msgs)}, ${formatBytes(row.out_bytes)}` },
  { title: 'Subscriptions', align: 'right', cell: ({ subscriptions }) => formatCount(subscriptions) },
  { title: 'Closed', cell: ({ reason }) => reason ?? '' },
];

/** Sort orders of the servers, by the names of the --sort option. */
const CONNECTION_ORDERS = {
  subs: 'subs',
  'in-bytes': 'bytes_from',
  'out-bytes': 'bytes_to',
  'in-msgs': 'msgs_from',
  'out-msgs': 'msgs_to',
  uptime: 'uptime',
  cid: 'cid',
} as const;

const CONNECTION_VALUES: Readonly<Record<keyof typeof CONNECTION_ORDERS, (row: Connection) => number>> = {
  subs: (row) => -row.subscriptions,
  'in-bytes': (row) => -row.in_bytes,
  'out-bytes': (row) => -row.out_bytes,
  'in-msgs': (row) => -row.in_msgs,
  'out-msgs': (row) => -row.out_msgs,
  uptime: (row) => row.cid,
  cid: (row) => row.cid,
};

const CONNECTION_PARAMETERS = {
  ...FILTERS,
  account: nonEmpty(text('Only clients of this account', { placeholder: 'NAME' })),
  username: nonEmpty(text('Only clients that logged in as this user', { placeholder: 'NAME' })),
  state: withDefault(choice('Which ones', ['open', 'closed', 'all']), 'open'),
  sort: withDefault(
    choice('Order of the rows', ['subs', 'in-bytes', 'out-bytes', 'in-msgs', 'out-msgs', 'uptime', 'cid']),
    'subs',
  ),
  top: withDefault(integer('Most clients to show'), 1000),
} as const;

export const CONNECTIONS: Report<typeof CONNECTION_PARAMETERS> = {
  name: 'connections',
  summary: 'Compare the clients of all servers',
  parameters: CONNECTION_PARAMETERS,
  prepare: (input, context) => async () => {
    const { account, username, state, sort, top } = input;
    const answers = await documentsOf<{ readonly connections: readonly Connection[] }>(context, 'CONNZ', {
      auth: true,
      sort: CONNECTION_ORDERS[sort],
      limit: Math.max(1, top),
      state: ['open', 'closed', 'all'].indexOf(state),
      ...(account !== undefined && { acc: account }),
      ...(username !== undefined && { user: username }),
    });
    const rows = answers
      .filter(isMeant(input))
      .flatMap(({ server, data }) => data.connections.map((row) => ({ ...row, server: server.name })))
      .sort((a, b) => CONNECTION_VALUES[sort](a) - CONNECTION_VALUES[sort](b))
      .slice(0, top);
    return { document: rows, text: context.output.table(CONNECTION_COLUMNS, rows, 'No connections.') };
  },
};
