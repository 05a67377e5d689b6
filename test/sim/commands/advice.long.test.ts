/**
 * Provokes each error of a backup or restore that advises a command, and runs that as it was printed, on a directory
 * whose name needs quotes. The command must succeed, and bring the messages that it promises.
 */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, storedPayloads } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { advisedCommands, type Mishaps, runCommand, scratch, type ToolRun } from './simulated-tool.ts';

/** Within this time, a mirror or source finds its origin and copies it. */
const COPIED_MS = 5000;
const MIRROR = { mirror: { name: 'S' } };
const SOURCE = { sources: [{ name: 'S' }] };

/** The stream S, perhaps with a mirror or source COPY, and their backups. */
class Shop {
  readonly backups = join(mkdtempSync(join(scratch, 'advice-')), "the shop's $backups");
  readonly #stage: Stage;
  readonly #client: Client;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#client = stage.operator.admin;
  }

  /** Creates the streams, and publishes `payload` to S. */
  async open(streams: Readonly<Record<string, object>>, payload: string, subject = 'S'): Promise<void> {
    for (const [name, config] of Object.entries(streams)) await createStream(this.#stage, name, config);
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

  /** Runs a command, and then all that it advises. */
  async follow(line: string, expectedCode = 1): Promise<void> {
    const output = await this.run(line, expectedCode);
    const commands = advisedCommands(output);
    assert.ok(commands.length > 0, `no advice: ${output}`);
    for (const words of commands) {
      const { code, text } = await runCommand(this.#stage.world, words);
      assert.equal(code, 0, `${output}\n${words.join(' ')}: ${text}`);
    }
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

function advice(situation: string, script: (shop: Shop) => Promise<void>): void {
  scenario(`the advice works if ${situation}`, { nodes: 1 }, (stage) => script(new Shop(stage)));
}

for (const restore of ['server restore DIR', 'stream restore DIR/S']) {
  advice(`"${restore}" finds newer messages`, async (shop) => {
    await shop.saveAndLose({ S: {} });
    await shop.open({ S: {} }, 'new');
    await shop.follow(restore);
    await shop.assertHolds({ S: 'old new' });
  });

  advice(`"${restore}" finds newer messages that can't be merged`, async (shop) => {
    await shop.saveAndLose({ S: {} });
    await shop.open({ S: { retention: 'workqueue' } }, 'new');
    await shop.follow(restore);
    await shop.follow(`${restore} --merge`);
    await shop.assertHolds({ S: 'new', S_OLD: 'old', S_OLD2: 'old' });
  });

  advice(`"${restore}" would repeat messages in a source`, async (shop) => {
    await shop.saveAndLose({ S: {} });
    await shop.open({ S: {}, COPY: SOURCE }, 'new');
    await shop.follow(restore);
    await shop.assertHolds({ S: 'old new', COPY: 'new old new' });
  });

  advice(`"${restore}" finds both a missing file and newer messages`, async (shop) => {
    await shop.open({ S: {} }, 'first');
    await shop.run('server backup DIR');
    await shop.saveAndLose({ S: {} });
    shop.removeFiles(/increment-1\.s2/);
    await shop.open({ S: {} }, 'new');
    await shop.follow(restore);
    await shop.assertHolds({ S: 'first new' });
  });
}

for (const [kind, COPY] of Object.entries({ mirror: MIRROR, source: SOURCE })) {
  advice(`an origin has newer messages, and its ${kind} is missing`, async (shop) => {
    await shop.saveAndLose({ S: {}, COPY });
    await shop.open({ S: {} }, 'new');
    await shop.follow('server restore DIR --dry-run');
    await shop.assertHolds({ S: 'old new', COPY: 'old new' });
  });

  advice(`a queue and its ${kind} are in use again`, async (shop) => {
    const streams = { S: { retention: 'workqueue' }, COPY };
    await shop.saveAndLose(streams);
    await shop.open(streams, 'new');
    await shop.follow('server restore DIR --merge');
    await shop.publish('next');
    await shop.assertHolds({ S: '', COPY: 'new next', S_OLD: '', COPY_OLD: 'old' });
  });

  advice(`a file of the last run of a ${kind} is missing`, async (shop) => {
    await shop.open({ S: {}, COPY }, 'first');
    await shop.run('server backup DIR');
    await shop.saveAndLose({ S: {}, COPY });
    shop.removeFiles(/COPY.increment-1\.s2/);
    await shop.follow('server restore DIR');
    await shop.assertHolds({ S: 'first', COPY: 'first' });
  });
}

advice('no run of a mirror is whole', async (shop) => {
  await shop.saveAndLose({ S: {}, COPY: MIRROR });
  shop.removeFiles(/COPY.stream\./);
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old' });
});

advice('another stream has the subjects of a source', async (shop) => {
  await shop.saveAndLose({ S: {}, COPY: { ...SOURCE, subjects: ['taken'] } });
  await shop.open({ OTHER: { subjects: ['taken'] } }, 'other', 'taken');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old', OTHER: 'other' });
});

advice('the original streams still run', async (shop) => {
  const S = { subjects: ['S'], republish: { src: 'S', dest: 'seen' } };
  const T = { subjects: ['T'], subject_transform: { src: 'T', dest: 'stored' } };
  await shop.open({ S, T, COPY: MIRROR }, 'old');
  await shop.run('server backup DIR');
  await shop.publish('new');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old new', T: '', COPY: 'old new', S_OLD: 'old', T_OLD: '', COPY_OLD: 'old' });
});

advice('a bucket and its mirror still run', async (shop) => {
  const bucket = { subjects: ['$KV.a.>'], max_msgs_per_subject: 1, allow_direct: true };
  await shop.open({ KV_a: bucket, KV_b: { mirror: { name: 'KV_a' }, mirror_direct: true } }, 'old', '$KV.a.key');
  await shop.run('server backup DIR');
  await shop.publish('new', '$KV.a.key');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ KV_a: 'new', KV_b: 'old new', KV_a_OLD: 'old', KV_b_OLD: 'old' });
});

advice('the new name that was asked for has newer messages', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.open({ T: { subjects: ['t.>'] } }, 'new', 't.a');
  await shop.follow('stream restore DIR/S --name T --subjects t.>');
  await shop.assertHolds({ T: 'old new' });
});

advice('a stream was deleted before the last run', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.saveAndLose({ T: {} }, 'T');
  await shop.follow('server restore DIR', 0);
  await shop.assertHolds({ S: 'old', T: 'old' });
});

