/** Owns a steady load: publishers and workers on streams of three replicas, and the count of what went wrong. */
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, jetstream, jetstreamManager, type ConsumerMessages } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { until } from '../shell.ts';

const STREAMS = 3;
const PAUSE_MS = 100;
const WORKER = 'worker';
/** Longer than any step, so that a repeated publish is never stored twice. */
const DUPLICATE_WINDOW_NS = 3_600e9;

export interface LoadReport {
  readonly acknowledged: number;
  /** Acknowledged messages that are not in their stream, and those that no worker got. */
  readonly lost: number;
  readonly unworked: number;
  readonly storedTwice: number;
  /** Time and error of each failed attempt to publish. */
  readonly failures: readonly string[];
  /** The longest time in which a worker got no new message, and when it ended. */
  readonly idleMs: number;
  readonly idleUntil: string;
}

export class Load {
  readonly #publisher: NatsConnection;
  readonly #worker: NatsConnection;
  readonly #streams = Array.from({ length: STREAMS }, (_, i) => `LOAD_${Date.now()}_${i}`);
  readonly #acknowledged = new Set<string>();
  readonly #worked = new Set<string>();
  readonly #failures: string[] = [];
  readonly #consuming: ConsumerMessages[] = [];
  #publishing: Promise<void>[] = [];
  #idle = { idleMs: 0, idleUntil: '' };
  #isEnding = false;

  constructor(connections: { readonly publisher: NatsConnection; readonly worker: NatsConnection }) {
    this.#publisher = connections.publisher;
    this.#worker = connections.worker;
  }

  async start(): Promise<void> {
    const manager = await jetstreamManager(this.#publisher, { checkAPI: false });
    for (const name of this.#streams) {
      await until(`the stream ${name} and its worker`, async () => {
        await manager.streams.add({ name, subjects: [name], num_replicas: 3, duplicate_window: DUPLICATE_WINDOW_NS });
        await manager.consumers.add(name, { durable_name: WORKER, ack_policy: AckPolicy.Explicit });
        return this.#consuming.push(await this.#consume(name));
      });
    }
    this.#publishing = this.#streams.map((name) => this.#publish(name));
    await this.#progress();
  }

  /** Waits until the load runs again, ends it, and deletes its streams. */
  async finish(): Promise<LoadReport> {
    await this.#progress();
    this.#isEnding = true;
    await Promise.all(this.#publishing);
    const missing = (found: ReadonlySet<string>): number =>
      [...this.#acknowledged].filter((id) => !found.has(id)).length;
    // The report says how many are missing if this fails.
    await until('the workers', () => Promise.resolve(missing(this.#worked) === 0)).catch(() => undefined);
    for (const messages of this.#consuming) messages.stop();
    const stored: string[] = [];
    for (const name of this.#streams) stored.push(...(await until(`the content of ${name}`, () => this.#read(name))));
    const manager = await jetstreamManager(this.#publisher, { checkAPI: false });
    for (const name of this.#streams) await until(`deleting ${name}`, () => manager.streams.delete(name));
    return {
      acknowledged: this.#acknowledged.size,
      lost: missing(new Set(stored)),
      unworked: missing(this.#worked),
      storedTwice: stored.length - new Set(stored).size,
      failures: this.#failures,
      ...this.#idle,
    };
  }

  /** Resolves when every worker has got a message that was published after the call. */
  async #progress(): Promise<void> {
    const before = new Set(this.#acknowledged);
    await until('new messages at all workers', () => {
      const fresh = [...this.#worked].filter((id) => !before.has(id));
      return Promise.resolve(this.#streams.every((name) => fresh.filter((id) => id.startsWith(name)).length > 1));
    });
  }

  async #consume(stream: string): Promise<ConsumerMessages> {
    const consumer = await jetstream(this.#worker).consumers.get(stream, WORKER);
    let lastMs: number | undefined;
    return consumer.consume({
      callback: (message) => {
        message.ack();
        if (this.#worked.has(message.string())) return;
        this.#worked.add(message.string());
        const idleMs = Math.round(performance.now() - (lastMs ?? Infinity));
        // After the last publish, the worker may wait `ack_wait` for a message that was in flight when it reconnected.
        if (!this.#isEnding && idleMs > this.#idle.idleMs) this.#idle = { idleMs, idleUntil: timeOfDay() };
        lastMs = performance.now();
      },
    });
  }

  /** A failed publish is repeated with its id, as the manual advises. */
  async #publish(stream: string): Promise<void> {
    const client = jetstream(this.#publisher);
    for (let number = 0; !this.#isEnding && !this.#publisher.isClosed();) {
      const id = `${stream}.${number}`;
      try {
        await client.publish(stream, id, { msgID: id });
        this.#acknowledged.add(id);
        number++;
      } catch (error) {
        this.#failures.push(`${timeOfDay()} at ${this.#publisher.info?.server_name}: ${String(error)}`);
      }
      await delay(PAUSE_MS);
    }
  }

  /** Undefined: not all messages arrived. */
  async #read(stream: string): Promise<string[] | undefined> {
    const client = jetstream(this.#publisher);
    const { messages } = (await (await client.streams.get(stream)).info()).state;
    const found: string[] = [];
    if (messages === 0) return found;
    const reader = await client.consumers.get(stream);
    for await (const message of await reader.fetch({ max_messages: messages })) found.push(message.string());
    return found.length === messages ? found : undefined;
  }
}

/** For finding the moment in the servers' logs. */
function timeOfDay(): string {
  return new Date().toISOString().slice(11, 23);
}
