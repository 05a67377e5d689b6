/**
 * Runs the commands of docs/migration.md while clients publish and work, and compares what both servers hold then. Needs
 * MIGRATION, the number of messages to move: with MIGRATION=50000, clients publish 1,000 more each second. Where PEER names
 * the reference server, streams move from there, otherwise from a server of ours.
 */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { jetstream, jetstreamManager, type ConsumerInfo } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { freePorts } from '../harness/free-ports.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { leafs, PEER } from '../leafnode/linked-processes.ts';
import { CommandLine, shellWords, type LastingCommand } from '../tool/command-line.ts';
import { stock, Traffic, type Stock } from './traffic.ts';

const MESSAGES = Number(process.env['MIGRATION'] ?? 0);
const IS_LONG = MESSAGES >= 10_000;
const PER_SECOND = IS_LONG ? 1000 : 100;
const options = { skip: MESSAGES === 0 ? 'needs MIGRATION, such as MIGRATION=1500' : false };
const CONSUMERS = 20;
const LIMIT_MS = IS_LONG ? 15 * 60_000 : 9 * 60_000;
const PATIENCE = { timeout: 60_000 };

const page = await readFile(join(import.meta.dirname, '..', '..', 'docs', 'migration.md'), 'utf8');
const ran = new Set<string>();
const former = process.cwd();
let directory: string;

// If the runner was stopped, no other process ends this one.
setTimeout(() => process.exit(1), LIMIT_MS).unref();

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'millrace-migration-'));
  process.chdir(directory);
});
after(async () => {
  process.chdir(former);
  await rm(directory, { recursive: true });
});

