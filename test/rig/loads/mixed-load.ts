/**
 * The load of a soak test: a mix of what applications do, in rounds. Messages come one to three at a time. Only the
 * stream KEPT grows; in all others, and among consumers, streams and connections, as much is removed as is added.
 */
import { connect, headers, type NatsConnection } from 'nats';
import { Random } from '../../sim/random.ts';
import type { MeteredCluster } from '../clusters/metered-nodes.ts';
import type { Rig } from '../trial.ts';
import { errandsOn } from './errands.ts';

const SECOND_NS = 1e9;
const TIMEOUT_MS = 30_000;
const BATCHES_PER_ROUND = 4;
const ROUNDS_PER_STREAM = 4;
const KEYS = 300;
const FILLER = '{"event":"changed","by":"somebody","fields":["name","price"]},'.repeat(8);

/** Streams by name. Each captures the subjects that start with its name. */
const STREAMS: Readonly<Record<string, object>> = {
  KEPT: {},
  EXPIRING: { max_age: SECOND_NS, duplicate_window: SECOND_NS },
  CAPPED: { max_bytes: 64 * 1024, compression: 's2', allow_atomic: true },
  MEMORY: { storage: 'memory', max_msgs: 200 },
  JOBS: { retention: 'workqueue' },
  BUCKET: {
    max_msgs_per_subject: 2,
    allow_direct: true,
    allow_msg_ttl: true,
    allow_rollup_hdrs: true,
  },
  // Jobs whose key waits may come faster than they go, so the oldest ones are removed.
  KEYED: { retention: 'workqueue', max_msgs: 500 },
  DEAD: { max_msgs: 200, duplicate_window: SECOND_NS, metadata: { 'millrace.accept_dead_letters': 'true' } },
  COUNTERS: { allow_msg_counter: true, max_msgs_per_subject: 1 },
  TIMERS: { allow_msg_schedules: true, max_msgs_per_subject: 1 },
  MIRROR: { subjects: [], mirror: { name: 'CAPPED' }, max_msgs: 200 },
  SOURCED: {
    subjects: [],
    sources: [{ name: 'MEMORY' }, { name: 'EXPIRING' }],
    max_msgs: 200,
    duplicate_window: SECOND_NS,
  },
};
/** Durable consumers by stream. The one on CAPPED acks nothing, so its messages run out of attempts. */
const READERS: Readonly<Record<string, object>> = {
  KEPT: {},
  JOBS: {},
  CAPPED: { max_deliver: 1, ack_wait: SECOND_NS / 10 },
  KEYED: {
    max_deliver: 3,
    metadata: {
      'millrace.order_by': 'subject',
      'millrace.dead_letter': 'DEAD',
      'millrace.nak_delay': '10ms,50ms',
      'millrace.max_delayed': '100',
      'millrace.release_after_disconnect': '50ms',
    },
  },
};

type Publish = readonly [subject: string, headers?: Readonly<Record<string, string>>];

export async function mixedRounds(cluster: MeteredCluster, rig: Rig): Promise<MixedLoad> {
  const { servers } = cluster;
  const connection = await connect({ servers: servers.first.url, ignoreClusterUpdates: true });
  rig.atEnd(() => connection.close());
  const load = new MixedLoad(connection, servers, await errandsOn(cluster, rig));
  await load.createStreams();
  return load;
}

export class MixedLoad {
  /** Messages that were acknowledged, and those of them in KEPT. */
  readonly totals = { published: 0, kept: 0 };
  readonly #connection: NatsConnection;
  readonly #url: string;
  readonly #replicas: number;
  readonly #nextErrand: () => Promise<void>;
  readonly #random = new Random(1);
  /** Streams that a failed round may have left. Later rounds use and delete them, or they would look like a leak. */
  readonly #abandoned: string[] = [];
  #serial = 0;
  #rounds = 0;

  constructor(
    connection: NatsConnection,
    { first, nodes }: MeteredCluster['servers'],
    nextErrand: () => Promise<void>,
  ) {
    this.#connection = connection;
    this.#url = first.url;
    this.#replicas = nodes.length;
    this.#nextErrand = nextErrand;
  }

  async createStreams(): Promise<void> {
    for (const [name, config] of Object.entries(STREAMS)) await this.#addStream(name, config);
    for (const [stream, config] of Object.entries(READERS)) {
      await this.#addConsumer(stream, 'reader', { durable_name: 'reader', ack_policy: 'explicit', ...config });
    }
  }

