/** Lists the clients of all servers, and measures what they send and receive now, from two readings of their counters. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Context } from '../../context.ts';
import type { Column } from '../../output/index.ts';
import { formatBytes, formatCount } from '../../units.ts';
import { documentsOf, type ServerAnswer } from '../all-servers.ts';
import { isMeant, type Filters } from './report.ts';

/** Bounds the answer of one server to a few megabytes. */
const MAX_MEASURED = 10_000;
const COUNTERS = ['in_msgs', 'in_bytes', 'out_msgs', 'out_bytes'] as const;

export type Counter = (typeof COUNTERS)[number];
type Counters = Readonly<Record<Counter, number>>;

export interface Client extends Counters {
  readonly server: string;
  readonly cid: number;
  readonly name?: string;
  readonly ip: string;
  readonly account?: string;
  readonly lang?: string;
  readonly version?: string;
  readonly start: string;
  readonly uptime: string;
  readonly subscriptions: number;
  readonly reason?: string;
  /** Missing if the client was not measured. */
  readonly per_second?: Counters;
}

interface Reading {
  readonly now: string;
  readonly total: number;
  readonly connections: readonly Omit<Client, 'server'>[];
}

export const CLIENT_COLUMNS: readonly Column<Client>[] = [
  { title: 'Id', align: 'right', cell: ({ cid }) => String(cid) },
  { title: 'Name', cell: ({ name }) => name ?? '' },
  { title: 'Server', cell: ({ server }) => server },
  { title: 'Account', cell: ({ account }) => account ?? '' },
  { title: 'Address', cell: ({ ip }) => ip },
];

export function trafficColumn(
  title: string,
  way: 'in' | 'out',
  of: (row: Client) => Counters | undefined,
): Column<Client> {
  const text = (counters: Counters | undefined): string =>
    counters === undefined
      ? ''
      : `${formatCount(Math.ceil(counters[`${way}_msgs`]))}, ${formatBytes(Math.ceil(counters[`${way}_bytes`]))}`;
  return { title, align: 'right', cell: (row) => text(of(row)) };
}

/** `options` are those of CONNZ. */
export async function readClients(
  context: Context,
  filters: Filters,
  options: object,
): Promise<ServerAnswer<Reading>[]> {
  return (await documentsOf<Reading>(context, 'CONNZ', { auth: true, ...options })).filter(isMeant(filters));
}

/** Returns the clients by the rate of the counter `by`, highest first, and idle ones by its total. */
export async function measureClients(
  context: Context,
  { by, duration, ...filters }: Filters & { readonly by: Counter; readonly duration: number },
  options: object = {},
): Promise<Client[]> {
  const read = () => readClients(context, filters, { ...options, sort: 'last', limit: MAX_MEASURED });
  const first = await read();
  await delay(duration);
  const { server_id: ownServer, client_id: ownId } = (await context.connect()).info!;
  const clients = (await read()).flatMap(({ server, data }) => {
    if (data.total > MAX_MEASURED)
      context.note(
        `Of the clients of ${server.name}, only the ${formatCount(MAX_MEASURED)} that sent last are measured.`,
      );
    const before = first.find((answer) => answer.server.id === server.id)?.data;
    const earlier = new Map(before?.connections.map((client) => [client.cid, client]));
    const sinceMs = Date.parse(before?.now ?? '');
    const seconds = Math.max(1, Date.parse(data.now) - sinceMs) / 1000;
    return data.connections.map((client): Client => {
      const former = earlier.get(client.cid);
      const isKnown = former !== undefined || Date.parse(client.start) >= sinceMs;
      // The readings themselves would put this command at the top.
      if (!isKnown || (server.id === ownServer && client.cid === ownId)) return { ...client, server: server.name };
      const rates = COUNTERS.map((counter) => [counter, (client[counter] - (former?.[counter] ?? 0)) / seconds]);
      return { ...client, server: server.name, per_second: Object.fromEntries(rates) as Counters };
    });
  });
  return clients.sort((a, b) => (b.per_second?.[by] ?? 0) - (a.per_second?.[by] ?? 0) || b[by] - a[by]);
}
