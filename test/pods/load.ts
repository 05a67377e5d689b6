/**
 * Owns the load of official clients during the pod run, with the library's default time limits: they publish, consume,
 * send requests to a service, and write keys. Failures are counted for each phase of the run.
 */
import { readFileSync } from 'node:fs';
import {
  AckPolicy,
  jetstream,
  jetstreamManager,
  type ConsumerMessages,
  type JetStreamManager,
} from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../harness/wait-for.ts';
import { PASSWORDS } from './pod.ts';

const PUBLISHERS = 4;
const PAUSE_MS = 5;
const CONSUMER = 'worker';
const SERVICE = 'service.echo';

export interface Failure {
  readonly phase: string;
  readonly what: string;
  readonly reason: string;
}

export interface PhaseFigures {
  readonly phase: string;
  readonly requests: number;
  readonly failures: number;
  readonly slowestMs: number;
}

export interface LoadOptions {
  readonly servers: readonly string[];
  readonly caFile: string;
  /** Names of the streams, each with three replicas. */
  readonly streams: readonly string[];
}

export function connectAs(
  user: 'app' | 'admin',
  { servers, caFile, noRandomize = false }: LoadOptions & { readonly noRandomize?: boolean },
): Promise<NatsConnection> {
  return connect({
    servers: [...servers],
    user,
    pass: user === 'app' ? PASSWORDS.APP : PASSWORDS.ADMIN,
    tls: { ca: readFileSync(caFile, 'utf8') },
    maxReconnectAttempts: -1,
    noRandomize,
  });
}

export class Load {
  readonly failures: Failure[] = [];
  readonly figures: PhaseFigures[] = [];
  readonly #options: LoadOptions;
  readonly #connections: NatsConnection[] = [];
  readonly #working: Promise<void>[] = [];
  readonly #reading: ConsumerMessages[] = [];
  /** Numbers of the acknowledged messages of each stream, and of the consumed ones. */
  readonly #acked = new Map<string, Set<string>>();
  readonly #consumed = new Map<string, Set<string>>();
  #stopped = false;
  #phase = 'start';
  #requests = 0;
  #slowestMs = 0;

