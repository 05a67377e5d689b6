/**
 * Tests the roles as `auth permissions` prints them: with the official JavaScript, Go and Python clients, with the
 * command line, and against every call of the API. `npm run test:external` provides Go and Python.
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, beforeEach, describe, test } from 'node:test';
import { promisify } from 'node:util';
import {
  AckPolicy,
  jetstream,
  jetstreamManager,
  type JetStreamClient,
  type JetStreamManager,
} from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { Objm } from '@nats-io/obj';
import { connect, headers, type NatsConnection } from '@nats-io/transport-node';
import { ENDPOINTS } from '../../src/api/routes.ts';
import { isForbidden } from '../../src/tool/failure.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine } from '../tool/command-line.ts';

/** The value of each role's option. The libraries play the roles in this order. */
const TARGETS = {
  publisher: 'orders.>',
  worker: 'ORDERS.pack',
  reader: 'ORDERS,OBJ_O',
  'bucket-writer': 'B',
  'bucket-reader': 'B',
};
type Role = keyof typeof TARGETS;
const ROLES = Object.keys(TARGETS) as Role[];
const DOMAIN = 'hub';
/** Enough that the reader must answer flow control. */
const OBJECT_BYTES = 8_000_000;
const EXPECTED = [
  ['published 1 2'],
  ['worked one two'],
  ['got one two', 'read one two', `object ${OBJECT_BYTES}`],
  ['wrote 3'],
  ['value new of 3', 'keys a', 'history 2', 'watched new'],
].flatMap((lines) => [...lines, 'refused 5']);

/** A copy, because the library writes the connection's inbox prefix into the options. */
const patient = (): typeof PATIENT => ({ ...PATIENT });

/** A server with two users for each role, such as `worker`, and `workerhub` for clients that name the domain. */
class Site {
  servers!: Servers;
  admin!: NatsConnection;
  manager!: JetStreamManager;
  readonly #connections: NatsConnection[] = [];

