/**
 * Owns the application at one node of a chaos run, built on the official client: a publisher, a worker with the default
 * `consume()`, and a user of a bucket. It starts calls at a fixed rate, so that the pauses it sees are the server's and not
 * its own time-outs. It only uses features that both Millrace and `nats-server` have.
 */
import { setTimeout as delay } from 'node:timers/promises';
import {
  AckPolicy,
  type ConsumerMessages,
  jetstream,
  type JetStreamClient,
  jetstreamManager,
} from '@nats-io/jetstream';
import { type KV, Kvm } from '@nats-io/kv';
import { connect, createInbox, nanos, type NatsConnection } from '@nats-io/transport-node';
import type { ServerProcess } from '../harness/server-process.ts';
import { waitFor, within } from '../harness/wait-for.ts';
import type { History } from './history.ts';

const STREAM = 'CHAOS';
const SUBJECT = 'chaos';
const CONSUMER = 'workers';
const KEYS = ['a', 'b', 'c', 'd'];
const TICK_MS = 30;
const TIMEOUT_MS = 2000;
const ACK_WAIT_MS = 5000;
/** Longer than any run, so that a publish that is repeated must never be stored twice. */
const DUPLICATE_WINDOW_MS = 24 * 3600 * 1000;
const PAYLOAD_BYTES = 1000;
const MESSAGES_PER_GET = 1000;

function payloadOf(id: number): string {
  return ''.padEnd(PAYLOAD_BYTES, `${id} `);
}

/** Undefined if the payload is not one that was published. */
function idIn(payload: string): number | undefined {
  const id = parseInt(payload, 10);
  return payload === payloadOf(id) ? id : undefined;
}

export class NodeClient {
  readonly #node: string;
  readonly #connection: NatsConnection;
  readonly #js: JetStreamClient;
  readonly #history: History;
  #isRunning = true;
  #work: ConsumerMessages | undefined;

  private constructor(node: string, connection: NatsConnection, history: History) {
    this.#node = node;
    this.#connection = connection;
    this.#js = jetstream(connection, { timeout: TIMEOUT_MS });
    this.#history = history;
  }

  /** The client stays with its node, so that each node has one after every fault. */
  static async open({ name, url }: ServerProcess, history: History): Promise<NodeClient> {
    const staying = { ignoreClusterUpdates: true, maxReconnectAttempts: -1, reconnectTimeWait: 100 };
    return new NodeClient(name, await connect({ servers: url, ...staying }), history);
  }

  /** Creates what is missing, and starts the calls. `nextId` returns a new number each time. */
  async start(nextId: () => number): Promise<void> {
    const { streams, consumers } = await this.#manager();
    const stream = {
      name: STREAM,
      subjects: [SUBJECT],
      allow_direct: true,
      duplicate_window: nanos(DUPLICATE_WINDOW_MS),
    };
    const consumer = { durable_name: CONSUMER, ack_policy: AckPolicy.Explicit, ack_wait: nanos(ACK_WAIT_MS) };
    await waitFor('the stream', () => streams.add({ ...stream, num_replicas: 3 }));
    await waitFor('the consumer', () => consumers.add(STREAM, consumer));
    // Without direct gets, the leader answers reads, and both servers promise that they are current.
    const bucket = await waitFor('the bucket', () =>
      new Kvm(this.#js).create(STREAM, { replicas: 3, allow_direct: false }),
    );
    await this.#startWorker();
    void this.#keepCalling(bucket, nextId);
  }

  stopCalling(): void {
    this.#isRunning = false;
  }

  async close(): Promise<void> {
    this.stopCalling();
    this.#work?.stop();
    await this.#connection.close();
  }

  async leader(): Promise<string | undefined> {
    return (await (await this.#manager()).streams.info(STREAM)).cluster?.leader;
  }

  /** The ids of the intact messages, as direct gets at this client's node return them. */
  async storedIds(): Promise<number[]> {
    const ids: number[] = [];
    for (let seq = 1, before = 0; seq > before;) {
      before = seq;
      const reply = createInbox();
      const answers = this.#connection.subscribe(reply);
      const reading = async (): Promise<void> => {
        for await (const answer of answers) {
          if (answer.headers?.code === 503) throw new Error(`${this.#node} has no replica that answers`);
          if (answer.headers?.code !== 0) return;
          seq = Number(answer.headers.last('Nats-Sequence')) + 1;
          const id = idIn(answer.string());
          if (id !== undefined) ids.push(id);
        }
      };
      const request = JSON.stringify({ seq, next_by_subj: SUBJECT, batch: MESSAGES_PER_GET });
      this.#connection.publish(`$JS.API.DIRECT.GET.${STREAM}`, request, { reply });
      await within('a batch of direct gets', reading(), 5 * TIMEOUT_MS).finally(() => {
        answers.unsubscribe();
      });
    }
    return ids;
  }

  #manager(): ReturnType<typeof jetstreamManager> {
    return jetstreamManager(this.#connection, { timeout: TIMEOUT_MS, checkAPI: false });
  }

  async #startWorker(): Promise<void> {
    const consumer = await waitFor('the worker', () => this.#js.consumers.get(STREAM, CONSUMER));
    this.#work = await consumer.consume({
      callback: (message) => {
        const id = idIn(message.string());
        if (id === undefined) return;
        this.#history.delivered(id, this.#node, performance.now());
        void this.#attempt(async () => {
          if (await message.ackAck({ timeout: TIMEOUT_MS })) this.#history.confirmed(id, this.#node);
        });
      },
    });
  }

  async #keepCalling(bucket: KV, nextId: () => number): Promise<void> {
    for (let tick = 0; this.#isRunning; tick++) {
      const key = KEYS[Math.floor(tick / 2) % KEYS.length]!;
      void this.#publish(nextId());
      void this.#attempt(async () => {
        const known = this.#history.revisionOf(key);
        if (tick % 2 === 0) this.#history.sawRevision(key, await bucket.put(key, 'value'), 0);
        else this.#history.sawRevision(key, (await bucket.get(key))?.revision ?? 0, known);
      });
      await delay(TICK_MS);
    }
  }

  /** Repeats the publish until it is acknowledged. */
  async #publish(id: number): Promise<void> {
    const publish = async (): Promise<void> => {
      await this.#js.publish(SUBJECT, payloadOf(id), { msgID: `${id}` });
      this.#history.acknowledged(id, performance.now());
    };
    while (this.#isRunning && !(await this.#attempt(publish))) await delay(TIMEOUT_MS / 2);
  }

  /** Resolves with false if the call fails, as calls do during faults. */
  #attempt(call: () => Promise<void>): Promise<boolean> {
    return call().then(
      () => true,
      () => false,
    );
  }
}