  constructor(options: LoadOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    const { streams } = this.#options;
    const manager = await jetstreamManager(await this.#connect());
    for (const name of streams) {
      await manager.streams.add({ name, subjects: [`${name}.*`], num_replicas: 3 });
      await manager.consumers.add(name, { durable_name: CONSUMER, ack_policy: AckPolicy.Explicit });
      this.#acked.set(name, new Set());
      this.#consumed.set(name, new Set());
      await this.#consume(name);
    }
    // Run two instances of the service, connected to different nodes.
    for (const server of this.#options.servers.slice(0, 2)) {
      const responder = await this.#connect(server);
      responder.subscribe(SERVICE, { queue: 'echo', callback: (_, message) => void message.respond(message.data) });
      await responder.flush();
    }
    const bucket = await new Kvm(jetstream(await this.#connect())).create('settings', { replicas: 3 });
    for (let i = 0; i < PUBLISHERS; i++) {
      const js = jetstream(await this.#connect());
      this.#work(async (number) => {
        const stream = streams[number % streams.length]!;
        const id = `${i}.${number}`;
        await this.#request(`publish into ${stream}`, async () => {
          await js.publish(`${stream}.${i}`, id, { msgID: id });
          this.#acked.get(stream)!.add(id);
        });
      });
    }
    const asking = await this.#connect();
    this.#work((number) => this.#request('service', () => asking.request(SERVICE, String(number))));
    this.#work(async (number) => {
      await this.#request('put', () => bucket.put('key', String(number)));
      await this.#request('get', async () => {
        const found = (await bucket.get('key'))?.string();
        if (found !== String(number)) throw new Error(`read ${found} after ${number} was stored`);
      });
    });
  }

  /** Starts a new phase for counting failures. */
  begin(phase: string): void {
    this.#endPhase();
    this.#phase = phase;
  }

  /** Resolves when `count` further requests were answered. */
  async goOn(count: number): Promise<void> {
    const goal = this.#requests + count;
    await waitFor(`${count} more requests`, () => this.#requests >= goal);
  }

  /**
   * Stops the load. Returns the number of acknowledged messages, and those that are not stored or were never consumed.
   */
  async finish(): Promise<{ readonly acked: number; readonly lost: readonly string[] }> {
    this.#stopped = true;
    await Promise.all(this.#working);
    this.#endPhase();
    let acked = 0;
    const lost: string[] = [];
    const manager = await jetstreamManager(await this.#connect());
    for (const [stream, ids] of this.#acked) {
      acked += ids.size;
      const missing = (found: ReadonlySet<string>): string[] => [...ids].filter((id) => !found.has(id));
      const consumed = this.#consumed.get(stream)!;
      await waitFor(`everything of ${stream} at the worker`, () => missing(consumed).length === 0).catch(
        () => undefined,
      );
      for (const id of missing(consumed)) lost.push(`${stream} ${id} at the worker`);
      for (const id of missing(await this.#stored(manager, stream))) lost.push(`${stream} ${id} in the stream`);
    }
    for (const messages of this.#reading) await messages.close();
    return { acked, lost };
  }

  async close(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#connections.map((connection) => connection.close()));
  }

  /** `first`: the server to try first. */
  async #connect(first?: string): Promise<NatsConnection> {
    const { servers } = this.#options;
    const others = servers.filter((server) => server !== first);
    const order = first === undefined ? {} : { servers: [first, ...others], noRandomize: true };
    const connection = await connectAs('app', { ...this.#options, ...order });
    this.#connections.push(connection);
    return connection;
  }

  async #consume(stream: string): Promise<void> {
    const consumer = await jetstream(await this.#connect()).consumers.get(stream, CONSUMER);
    const callback = (message: { string: () => string; ack: () => void }): void => {
      this.#consumed.get(stream)!.add(message.string());
      message.ack();
    };
    this.#reading.push(await consumer.consume({ callback }));
  }

  #work(step: (number: number) => Promise<void>): void {
    const work = async (): Promise<void> => {
      for (let number = 0; !this.#stopped; number++) {
        await step(number);
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
      }
    };
    this.#working.push(work());
  }

  /** Repeats a request until it succeeds. A failure of the first attempt is counted, as clients would see it. */
  async #request(what: string, send: () => Promise<unknown>): Promise<void> {
    const begin = performance.now();
    for (let isFirst = true; ; isFirst = false) {
      try {
        await send();
        break;
      } catch (error) {
        if (isFirst)
          this.failures.push({
            phase: this.#phase,
            what,
            reason: `${String(error)}, clients at ${this.#whereabouts()}`,
          });
        if (this.#stopped) return;
      }
    }
    this.#requests++;
    this.#slowestMs = Math.max(this.#slowestMs, performance.now() - begin);
  }

  /** Returns the node of each client, in the order of their creation. */
  #whereabouts(): string {
    const names = this.#connections.map((connection) => connection.info?.server_name.replace('millrace-', '') ?? '?');
    return `${names.join('')} ${new Date().toISOString().slice(17, 23)}`;
  }

  #endPhase(): void {
    const before = this.figures.reduce((sum, { requests }) => sum + requests, 0);
    const failures = this.failures.filter(({ phase }) => phase === this.#phase).length;
    const slowestMs = Math.round(this.#slowestMs);
    this.figures.push({ phase: this.#phase, requests: this.#requests - before, failures, slowestMs });
    this.#slowestMs = 0;
  }

  async #stored(manager: JetStreamManager, stream: string): Promise<ReadonlySet<string>> {
    const found = new Set<string>();
    const { state } = await manager.streams.info(stream);
    if (state.messages === 0) return found;
    const consumer = await jetstream(this.#connections[0]!).consumers.get(stream);
    for await (const message of await consumer.consume()) {
      found.add(message.string());
      if (message.seq >= state.last_seq) break;
    }
    return found;
  }
}
