/** The command `top`, a live view of one server and its busiest clients. */
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import type { Column } from '../output/index.ts';
import { choice, integer, nameArgument, optional, withDefault } from '../parameters/index.ts';
import { documentOf, serverNamed, serverStatistics, type AnsweringServer } from '../servers/all-servers.ts';
import { formatBytes, formatCount } from '../units.ts';
import { Rate, watch, WATCHING } from '../watching.ts';

interface Varz {
  readonly server_name: string;
  readonly version: string;
  readonly uptime: string;
  readonly cpu: number;
  readonly mem: number;
  readonly slow_consumers: number;
  readonly connections: number;
  readonly in_msgs: number;
  readonly out_msgs: number;
  readonly in_bytes: number;
  readonly out_bytes: number;
}

type Traffic = Pick<Varz, 'in_msgs' | 'out_msgs' | 'in_bytes' | 'out_bytes'>;

interface Client {
  readonly cid: number;
  readonly ip: string;
  readonly port: number;
  readonly name?: string;
  readonly account?: string;
  readonly subscriptions: number;
  readonly pending_bytes: number;
  readonly in_msgs: number;
  readonly out_msgs: number;
  readonly in_bytes: number;
  readonly out_bytes: number;
  readonly lang?: string;
  readonly version?: string;
  readonly uptime: string;
}

const COLUMNS: readonly Column<Client>[] = [
  { title: 'Address', cell: ({ ip, port }) => `${ip}:${port}` },
  { title: 'Id', align: 'right', cell: ({ cid }) => String(cid) },
  { title: 'Name', cell: ({ name }) => name ?? '' },
  { title: 'Account', cell: ({ account }) => account ?? '$G' },
  { title: 'Subscriptions', align: 'right', cell: ({ subscriptions }) => formatCount(subscriptions) },
  { title: 'Pending', align: 'right', cell: (row) => formatBytes(row.pending_bytes) },
  { title: 'In', align: 'right', cell: (row) => formatCount(row.in_msgs) },
  { title: 'Out', align: 'right', cell: (row) => formatCount(row.out_msgs) },
  { title: 'Bytes in', align: 'right', cell: (row) => formatBytes(row.in_bytes) },
  { title: 'Bytes out', align: 'right', cell: (row) => formatBytes(row.out_bytes) },
  { title: 'Client', cell: ({ lang, version }) => [lang ?? '', version ?? ''].join(' ').trim() },
  { title: 'Up', align: 'right', cell: ({ uptime }) => uptime },
];

export const TOP = command({
  summary: 'Show the load of a server, and its busiest clients',
  details: 'Runs until Ctrl-C unless --count is given. Needs a user of the system account.',
  parameters: {
    name: optional(nameArgument('SERVER', 'Name of the server (default: the connected one)')),
    conns: withDefault(integer('Number of clients to show'), 20),
    sort: withDefault(
      choice('Order of the clients', [
        'cid',
        'subs',
        'pending',
        'msgs_to',
        'msgs_from',
        'bytes_to',
        'bytes_from',
        'last',
        'idle',
        'uptime',
      ]),
      'msgs_from',
    ),
    ...WATCHING,
  },
  examples: ['top --user admin --password secret', 'top n1 --sort bytes_to --count 1 --user admin --password secret'],
  run: async (input, context) => {
    const server = await chosenServer(input.name, context);
    const rates = { inMsgs: new Rate(), outMsgs: new Rate(), inBytes: new Rate(), outBytes: new Rate() };
    const measure = async (): Promise<{ varz: Varz; perSecond: Traffic }> => {
      const varz = await documentOf<Varz>(context, server, 'VARZ');
      const perSecond = {
        in_msgs: rates.inMsgs.next(varz.in_msgs),
        out_msgs: rates.outMsgs.next(varz.out_msgs),
        in_bytes: rates.inBytes.next(varz.in_bytes),
        out_bytes: rates.outBytes.next(varz.out_bytes),
      };
      return { varz, perSecond };
    };
    const look = async (): Promise<string> => {
      const { varz, perSecond } = await measure();
      const options = { sort: input.sort, limit: Math.max(1, input.conns), auth: true };
      const { connections } = await documentOf<{ connections: readonly Client[] }>(context, server, 'CONNZ', options);
      if (context.output.json) return `${JSON.stringify({ varz, per_second: perSecond, connections })}\n`;
      const both = (msgs: number, bytes: number): string =>
        `${formatCount(Math.round(msgs))} messages/s, ${formatBytes(Math.round(bytes))}/s`;
      const facts = context.output.facts([
        {
          title: `${varz.server_name}, version ${varz.version}, up ${varz.uptime}`,
          facts: [
            ['Load', `${varz.cpu}% of a core, ${formatBytes(varz.mem)}`],
            ['In', both(perSecond.in_msgs, perSecond.in_bytes)],
            ['Out', both(perSecond.out_msgs, perSecond.out_bytes)],
            ['Clients', `${formatCount(varz.connections)}, ${formatCount(varz.slow_consumers)} were too slow`],
          ],
        },
      ]);
      return `${facts}\n${context.output.table(COLUMNS, connections.slice(0, input.conns), 'No clients.')}`;
    };
    await watch(input, context, look, { baseline: measure });
  },
});

async function chosenServer(name: string | undefined, context: Context): Promise<AnsweringServer> {
  context.preferSystemLogin();
  const own = (await context.connect()).info!.server_id;
  return serverNamed(await serverStatistics(context), name ?? own).server;
}
