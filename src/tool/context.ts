/** The context in which a command runs: its output, its connection (opened on first use), and questions to the user. */
import { createInterface } from 'node:readline/promises';
import type { JetStreamClient, JetStreamManager } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import {
  ApiClient,
  connectionSettings,
  noAnswerFrom,
  OrderedConsumers,
  withSystemLogin,
  type CommonOptions,
  type ConnectionSettings,
  type Environment,
} from './connection/index.ts';
import { ToolError } from './failure.ts';
import { harmlessLine, Output, ProgressBar, styleFor, type ProgressOptions, forTerminal } from './output/index.ts';

/** The process's streams and environment. */
export interface ProcessIo {
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
  readonly env: Environment;
}

/** Calls `stop` on Ctrl-C, or at once if Ctrl-C came while the command was starting. */
export function onInterruption(signal: AbortSignal, stop: () => void): void {
  if (signal.aborted) stop();
  else signal.addEventListener('abort', stop);
}

export class Context {
  readonly output: Output;
  /** The options of every command, as given. */
  readonly options: CommonOptions;
  readonly io: ProcessIo;
  /** True after the server reported an error outside of any answer. The command then ends with exit code 1. */
  complained = false;
  /** True if Ctrl-C ended a command before it was done. */
  brokenOff = false;
  /** Exit code of a command that has more than success and failure, such as a check for monitoring. */
  exitCode: number | undefined;
  /** Begins each note, in a command that works for several accounts. */
  label: string | undefined;
  readonly #interruption = new AbortController();
  readonly #orderedConsumers = new OrderedConsumers();
  #connection: Promise<NatsConnection> | undefined;
  #progress: ProgressBar | undefined;
  #endsByInterruption = false;
  /** Complaints that contain one of these are ignored. */
  readonly #ignored = new Set<string>();
  #parent: Context | undefined;
  readonly #children: Context[] = [];
  #settings: ConnectionSettings | undefined;

  constructor(options: CommonOptions, io: ProcessIo) {
    const { stdout, env } = io;
    this.io = io;
    this.options = options;
    this.output = new Output({
      json: options.json,
      style: styleFor(stdout.isTTY, env),
      destination: stdout,
      beforeWrite: () => {
        this.#progress?.hide();
      },
    });
  }

  /** Connection settings from options, saved context and environment. @throws {UsageError | ToolError} */
  get settings(): ConnectionSettings {
    this.#settings ??= connectionSettings(this.options, this.io.env);
    return this.#settings;
  }

  /** Returns a context for another login. It is interrupted and closed with this one. */
  withSettings(settings: ConnectionSettings, label?: string): Context {
    const child = new Context(this.options, this.io);
    child.#settings = settings;
    child.#parent = this;
    child.label = label;
    this.#children.push(child);
    return child;
  }

