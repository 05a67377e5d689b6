/**
 * The commands `server ls`, which lists the servers, and `server request`, which asks each for a monitoring document.
 */
import { isObject } from '../../base/text/json-fields.ts';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { isNoResponders, ToolError, UsageError } from '../failure.ts';
import type { Column } from '../output/index.ts';
import { argument, choice, duration, flag, numberArgument, optional, withDefault } from '../parameters/index.ts';
import { formatAge, formatBytes, formatCount } from '../units.ts';
import { NO_SERVER_ANSWERS, silentAmong, type Membership } from './all-servers.ts';

export const WAIT = withDefault(duration('How long to wait for all answers'), 500, '500ms');

const PING = '$SYS.REQ.SERVER.PING';

/** Yields one answer of each server, until none arrives for a while. */
async function askServers<T>(
  context: Context,
  { subject, body, waitMs }: { readonly subject: string; readonly body: string; readonly waitMs: number },
): Promise<readonly T[]> {
  context.preferSystemLogin();
  const connection = await context.connect();
  const answers: T[] = [];
  try {
    const options = { strategy: 'stall', stall: waitMs, maxWait: context.settings.timeoutMs } as const;
    for await (const answer of await connection.requestMany(subject, body, options)) {
      answers.push(answer.json<T>());
    }
  } catch (error) {
    if (!isNoResponders(error)) throw error;
  }
  if (answers.length === 0) throw new ToolError(NO_SERVER_ANSWERS);
  return answers;
}

/** Like `askServers`, and names the members of the cluster that did not answer. Only Millrace tells its members. */
export async function askMembers<T>(
  context: Context,
  { subject, options, waitMs }: { readonly subject: string; readonly options: object; readonly waitMs: number },
): Promise<readonly T[]> {
  const body = JSON.stringify({ ...options, millrace_members: true });
  const answers = await askServers<MemberAnswer>(context, { subject, body, waitMs });
  const heard = new Set(answers.map(({ server }) => server?.name));
  const members = new Set(answers.flatMap(({ millrace_members: names = [] }) => names));
  context.noteSilent([...members].filter((name) => !heard.has(name)).sort());
  for (const answer of answers) delete answer.millrace_members;
  return answers as readonly T[];
}

interface MemberAnswer {
  readonly server?: { readonly name: string };
  millrace_members?: readonly string[];
}

interface Statistics {
  readonly server: { readonly name: string; readonly cluster?: string; readonly ver: string; readonly host: string };
  readonly statsz: {
    readonly start: string;
    readonly mem: number;
    readonly cpu: number;
    readonly connections: number;
    readonly subscriptions: number;
    readonly slow_consumers: number;
    /** Missing from nats-server. */
    readonly millrace_version?: string;
  } & Membership;
}

const COLUMNS: readonly Column<Statistics>[] = [
  { title: 'Name', cell: ({ server }) => server.name },
  { title: 'Cluster', cell: ({ server }) => server.cluster ?? '' },
  { title: 'Host', cell: ({ server }) => server.host },
  { title: 'Version', cell: ({ server }) => server.ver },
  { title: 'Millrace', cell: ({ statsz }) => statsz.millrace_version ?? '' },
  { title: 'Connections', align: 'right', cell: ({ statsz }) => formatCount(statsz.connections) },
  { title: 'Subscriptions', align: 'right', cell: ({ statsz }) => formatCount(statsz.subscriptions) },
  { title: 'Slow', align: 'right', cell: ({ statsz }) => formatCount(statsz.slow_consumers) },
  { title: 'CPU', align: 'right', cell: ({ statsz }) => `${Math.round(statsz.cpu)}%` },
  { title: 'Memory', align: 'right', cell: ({ statsz }) => formatBytes(statsz.mem) },
  { title: 'Up', align: 'right', cell: ({ statsz }) => formatAge(Date.now() - Date.parse(statsz.start)) },
];

