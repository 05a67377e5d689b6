/** Opens the tool's connection with the client library. This file is loaded only when a command needs a connection. */
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import {
  connect,
  credsAuthenticator,
  nkeyAuthenticator,
  type NatsConnection,
  type NodeConnectionOptions,
} from '@nats-io/transport-node';
import { decodeText } from '../../base/text/text-encoding.ts';
import { describe, ToolError } from '../failure.ts';
import type { ConnectionSettings } from './settings.ts';

export interface ConnectionChoices {
  /** Reconnects without limit, for commands that run until Ctrl-C. */
  readonly reconnects: boolean;
  /** Called with errors that belong to no request, such as missing permissions. */
  readonly complain: (problem: string) => void;
}

/** @throws {ToolError} */
export async function openConnection(
  settings: ConnectionSettings,
  options: ConnectionChoices,
): Promise<NatsConnection> {
  const wanted = await libraryOptions(settings, options);
  let connection: NatsConnection;
  try {
    connection = await connect(wanted);
  } catch (error) {
    throw new ToolError(`cannot connect to ${settings.servers.join(', ')}: ${describe(unwrap(error))}`, {
      cause: error,
    });
  }
  void report(connection, options.complain);
  return connection;
}

/** Returns the system error that the library has wrapped: `describe` has a text for its code. */
function unwrap(error: unknown): unknown {
  return error instanceof Error && error.name === 'ConnectionError' && error.cause instanceof Error
    ? error.cause
    : error;
}

async function libraryOptions(
  settings: ConnectionSettings,
  { reconnects }: ConnectionChoices,
): Promise<NodeConnectionOptions> {
  const options: NodeConnectionOptions = {
    servers: [...settings.servers],
    noRandomize: true,
    name: settings.name,
    timeout: settings.timeoutMs,
    reconnect: reconnects,
    maxReconnectAttempts: -1,
  };
  if (settings.user !== undefined) options.user = settings.user;
  if (settings.password !== undefined) options.pass = settings.password;
  if (settings.token !== undefined) options.token = settings.token;
  if (settings.inboxPrefix !== undefined) options.inboxPrefix = settings.inboxPrefix;
  if (settings.credsFile !== undefined) options.authenticator = credsAuthenticator(await readText(settings.credsFile));
  else if (settings.nkeyFile !== undefined) {
    options.authenticator = nkeyAuthenticator(await readText(settings.nkeyFile));
  }
  const { tls } = settings;
  if (tls !== undefined) {
    options.tls = { handshakeFirst: tls.handshakeFirst, rejectUnauthorized: tls.rejectUnauthorized };
    const check = identityCheck(settings.servers);
    if (check !== undefined) Object.assign(options.tls, { checkServerIdentity: check });
    if (tls.certFile !== undefined) options.tls.certFile = tls.certFile;
    if (tls.keyFile !== undefined) options.tls.keyFile = tls.keyFile;
    if (tls.caFile !== undefined) options.tls.caFile = tls.caFile;
  }
  return options;
}

/**
 * The library names no host for a server that it calls by address, and Node.js then checks the certificate for
 * `localhost`. Undefined: all servers have names.
 */
function identityCheck(servers: readonly string[]): typeof checkServerIdentity | undefined {
  const hosts = servers.map((server) =>
    server
      .replace(/^\w+:\/\//, '')
      .replace(/:\d+$/, '')
      .replace(/^\[(.*)\]$/, '$1'),
  );
  const unnamed = hosts.filter((host) => isIP(host) !== 0 || host === 'localhost');
  if (unnamed.every((host) => host === 'localhost')) return undefined;
  return (asked, certificate) => {
    const problems = (asked === 'localhost' ? unnamed : [asked]).map((host) => checkServerIdentity(host, certificate));
    return problems.includes(undefined) ? undefined : problems[0];
  };
}

/** Reads a credentials or seed file, and converts it to UTF-8. */
async function readText(path: string): Promise<Uint8Array> {
  // The library accepts only LF as line end: required after the last line of credentials, not allowed after a lone
  // seed. Blanks around a line, as mail and editors leave them, are not allowed either.
  const lines = decodeText(await readFile(path)).split('\n');
  const text = lines
    .map((line) => line.trim())
    .join('\n')
    .trim();
  return new TextEncoder().encode(text.includes('\n') ? `${text}\n` : text);
}

/** Reports errors and reconnections until the connection is closed. */
async function report(connection: NatsConnection, complain: (problem: string) => void): Promise<void> {
  for await (const status of connection.status()) {
    if (status.type === 'error') complain(describe(status.error));
    else if (status.type === 'disconnect') complain(`disconnected from ${status.server}, trying again`);
    else if (status.type === 'reconnect') complain(`connected again to ${status.server}`);
  }
}
