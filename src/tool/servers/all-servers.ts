/** Sends requests of the system account to all servers or to one, and reports the servers that did not answer. */
import type { NatsConnection } from '@nats-io/transport-node';
import type { Context } from '../context.ts';
import { isNoResponders, ToolError } from '../failure.ts';

const PING = '$SYS.REQ.SERVER.PING';
export const NO_SERVER_ANSWERS =
  'no server answers: this needs a user of the system account; name one with --user and --password, or --creds, and add one to the configuration if it has none';

export interface AnsweringServer {
  readonly name: string;
  readonly id: string;
  readonly host: string;
  readonly ver: string;
  readonly cluster?: string;
  readonly domain?: string;
  readonly jetstream?: boolean;
}

export interface Traffic {
  readonly msgs: number;
  readonly bytes: number;
}

/** The part of a server's statistics that names the other members of its cluster. */
export interface Membership {
  readonly jetstream?: { readonly meta?: { readonly replicas?: readonly Named[] | null } };
}

interface Named {
  readonly name: string;
}

export interface Statistics {
  readonly server: AnsweringServer;
  readonly statsz: {
    readonly start: string;
    readonly mem: number;
    readonly cpu: number;
    readonly cores: number;
    readonly connections: number;
    readonly subscriptions: number;
    readonly slow_consumers: number;
    readonly sent: Traffic;
    readonly received: Traffic;
    readonly active_servers?: number;
    /** The servers to which it is connected. */
    readonly routes?: readonly Named[];
  } & Membership;
}

export interface ServerAnswer<T> {
  readonly server: AnsweringServer;
  readonly data: T;
}

interface RawAnswer<T> {
  readonly server: AnsweringServer;
  readonly data?: T;
  readonly error?: { readonly code: number; readonly description: string };
}

/**
 * Returns the statistics of all servers, sorted by name. Answers contain the number of servers, so this need not wait
 * for a timeout. Without `connection`, it uses that of the command.
 */
export async function serverStatistics(context: Context, connection?: NatsConnection): Promise<readonly Statistics[]> {
  const answers = await ask<Statistics>(context, {
    connection,
    subject: PING,
    body: undefined,
    expected: (answer) => answer.statsz.active_servers ?? Infinity,
  });
  return sorted(answers);
}

/** Like `serverStatistics`, for a report: names the members of the cluster that did not answer. */
export async function statisticsToShow(context: Context): Promise<readonly Statistics[]> {
  const all = await serverStatistics(context);
  context.noteSilent(silentAmong(all, all));
  return all;
}

/** Names the servers that are in `all`, or that one of them knows as a member, and have given none of the `answers`. */
export function silentAmong(
  all: readonly { readonly server: Named; readonly statsz: Membership }[],
  answers: readonly { readonly server: Named }[],
): string[] {
  const members = all.flatMap(({ server, statsz }) => [server, ...(statsz.jetstream?.meta?.replicas ?? [])]);
  const heard = new Set(answers.map(({ server }) => server.name));
  return [...new Set(members.map(({ name }) => name))].filter((name) => !heard.has(name)).sort();
}

/**
 * `document` is the name of a monitoring document, such as JSZ, and `options` are those of its request.
 * @throws {ToolError} if a server refuses
 */
export async function documentsOf<T>(
  context: Context,
  document: string,
  options: object = {},
  prefix = PING,
): Promise<readonly ServerAnswer<T>[]> {
  return (await partialDocuments<T>(context, document, options, prefix)).answers;
}

/** Like `documentsOf`, and also returns the names of the servers that did not answer. */
export async function partialDocuments<T>(
  context: Context,
  document: string,
  options: object,
  prefix = PING,
): Promise<{ readonly answers: readonly ServerAnswer<T>[]; readonly silent: readonly string[] }> {
  const all = await serverStatistics(context);
  const answers = await ask<RawAnswer<T>>(context, {
    subject: `${prefix}.${document}`,
    body: options,
    expected: () => all.length,
  });
  const silent = silentAmong(all, answers);
  context.noteSilent(silent);
  const documents = sorted(answers).map(({ server, data, error }) => {
    if (error !== undefined) throw new ToolError(`${server.name}: ${error.description}`);
    return { server, data: data as T };
  });
  return { answers: documents, silent };
}

