/**
 * Moves streams with every `millrace.` feature back to `nats-server` in the middle of their work, with the commands of
 * docs/migration.md. PEER names the reference server, and OLD_PEER one from before version 2.15.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { jetstream, jetstreamManager, type JsMsg } from '@nats-io/jetstream';
import { connect, headers, type NatsConnection } from '@nats-io/transport-node';
import { withServers, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine, shellWords } from '../tool/command-line.ts';

const PATIENCE = { timeout: 30_000 };
const JOBS = 30;
const root = temporaryDirectory('going-back');
const page = readFileSync(join(import.meta.dirname, '..', '..', 'docs', 'migration.md'), 'utf8');
const recipe = Array.from(
  page.split('move the whole stream back')[1]!.matchAll(/^millrace (.*)$/gm),
  ([, line]) => line!,
);

/** No stream takes the dead letters under `nowhere`, so their jobs stay dead. */
const SETTINGS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  keyed: { order_by: 'tokens:3', order_window: '1000', max_per_key: '2' },
  dying: { dead_letter: 'nowhere', dead_letter_on: 'max_deliver,term', order_by: 'subject' },
  lettered: { dead_letter: 'dead' },
  delayed: { nak_delay: '1h', max_delayed: '100' },
  limited: { rate: '100/m', max_per_worker: '20', release_after_disconnect: '1h' },
};

class Estate {
  readonly old: Servers;
  readonly there: NatsConnection;
  readonly here: NatsConnection;
  readonly #urls: readonly [string, string];
  readonly #directory: string;

  constructor(old: Servers, urls: readonly [string, string], [there, here]: readonly NatsConnection[]) {
    this.old = old;
    this.#urls = urls;
    this.there = there!;
    this.here = here!;
    this.#directory = join(root, String(old.first.port));
  }

  /** Resolves with the command's notes, or rejects with them. */
  async run(line: string, stream = ''): Promise<string> {
    const [older, newer] = this.#urls;
    const named = line.replaceAll('ORDERS', stream).replaceAll('./', `${this.#directory}/${stream}-`);
    const words = shellWords(named.replaceAll('nats://old:4222', older).replaceAll('nats://new:4222', newer));
    const { code, stderr } = await new CommandLine(newer).run([
      ...words,
      ...(words[1] === 'close' ? ['--drain', '1ms'] : []),
    ]);
    assert.equal(code, 0, `millrace ${named}: ${stderr}`);
    return stderr;
  }

  async goBack(stream: string): Promise<string> {
    let notes = '';
    // The manual asks for this option if the old server doesn't tell the account of a login.
    const mapping = this.there.info!.version.startsWith('2.9.') ? " --map-account '$G=$G'" : '';
    for (const line of recipe)
      notes += await this.run(line.startsWith('stream restore') ? line + mapping : line, stream);
    return notes;
  }
}

function withEstate(binary: string, use: (estate: Estate) => Promise<void>): Promise<void> {
  return withServers({ nodes: 1, name: 'old', binary }, (old) =>
    withServers({ nodes: 1 }, async ({ first }) => {
      const urls = [old.first.url, first.url] as const;
      const connections = await Promise.all(
        urls.map((servers) => connect({ servers, reconnectTimeWait: 100, maxReconnectAttempts: -1 })),
      );
      await use(new Estate(old, urls, connections)).finally(() => Promise.all(connections.map((each) => each.close())));
    }),
  );
}

async function take(connection: NatsConnection, stream: string, name: string, count: number): Promise<JsMsg[]> {
  const consumer = await jetstream(connection, PATIENCE).consumers.get(stream, name);
  const jobs: JsMsg[] = [];
  for await (const job of await consumer.fetch({ max_messages: count, expires: 1000 })) jobs.push(job);
  return jobs;
}