function commandsUnder(heading: string): readonly string[] {
  const section = page.split(/^## /m).find((part) => part.startsWith(`${heading}\n`));
  assert.ok(section, heading);
  return [...section.matchAll(/^millrace (.*)$/gm)].map(([, line]) => line!);
}

class Estate {
  readonly old: Servers;
  readonly new: Servers;
  readonly #connections: NatsConnection[] = [];

  constructor(older: Servers, newer: Servers) {
    this.old = older;
    this.new = newer;
  }

  static async start(isLinked: boolean): Promise<Estate> {
    const [port] = await freePorts(1);
    const older = await startServers({
      nodes: 1,
      name: 'old',
      ...(PEER !== undefined && { binary: PEER }),
      ...(isLinked && { jetstream: 'domain: old', config: `leafnodes { listen: "127.0.0.1:${port}" }` }),
    });
    try {
      const remote = `leafnodes { reconnect: "200ms", remotes: [{ url: "nats-leaf://127.0.0.1:${port}" }] }`;
      const newer = await startServers({
        nodes: 1,
        name: 'new',
        ...(isLinked && { jetstream: 'domain: new', config: remote }),
      });
      return new Estate(older, newer);
    } catch (error) {
      await older.stop('SIGKILL');
      throw error;
    }
  }

  get urls(): readonly [string, string] {
    return [this.old.first.url, this.new.first.url];
  }

  async connect(side: 'old' | 'new'): Promise<NatsConnection> {
    const connection = await connect({ servers: this[side].urls, ...PATIENCE });
    this.#connections.push(connection);
    return connection;
  }

  /** Runs the commands in their order. Those that go on until Ctrl-C end when their copies are up to date. */
  async run(lines: readonly string[]): Promise<void> {
    const [older, newer] = this.urls;
    const millrace = new CommandLine(newer);
    for (const line of lines) {
      ran.add(line);
      const words = shellWords(line.replaceAll('nats://old:4222', older).replaceAll('nats://new:4222', newer));
      if (words.includes('--follow')) {
        const command: LastingCommand = await millrace.begin(words);
        await command.saying('All copies are up to date');
        const { code, stderr } = await command.interrupt();
        assert.equal(code, 0, `millrace ${line}: ${stderr}`);
        assert.match(stderr, /up to date/);
      } else {
        const { code, stderr } = await millrace.run(words);
        assert.equal(code, 0, `millrace ${line}: ${stderr}`);
      }
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#connections.map((connection) => connection.close()));
    await Promise.all([this.old.stop('SIGKILL'), this.new.stop('SIGKILL')]);
  }
}

async function contentOf(connection: NatsConnection, stream: string): Promise<readonly string[]> {
  const { state } = await (await jetstreamManager(connection, PATIENCE)).streams.info(stream);
  const consumer = await jetstream(connection, PATIENCE).consumers.get(stream);
  const texts: string[] = [];
  for await (const message of await consumer.consume()) {
    texts.push(message.string());
    if (message.seq >= state.last_seq) break;
  }
  return texts;
}

async function positions(connection: NatsConnection): Promise<readonly unknown[]> {
  const { consumers } = await jetstreamManager(connection, PATIENCE);
  const infos: ConsumerInfo[] = [];
  // Readers of whole streams have consumers, too.
  for await (const info of consumers.list('ORDERS')) if (/^c\d+$/.test(info.name)) infos.push(info);
  return infos
    .map(({ name, delivered, ack_floor: floor, num_ack_pending: pending }) => {
      return [name, delivered.stream_seq, delivered.consumer_seq, floor.stream_seq, floor.consumer_seq, pending];
    })
    .sort();
}

const sorted = (texts: Iterable<string>): readonly string[] => [...texts].sort();

/** No message is missing, and none is there twice; no job was worked twice. */
async function check(estate: Estate, before: Stock, traffic: Traffic): Promise<void> {
  const [older, newer] = [await estate.connect('old'), await estate.connect('new')];
  const jobs = [...before.jobs, ...traffic.jobs];
  const { streams } = await jetstreamManager(newer, PATIENCE);
  await waitFor('all jobs being worked', async () => (await streams.info('JOBS')).state.messages === 0);
  await traffic.stop();
  assert.deepEqual(sorted(traffic.worked), sorted(jobs));
  const orders = sorted([...before.orders, ...traffic.orders]);
  assert.deepEqual(sorted(await contentOf(newer, 'ORDERS')), orders);
  await waitFor('the stream with a source', async () => {
    return (await streams.info('ALL_ORDERS')).state.messages >= orders.length;
  });
  assert.deepEqual(sorted(await contentOf(newer, 'ALL_ORDERS')), orders);
  const [there, here] = [await positions(older), await positions(newer)];
  assert.equal(here.length, CONSUMERS - 2);
  assert.deepEqual(here, there);
}

for (const way of ['Import', 'Backup and restore', 'Leaf link']) {
  test(
    `${way}: streams move under traffic, nothing is lost or doubled, and consumers go on`,
    options,
    async (context) => {
      const estate = await Estate.start(way === 'Leaf link');
      const traffic = new Traffic(estate.urls, PER_SECOND);
      try {
        if (way === 'Leaf link') {
          await waitFor('the link', async () => (await leafs(estate.new.first.monitorPort)).length === 1);
        }
        const before = await stock(estate.urls[0], MESSAGES, CONSUMERS);
        await traffic.start();
        if (way === 'Import') await estate.run(commandsUnder('Preparing'));
        const begin = performance.now();
        await estate.run(commandsUnder(way));
        const seconds = (performance.now() - begin) / 1000;
        const accepted = traffic.accepted;
        await waitFor('publishers going on', () => traffic.accepted > accepted + PER_SECOND / 5);
        await traffic.stopPublishing();
        await check(estate, before, traffic);
        context.diagnostic(
          `${before.orders.length + before.jobs.length} messages and ${traffic.accepted} more in ${seconds.toFixed(1)} s; ` +
            `publishers waited up to ${Math.round(traffic.acks.longestPause.ms)} ms`,
        );
        if (way === 'Import') await goBack(estate);
      } finally {
        await traffic.stop();
        await estate.stop();
      }
    },
  );
}

/** The stream is on the old server again, with what came since. */
async function goBack(estate: Estate): Promise<void> {
  const [older, newer] = [await estate.connect('old'), await estate.connect('new')];
  const lines = commandsUnder('Going back');
  await estate.run(lines.slice(0, 2));
  assert.equal((await jetstream(older, PATIENCE).publish('orders.back', 'old again')).stream, 'ORDERS');
  await estate.run([`stream reopen ORDERS --server nats://new:4222`]);
  assert.equal((await jetstream(newer, PATIENCE).publish('orders.new', 'only here')).stream, 'ORDERS');
  const content = await contentOf(newer, 'ORDERS');
  const places = await positions(newer);
  await estate.run(lines.slice(2));
  assert.deepEqual(await contentOf(older, 'ORDERS'), content);
  assert.deepEqual(await positions(older), places);
  assert.equal((await jetstream(older, PATIENCE).publish('orders.back', 'old for good')).stream, 'ORDERS');
}

test('no command of the page was left out', options, () => {
  const documented = [...page.matchAll(/^millrace (.*)$/gm)].map(([, line]) => line!);
  assert.ok(documented.length >= 14);
  assert.deepEqual(
    documented.filter((line) => !ran.has(line)),
    [],
  );
});