/** Requests the document of one server, given by its identity. */
export async function documentOf<T>(
  context: Context,
  server: AnsweringServer,
  document: string,
  options: object = {},
  timeout = context.settings.timeoutMs,
): Promise<T> {
  const connection = await context.connect();
  const subject = `$SYS.REQ.SERVER.${server.id}.${document}`;
  const answer = await connection.request(subject, JSON.stringify(options), { timeout }).catch((error: unknown) => {
    if (!isNoResponders(error)) throw error;
    const text = `${server.name} does not support this request, or you have no permission for it: it needs a user of the system account`;
    throw new ToolError(text, { cause: error });
  });
  const { data, error } = answer.json<RawAnswer<T>>();
  if (error !== undefined) throw new ToolError(`${server.name}: ${error.description}`);
  return data as T;
}

/** The server that the tool is connected to. It may answer while others are lost, or without a system account. */
export async function connectedServer(context: Context): Promise<AnsweringServer> {
  context.preferSystemLogin();
  const { server_id: id, server_name: name, host, version: ver } = (await context.connect()).info!;
  return { id, name, host, ver };
}

/** All servers that answer, or only the connected one if there is no system account. Says who is left out, unless `isQuiet`. */
export async function serversToAsk(context: Context, { isQuiet = false } = {}): Promise<AnsweringServer[]> {
  try {
    return (await (isQuiet ? serverStatistics : statisticsToShow)(context)).map(({ server }) => server);
  } catch (error) {
    if (!(error instanceof ToolError) || error.message !== NO_SERVER_ANSWERS) throw error;
  }
  const server = await connectedServer(context);
  if (!isQuiet)
    context.note(`Only ${server.name} is asked, because no system account answers. Connect to each server in turn.`);
  return [server];
}

/** Calls the leader of the cluster. Servers ignore a user without permission, so a missing answer gets a hint. */
export async function askLeader(context: Context, call: string, body: object | undefined): Promise<object> {
  context.preferSystemLogin();
  const api = await context.api();
  try {
    return await api.request<object>(call, body);
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'TimeoutError') throw error;
    throw new ToolError('no answer: this needs a cluster, and a user of the system account', { cause: error });
  }
}

/** @throws {ToolError} if no server has this name */
export function serverNamed(all: readonly Statistics[], name: string): Statistics {
  const found = all.find(({ server }) => server.name === name || server.id === name);
  if (found !== undefined) return found;
  throw new ToolError(`no server is called ${name}; there are ${all.map(({ server }) => server.name).join(', ')}`);
}

async function ask<T>(
  context: Context,
  question: {
    readonly connection?: NatsConnection | undefined;
    readonly subject: string;
    readonly body: object | undefined;
    readonly expected: (answer: T) => number;
  },
): Promise<T[]> {
  context.preferSystemLogin();
  const connection = question.connection ?? (await context.connect());
  const { timeoutMs } = context.settings;
  const { createInbox } = await import('@nats-io/transport-node');
  const inbox = createInbox(context.settings.inboxPrefix);
  const answers: T[] = [];
  const subscription = connection.subscribe(inbox);
  using _timer = setTimeout(() => {
    subscription.unsubscribe();
  }, timeoutMs);
  try {
    const body = question.body === undefined ? '' : JSON.stringify(question.body);
    connection.publish(question.subject, body, { reply: inbox });
    for await (const message of subscription) {
      if (message.headers?.code === NO_RESPONDERS) throw new ToolError(NO_SERVER_ANSWERS);
      const answer = message.json<T>();
      answers.push(answer);
      if (answers.length >= question.expected(answer)) break;
    }
  } catch (error) {
    if (!isNoResponders(error)) throw error;
  }
  if (answers.length === 0) throw new ToolError(NO_SERVER_ANSWERS);
  return answers;
}

const NO_RESPONDERS = 503;

function sorted<T extends { readonly server: AnsweringServer }>(answers: readonly T[]): T[] {
  return [...answers].sort((a, b) => (a.server.name < b.server.name ? -1 : 1));
}
