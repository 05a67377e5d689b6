/**
 * Owns a publisher and a worker that use the official client with its defaults, and what they observe. The publisher
 * sends at a fixed rate, without waiting for acks and without message ids. The worker uses `consume()`.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../test/harness/wait-for.ts';

const PUBLISH_EVERY_MS = 10;
/** After the last ack, the worker has this long for the remaining jobs. It is less than the ack wait. */
const LAST_JOBS_MS = 5_000;

/** Times count from `mark`. */
export interface Observed {
  /** Until a message that was published after the mark was acknowledged, and until one was delivered. */
  readonly nextAckMs: number;
  readonly nextDeliveryMs: number;
  readonly ackPauseMs: number;
  readonly deliveryPauseMs: number;
  /** Publishes that were refused or not answered. */
  readonly failed: number;
  /** Acknowledged messages that were delivered more than once, or not at all. */
  readonly wasted: number;
}

/** Follows the events of one kind. */
class Pace {
  firstMs = Infinity;
  longestPauseMs = 0;
  readonly #markMs = performance.now();
  #lastMs = this.#markMs;

  /** `sentMs`: when the event's message was published. */
  note(sentMs: number): void {
    const nowMs = performance.now();
    if (sentMs > this.#markMs) this.firstMs = Math.min(this.firstMs, nowMs - this.#markMs);
    this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
  }
}

export class FailoverClients {
  readonly #connection: NatsConnection;
  readonly #publishing = new Set<Promise<void>>();
  /** The sequences that were acknowledged, and those that were delivered. */
  readonly #acked = new Set<number>();
  readonly #delivered = new Set<number>();
  #timer: NodeJS.Timeout | undefined;
  #acks = new Pace();
  #deliveries = new Pace();
  #failed = 0;
  #repeated = 0;

  private constructor(connection: NatsConnection) {
    this.#connection = connection;
  }

  /** The stream's subject must be its name. Resolves when the first job was delivered. */
  static async start(url: string, stream: string, everyMs = PUBLISH_EVERY_MS): Promise<FailoverClients> {
    const connection = await connect({ servers: url, ignoreClusterUpdates: true });
    const js = jetstream(connection);
    const clients = new FailoverClients(connection);
    const consumer = await waitFor('the consumer', async () => {
      const { consumers } = await jetstreamManager(connection);
      await consumers.add(stream, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      return js.consumers.get(stream, 'worker');
    });
    await consumer.consume({
      callback: (job) => {
        clients.#deliveries.note(Number(job.string()));
        clients.#delivered.add(job.seq);
        if (job.redelivered) clients.#repeated++;
        job.ack();
      },
    });
    clients.#timer = setInterval(() => {
      const sentMs = performance.now();
      clients.#follow(js.publish(stream, String(sentMs)), sentMs);
    }, everyMs);
    await waitFor('a first job', () => clients.hasRecovered);
    return clients;
  }

  #follow(publish: Promise<{ readonly seq: number }>, sentMs: number): void {
    const settled = publish
      .then(
        ({ seq }) => {
          this.#acks.note(sentMs);
          this.#acked.add(seq);
        },
        () => {
          this.#failed++;
        },
      )
      .finally(() => this.#publishing.delete(settled));
    this.#publishing.add(settled);
  }

  /** Forgets what was observed until now. */
  mark(): void {
    this.#acks = new Pace();
    this.#deliveries = new Pace();
    this.#failed = this.#repeated = 0;
  }

  /** True if messages from after the mark were acknowledged and delivered. */
  get hasRecovered(): boolean {
    return Math.max(this.#acks.firstMs, this.#deliveries.firstMs) < Infinity;
  }

  /** Stops publishing. With `settles`, it waits for the outcome of each message; otherwise the counts are too low. */
  async finish(settles: boolean): Promise<Observed> {
    clearInterval(this.#timer);
    const missing = (): number => [...this.#acked].filter((seq) => !this.#delivered.has(seq)).length;
    if (settles) {
      await Promise.all(this.#publishing);
      const endMs = performance.now() + LAST_JOBS_MS;
      while (missing() > 0 && performance.now() < endMs) await delay(PUBLISH_EVERY_MS);
    }
    return {
      nextAckMs: this.#acks.firstMs,
      nextDeliveryMs: this.#deliveries.firstMs,
      ackPauseMs: this.#acks.longestPauseMs,
      deliveryPauseMs: this.#deliveries.longestPauseMs,
      failed: this.#failed,
      wasted: this.#repeated + missing(),
    };
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#connection.flush();
    await this.#connection.close();
  }
}
