/**
 * Shorthands for the tests of backups: they run commands, and read the content of streams and backups for comparisons.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after } from 'node:test';
import { connect, type NatsConnection } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { waitFor } from '../harness/wait-for.ts';
import { shellWords, type CommandLine, type Outcome } from './command-line.ts';

export class BackupStage {
  readonly #millrace: CommandLine;
  #connection: Promise<NatsConnection> | undefined;

  constructor(millrace: CommandLine) {
    this.#millrace = millrace;
    after(async () => {
      await (await this.#connection)?.close();
    });
  }

  client(): Promise<NatsConnection> {
    return (this.#connection ??= connect({
      servers: this.#millrace.url,
      reconnectTimeWait: 50,
      maxReconnectAttempts: -1,
    }));
  }

  run(line: string): Promise<Outcome> {
    return this.#millrace.run(shellWords(line));
  }

  output(line: string): Promise<string> {
    return this.#millrace.output(shellWords(line));
  }

  /** Adds a stream whose subject is its name, with one message for each word. */
  async add(stream: string, words = '', options = ''): Promise<void> {
    await this.output(`stream add ${stream} --subjects ${stream} ${options}`);
    await this.publish(stream, words);
  }

  async publish(subject: string, words: string): Promise<void> {
    for (const word of words.split(' ').filter(Boolean)) await this.output(`pub ${subject} ${word} -J`);
  }

  async removeAll(): Promise<void> {
    for (const stream of (await this.output('stream ls --names')).split('\n').filter(Boolean))
      await this.output(`stream rm ${stream} --force`);
  }

  /** Returns the messages as `1:first 2:second`. */
  async content(stream: string): Promise<string> {
    const client = await this.client();
    // After a restart of the server, the client may still be reconnecting, and would drop the request.
    await waitFor('the connection', () => client.flush().then(() => true));
    const { streams } = await client.jetstreamManager(PATIENT);
    const { state } = await streams.info(stream, { deleted_details: true });
    const deleted = new Set(state.deleted);
    const messages: string[] = [];
    for (let seq = Math.max(1, state.first_seq); seq <= state.last_seq; seq++) {
      if (!deleted.has(seq)) messages.push(`${seq}:${(await streams.getMessage(stream, { seq })).string()}`);
    }
    return messages.join(' ');
  }

  /** Restores a backup under another name, and returns its content. `source`: the directory, and any options. */
  async restored(source: string): Promise<string> {
    await this.output(`stream restore ${source} --name RESTORED --subjects restored`);
    const content = await this.content('RESTORED');
    await this.output('stream rm RESTORED --force');
    return content;
  }

  /** Runs a backup, and returns a time between it and the next one. */
  async backUp(line: string): Promise<string> {
    await this.output(line);
    const doneMs = Date.now();
    await waitFor('the next millisecond', () => Date.now() > doneMs);
    return new Date(doneMs).toISOString();
  }
}

/** Lists a directory of backups, with `*` for the time of each chain that was retired. */
export function chainNames(directory: string): string {
  return readdirSync(directory)
    .sort()
    .map((name) => name.replace(/\.\d{4}-.*Z$/, '.*'))
    .join(' ');
}

/** Removes the manifests of a backup, and the fields of its records that came with them. */
export function asBeforeManifests(directory: string): void {
  const older = (key: string, value: unknown): unknown =>
    ['run', 'base', 'checksum'].includes(key) ? undefined : value;
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    const path = join(directory, file);
    if (basename(file).startsWith('run-')) rmSync(path);
    else if (file.endsWith('.json')) writeFileSync(path, JSON.stringify(JSON.parse(readFileSync(path, 'utf8')), older));
  }
}