/** Leaves jobs in every state, and resolves with those that have no ack. */
async function workHalfway(here: NatsConnection, stream: string): Promise<Map<string, string[]>> {
  const open = new Map<string, string[]>();
  for (const [name, settings] of Object.entries(SETTINGS)) {
    const metadata = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`millrace.${key}`, value]));
    const config = {
      durable_name: name,
      filter_subject: `${stream}.${name}.*`,
      max_deliver: name === 'dying' ? 1 : 5,
      metadata,
    };
    await (
      await jetstreamManager(here, PATIENCE)
    ).consumers.add(stream, { ...config, ack_policy: 'explicit', ack_wait: 3600e9 });
    const jobs = Array.from({ length: JOBS }, (_, at) => `${name}${at}`);
    for (const [at, job] of jobs.entries())
      await jetstream(here, PATIENCE).publish(`${stream}.${name}.${Math.floor(at / 4)}`, job);
    const done = new Set<string>();
    for (const [at, job] of (await take(here, stream, name, 8)).entries()) {
      if (at % 4 === 0) assert.ok(await job.ackAck(PATIENCE));
      else if (at % 4 === 1) job.nak();
      else if (at % 4 === 2) job.term();
      if (at % 4 === 0 || (at % 4 === 2 && name !== 'dying')) done.add(job.string());
    }
    open.set(
      name,
      jobs.filter((job) => !done.has(job)),
    );
  }
  return open;
}

async function contentOf(connection: NatsConnection, stream: string): Promise<unknown[]> {
  const { streams } = await jetstreamManager(connection, PATIENCE);
  const { messages, last_seq: lastSeq } = (await streams.info(stream)).state;
  const content: unknown[] = [lastSeq];
  if (messages === 0) return content;
  for await (const message of await (await jetstream(connection, PATIENCE).consumers.get(stream)).consume()) {
    content.push([message.seq, message.subject, message.timestamp, message.headers?.get('Kind'), message.string()]);
    if (content.length > messages) break;
  }
  return content;
}

