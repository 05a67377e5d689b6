/** The `mqtt` commands, which list, show and remove the MQTT sessions of the user's account. */
import {
  MQTT_SESSION_API,
  type MqttSessionInfo,
  type MqttSessionPage,
  type MqttSessionSummary,
} from '../../base/api/mqtt-session-api.ts';
import { command, group } from '../command.ts';
import type { Context } from '../context.ts';
import { isNoResponders, ToolError, UsageError } from '../failure.ts';
import { type Column, harmlessLine } from '../output/index.ts';
import { argument, duration, flag, manyArguments, nonEmpty, text } from '../parameters/index.ts';
import { formatAge, formatCount, formatCountOf, formatTime } from '../units.ts';

const NOT_FOUND = 404;

interface Answer {
  readonly error?: { readonly code: number; readonly description: string };
}

/** Undefined: there is no such session. @throws {ToolError} for any other refusal */
async function ask<T>(context: Context, operation: string, body: object): Promise<T | undefined> {
  const connection = await context.connect();
  const message = await connection
    .request(MQTT_SESSION_API + operation, JSON.stringify(body), { timeout: context.settings.timeoutMs })
    .catch((cause: unknown) => {
      throw isNoResponders(cause)
        ? new ToolError('this server has no mqtt block, or is not Millrace', { cause })
        : cause;
    });
  const answer = message.json<T & Answer>();
  if (answer.error === undefined) return answer;
  if (answer.error.code === NOT_FOUND) return undefined;
  throw new ToolError(answer.error.description);
}

function noSession(ids: readonly string[]): ToolError {
  return new ToolError(`there is no session ${ids.map(harmlessLine).join(', ')}`);
}

const SELECTION = {
  prefix: nonEmpty(text('Only sessions whose client id begins like this')),
  absentFor: duration('Only sessions whose client has been away for at least this long'),
} as const;

async function select(
  context: Context,
  { prefix, absentFor }: { readonly prefix: string | undefined; readonly absentFor: number | undefined },
): Promise<MqttSessionSummary[]> {
  // A session may be on two pages if others begin in the meantime.
  const sessions = new Map<string, MqttSessionSummary>();
  for (let offset = 0; ;) {
    const page = await ask<MqttSessionPage>(context, 'LIST', { offset, prefix });
    for (const session of page?.sessions ?? []) sessions.set(session.client_id, session);
    offset += page?.sessions.length ?? 0;
    if (page === undefined || page.sessions.length === 0 || offset >= page.total) break;
  }
  return [...sessions.values()].filter(
    (session) => absentFor === undefined || (!session.connected && ageMs(session) >= absentFor),
  );
}

function ageMs({ since }: MqttSessionSummary): number {
  return Date.now() - Date.parse(since);
}

function stateOf({ connected, server }: MqttSessionSummary): string {
  if (!connected) return 'absent';
  return server === undefined ? 'connected' : `connected to ${server}`;
}

const COLUMNS: readonly Column<MqttSessionSummary>[] = [
  { title: 'Client', cell: (session) => session.client_id },
  { title: 'State', cell: stateOf },
  { title: 'For', align: 'right', cell: (session) => formatAge(ageMs(session)) },
  { title: 'Version', cell: ({ version }) => version },
  { title: 'User', cell: ({ user = '' }) => user },
  { title: 'Filters', align: 'right', cell: ({ subscriptions }) => formatCount(subscriptions) },
  { title: 'Expires', cell: ({ expires }) => (expires === undefined ? '' : formatTime(expires)) },
];

const LS = command({
  summary: 'List the sessions',
  parameters: SELECTION,
  examples: ['mqtt sessions ls', 'mqtt sessions ls --prefix sensor- --absent-for 24h'],
  run: async (input, context) => {
    const rows = await select(context, input);
    await context.output.document(rows, () => context.output.table(COLUMNS, rows, 'No sessions.'));
  },
});

const INFO = command({
  summary: 'Show a session with its filters, and the messages that wait for it',
  parameters: { client: argument('CLIENT', 'Client id') },
  examples: ['mqtt sessions info lamp'],
  run: async ({ client }, context) => {
    const session = await ask<MqttSessionInfo>(context, 'INFO', { client_id: client });
    if (session === undefined) throw noSession([client]);
    const { will, expires } = session;
    await context.output.document(session, () =>
      context.output.facts([
        {
          title: harmlessLine(client),
          facts: [
            ['State', stateOf(session)],
            ['Since', formatTime(session.since)],
            ['Expires', expires && formatTime(expires)],
            ['Version', session.version],
            ['User', session.user],
            ['Queued', formatCount(session.queued)],
            ['In flight', formatCount(session.in_flight)],
            ['Will', will && `${will.topic}, QoS ${will.qos}${will.retain ? ', retained' : ''}`],
          ],
        },
        { title: 'Filters', facts: session.filters.map(({ filter, qos }) => [filter, `QoS ${qos}`] as const) },
      ]),
    );
  },
});

const RM = command({
  summary: 'Remove sessions with the messages that wait for them, and disconnect their clients',
  parameters: {
    clients: manyArguments('CLIENT', 'Client ids'),
    ...SELECTION,
    force: flag('Do not ask', { short: 'f' }),
  },
  examples: ['mqtt sessions rm lamp --force', 'mqtt sessions rm --absent-for 240h'],
  run: async ({ clients, force, ...selection }, context) => {
    const isSelected = selection.prefix !== undefined || selection.absentFor !== undefined;
    if (isSelected === clients.length > 0) throw new UsageError('give either client ids, or --prefix or --absent-for');
    const ids = isSelected ? (await select(context, selection)).map((session) => session.client_id) : clients;
    const named = ids.length === 1 ? `the session ${harmlessLine(ids[0]!)}` : formatCountOf(ids.length, 'session');
    await context.confirm(`Remove ${named} with all waiting messages?`, force || ids.length === 0);
    const removed: string[] = [];
    const missing: string[] = [];
    for (const id of ids) {
      // The client may have come back since the list was made.
      if (selection.absentFor !== undefined && !(await isAbsent(context, id, selection.absentFor))) continue;
      ((await ask(context, 'DELETE', { client_id: id })) === undefined ? missing : removed).push(id);
    }
    await context.output.document({ removed }, () => `Removed ${formatCountOf(removed.length, 'session')}.\n`);
    if (!isSelected && missing.length > 0) throw noSession(missing);
  },
});

async function isAbsent(context: Context, id: string, forMs: number): Promise<boolean> {
  const session = await ask<MqttSessionInfo>(context, 'INFO', { client_id: id });
  return session !== undefined && !session.connected && ageMs(session) >= forMs;
}

export const MQTT = group({
  summary: 'List, inspect and remove MQTT sessions',
  commands: {
    sessions: group({
      summary: 'List, inspect and remove the sessions of the account',
      commands: { ls: LS, info: INFO, rm: RM },
      aliases: { list: 'ls', remove: 'rm', delete: 'rm' },
      examples: ['mqtt sessions', 'mqtt sessions info lamp'],
      alone: { ...LS, examples: ['mqtt sessions'] },
    }),
  },
  aliases: { session: 'sessions' },
  examples: ['mqtt sessions'],
});