const NEEDS_SYSTEM_ACCOUNT = 'Needs a user of the system account.';

const ORDERS = {
  name: (a: Statistics, b: Statistics) => (a.server.name < b.server.name ? -1 : 1),
  conns: (a: Statistics, b: Statistics) => b.statsz.connections - a.statsz.connections,
  subs: (a: Statistics, b: Statistics) => b.statsz.subscriptions - a.statsz.subscriptions,
  cpu: (a: Statistics, b: Statistics) => b.statsz.cpu - a.statsz.cpu,
  mem: (a: Statistics, b: Statistics) => b.statsz.mem - a.statsz.mem,
  uptime: (a: Statistics, b: Statistics) => Date.parse(a.statsz.start) - Date.parse(b.statsz.start),
} as const;

export const LS = command({
  summary: 'List the servers and their load',
  details: NEEDS_SYSTEM_ACCOUNT,
  parameters: {
    expected: optional(numberArgument('COUNT', 'Fail if fewer servers answer')),
    sort: withDefault(choice('Order of the rows', ['name', 'conns', 'subs', 'cpu', 'mem', 'uptime']), 'name'),
    reverse: flag('Reverse the order', { short: 'R' }),
    wait: WAIT,
  },
  examples: ['server ls --user admin --password secret'],
  run: async ({ expected = 1, sort, reverse, wait }, context) => {
    const answers = await askServers<Statistics>(context, { subject: `${PING}.STATSZ`, body: '', waitMs: wait });
    const servers = [...answers].sort(ORDERS[sort]);
    if (reverse) servers.reverse();
    await context.output.document(servers, () => context.output.table(COLUMNS, servers, ''));
    context.noteSilent(silentAmong(servers, servers));
    if (servers.length < expected) throw new ToolError(`only ${servers.length} of ${expected} servers answered`);
  },
});

const KINDS = [
  'varz',
  'connz',
  'routez',
  'leafz',
  'subsz',
  'jsz',
  'accountz',
  'raftz',
  'healthz',
  'conditionz',
  'statsz',
];
/** Names of the same documents in the `nats` tool. */
const SYNONYMS: Readonly<Record<string, string>> = {
  variables: 'varz',
  connections: 'connz',
  conns: 'connz',
  routes: 'routez',
  leafnodes: 'leafz',
  subscriptions: 'subsz',
  subs: 'subsz',
  jetstream: 'jsz',
  js: 'jsz',
  accounts: 'accountz',
  raft: 'raftz',
  health: 'healthz',
  'jetstream-health': 'healthz',
  stats: 'statsz',
};

export const REQUEST = command({
  summary: 'Print a monitoring document of each server, as one line of JSON',
  details: `${NEEDS_SYSTEM_ACCOUNT} Documents are ${KINDS.join(', ')}.`,
  parameters: {
    document: argument('DOCUMENT', 'Which one'),
    options: optional(argument('OPTIONS', 'Its options, as JSON')),
    wait: WAIT,
  },
  examples: [
    'server request varz --user admin --password secret',
    `server request jsz '{"streams":true}' --user admin --password secret`,
  ],
  run: async ({ document: name, options = '', wait }, context) => {
    const document = Object.hasOwn(SYNONYMS, name) ? SYNONYMS[name]! : name;
    if (!KINDS.includes(document)) throw new UsageError(`DOCUMENT: "${document}" is none of ${KINDS.join(', ')}`);
    const question = { subject: `${PING}.${document.toUpperCase()}`, options: parseOptions(options), waitMs: wait };
    for (const answer of await askMembers<unknown>(context, question)) {
      await context.output.item(answer, () => `${JSON.stringify(answer)}\n`);
    }
  },
});

function parseOptions(written: string): object {
  try {
    const options: unknown = JSON.parse(written || '{}') ?? {};
    if (isObject(options)) return options;
  } catch {
    // The text below fits this case too.
  }
  throw new UsageError('OPTIONS: expected a JSON object');
}
