/**
 * The part of the sweep of disk faults (../sim/disk-faults/) that hits LevelDB's files, with real processes. The fault
 * begins while the server runs, and ordinary work then makes LevelDB merge its tables, before any start or pass of the
 * scrubber could notice it. The other files hold everything, so nothing may be lost, and no command may be needed.
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { connect, type NatsConnection } from 'nats';
import { callApi } from '../harness/api-call.ts';
import { PATIENT } from '../harness/patience.ts';
import { type ServerProcess, type Servers, withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { FAULTS as ALL_FAULTS, isAmong, READ_FAULTS, ONE_NODE_ROLES } from '../sim/disk-faults/cells.ts';

const [MESSAGES, ACKED, SECTOR_BYTES] = [200, 50, 4096];
const NEEDLE = 'orders.needle';
const ONLY_MESSAGE = 'the only message';
const QUICK = { timeout: 2000 };
const PATIENCE_MS = 60_000;

/** Each file, and a text in it at which the fault lies. */
const FILES = {
  'record in a table': ['db', /\.ldb$/, ONLY_MESSAGE],
  'page in a table': ['db', /\.ldb$/, NEEDLE],
  'catalogue in a table': ['db', /\.ldb$/, '"firstConfig"'],
  manifest: ['db', /^MANIFEST/, 'Bytewise'],
  CURRENT: ['db', /^CURRENT$/, 'MANIFEST'],
  'log of LevelDB': ['db', /\.log$/, ''],
  'table of the copy': ['db.copy', /\.ldb\./, NEEDLE],
  'list of the copy': ['db.copy', /^TABLES$/, '.ldb'],
} as const;

export interface IndexCell {
  readonly file: keyof typeof FILES;
  readonly fault: (typeof ALL_FAULTS)[number];
  readonly role: (typeof ONE_NODE_ROLES)[number];
}

/** Only LevelDB reads its other files, where this test can't make a read fail. */
export const INDEX_CELLS = (Object.keys(FILES) as IndexCell['file'][])
  .flatMap((file) => ALL_FAULTS.flatMap((fault) => ONE_NODE_ROLES.map((role): IndexCell => ({ file, fault, role }))))
  .filter(({ file, fault }) => fault !== 'misread' && (!isAmong(READ_FAULTS, fault) || /table|copy/.test(file)));

export function testIndexCell(cell: IndexCell): void {
  const title = `index faults: ${cell.file}, ${cell.fault}, ${cell.role}`;
  if (!title.includes(process.env['TEST_TITLE'] ?? '')) return;
  const env = { NODE_OPTIONS: `--require ${join(import.meta.dirname, '..', 'harness', 'failing-reads.cjs')}` };
  test(title, () =>
    withServers({ nodes: cell.role === 'single server' ? 1 : 3, env }, async (servers) => {
      const client = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
      try {
        await new Trial(servers, client, cell).run();
      } finally {
        await client.close();
      }
    }),
  );
}

class Trial {
  readonly #servers: Servers;
  readonly #faulty: ServerProcess;
  readonly #client: NatsConnection;
  readonly #cell: IndexCell;