  /** Call it before requests that need the system account. It has no effect once the connection is open. */
  preferSystemLogin(): void {
    if (this.#connection === undefined) this.#settings = withSystemLogin(this.settings, this.io.env);
  }

  /** Returns the command's connection, which the first call opens. @throws {ToolError} */
  connect({ reconnects }: { readonly reconnects: boolean } = { reconnects: false }): Promise<NatsConnection> {
    this.#connection ??= this.openAnother(reconnects);
    return this.#connection;
  }

  /** Opens a further connection, which the caller closes. `servers` replaces the servers of the settings. */
  openAnother(reconnects: boolean, servers = this.settings.servers): Promise<NatsConnection> {
    return this.openTo({ ...this.settings, servers }, reconnects);
  }

  /** Opens a connection with other settings, for another server. The caller closes it. */
  async openTo(settings: ConnectionSettings, reconnects: boolean): Promise<NatsConnection> {
    const { openConnection } = await import('./connection/connect.ts');
    const complain = (problem: string): void => {
      if ([...this.#ignored].some((part) => problem.includes(part))) return;
      (this.#parent ?? this).complained ||= !problem.includes('connected');
      this.note(problem);
    };
    return openConnection(settings, { reconnects, complain });
  }

  async api(): Promise<ApiClient> {
    return this.apiOf(await this.connect(), this.settings);
  }

  /** Requests a list to show, and names the elements that did not answer. */
  async listToShow<T>(call: string, key: string, filter: object = {}): Promise<readonly T[]> {
    const { found, silent } = await (await this.api()).partialList<T>(call, key, filter);
    this.noteSilent(silent);
    return found;
  }

  /** Tells the user that the output lacks these streams, consumers or servers. */
  noteSilent(names: readonly string[]): void {
    if (names.length > 0) this.note(harmlessLine(`Incomplete: ${noAnswerFrom(names)}`));
  }

  /** `name`: what errors call the server, if it is not the only one. */
  apiOf(
    connection: NatsConnection,
    { apiPrefix: prefix, timeoutMs, inboxPrefix }: ConnectionSettings,
    name?: string,
  ): ApiClient {
    const trace = (line: string): void => {
      this.note(harmlessLine(line));
    };
    return new ApiClient(connection, { prefix, timeoutMs, inboxPrefix, name, ...(this.options.trace && { trace }) });
  }

  async jetstream(connection?: NatsConnection): Promise<JetStreamClient> {
    const { jetstream } = await import('@nats-io/jetstream');
    const { apiPrefix, timeoutMs } = this.settings;
    const client = jetstream(connection ?? (await this.connect()), { apiPrefix, timeout: timeoutMs });
    this.#orderedConsumers.track(client);
    return client;
  }

  async manager(): Promise<JetStreamManager> {
    return (await this.jetstream()).jetstreamManager(false);
  }

  /**
   * Ignores the server's errors from now on, or those about `subject`. Call it before requests that the user did
   * not ask for and may have no permission for.
   */
  ignoreComplaints(subject = ''): void {
    this.#ignored.add(subject);
  }

  /** Prints a line for the user to stderr. */
  note(line: string): void {
    this.#progress?.hide();
    this.io.stderr.write(forTerminal(`${this.label === undefined ? '' : `${this.label}: `}${line}\n`));
  }

  progress(options: Omit<ProgressOptions, 'destination' | 'visible'>): ProgressBar {
    const visible = this.options.progress !== false;
    this.#progress = new ProgressBar({ ...options, visible, destination: this.io.stderr });
    return this.#progress;
  }

  /** Asks before a change that can't be undone. @throws {ToolError} if the answer is no, or stdin is not a terminal */
  async confirm(question: string, force: boolean): Promise<void> {
    if (force) return;
    if (!this.#canAsk()) throw new ToolError('not done without --force: there is no terminal to ask on');
    const answer = await this.ask(`${question} [y/N] `);
    if (answer === undefined || !/^y(es)?$/i.test(answer)) throw new ToolError('not done');
  }

  #canAsk(): boolean {
    const { stdin, stderr } = this.io;
    return stdin.isTTY && stderr.isTTY;
  }

  /** Asks a question on the terminal. Undefined: there is no terminal, or the user closed its input. */
  async ask(question: string): Promise<string | undefined> {
    if (!this.#canAsk()) return undefined;
    const { stdin, stderr } = this.io;
    const reader = createInterface({ input: stdin, output: stderr });
    // While the reader is open, it receives Ctrl-C instead of the process.
    reader.on('SIGINT', () => {
      this.interrupt();
      reader.close();
    });
    const ended = new Promise<undefined>((resolve) => {
      reader.on('close', () => {
        resolve(undefined);
      });
    });
    const answer = await Promise.race([reader.question(forTerminal(question)), ended]);
    reader.close();
    return answer?.trim();
  }

  /**
   * Returns the signal that Ctrl-C aborts, for commands that run until Ctrl-C: it is then their regular end, and not an
   * interruption. Ctrl-C may come before there is anything to stop, so register with `onInterruption`.
   */
  untilInterrupted(): AbortSignal {
    this.#endsByInterruption = true;
    return this.#interruption.signal;
  }

  /** Handles Ctrl-C. Unless the command runs until Ctrl-C, its connections are closed, and pending requests fail. */
  interrupt(): void {
    this.#interruption.abort();
    if (this.#endsByInterruption) return;
    for (const each of [this, ...this.#children]) each.brokenOff = true;
    void this.close();
  }

  async close(): Promise<void> {
    this.#progress?.end();
    for (const child of this.#children) await child.close();
    const connection = await this.#connection?.catch(() => undefined);
    if (connection === undefined) return;
    if (!this.#orderedConsumers.isEmpty) {
      this.ignoreComplaints();
      await this.#orderedConsumers.deleteAll(this.apiOf(connection, this.settings));
    }
    await connection.close();
  }
}