advice('no run has finished', async (shop) => {
  await shop.open({ S: {}, T: {} }, 'old');
  await shop.kill('server backup DIR', /STREAM\.SNAPSHOT\.T/);
  await shop.lose('S', 'T');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old' });
});

advice('the manifest is lost, and the stream has newer messages', async (shop) => {
  await shop.saveAndLose({ S: {} });
  shop.removeFiles(/run-.*json/);
  await shop.open({ S: {} }, 'new');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old new' });
});

advice('a source has failed in the last run', async (shop) => {
  await shop.open({ S: {}, COPY: SOURCE }, 'first');
  await shop.run('server backup DIR');
  await shop.publish('second');
  const delay = (_count: number, head: string): Promise<void> | undefined =>
    head.includes('STREAM.SNAPSHOT.COPY') ? shop.lose('COPY') : undefined;
  assert.equal((await shop.attempt('server backup DIR', { delay })).code, 1);
  await shop.lose('S');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'first second', COPY: 'first second' });
});

advice('the merge of another backup is unfinished', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.open({ S: {} }, 'new');
  await shop.run('stream backup S DIR-later');
  // The first deletion only tries the user's permission.
  await shop.kill('stream restore DIR/S --merge', /STREAM\.DELETE\.S .*STREAM\.DELETE\.S /s);
  await shop.follow('stream restore DIR-later');
  await shop.run('stream restore DIR-later');
  await shop.assertHolds({ S: 'new' });
});

advice('version 0.4 has left the newer messages in a folder', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.open({ S: {} }, 'new');
  await shop.run('stream backup S DIR/.merging-1/S');
  await shop.lose('S');
  await shop.follow('server restore DIR', 0);
  await shop.assertHolds({ S: 'old', S_NEWER: 'new' });
});

advice("a backup can't read its chain", async (shop) => {
  await shop.open({ S: {} }, 'first');
  await shop.run('server backup DIR');
  shop.removeFiles(/stream\.tar\.s2/);
  symlinkSync('stream.tar.s2', join(shop.backups, 'S', 'stream.tar.s2'));
  execSync(/: (mv .*)/.exec(await shop.run('server backup DIR', 1))![1]!, { cwd: scratch });
  await shop.saveAndLose({ S: {} });
  await shop.run('server restore DIR');
  await shop.assertHolds({ S: 'first old' });
});