for (const variable of ['PEER', 'OLD_PEER']) {
  const binary = process.env[variable];
  const options = { skip: binary === undefined && `needs ${variable}, the path of a nats-server` };

  test(`every job without an ack arrives on ${variable}, and the user learns what changes`, options, () =>
    withEstate(binary!, async (estate) => {
      const { there, here } = estate;
      const queues = { WORK: 'workqueue', LOG: 'limits', SHARED: 'interest' } as const;
      const old = await jetstreamManager(there, PATIENCE);
      for (const [name, retention] of Object.entries(queues))
        await old.streams.add({ name, retention, subjects: [`${name}.>`] });
      await old.consumers.add('LOG', { durable_name: 'early', ack_policy: 'explicit', filter_subject: 'LOG.early' });
      await old.streams.add({ name: 'DEAD', subjects: ['dead.>'], allow_direct: true });
      await old.streams.add({ name: 'COPY', mirror: { name: 'DEAD' } });
      await estate.run('import WORK LOG SHARED DEAD --from nats://old:4222 --switch --no-pause');
      await estate.run('stream close COPY --server nats://old:4222');
      const { streams } = await jetstreamManager(here, PATIENCE);
      await streams.update('DEAD', {
        metadata: { 'millrace.accept_dead_letters': 'true', 'millrace.reads': 'linearizable' },
      });
      await streams.add({ name: 'COPY', mirror: { name: 'DEAD' }, metadata: { 'millrace.follow_new_origin': 'true' } });

      for (const stream of Object.keys(queues)) {
        const open = await workHalfway(here, stream);
        const notes = await estate.goBack(stream);
        for (const feature of [
          'order_by',
          'dead_letter',
          'nak_delay',
          'max_delayed',
          'rate',
          'max_per_worker',
          'release_after',
        ])
          assert.match(notes, new RegExp(`this server has no millrace.${feature}`));
        for (const [name, jobs] of open) {
          const arrived = (await take(there, stream, name, jobs.length + (stream === 'LOG' ? JOBS : 0))).map((job) =>
            job.string(),
          );
          assert.deepEqual(stream === 'LOG' ? arrived.filter((job) => jobs.includes(job)) : arrived, jobs, stream);
        }
        assert.equal((await jetstream(there, PATIENCE).publish(`${stream}.keyed.0`)).seq, 5 * JOBS + 1);
      }
      await waitFor('the letters', async () => (await streams.info('COPY')).state.messages === 6);
      const letters = await contentOf(here, 'DEAD');
      assert.match(await estate.goBack('DEAD'), /millrace.accept_dead_letters.*\n.*millrace.reads/);
      assert.match(await estate.goBack('COPY'), /millrace.follow_new_origin/);
      assert.equal((await old.streams.info('DEAD')).config.allow_direct, false);
      for (const stream of ['DEAD', 'COPY']) assert.deepEqual(await contentOf(there, stream), letters);
    }),
  );

  test(`sequences, times and headers outlast gaps, and a restart of ${variable}`, options, () =>
    withEstate(binary!, async (estate) => {
      const { there, here } = estate;
      const [js, { streams, consumers }] = [jetstream(here, PATIENCE), await jetstreamManager(here, PATIENCE)];
      const names = ['GAPS', 'EMPTIED', 'UNUSED'];
      for (const name of names)
        await (await jetstreamManager(there, PATIENCE)).streams.add({ name, subjects: [`${name}.*`] });
      await estate.run('import --from nats://old:4222 --switch --no-pause');
      const kind = headers();
      kind.set('Kind', 'with a header');
      for (let length = 0; length < 70; length++) {
        await js.publish(
          'GAPS.kept',
          'x'.repeat(length % 10 === 9 ? 500_000 : length),
          length % 2 === 0 ? { headers: kind } : {},
        );
        const gap = length === 30 ? 5000 : length % 3;
        await Promise.all(Array.from({ length: gap }, () => js.publish('GAPS.gone')));
      }
      for (const subject of ['GAPS.gone', 'EMPTIED.gone', 'EMPTIED.gone']) await js.publish(subject);
      for (const name of names) await streams.purge(name, { filter: `${name}.gone` });
      const reader = 'r'.repeat(120);
      await consumers.add('GAPS', { durable_name: reader, ack_policy: 'explicit', filter_subjects: ['GAPS.kept'] });
      for (const job of await take(here, 'GAPS', reader, 5)) await job.ackAck(PATIENCE);
      const before = await Promise.all(names.map((name) => contentOf(here, name)));
      for (const name of names) await estate.goBack(name);
      for (const isRestarted of [false, true]) {
        if (isRestarted) await estate.old.first.kill('SIGTERM').then(() => estate.old.start());
        await waitFor('the connection', () =>
          there.rtt().then(
            () => true,
            () => false,
          ),
        );
        assert.deepEqual(await Promise.all(names.map((name) => contentOf(there, name))), before);
      }
      assert.equal((await take(there, 'GAPS', reader, 1))[0]?.data.length, 5);
      assert.equal((await jetstream(there, PATIENCE).publish('EMPTIED.new')).seq, 3);
    }),
  );

  test(`the dry run finds what ${variable} would refuse, before anything is deleted`, options, () =>
    withEstate(binary!, async (estate) => {
      const { streams } = await jetstreamManager(estate.here, PATIENCE);
      const old = await jetstreamManager(estate.there, PATIENCE);
      await streams.add({ name: 'SUMS', allow_msg_counter: true });
      await old.streams.add({ name: 'SUMS' });
      await estate.run('stream close SUMS --server nats://old:4222');
      if (variable === 'PEER') await estate.goBack('SUMS');
      else await assert.rejects(estate.goBack('SUMS'), /--dry-run.*allow_msg_counter, which needs nats-server 2.12/s);
      await old.streams.info('SUMS');
      await streams.add({ name: 'ODD' });
      await estate.run('stream backup ODD ./odd');
      await assert.rejects(
        estate.run('stream restore ./odd --replicas 7 --dry-run --server nats://old:4222'),
        /replicas/,
      );
    }),
  );

  test(`a lower limit with discard: new removes no message from ${variable} without consent`, options, () =>
    withServers({ nodes: 1, binary: binary! }, async ({ first }) => {
      const tool = new CommandLine(first.url);
      for (const line of ['stream add JOBS --subjects job --discard new', 'pub job waiting --count 5 --jetstream'])
        assert.equal((await tool.run(shellWords(line))).code, 0, line);
      const { stderr } = await tool.run(shellWords('stream edit JOBS --max-msgs 2'));
      assert.equal(stderr.includes('not done without --force'), variable === 'OLD_PEER');
      assert.match((await tool.run(shellWords('stream info JOBS --json'))).stdout, /"messages": 5,/);

      // Each version trims a stream that is above its limit once it discards old messages.
      assert.equal((await tool.run(shellWords('stream edit JOBS --max-msgs 2 --force'))).code, 0);
      assert.match((await tool.run(shellWords('stream edit JOBS --discard old'))).stderr, /not done without --force/);
    }),
  );
}
