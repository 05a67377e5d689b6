/** A small account for scenarios with backups and restores. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, storedPayloads } from '../clients/jetstream.ts';
import { createStream } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { advisedCommands, type Mishaps, runCommand, scratch, type ToolRun } from './simulated-tool.ts';

/** Within this time, a mirror or source finds its origin and copies it. */
const COPIED_MS = 5000;
export const MIRROR = { mirror: { name: 'S' } };
export const SOURCE = { sources: [{ name: 'S' }] };

/** The stream S, perhaps with a mirror or source COPY, and their backups. */
export class Shop {
  readonly backups = join(mkdtempSync(join(scratch, 'advice-')), "the shop's $backups");
  readonly #stage: Stage;
  readonly #client: Client;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#client = stage.operator.admin;
  }

  async create(streams: Readonly<Record<string, object>>): Promise<void> {
    for (const [name, config] of Object.entries(streams)) await createStream(this.#stage, name, config);
  }

  /** Creates the streams, and publishes `payload` to S. */
  async open(streams: Readonly<Record<string, object>>, payload: string, subject = 'S'): Promise<void> {
    await this.create(streams);
    await this.publish(payload, subject);
  }

  async publish(payload: string, subject = 'S'): Promise<void> {
    assert.equal(outcomeOf(await this.#client.request(subject, payload)).kind, 'done');
    await this.#stage.world.sleep(COPIED_MS);
  }

  async lose(...streams: string[]): Promise<void> {
    for (const name of streams) assert.ok(await api(this.#client, `STREAM.DELETE.${name}`));
  }

  /** Backs up the streams with the message `old`, and deletes them. */
  async saveAndLose(streams: Readonly<Record<string, object>>, subject = 'S'): Promise<void> {
    await this.open(streams, 'old', subject);
    await this.run('server backup DIR');
    await this.lose(...Object.keys(streams));
  }

  /** `DIR` stands for the directory of the backups. */
  attempt(line: string, mishaps?: Mishaps): Promise<ToolRun> {
    const words = line.split(' ').map((word) => word.replace('DIR', () => this.backups));
    return runCommand(this.#stage.world, words, mishaps);
  }

  /** Resolves with the output. */
  async run(line: string, expectedCode = 0): Promise<string> {
    const { code, text } = await this.attempt(line);
    assert.equal(code, expectedCode, `${line}: ${text}`);
    return text;
  }

  /** Runs a command, which waits for `event` before it sends the last of these requests. */
  async runAround(line: string, requests: RegExp, event: () => Promise<unknown>, expectedCode = 0): Promise<void> {
    let sent = '';
    const delay = (_count: number, head: string): Promise<unknown> | undefined =>
      !requests.test(sent) && requests.test((sent += head)) ? event() : undefined;
    const { code, text } = await this.attempt(line, { delay });
    assert.equal(code, expectedCode, `${line}: ${text}`);
    assert.match(sent, requests);
  }

  /** Runs a command, and then all that it advises, or only the advice in these `lines`. Resolves with that advice. */
  async follow(line: string, expectedCode = 1, lines = /^.*$/gm): Promise<string[][]> {
    const output = await this.run(line, expectedCode);
    const commands = advisedCommands(output.match(lines)?.join('\n') ?? '');
    assert.ok(commands.length > 0, `no advice: ${output}`);
    for (const words of commands) {
      const { code, text } = await runCommand(this.#stage.world, words);
      assert.equal(code, 0, `${output}\n${words.join(' ')}: ${text}`);
    }
    return commands;
  }

  /** Kills a command when it has sent these requests, and waits until the server has given up on it. */
  async kill(line: string, requests: RegExp): Promise<void> {
    assert.equal((await this.attempt(line, { killedAfter: requests })).code, undefined);
    await this.#stage.world.sleep(10_000);
  }

  removeFiles(pattern: RegExp): void {
    const files = readdirSync(this.backups, { recursive: true, encoding: 'utf8' }).filter((file) => pattern.test(file));
    assert.ok(files.length > 0, `no file matches ${pattern.source}`);
    for (const file of files) rmSync(join(this.backups, file));
  }

  /** `expected`: all streams of the account, each with its payloads. */
  async assertHolds(expected: Readonly<Record<string, string>>): Promise<void> {
    await this.#stage.world.sleep(COPIED_MS);
    const held: Record<string, string> = {};
    for (const name of (await api<{ streams: string[] }>(this.#client, 'STREAM.NAMES'))!.streams)
      held[name] = (await storedPayloads(this.#client, name)).join(' ');
    assert.deepEqual(held, expected);
  }
}