  constructor(servers: Servers, client: NatsConnection, cell: IndexCell) {
    [this.#servers, this.#faulty, this.#client, this.#cell] = [servers, servers.first, client, cell];
  }

  async run(): Promise<void> {
    const { fault, role } = this.#cell;
    const [faulty, away] = [this.#faulty, role === 'leader with a peer away' ? this.#servers.nodes[2] : undefined];
    await this.#fill();
    await this.#restart('SIGTERM');
    await waitFor('the index is copied', () => this.#isCopied(), PATIENCE_MS);
    if (role !== 'single server') await this.#lead(this.#servers.nodes[role === 'follower' ? 1 : 0]!);
    await away?.kill('SIGKILL');
    const tables = this.#files('db', /\.ldb$/);
    await this.#inject();
    await this.#until('a message is erased', () => this.#erase());
    const isMerged = (): boolean => tables.some((table) => !existsSync(table)) && this.#isCopied();
    // A check that hangs holds the merge up, and a bad sector under LevelDB's own read ends the process.
    if (!isAmong(READ_FAULTS, fault)) await waitFor('a merge', () => !faulty.isRunning || isMerged(), PATIENCE_MS);
    if (fault !== 'lasting error') rmSync(this.#faultFile, { force: true });
    await this.#check();
    await this.#restart('SIGKILL');
    away?.start();
    for (const node of this.#servers.nodes)
      await this.#until(`${node.name} is healthy`, () => node.ready(1000).then(() => true));
    await this.#check();
    assert.doesNotMatch(await faulty.log(), /messages\.lost|message_lost|salvaged/);
  }

  /** ORDERS has once come from a backup, so its label says `restoring`. */
  async #fill(): Promise<void> {
    const client = this.#client;
    const num_replicas = this.#servers.nodes.length;
    for (const name of ['ORDERS', 'TINY', 'BUSY'])
      await this.#call(`STREAM.CREATE.${name}`, { name, subjects: [`${name.toLowerCase()}.*`], num_replicas });
    const archive = client.subscribe('archive', { max: 1 });
    const { config, state } = await this.#call<Record<string, object>>('STREAM.SNAPSHOT.ORDERS', {
      deliver_subject: 'archive',
    });
    for await (const chunk of archive) {
      await this.#call('STREAM.DELETE.ORDERS');
      const { deliver_subject: to } = await this.#call<{ deliver_subject: string }>('STREAM.RESTORE.ORDERS', {
        config,
        state,
      });
      for (const data of [chunk.data, new Uint8Array()]) await client.request(to, data, PATIENT);
    }
    const stream = client.jetstream(PATIENT);
    const subjectOf = (at: number): string => (at === 77 ? NEEDLE : `orders.${at}`);
    await Promise.all(Array.from({ length: MESSAGES }, (_, at) => stream.publish(subjectOf(at), `${at}`.padEnd(1000))));
    await stream.publish('tiny.one', ONLY_MESSAGE);
    await this.#call('CONSUMER.CREATE.ORDERS.billing', {
      stream_name: 'ORDERS',
      config: { durable_name: 'billing', ack_policy: 'explicit' },
    });
    const jobs = await (await stream.consumers.get('ORDERS', 'billing')).fetch({ max_messages: ACKED });
    for await (const job of jobs) await job.ackAck();
  }

  async #inject(): Promise<void> {
    const { file, fault } = this.#cell;
    const [directory, pattern, text] = FILES[file];
    const paths = this.#files(directory, pattern).filter((path) => readFileSync(path).includes(text));
    assert.ok(paths.length > 0, `the store has a ${file}`);
    for (const path of paths) {
      const content = readFileSync(path);
      const at = text === '' ? content.length >> 1 : content.lastIndexOf(text);
      const sector = at - (at % SECTOR_BYTES);
      if (fault === 'flip') await overwrite(path, at, Buffer.of((content[at] ?? 0) ^ 1));
      else if (fault === 'zeros')
        await overwrite(path, sector, Buffer.alloc(Math.min(SECTOR_BYTES, content.length - sector)));
      else if (fault === 'short') truncateSync(path, at);
      else if (fault === 'missing') rmSync(path);
      else
        writeFileSync(
          this.#faultFile,
          JSON.stringify({ inode: statSync(path).ino, kind: fault === 'hang' ? fault : 'error' }),
        );
    }
  }

  /** An erasure makes LevelDB merge all tables with keys of that stream. */
  async #erase(): Promise<boolean> {
    const { seq } = await this.#client.jetstream(QUICK).publish('busy.one', 'secret');
    return (await callApi(this.#client, 'STREAM.MSG.DELETE.BUSY', { seq }, QUICK))['success'] === true;
  }

  async #check(): Promise<void> {
    const stream = this.#client.jetstream(QUICK);
    const tiny = await this.#call<{ message: { data: string } }>('STREAM.MSG.GET.TINY', { seq: 1 });
    assert.equal(Buffer.from(tiny.message.data, 'base64').toString(), ONLY_MESSAGE);
    const billing = await this.#call<{ ack_floor: { stream_seq: number }; num_pending: number }>(
      'CONSUMER.INFO.ORDERS.billing',
    );
    assert.deepEqual([billing.ack_floor.stream_seq, billing.num_pending], [ACKED, MESSAGES - ACKED]);
    await this.#until('ORDERS is read', async () => {
      const read: number[] = [];
      const messages = await (await stream.consumers.get('ORDERS')).fetch({ max_messages: MESSAGES, expires: 3000 });
      for await (const message of messages) read.push(Number(message.string()));
      return read.length === MESSAGES && read.every((number, at) => number === at);
    });
    await this.#call('STREAM.MSG.GET.ORDERS', { last_by_subj: NEEDLE });
  }

  #lead({ name }: ServerProcess): Promise<unknown> {
    const leads = async (stream: string): Promise<boolean> => {
      if ((await this.#call<{ cluster: { leader?: string } }>(`STREAM.INFO.${stream}`)).cluster.leader === name)
        return true;
      await callApi(this.#client, `STREAM.LEADER.STEPDOWN.${stream}`, { placement: { preferred: name } }, QUICK);
      return false;
    };
    return Promise.all(['ORDERS', 'TINY'].map((stream) => this.#until(`${name} leads`, () => leads(stream))));
  }

  #call<T>(call: string, body?: object): Promise<T> {
    return this.#until(call, async () => {
      const answer = await callApi<T & { error?: object }>(this.#client, call, body, QUICK);
      return answer.error === undefined && answer;
    });
  }

  /** Repeats `attempt`, and meanwhile starts the faulty server whenever it has ended, as a supervisor does. */
  #until<T>(what: string, attempt: () => Promise<T | false>): Promise<T> {
    const supervised = async (): Promise<T | false> => {
      if (!this.#faulty.isRunning) await this.#restart('SIGKILL');
      return attempt().catch(() => false);
    };
    return waitFor(what, supervised, PATIENCE_MS);
  }

  async #restart(signal: NodeJS.Signals): Promise<void> {
    await this.#faulty.kill(signal);
    this.#faulty.start();
  }

  get #faultFile(): string {
    return this.#faulty.configFile.replace(/\.conf$/, '.fault');
  }

  #files(directory: string, pattern: RegExp): string[] {
    const path = join(this.#faulty.directory, this.#faulty.name, 'jetstream', directory);
    return (existsSync(path) ? readdirSync(path) : [])
      .filter((name) => pattern.test(name))
      .map((name) => join(path, name));
  }

  #isCopied(): boolean {
    const list = this.#files('db.copy', /^TABLES$/)
      .map((path) => readFileSync(path, 'latin1'))
      .join();
    const tables = this.#files('db', /\.ldb$/);
    return tables.length > 0 && tables.every((table) => list.includes(basename(table)));
  }
}

/** In place, because LevelDB has the file open. */
async function overwrite(path: string, offset: number, bytes: Buffer): Promise<void> {
  const file = await open(path, 'r+');
  await file.write(bytes, 0, bytes.length, offset);
  await file.close();
}
