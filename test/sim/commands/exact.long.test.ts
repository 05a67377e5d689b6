/**
 * Each merge, restore and import equals its definition, or changes nothing. The options of the stream and its consumers
 * are drawn from their tables and changed after the backup, and so are the account's limits and the user's permissions.
 * What a consumer had left is found out by playing the same life twice, and working the first one off.
 */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { CONSUMER_FIELDS } from '../../../src/base/config/consumer-fields.ts';
import { STREAM_FIELDS } from '../../../src/base/config/stream-fields.ts';
import { subjectsCollide } from '../../../src/base/matching/subjects.ts';
import { CONSUMER_RULES, mergedConfig, STREAM_RULES } from '../../../src/tool/restore/merge/options.ts';
import { test } from '../../harness/computing-test.ts';
import { byTier, seedsUpTo } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, streamInfo } from '../clients/jetstream.ts';
import { Random } from '../random.ts';
import { assertNoViolation } from '../scenario.ts';
import { Stage } from '../stage.ts';
import { World } from '../world.ts';
import type { Options } from './drawn-options.ts';
import { runCommand, scratch, urlOf } from './simulated-tool.ts';
import { type Life, type Stored, StreamLife } from './stream-life.ts';

const LIMITS = ['max_streams: 1', 'max_streams: 2', 'max_consumers: 2', 'max_file: 1000000', 'max_file: 3000'];
const DENIED = [
  ...['DELETE.S', 'DELETE.*', 'UPDATE.S', 'RESTORE.S', 'RESTORE.*', 'SNAPSHOT.*', 'NAMES', 'LIST', 'PURGE.*'].map(
    (call) => `$JS.API.STREAM.${call}`,
  ),
  ...['$JS.API.CONSUMER.PAUSE.>', '$JS.API.CONSUMER.LIST.>', '$JS.SNAPSHOT.RESTORE.>', '$JS.SNAPSHOT.RESTORE.S.*'],
];

/** One world. The commands work in the account OTHER, as a user who may lack a permission. */
class Trial {
  readonly world: World;
  readonly client: Client;
  readonly stream: StreamLife;
  readonly seed: number;
  readonly backup = join(mkdtempSync(join(scratch, 'exact-')), 'S');

  constructor(stage: Stage, seed: number) {
    this.world = stage.world;
    this.client = stage.client('program', { user: 'other' });
    this.stream = new StreamLife(stage.world, this.client);
    this.seed = seed;
  }

  /** Resolves with true if the command has succeeded. */
  async run(line: string, user = 'limited'): Promise<boolean> {
    return (await runCommand(this.world, `${line} --server ${urlOf(this.world, user)}`)).code === 0;
  }

  /** Backs up a life of the stream, and loses it. */
  async lose(): Promise<Life & { readonly left: readonly string[] }> {
    const life = await this.stream.play(2 * this.seed);
    assert.ok(await this.run(`stream backup S ${this.backup} --consumers`, 'other'));
    const left = await this.stream.drain();
    assert.ok(await api(this.client, 'STREAM.DELETE.S'));
    return { ...life, left };
  }
}

/** Plays a life twice. The second one stays. */
async function twice(
  stream: StreamLife,
  client: Client,
  play: () => Promise<Life>,
): Promise<Life & { left: string[] }> {
  await play();
  const left = await stream.drain();
  assert.ok(await api(client, 'STREAM.DELETE.S'));
  return { ...(await play()), left };
}

/** `script` resolves with false if its command has refused. That must not be the rule. */
function forEachSeed(title: string, count: number, script: (trial: Trial, stage: Stage) => Promise<boolean>): void {
  test(title, async () => {
    const seeds = seedsUpTo(byTier({ merge: count / 5, all: count }));
    let done = 0;
    for (const seed of seeds) {
      const random = new Random(seed);
      const limits = random.chance(0.25) ? `{ ${random.pick(LIMITS)} }` : 'enabled';
      const denied = random.chance(0.2) ? random.pick(DENIED) : 'nothing';
      const limited = `{ user: limited, password: secret, permissions: { publish: { deny: ["${denied}"] } } }`;
      const accounts = `OTHER { jetstream: ${limits}, users: [{ user: other, password: secret }, ${limited}] }`;
      const world = new World({ seed, nodes: 1, accounts });
      await world.run(async () => {
        const stage = new Stage(world);
        for (const node of world.nodes) node.start();
        await stage.healthy();
        done += Number(await script(new Trial(stage, seed), stage));
      });
      assertNoViolation(world.history, `SIM_SEED=${seed}`);
    }
    if (seeds.length >= 10) assert.ok(done > seeds.length / 4, `only ${done} of ${seeds.length} have succeeded`);
  });
}

const limitOf = (options: Options, name: string): number => Number(options[name] ?? Infinity);

