/**
 * Owns running a publisher and a worker with an official client. Both continue when nodes fail, and record what the
 * server has confirmed.
 */
import assert from 'node:assert/strict';
import { AckPolicy, type ConsumerMessages, type JetStreamManager, type NatsConnection } from 'nats';
import { PATIENT, REPEATED } from '../harness/patience.ts';
import { nextBeat } from '../harness/pace.ts';
import { waitFor } from '../harness/wait-for.ts';
import { publishUntilAcked } from './real-nodes.ts';

const IN_FLIGHT = 4;
const CONSUMER = 'worker';
const ACK_WAIT_NS = 2_000_000_000;

export class SteadyClients {
  readonly #connection: NatsConnection;
  readonly #asking: JetStreamManager;
  readonly #stream: string;
  readonly #publishing: Promise<unknown>;
  #work: ConsumerMessages | undefined;
  #next = 0;
  #stopped = false;
  /** The sequences of acknowledged messages, by the number in the message. */
  readonly #acked = new Map<number, number>();
  readonly #worked = new Set<number>();
  #floor = 0;

  private constructor(connection: NatsConnection, asking: JetStreamManager, stream: string) {
    this.#connection = connection;
    this.#asking = asking;
    this.#stream = stream;
    this.#publishing = Promise.all(Array.from({ length: IN_FLIGHT }, () => this.#publish()));
  }

  /** Starts both clients. The stream must exist, and accept the subject `<stream>.numbers`. */
  static async start(connection: NatsConnection, stream: string): Promise<SteadyClients> {
    const { consumers } = await connection.jetstreamManager(PATIENT);
    await consumers.add(stream, { durable_name: CONSUMER, ack_policy: AckPolicy.Explicit, ack_wait: ACK_WAIT_NS });
    const clients = new SteadyClients(connection, await connection.jetstreamManager(REPEATED), stream);
    const consumer = await connection.jetstream(PATIENT).consumers.get(stream, CONSUMER);
    clients.#work = await consumer.consume({
      // After this time at most, the client notices that its pull request was lost.
      expires: 1000,
      callback: (message) => {
        clients.#worked.add(message.seq);
        message.ack();
      },
    });
    return clients;
  }

  /** Waits until both clients have handled `count` more messages, and checks that the ack floor has not gone back. */
  async goOn(count: number): Promise<void> {
    const [acked, worked] = [this.#acked.size + count, this.#worked.size + count];
    await waitFor(`publishes and deliveries of ${this.#stream}`, () => {
      return this.#acked.size >= acked && this.#worked.size >= worked;
    });
    await this.#checkPosition();
  }

  /** Stops the publisher, and waits until the worker has got and acked every acknowledged message. */
  async finish(): Promise<ReadonlyMap<number, number>> {
    this.#stopped = true;
    await this.#publishing;
    await waitFor(`all messages of ${this.#stream} at the worker`, () => {
      return [...this.#acked.values()].every((seq) => this.#worked.has(seq));
    });
    await waitFor(`all acks of ${this.#stream} at the consumer`, async () => {
      const { num_ack_pending: unacked, num_pending: unseen } = await this.#asking.consumers.info(
        this.#stream,
        CONSUMER,
      );
      return unacked === 0 && unseen === 0;
    });
    await this.#checkPosition();
    await this.#work?.close();
    this.#work = undefined;
    return this.#acked;
  }

  /** Stops both clients after a failed test, so that they do not keep the process alive. */
  abandon(): void {
    this.#stopped = true;
    void this.#work?.close();
  }

  #isStopped(): boolean {
    return this.#stopped;
  }

  async #publish(): Promise<void> {
    while (!this.#stopped) {
      const number = this.#next++;
      try {
        const { seq } = await publishUntilAcked(this.#connection, `${this.#stream}.numbers`, number);
        this.#acked.set(number, seq);
      } catch (error) {
        if (!this.#isStopped()) throw error;
      }
      await nextBeat();
    }
  }

  async #checkPosition(): Promise<void> {
    const info = await waitFor(`the position of ${this.#stream}`, () =>
      this.#asking.consumers.info(this.#stream, CONSUMER),
    );
    const floor = info.ack_floor.stream_seq;
    assert.ok(floor >= this.#floor, `${this.#stream}: the ack floor went from ${this.#floor} back to ${floor}`);
    this.#floor = floor;
  }
}
