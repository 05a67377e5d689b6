/** The client side of the survey: connections to the nodes, and the steps that several kinds of work have in common. */
import { AckPolicy, jetstream, jetstreamManager } from '@nats-io/jetstream';
import type {
  Consumer,
  ConsumerConfig,
  JetStreamClient,
  JetStreamManager,
  JsMsg,
  StreamConfig,
} from '@nats-io/jetstream';
import { Kvm, type KV } from '@nats-io/kv';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../../test/harness/wait-for.ts';
import { times } from '../contest.ts';
import { retryingOnce } from './brief-refusals.ts';

export const STREAM = 'ORDERS';
export const CONSUMER = 'workers';
/** Publishes in flight while a stream or a bucket is filled. */
export const MANY_IN_FLIGHT = 200;
/** A busy machine must not end a run. */
export const PATIENCE = { timeout: 30_000 };
/** About 280 bytes of JSON. */
export const ORDER = Buffer.from(
  JSON.stringify({ id: 1, kind: 'order', items: Array.from({ length: 12 }, (_, n) => ({ sku: `a-${n}`, n })) }),
);
/** Shorter than `PATIENCE`, because a cluster that is still forming may leave a request unanswered. */
const PROBE = { timeout: 3000 };
const PRIME = 7919;

/** Prepares one kind of work, and returns the part whose cost is measured. */
export type Work = (application: Application) => Promise<() => Promise<unknown>> | (() => Promise<unknown>);

interface Settings {
  /** The authority that has signed the servers' certificate. */
  readonly caFile: string;
  readonly scale: number;
}

export class Application {
  readonly connection: NatsConnection;
  readonly js: JetStreamClient;
  readonly manager: JetStreamManager;
  readonly replicas: number;
  readonly #urls: readonly string[];
  readonly #settings: Settings;
  readonly #connections: NatsConnection[];

  private constructor(
    connection: NatsConnection,
    manager: JetStreamManager,
    urls: readonly string[],
    settings: Settings,
  ) {
    this.connection = connection;
    this.js = jetstream(connection, PATIENCE);
    this.manager = manager;
    this.replicas = Math.min(urls.length, 3);
    this.#urls = urls;
    this.#settings = settings;
    this.#connections = [connection];
  }

  /** Resolves once the nodes can place a stream. */
  static async start(urls: readonly string[], settings: Settings): Promise<Application> {
    const connection = await dial(urls[0]!);
    await waitFor('JetStream', async () => {
      const { streams } = await jetstreamManager(connection, PROBE);
      // It stays: `nats-server` may fail to create a stream just after the last one was deleted.
      return streams.add({ name: 'PROBE', num_replicas: Math.min(urls.length, 3) });
    });
    return new Application(connection, await jetstreamManager(connection, PATIENCE), urls, settings);
  }

  scaled(count: number): number {
    return Math.ceil(count * this.#settings.scale);
  }

  /** Opens a further connection, each to the next node. */
  async connect(security: 'plain' | 'tls' = 'plain'): Promise<NatsConnection> {
    const url = this.#urls[this.#connections.length % this.#urls.length]!;
    const connection = await dial(url, security === 'tls' ? this.#settings.caFile : undefined);
    this.#connections.push(connection);
    return connection;
  }

  async addStream(config: Partial<StreamConfig> = {}): Promise<void> {
    await this.manager.streams.add({ name: STREAM, subjects: ['s.>'], num_replicas: this.replicas, ...config });
  }

  /** Publishes `count` orders, to the subjects `s.0` and so on in turn. */
  fill(count: number, subjects = 1): Promise<void> {
    return times(count, MANY_IN_FLIGHT, (number) =>
      retryingOnce(() => this.js.publish(`s.${number % subjects}`, ORDER)),
    );
  }

  async addConsumer(config: Partial<ConsumerConfig> = {}): Promise<Consumer> {
    const usual = { durable_name: CONSUMER, ack_policy: AckPolicy.Explicit };
    const { name } = await this.manager.consumers.add(STREAM, { ...usual, ...config });
    return this.js.consumers.get(STREAM, name);
  }

  /** Creates a bucket with the keys `k.0` and so on. */
  async addBucket(keys: number, history = 1): Promise<KV> {
    const bucket = await new Kvm(this.js).create('STATE', { replicas: this.replicas, history });
    await times(keys, MANY_IN_FLIGHT, (key) => bucket.put(`k.${key}`, ORDER));
    return bucket;
  }

  /** Deletes all streams, and closes all connections. */
  async close(): Promise<void> {
    const names: string[] = [];
    for await (const name of this.manager.streams.names()) names.push(name);
    await times(names.length, 10, (at) => this.manager.streams.delete(names[at]!));
    await Promise.all(this.#connections.map((connection) => connection.close()));
  }
}

function dial(url: string, caFile?: string): Promise<NatsConnection> {
  const tls = caFile === undefined ? null : { caFile };
  return connect({ servers: url, tls, ignoreClusterUpdates: true, reconnect: false });
}

/** Pulls `count` messages, at most `batch` at a time, and by default acknowledges them. */
export async function receive(
  consumer: Consumer,
  count: number,
  { batch = 500, answer = acknowledge }: { readonly batch?: number; readonly answer?: (message: JsMsg) => void } = {},
): Promise<void> {
  let left = count;
  for await (const message of await consumer.consume({ max_messages: batch })) {
    answer(message);
    if (--left === 0) return;
  }
}

function acknowledge(message: JsMsg): void {
  message.ack();
}

/** Maps successive numbers to ones below `limit` that lie far apart, so that no reader profits from its previous read. */
export function scattered(number: number, limit: number): number {
  return (number * PRIME) % limit;
}

export function several<T>(count: number, make: (number: number) => T): T[] {
  return Array.from({ length: count }, (_, number) => make(number));
}