  /** Rejects, after all its parts have ended, if a request failed. */
  async round(): Promise<void> {
    const unique = (): number => ++this.#serial;
    const some = (limit: number): number => this.#random.integer(0, limit);
    const parts = [
      this.#publish(() => [`KEPT.${some(50)}`]).then(() => this.#read(this.#connection, 'KEPT', 'reader', '+ACK')),
      this.#publish(() => [`JOBS.${unique()}`]).then(() => this.#work()),
      this.#publish(() => [`KEYED.${this.#rounds}.${some(3)}`]).then(() => this.#workByKey()),
      this.#get(`BUCKET.key.${some(KEYS)}`),
      this.#publish(() => [`CAPPED.${some(20)}`]).then(() => this.#read(this.#connection, 'CAPPED', 'reader')),
      this.#publish(() => [`EXPIRING.${'x'.repeat(some(30))}${unique()}`, { 'Nats-Msg-Id': `id-${unique()}` }]),
      this.#publish(() => [`MEMORY.${unique()}`]),
      this.#publish(() => (some(2) ? [`BUCKET.key.${some(KEYS)}`] : [`BUCKET.login.${unique()}`, { 'Nats-TTL': '1' }])),
      this.#request(`COUNTERS.${some(20)}`, '', { 'Nats-Incr': '+1' }),
      this.#schedule(`TIMERS.due.${unique()}`),
      this.#atomicBatch(`batch-${unique()}`),
      this.#visit(`visitor-${unique()}`),
      this.#nextErrand(),
    ];
    if (++this.#rounds % ROUNDS_PER_STREAM === 0)
      parts.push(this.#useStream(this.#abandoned.pop() ?? `SCRATCH${unique()}`));
    await Promise.allSettled(parts);
    await Promise.all(parts);
  }

  async #publish(next: () => Publish): Promise<void> {
    for (let batch = 0; batch < BATCHES_PER_ROUND; batch++) {
      const messages = Array.from({ length: this.#random.integer(1, 4) }, next);
      const payload = (): string => FILLER.slice(0, this.#random.integer(20, FILLER.length));
      await Promise.all(messages.map(([subject, lines]) => this.#request(subject, payload(), lines)));
      this.totals.published += messages.length;
      this.totals.kept += messages.filter(([subject]) => subject.startsWith('KEPT.')).length;
    }
  }

  /** Every job fails once in a while. */
  async #work(): Promise<void> {
    if (this.#random.chance(0.2)) await this.#read(this.#connection, 'JOBS', 'reader', '-NAK');
    await this.#read(this.#connection, 'JOBS', 'reader', '+ACK');
  }

  /** Keys never return after their round. Some jobs fail, and some become dead letters. */
  async #workByKey(): Promise<void> {
    for (const answer of [this.#random.pick(['-NAK', '+TERM', '+ACK']), '+ACK', '+ACK']) {
      await this.#read(this.#connection, 'KEYED', 'reader', answer);
    }
  }

  async #get(key: string): Promise<void> {
    await this.#connection.request(`$JS.API.DIRECT.GET.BUCKET.${key}`, '', { timeout: TIMEOUT_MS });
  }

  /** Pulls what is there, up to 50 messages, and answers each. */
  async #read(connection: NatsConnection, stream: string, consumer: string, answer?: string): Promise<void> {
    const inbox = `_SOAK.${++this.#serial}`;
    const messages = connection.subscribe(inbox, { max: 50, timeout: TIMEOUT_MS });
    const request = JSON.stringify({ batch: 50, no_wait: true });
    connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`, request, { reply: inbox });
    // A pull that is cut off by a kill may never get its final status.
    const patience = setTimeout(() => {
      messages.unsubscribe();
    }, TIMEOUT_MS);
    try {
      for await (const message of messages) {
        if (!message.reply) break;
        if (answer !== undefined) message.respond(answer);
      }
    } finally {
      clearTimeout(patience);
    }
  }

  #schedule(subject: string): Promise<void> {
    const due = new Date(Date.now() + 1000).toISOString();
    return this.#request(subject, 'ring', { 'Nats-Schedule': `@at ${due}`, 'Nats-Schedule-Target': 'TIMERS.fired' });
  }

  #atomicBatch(id: string): Promise<void> {
    const member = (number: number): Record<string, string> => ({
      'Nats-Batch-Id': id,
      'Nats-Batch-Sequence': `${number}`,
    });
    this.#connection.publish('CAPPED.first', 'one', { headers: headersOf(member(1)) });
    return this.#request('CAPPED.second', 'two', { ...member(2), 'Nats-Batch-Commit': '1' });
  }

  /** A client connects, watches the bucket, and leaves its subscription, its consumer and perhaps jobs behind. */
  async #visit(name: string): Promise<void> {
    const visitor = await connect({ servers: this.#url, name, reconnect: false });
    try {
      visitor.subscribe(`news.${name}.>`);
      const watcher = { deliver_policy: 'last_per_subject', filter_subject: 'BUCKET.key.*', ack_policy: 'none' };
      await this.#addConsumer('BUCKET', name, { ...watcher, inactive_threshold: SECOND_NS });
      await this.#read(visitor, 'BUCKET', name);
      if (this.#random.chance(0.3)) await this.#read(visitor, 'KEYED', 'reader');
      if (this.#random.chance(0.1))
        await this.#api('STREAM.PURGE.BUCKET', { filter: `BUCKET.key.${this.#serial % KEYS}` });
    } finally {
      await visitor.close();
    }
  }

  async #useStream(name: string): Promise<void> {
    try {
      await this.#addStream(name, {});
      await this.#addConsumer(name, 'reader', { durable_name: 'reader' });
      await this.#publish(() => [`${name}.a`]);
      await this.#api(`STREAM.DELETE.${name}`, {});
    } catch (error) {
      this.#abandoned.push(name);
      throw error;
    }
  }

  #addStream(name: string, config: object): Promise<void> {
    return this.#api(`STREAM.CREATE.${name}`, {
      name,
      subjects: [`${name}.>`],
      num_replicas: this.#replicas,
      ...config,
    });
  }

  #addConsumer(stream: string, name: string, config: object): Promise<void> {
    return this.#api(`CONSUMER.CREATE.${stream}.${name}`, { stream_name: stream, config: { name, ...config } });
  }

  #api(call: string, body: object): Promise<void> {
    return this.#request(`$JS.API.${call}`, JSON.stringify(body));
  }

  async #request(subject: string, payload: string, lines?: Readonly<Record<string, string>>): Promise<void> {
    const options = { timeout: TIMEOUT_MS, ...(lines && { headers: headersOf(lines) }) };
    const reply = await this.#connection.request(subject, payload, options);
    if ('error' in reply.json<object>()) throw new Error(`${subject}: ${reply.string()}`);
  }
}

function headersOf(lines: Readonly<Record<string, string>>): ReturnType<typeof headers> {
  const block = headers();
  for (const [name, value] of Object.entries(lines)) block.set(name, value);
  return block;
}
