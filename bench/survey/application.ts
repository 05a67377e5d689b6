/** The client side of the survey: connections to the nodes, and the steps that several kinds of work have in common. */
import { randomUUID } from 'node:crypto';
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
import { connect, type ConnectionOptions, type NatsConnection, wsconnect } from '@nats-io/transport-node';
import { WebSocket } from 'ws';
import type { ServerProcess, Servers } from '../../test/harness/server-process.ts';
import { waitFor } from '../../test/harness/wait-for.ts';
import { times } from '../contest.ts';
import { retryingOnce } from './brief-refusals.ts';

export const KIB = 1024;
export const MIB = 1024 * KIB;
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
const EVENTS = several(997, (n) => {
  const items = several(8, (item) => ({ sku: `a-${(n * item) % 977}`, n: item }));
  return Buffer.from(JSON.stringify({ id: randomUUID(), at: 1e12 + n * PRIME, items }));
});

/** Prepares one kind of work, and returns the part whose cost is measured. */
export type Work = (application: Application) => Promise<() => Promise<unknown>> | (() => Promise<unknown>);

/** How a client connects. `leaf`: to the leaf node. */
export type Way = 'plain' | 'tls' | 'websocket' | 'leaf';
type Login = Pick<ConnectionOptions, 'user' | 'pass' | 'authenticator'>;

export interface ServerNeeds {
  /** More lines for the top level of the configuration, and for its `jetstream` block. */
  readonly config?: string;
  readonly jetstream?: string;
  /** Lets clients choose TLS. */
  readonly offersTls?: boolean;
  /** Adds a leaf node with the domain `leaf`, whose link has this compression. */
  readonly leafCompression?: string;
  /** The way of the application's first connection. */
  readonly way?: Way;
  /** The credentials of connections that name no others. */
  readonly login?: Login;
}

/** A kind of work, with the servers that it needs if the usual ones don't do. */
export type Kind = Work | { readonly needs: ServerNeeds; readonly work: Work };

interface Settings extends Pick<ServerNeeds, 'way' | 'login'> {
  readonly leaf?: Servers | undefined;
  /** The authority that has signed the servers' certificate. */
  readonly caFile: string;
  readonly scale: number;
}

export class Application {
  readonly connection: NatsConnection;
  readonly js: JetStreamClient;
  readonly manager: JetStreamManager;
  readonly replicas: number;
  readonly servers: Servers;
  readonly #settings: Settings;
  readonly #connections: NatsConnection[];

  private constructor(connection: NatsConnection, manager: JetStreamManager, servers: Servers, settings: Settings) {
    this.connection = connection;
    this.js = jetstream(connection, PATIENCE);
    this.manager = manager;
    this.replicas = Math.min(servers.nodes.length, 3);
    this.servers = servers;
    this.#settings = settings;
    this.#connections = [connection];
  }

  /** Resolves once the nodes can place a stream. */
  static async start(servers: Servers, settings: Settings): Promise<Application> {
    const connection = await dial(servers.first, settings);
    await waitFor('JetStream', async () => {
      const { streams } = await jetstreamManager(connection, PROBE);
      // It stays: `nats-server` may fail to create a stream just after the last one was deleted.
      return streams.add({ name: 'PROBE', num_replicas: Math.min(servers.nodes.length, 3) });
    });
    return new Application(connection, await jetstreamManager(connection, PATIENCE), servers, settings);
  }

  scaled(count: number): number {
    return Math.ceil(count * this.#settings.scale);
  }

  /** Opens a further connection, each to the next node. */
  async connect(way: Way = 'plain', login?: Login): Promise<NatsConnection> {
    const { nodes } = way === 'leaf' ? this.#settings.leaf! : this.servers;
    const node = nodes[this.#connections.length % nodes.length]!;
    const connection = await dial(node, { ...this.#settings, way, ...(login && { login }) });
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

  async untilStored(count: number): Promise<void> {
    await waitFor('the messages', async () => (await this.manager.streams.info(STREAM)).state.messages === count);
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

const websocketUrls = new WeakMap<ServerProcess, Promise<string>>();

async function dial(node: ServerProcess, { way, login, caFile }: Settings): Promise<NatsConnection> {
  const options = { ...login, ignoreClusterUpdates: true, reconnect: false };
  if (way !== 'websocket') return connect({ ...options, servers: node.url, tls: way === 'tls' ? { caFile } : null });
  const servers = await websocketUrls.getOrInsertComputed(node, async () => {
    const { websocket } = await node.document<{ websocket: { port: number } }>('/varz');
    return `ws://127.0.0.1:${websocket.port}`;
  });
  // Unlike the WebSocket of Node.js, this one also compresses what it sends.
  const open = (url: string): never => new WebSocket(url, { perMessageDeflate: { threshold: 0 } }) as never;
  return wsconnect({
    ...options,
    servers,
    wsFactory: (url) => Promise.resolve({ socket: open(url), encrypted: false }),
  });
}

/** About 250 bytes of JSON, which differ from one number to the next, for work that compresses. */
export function event(number: number): Buffer {
  return EVENTS[number % EVENTS.length]!;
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