/** The result must end with the newer messages, and may lack an older one only as the running stream would. */
async function assertMessages(trial: Trial, saved: Life, newer: Life, result: readonly Stored[]): Promise<void> {
  const older = result.slice(0, result.length - newer.messages.length);
  const wholeOf = (messages: readonly Stored[]): string[] => messages.map(({ whole }) => whole);
  assert.deepEqual(wholeOf(result.slice(older.length)), wholeOf(newer.messages));
  assert.deepEqual(
    older,
    saved.messages.filter(({ id }) => older.some((each) => each.id === id)),
  );
  const { state } = (await streamInfo(trial.client, 'S'))! as unknown as { state: { bytes: number } };
  const { options } = newer;
  const isFull = result.length >= limitOf(options, 'max_msgs') || state.bytes + 150 > limitOf(options, 'max_bytes');
  for (const message of saved.messages) {
    const isKept = older.some(({ id }) => id === message.id);
    const isRolledUp = newer.messages.some(
      ({ rollup, subject }) => rollup === 'all' || (rollup && subject === message.subject),
    );
    const later = result.filter(({ subject, seq }) => subject === message.subject && seq > message.seq);
    const isReplaced = later.length >= limitOf(options, 'max_msgs_per_subject') && !options['discard_new_per_subject'];
    const isOldest = isFull && options['discard'] !== 'new' && message.seq < result[0]!.seq;
    assert.ok(isRolledUp ? !isKept : isKept || isReplaced || isOldest, `message ${message.id} of the backup`);
    const isCounted =
      options['allow_msg_counter'] === true && newer.messages.some(({ subject }) => subject === message.subject);
    assert.ok(!isCounted, `the counter ${message.subject} has lost its value`);
  }
}

function matching(name: string, options: Options, messages: readonly Stored[]): string[] {
  const filters = (options['filter_subjects'] as string[] | undefined) ?? [
    (options['filter_subject'] as string | undefined) ?? '>',
  ];
  const wanted = messages.filter(({ subject }) => filters.some((filter) => subjectsCollide(filter, subject)));
  return wanted.map(({ id }) => `${name} ${id}`);
}

forEachSeed('a merge is the backup and then the newer messages, or changes nothing', 150, async (trial) => {
  const { stream, client, seed } = trial;
  const saved = await trial.lose();
  const newer = await twice(stream, client, () => stream.play(2 * seed + 1, saved));
  const before = await stream.description();
  const line = `stream restore ${trial.backup} --merge`;
  const isPromised = await trial.run(`${line} --dry-run`);
  assert.equal(await stream.description(), before);
  if (!(await trial.run(line))) {
    // Where not even the consumers of an empty stream could be tried, it is put back.
    const withoutTimes = (text: string): string => text.replaceAll(/"\d{4}-.*Z"/g, '');
    const [was, is] = [before, await stream.description()].map((text) => (isPromised ? withoutTimes(text) : text));
    assert.ok(!isPromised || newer.messages.length === 0, 'the dry run has passed');
    assert.equal(is, was);
    return false;
  }
  const result = await stream.messages();
  if (newer.lastSeq === 0) assert.deepEqual(result, saved.messages);
  else await assertMessages(trial, saved, newer, result);
  assert.deepEqual((await api<{ streams: string[] }>(client, 'STREAM.NAMES'))!.streams, ['S']);

  const owed = [...saved.left, ...newer.left];
  for (const [name, options] of saved.consumers) {
    if (!newer.consumers.has(name)) owed.push(...matching(name, options, newer.messages));
  }
  for (const [name, options] of newer.consumers) {
    const isFromStart = !saved.consumers.has(name) && (options['deliver_policy'] ?? 'all') === 'all';
    if (isFromStart) owed.push(...matching(name, options, saved.messages));
  }
  const got = await stream.drain();
  const isStored = (job: string): boolean => result.some(({ id }) => job.endsWith(` ${id}`));
  assert.deepEqual(
    owed.filter((job) => isStored(job) && !got.includes(job)),
    [],
    'never delivered',
  );
  assert.deepEqual(
    [...saved.finished, ...newer.finished].filter((job) => got.includes(job)),
    [],
    'delivered again',
  );
  return true;
});

forEachSeed('a restore is the backup, or changes nothing', 30, async (trial) => {
  const saved = await trial.lose();
  const before = await trial.stream.description();
  if (!(await trial.run(`stream restore ${trial.backup}`))) {
    assert.equal(await trial.stream.description(), before);
    return false;
  }
  assert.deepEqual(await trial.stream.messages(), saved.messages);
  assert.deepEqual((await trial.stream.drain()).sort(), saved.left.toSorted());
  return true;
});

forEachSeed('an import is its source, or changes nothing', 45, async (trial, { operator: { admin } }) => {
  const source = new StreamLife(trial.world, admin);
  const life = await twice(source, admin, () => source.play(trial.seed));
  const before = [await source.description(), await trial.stream.description()];
  if (!(await trial.run(`import --from ${urlOf(trial.world)} --switch --drain 1ms`))) {
    assert.deepEqual([await source.description(), await trial.stream.description()], before);
    return false;
  }
  assert.deepEqual(await trial.stream.messages(), life.messages);
  assert.deepEqual((await trial.stream.drain()).sort(), life.left.toSorted());
  return true;
});

test('a merge refuses the options that it does not list, and any that is added later', () => {
  const unlisted = (table: object, rules: object): string[] =>
    Object.values(table as Record<string, { name: string }>).flatMap(({ name }) => (name in rules ? [] : name));
  assert.deepEqual(unlisted(STREAM_FIELDS, STREAM_RULES), ['mirror', 'sources']);
  assert.deepEqual(unlisted(CONSUMER_FIELDS, CONSUMER_RULES), ['direct', 'sourcing']);
  const plain = { name: 'S' };
  const merge = (running: object) => () =>
    mergedConfig({ saved: plain, wanted: plain }, plain, { ...plain, ...running });
  assert.throws(merge({ allow_novelty: true }), /has allow_novelty/);
  assert.throws(merge({ metadata: { '_millrace.active': 'novelty' } }), /has millrace.novelty/);
  assert.doesNotThrow(merge({ allow_novelty: false }));
});
