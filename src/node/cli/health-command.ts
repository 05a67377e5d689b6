/**
 * Implements `--health`, which checks whether the servers on this machine serve clients. The address of each server
 * comes from its own flags and configuration, so a container's health check needs no address.
 */
import { readFileSync, readlinkSync } from 'node:fs';
import { get as getHttp, type RequestOptions } from 'node:http';
import { get as getHttps } from 'node:https';
import { connect } from 'node:net';
import { basename, resolve } from 'node:path';
import { errorText } from '../../base/text/error-text.ts';
import { isAllInterfaces } from '../../base/platform/listen-host.ts';
import { loadOptions, type ServerOptions } from '../../config/index.ts';
import { HEALTH_ANSWER_MS } from '../time-limits.ts';
import { parseFlags } from './flags.ts';
import { systemProcesses } from './signal-command.ts';

/** Program names of servers. */
const PROGRAMS = ['millrace', 'nats-server'];

/** How a server was started. */
export interface StartedServer {
  /** Arguments after the program's name. */
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly directory: string;
}

/**
 * Returns a line for each server that does not serve clients, or one line if no server runs. Empty: all servers are
 * healthy.
 */
export async function unhealthyServers(): Promise<readonly string[]> {
  const pids = [...new Set(PROGRAMS.flatMap((program) => systemProcesses.find(program)))];
  const servers = pids.flatMap((pid) => {
    const started = startedServer(pid);
    return started === undefined || !isServer(started) ? [] : [{ pid, started }];
  });
  if (servers.length === 0) return ['no server is running'];
  const problems = await Promise.all(
    servers.map(async ({ pid, started }) => {
      const problem = await problemOf(started);
      return problem === undefined ? [] : [`the server with process id ${pid} is not healthy: ${problem}`];
    }),
  );
  return problems.flat();
}

/** Reads how a process was started. Undefined: it has ended, or belongs to another user. */
function startedServer(pid: number): StartedServer | undefined {
  try {
    const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').slice(0, -1);
    const program = words.findIndex((word) => PROGRAMS.includes(basename(word)));
    const variables = readFileSync(`/proc/${pid}/environ`, 'utf8')
      .split('\0')
      .filter((line) => line.includes('='));
    return {
      flags: words.slice(program + 1),
      env: Object.fromEntries(
        variables.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
      ),
      directory: readlinkSync(`/proc/${pid}/cwd`),
    };
  } catch {
    return undefined;
  }
}

/**
 * Whether the process is a server. Commands that send a signal or check health run under the same name for a moment.
 */
function isServer({ flags }: StartedServer): boolean {
  const { signal, health, testConfig, showVersion, showHelp, showTlsHelp } = parseFlags(flags);
  return signal === undefined && !health && !testConfig && !showVersion && !showHelp && !showTlsHelp;
}

/** Returns why the server does not serve clients. Undefined: it does. */
export async function problemOf({ flags, env, directory }: StartedServer): Promise<string | undefined> {
  try {
    const { overrides, configFile } = parseFlags(flags);
    const file = configFile === undefined ? undefined : resolve(directory, configFile);
    const { options } = loadOptions({ file, flags: overrides, env });
    if (options.monitoring === undefined) await greeting(options);
    else await healthz(options.monitoring);
    return undefined;
  } catch (error) {
    return errorText(error);
  }
}

/** Returns the address at which this machine can reach a listener. */
function reachable(host: string): string {
  return isAllInterfaces(host) ? '127.0.0.1' : host;
}

/** Checks the server without its streams, because a restart would not give a node its quorum back. */
function healthz({ host, port, secure, basePath }: NonNullable<ServerOptions['monitoring']>): Promise<void> {
  const request: RequestOptions & { readonly rejectUnauthorized: boolean } = {
    host: reachable(host),
    port,
    path: `${basePath}/healthz?js-server-only=1`,
    timeout: HEALTH_ANSWER_MS,
    // The certificate is for the names that other machines use.
    rejectUnauthorized: false,
  };
  return new Promise((done, failed) => {
    const asked = (secure ? getHttps : getHttp)(request, (response) => {
      response.resume();
      if (response.statusCode === 200) done();
      else failed(new Error(`monitoring answers with status ${response.statusCode}`));
    });
    asked.on('timeout', () => asked.destroy(new Error(`monitoring does not answer within ${HEALTH_ANSWER_MS} ms`)));
    asked.on('error', failed);
  });
}

/**
 * Waits for the server's INFO. A server whose connections begin with TLS sends none before, so there an open connection
 * is enough.
 */
function greeting({ host, port, tls }: ServerOptions): Promise<void> {
  return new Promise((done, failed) => {
    const socket = connect({ host: reachable(host), port, timeout: HEALTH_ANSWER_MS });
    const end = (): void => {
      socket.destroy();
      done();
    };
    socket.on(tls?.handshakeFirstMs === Infinity ? 'connect' : 'data', end);
    socket.on('timeout', () => socket.destroy(new Error(`no greeting within ${HEALTH_ANSWER_MS} ms`)));
    socket.on('error', failed);
    socket.on('end', () => {
      failed(new Error('the connection was closed without a greeting'));
    });
  });
}