  /** Call it inside `describe`. Each test begins with empty ORDERS and B. */
  constructor(config = '') {
    before(() => this.#start(config));
    beforeEach(() => this.#renew());
    after(async () => {
      await Promise.all(this.#connections.map((connection) => connection.close()));
      await this.servers.stop();
    });
  }

  async as(user: string): Promise<NatsConnection> {
    const login = { user, pass: 'secret', inboxPrefix: `_INBOX_${user}` };
    const connection = await connect({ servers: this.servers.first.url, ...login });
    this.#connections.push(connection);
    return connection;
  }

  async #start(config: string): Promise<void> {
    const users = ['{ user: admin, password: secret }'];
    const add = async (user: string, options: string): Promise<void> => {
      const permissions = await new CommandLine().output(['auth', 'permissions', user, ...options.split(' ')]);
      users.push(`{ user: ${user}, password: secret\n${permissions} }`);
    };
    await add('pushed', '--worker OBJ_O.push --allow-sub pushed');
    for (const role of ROLES) {
      await add(role, `--${role} ${TARGETS[role]}`);
      await add(role + DOMAIN, `--${role} ${TARGETS[role]} --domain ${DOMAIN}`);
    }
    const accounts = `accounts { SHOP { jetstream: enabled, users: [${users.join('\n')}] } }`;
    this.servers = await startServers({ nodes: 1, jetstream: `domain: ${DOMAIN}`, config: `${accounts}\n${config}` });
    this.admin = await this.as('admin');
    this.manager = await jetstreamManager(this.admin, patient());
    const js = this.manager.jetstream();
    await (await new Objm(js).create('O')).putBlob({ name: 'file' }, new Uint8Array(OBJECT_BYTES));
    await this.manager.streams.add({ name: 'OTHER', subjects: ['other'], allow_direct: true });
    await js.publish('other', 'secret');
  }

  async #renew(): Promise<void> {
    const { streams, consumers } = this.manager;
    for await (const name of streams.names()) if (['ORDERS', 'KV_B'].includes(name)) await streams.delete(name);
    await streams.add({ name: 'ORDERS', subjects: ['orders.>'], allow_direct: true });
    for (const name of ['pack', 'bill'])
      await consumers.add('ORDERS', { durable_name: name, ack_policy: AckPolicy.Explicit, filter_subject: 'orders.>' });
    await new Kvm(this.manager.jetstream()).create('B', { history: 5 });
  }
}

const IN_JAVASCRIPT: Record<Role, (js: JetStreamClient) => Promise<string[]>> = {
  async publisher(js) {
    const acks = await Promise.all(['one', 'two'].map((text) => js.publish('orders.new', text)));
    return [`published ${acks.map(({ seq }) => seq).join(' ')}`];
  },
  async worker(js) {
    const job = (await (await js.consumers.get('ORDERS', 'pack')).next())!;
    job.working();
    assert.ok(await job.ackAck());
    const texts = [job.string()];
    for await (const next of await (await (await js.streams.get('ORDERS')).getConsumer('pack')).consume()) {
      assert.ok(await next.ackAck());
      texts.push(next.string());
      break;
    }
    return [`worked ${texts.join(' ')}`];
  },
  async reader(js) {
    const { streams, direct } = await js.jetstreamManager();
    const first = await streams.getMessage('ORDERS', { seq: 1 });
    const last = await direct.getMessage('ORDERS', { last_by_subj: 'orders.new' });
    const read = await Array.fromAsync(await (await js.consumers.get('ORDERS')).fetch({ max_messages: 2 }));
    return [
      `got ${first?.string()} ${last?.string()}`,
      `read ${read.map((message) => message.string()).join(' ')}`,
      `object ${(await (await new Objm(js).open('O')).getBlob('file'))?.length}`,
    ];
  },
  async 'bucket-writer'(js) {
    const bucket = await new Kvm(js).create('B');
    await bucket.update('a', 'new', await bucket.create('a', 'old'));
    const revision = await bucket.put('b', '');
    await bucket.delete('b');
    await bucket.purge('b');
    return [`wrote ${revision}`];
  },
  async 'bucket-reader'(js) {
    const bucket = await new Kvm(js).open('B');
    const lines = [
      `value ${(await bucket.get('a'))?.string()} of ${(await bucket.status()).values}`,
      `keys ${(await Array.fromAsync(await bucket.keys())).join(' ')}`,
      `history ${(await Array.fromAsync(await bucket.history({ key: 'a' }))).length}`,
    ];
    for await (const entry of await bucket.watch({ key: 'a' })) return [...lines, `watched ${entry.string()}`];
    return lines;
  },
};

async function playInJavaScript(site: Site, domain: string): Promise<string[]> {
  const lines: string[] = [];
  for (const role of ROLES) {
    const connection = await site.as(role + domain);
    const statuses = Array.fromAsync(connection.status());
    const js = jetstream(connection, { ...patient(), ...(domain !== '' && { domain }) });
    lines.push(...(await IN_JAVASCRIPT[role](js)));
    const { streams, consumers } = await js.jetstreamManager(false);
    const forbidden = [
      () => streams.purge('ORDERS'),
      () => streams.delete('KV_B'),
      () => streams.update('ORDERS', { max_msgs: 1 }),
      () => consumers.delete('ORDERS', 'pack'),
      () => streams.getMessage('OTHER', { seq: 1 }),
    ];
    for (const call of forbidden) await assert.rejects(call, isForbidden);
    await connection.close();
    lines.push(`refused ${(await statuses).filter(({ type }) => type === 'error').length}`);
  }
  return lines;
}

function playingBy(program: string, ...args: string[]): typeof playInJavaScript {
  return async ({ servers }, domain) => {
    const { stdout } = await promisify(execFile)(program, [...args, servers.first.url, domain], { timeout: 60_000 });
    return stdout.trim().split('\n');
  };
}

const LIBRARIES = [
  { name: 'JavaScript', play: playInJavaScript, skip: false },
  {
    name: 'Go',
    play: playingBy('go-roles'),
    skip: spawnSync('sh', ['-c', 'command -v go-roles']).status !== 0 && 'needs the Go client',
  },
  {
    name: 'Python',
    play: playingBy('python3', join(import.meta.dirname, 'libraries', 'roles.py')),
    skip: spawnSync('python3', ['-c', 'import nats']).status !== 0 && 'needs nats-py',
  },
];

/** Returns those of the subjects on which the user may act. A publish has no reply subject, and a body that no call takes. */
async function permitted(site: Site, user: string, verb: 'publish' | 'subscribe', subjects: readonly string[]) {
  const connection = await site.as(user);
  const statuses = Array.fromAsync(connection.status());
  for (const subject of subjects) {
    if (verb === 'publish') connection.publish(subject, '?');
    else connection.subscribe(subject, { callback: () => undefined });
  }
  await connection.flush();
  await connection.close();
  const refusals = (await statuses).flatMap((status) => (status.type === 'error' ? [status.error.message] : []));
  return subjects.filter((subject) => !refusals.some((text) => text.includes(`"${subject}"`)));
}

/** Every call of the API, for a stream and a consumer. */
function callsFor(stream: string, consumer: string): string[] {
  const patterns = [...ENDPOINTS.map(({ subject }) => subject), 'CONSUMER.MSG.NEXT.*.*'];
  return patterns.map((pattern) => pattern.replace('*', stream).replace('*', consumer).replace('>', 'x'));
}

/** An ack and an answer to flow control, in both layouts. The long one has a domain with the name of a permitted stream. */
function answersFor(stream: string, consumer: string): string[] {
  const path = `${stream}.${consumer}`;
  const long = `ORDERS.pack.${path}`;
  return [`$JS.ACK.${path}.1.1.1.1.0`, `$JS.ACK.${long}.1.1.1.1.0._`, `$JS.FC.${path}.x`, `$JS.FC.${long}.x`];
}

describe('roles', () => {
  const site = new Site();

  for (const { name, play, skip } of LIBRARIES) {
    for (const domain of ['', DOMAIN]) {
      const title = `the ${name} client does each role's work${domain && ' in a domain'}, and is refused anything else`;
      test(title, { skip }, async () => {
        assert.deepEqual(await play(site, domain), EXPECTED);
        assert.equal((await site.manager.consumers.info('ORDERS', 'pack')).ack_floor.stream_seq, 2);
      });
    }
  }

  test("the command line does each role's work without a complaint", async () => {
    const session: [Role, string, RegExp][] = [
      ['publisher', 'pub orders.new one --jetstream', /ORDERS/],
      ['worker', 'consumer next ORDERS pack', /one/],
      ['worker', 'consumer info ORDERS pack', /pack/],
      ['reader', 'stream get ORDERS 1', /one/],
      ['reader', 'stream view ORDERS', /one/],
      ['reader', 'sub --stream ORDERS --all --count 1', /one/],
      ['bucket-writer', 'kv put B a new', /1/],
      ['bucket-reader', 'kv get B a', /new/],
      ['bucket-reader', 'kv keys B', /a/],
      ['bucket-reader', 'kv watch B --count 1', /new/],
      ['bucket-writer', 'kv del B a --force', /a/],
    ];
    const millrace = new CommandLine(site.servers.first.url);
    for (const [role, line, expected] of session) {
      const login = `--user ${role} --password secret --inbox-prefix _INBOX_${role}`;
      const { code, stdout, stderr } = await millrace.run(`${line} ${login}`.split(' '));
      assert.equal(code, 0, `${line}: ${stderr}`);
      assert.match(stdout + stderr, expected);
      assert.doesNotMatch(stderr, /permission/i);
    }
    const forgotten = await millrace.run('consumer info ORDERS pack --user worker --password secret'.split(' '));
    assert.match(forgotten.stderr, /needs --inbox-prefix/);
  });

  test('the worker of a push consumer answers flow control and acks, if it may subscribe to the deliveries', async () => {
    const push = { deliver_subject: 'pushed', flow_control: true, idle_heartbeat: 30e9 };
    await site.manager.consumers.add('OBJ_O', { durable_name: 'push', ack_policy: AckPolicy.Explicit, ...push });
    const consumer = await jetstream(await site.as('pushed'), patient()).consumers.getPushConsumer('OBJ_O', 'push');
    for await (const message of await consumer.consume()) {
      assert.ok(await message.ackAck());
      if (message.info.pending === 0) break;
    }
    const { num_pending: left, num_ack_pending: open } = await consumer.info();
    assert.deepEqual([left, open], [0, 0]);
  });

  test('of all calls of the API, a role may make only its own, and only in its domain', async () => {
    const lookUps = (stream: string): string[] => ['INFO', 'STREAM.NAMES', `STREAM.INFO.${stream}`];
    const receiving = (path: string): string[] => [`CONSUMER.INFO.${path}`, `CONSUMER.MSG.NEXT.${path}`];
    const reading = (stream: string, consumers: readonly string[]): string[] => [
      ...lookUps(stream),
      ...['STREAM.MSG.GET.S', 'DIRECT.GET.S', 'DIRECT.GET.S.x', 'CONSUMER.CREATE.S'].map((call) =>
        call.replace(/\bS\b/, stream),
      ),
      ...consumers
        .map((consumer) => `${stream}.${consumer}`)
        .flatMap((path) => [...receiving(path), `CONSUMER.CREATE.${path}`, `CONSUMER.CREATE.${path}.x`]),
    ];
    const ofBucket = [...reading('KV_B', ['c']), 'CONSUMER.DELETE.KV_B.c'];
    const allowed: Record<Role, readonly string[]> = {
      publisher: [],
      worker: [...lookUps('ORDERS'), ...receiving('ORDERS.pack')],
      reader: reading('ORDERS', ['pack', 'bill']),
      'bucket-writer': ofBucket,
      'bucket-reader': ofBucket,
    };
    const calls = ['ORDERS.pack', 'ORDERS.bill', 'KV_B.c', 'OTHER.pack'].flatMap((path) =>
      callsFor(...(path.split('.') as [string, string])),
    );
    const prefixes = { '': '$JS.API', [DOMAIN]: `$JS.${DOMAIN}.API` };
    const subjects = Object.values(prefixes).flatMap((prefix) => calls.map((call) => `${prefix}.${call}`));
    for (const role of ROLES) {
      for (const [domain, prefix] of Object.entries(prefixes)) {
        const found = await permitted(site, role + domain, 'publish', subjects);
        assert.deepEqual(new Set(found), new Set(allowed[role].map((call) => `${prefix}.${call}`)), role + domain);
      }
    }
  });

  test('only the publisher and the writer store messages, and only the worker acks, for its own consumer', async () => {
    const [pack, bill] = [answersFor('ORDERS', 'pack'), answersFor('ORDERS', 'bill')];
    const stored = ['orders.new', 'other', '$KV.B.a', '$KV.C.a', `$JS.${DOMAIN}.API.$KV.B.a`, '$O.O.M.x'];
    const subjects = [
      ...stored,
      '_INBOX_admin.x',
      '$SYS.REQ.ACCOUNT.PING.CONNZ',
      ...pack,
      ...bill,
      ...answersFor('OTHER', 'pack'),
    ];
    const allowed = {
      publisher: ['orders.new'],
      worker: pack,
      reader: [...pack, ...bill].filter((subject) => subject.startsWith('$JS.FC.')),
      'bucket-writer': ['$KV.B.a'],
      [`bucket-writer${DOMAIN}`]: [`$JS.${DOMAIN}.API.$KV.B.a`],
      'bucket-reader': [],
    };
    for (const [user, own] of Object.entries(allowed))
      assert.deepEqual(await permitted(site, user, 'publish', subjects), own, user);
  });

  test("a role listens only on its own inboxes, so it gets no other user's answers, deliveries or publishes", async () => {
    const inboxes = [...ROLES, 'admin'].map((user) => `_INBOX_${user}.>`);
    const subjects = [...inboxes, '>', '*.>', '_INBOX.>', 'orders.>', 'other', '$KV.B.>', '$JS.>'];
    for (const role of ROLES)
      assert.deepEqual(await permitted(site, role, 'subscribe', subjects), [`_INBOX_${role}.>`], role);
  });

  test('a rollup header empties no stream that does not allow it', async () => {
    const js = jetstream(await site.as('publisher'), patient());
    await js.publish('orders.new', 'one');
    await assert.rejects(js.publish('orders.new', '', rollup()), /rollup not permitted/);
    assert.equal((await site.manager.streams.info('ORDERS')).state.messages, 1);
  });

  test("neither a reply subject nor a consumer's deliver subject lets a role call the API", async () => {
    await site.manager.jetstream().publish('orders.new', '{}');
    const [worker, reader] = await Promise.all([site.as('worker'), site.as('reader')]);
    const purge = '$JS.API.STREAM.PURGE.OTHER';
    const listener = site.admin.subscribe(purge);
    await site.admin.flush();
    worker.publish('$JS.API.CONSUMER.MSG.NEXT.ORDERS.pack', '1', { reply: purge });
    reader.publish('$JS.API.DIRECT.GET.ORDERS.orders.new', '', { reply: purge });
    const config = { deliver_subject: purge, ack_policy: AckPolicy.None };
    await (await jetstreamManager(reader, patient())).consumers.add('ORDERS', config);
    await waitFor('a message is kept from the API', async () =>
      (await site.servers.first.log()).includes('message.keptFromService'),
    );
    await Promise.all([worker.flush(), reader.flush(), site.admin.flush()]);
    assert.deepEqual([listener.getReceived(), (await site.manager.streams.info('OTHER')).state.messages], [0, 1]);
  });

  // The manual lists these limits. If a test here fails because the server has become stricter, shorten that list.
  describe("what subjects can't prevent", () => {
    const valueOf = async (key: string): Promise<string | undefined> =>
      (await (await new Kvm(site.admin).open('B')).get(key))?.string();

    test('any role can have an answer stored in another stream, where it replaces the value of a key', async () => {
      (await site.as('publisher')).publish('orders.new', 'one', { reply: '$KV.B.a' });
      await waitFor('the PubAck is the value', async () => (await valueOf('a'))?.includes('"ORDERS"') === true);
    });

    test("a rollup header lets a bucket's writer empty the bucket", async () => {
      const js = jetstream(await site.as('bucket-writer'), patient());
      await js.publish('$KV.B.a', 'one');
      await js.publish('$KV.B.b', '', rollup());
      assert.equal(await valueOf('a'), undefined);
    });

    test('an answer with a stored rollup header empties another bucket', async () => {
      const other = await new Kvm(site.manager.jetstream()).create('C');
      await other.put('kept', 'one');
      const writer = await site.as('bucket-writer');
      await jetstream(writer, patient()).publish('$KV.B.a', '', rollup());
      writer.publish('$JS.API.DIRECT.GET.KV_B.$KV.B.a', '', { reply: '$KV.C.a' });
      await waitFor('the answer is stored', async () => (await other.get('a')) !== null);
      assert.equal(await other.get('kept'), null);
    });

    test("a reader can edit its stream's consumers, take their jobs, and push its stream to any subject", async () => {
      await site.manager.jetstream().publish('orders.new', 'one');
      const manager = await jetstreamManager(await site.as('reader'), patient());
      assert.equal((await manager.consumers.update('ORDERS', 'pack', { max_deliver: 1 })).config.max_deliver, 1);
      assert.equal((await (await manager.jetstream().consumers.get('ORDERS', 'pack')).next())?.string(), 'one');
      const listener = site.admin.subscribe('elsewhere', { max: 1 });
      await site.admin.flush();
      await manager.consumers.add('ORDERS', { deliver_subject: 'elsewhere', ack_policy: AckPolicy.None });
      assert.equal((await Array.fromAsync(listener))[0]?.string(), 'one');
    });
  });
});

describe('roles, where the subjects of acks and flow control have the long layout', () => {
  const site = new Site('feature_flags { js_ack_fc_v2: true }');

  test("the JavaScript client does each role's work", async () => {
    assert.deepEqual(await playInJavaScript(site, ''), EXPECTED);
  });
});

function rollup(): { headers: ReturnType<typeof headers> } {
  const sent = headers();
  sent.set('Nats-Rollup', 'all');
  return { headers: sent };
}
