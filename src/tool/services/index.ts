/**
 * The `service` commands, which find services with the discovery protocol of the client libraries, and show their
 * endpoints and statistics.
 */
import { NS_PER_MS } from '../../base/time/units.ts';
import { command, group } from '../command.ts';
import type { Context } from '../context.ts';
import { isNoResponders, ToolError } from '../failure.ts';
import { harmlessLine, type Column } from '../output/index.ts';
import { argument, nameArgument, nonEmpty, optional } from '../parameters/index.ts';
import { SERVICES_SILENCE_MS } from '../time-limits.ts';
import { formatCount, formatDuration } from '../units.ts';
import { SERVE } from './serve.ts';

interface Instance {
  readonly name: string;
  readonly id: string;
  readonly version: string;
  readonly metadata?: Readonly<Record<string, string>> | null;
}

interface Endpoint {
  readonly name: string;
  readonly subject: string;
  readonly queue_group?: string;
}

interface Information extends Instance {
  readonly description?: string;
  readonly endpoints?: readonly Endpoint[] | null;
}

interface Statistics extends Instance {
  readonly started: string;
  readonly endpoints?:
    | readonly (Endpoint & {
        readonly num_requests: number;
        readonly num_errors: number;
        readonly last_error?: string;
        readonly processing_time: number;
        readonly average_processing_time: number;
      })[]
    | null;
}

type Question = 'PING' | 'INFO' | 'STATS';

const NONE = 'No services.';

/**
 * Returns the answers of all instances, sorted by name and id.
 * @throws {ToolError} if a named service does not answer
 */
async function ask<T extends Instance>(context: Context, question: Question, ...names: string[]): Promise<T[]> {
  const connection = await context.connect();
  const answers: T[] = [];
  try {
    const options = { strategy: 'stall', stall: SERVICES_SILENCE_MS, maxWait: context.settings.timeoutMs } as const;
    for await (const message of await connection.requestMany(['$SRV', question, ...names].join('.'), '', options)) {
      answers.push(message.json<T>());
    }
  } catch (error) {
    if (!isNoResponders(error)) throw error;
  }
  if (answers.length === 0 && names.length > 0) throw new ToolError(`no service ${names.join(' ')} answers`);
  const key = ({ name, id }: Instance): string => `${name} ${id}`;
  return answers.sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

const WHICH = {
  name: optional(nameArgument('SERVICE', 'Name of the service (default: all)')),
  id: optional(nonEmpty(argument('ID', 'Id of one instance'))),
} as const;

const named = ({ name, id }: { readonly name?: string | undefined; readonly id?: string | undefined }): string[] =>
  [name, id].filter((part) => part !== undefined);

const INSTANCE_COLUMNS: readonly Column<Instance>[] = [
  { title: 'Service', cell: ({ name }) => name },
  { title: 'Version', cell: ({ version }) => version },
  { title: 'Instance', cell: ({ id }) => id },
];

const LS = command({
  summary: 'List the instances of services',
  parameters: WHICH,
  examples: ['service ls'],
  run: async (input, context) => {
    const rows = await ask<Information>(context, 'INFO', ...named(input));
    const columns: readonly Column<Information>[] = [
      ...INSTANCE_COLUMNS,
      { title: 'Description', cell: ({ description = '' }) => description },
    ];
    await context.output.document(rows, () => context.output.table(columns, rows, NONE));
  },
});

const INFO = command({
  summary: 'Show the endpoints of a service',
  parameters: { name: nameArgument('SERVICE', 'Name of the service'), id: WHICH.id },
  examples: ['service info shop'],
  run: async (input, context) => {
    const instances = await ask<Information>(context, 'INFO', ...named(input));
    for (const instance of instances) {
      const { name, id, version, description, metadata, endpoints } = instance;
      await context.output.item(instance, () =>
        context.output.facts([
          {
            title: `${harmlessLine(name)} ${harmlessLine(version)}`,
            facts: [['Instance', id], ['Description', description], ...Object.entries(metadata ?? {})],
          },
          {
            title: 'Endpoints',
            facts: (endpoints ?? []).map(({ name: endpoint, subject }) => [endpoint, subject] as const),
          },
        ]),
      );
    }
  },
});

type Busy = Instance & NonNullable<Statistics['endpoints']>[number] & { readonly endpoint: string };

const BUSY_COLUMNS: readonly Column<Busy>[] = [
  { title: 'Service', cell: ({ name }) => name },
  { title: 'Instance', cell: ({ id }) => id },
  { title: 'Endpoint', cell: ({ endpoint }) => endpoint },
  { title: 'Requests', align: 'right', cell: (row) => formatCount(row.num_requests) },
  { title: 'Errors', align: 'right', cell: (row) => formatCount(row.num_errors) },
  {
    title: 'Average',
    align: 'right',
    cell: (row) => formatDuration(Math.round(row.average_processing_time / (NS_PER_MS / 100)) / 100),
  },
  { title: 'Last error', cell: (row) => row.last_error ?? '' },
];

const STATS = command({
  summary: 'Show the number of requests of each endpoint, and their processing time',
  parameters: WHICH,
  examples: ['service stats', 'service stats shop --json'],
  run: async (input, context) => {
    const instances = await ask<Statistics>(context, 'STATS', ...named(input));
    const rows = instances.flatMap(({ name, id, version, endpoints }) =>
      (endpoints ?? []).map((endpoint) => ({ ...endpoint, endpoint: endpoint.name, name, id, version })),
    );
    await context.output.document(instances, () => context.output.table(BUSY_COLUMNS, rows, NONE));
  },
});

const PING = command({
  summary: 'List the instances that answer a ping',
  parameters: WHICH,
  examples: ['service ping'],
  run: async (input, context) => {
    const rows = await ask<Instance>(context, 'PING', ...named(input));
    await context.output.document(rows, () => context.output.table(INSTANCE_COLUMNS, rows, NONE));
  },
});

export const SERVICE = group({
  summary: 'Find services, measure them, or run one for tests',
  commands: { ls: LS, info: INFO, stats: STATS, ping: PING, serve: SERVE },
  aliases: { list: 'ls', status: 'stats' },
  examples: ['service ls', 'service stats'],
});
