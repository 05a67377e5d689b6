/** Keeps a stream under steady load during a rolling upgrade, and checks its consumer's position. */
import assert from 'node:assert/strict';
import type { ConsumerInfo, StorageType } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../harness/wait-for.ts';
import { CONSUMER, StreamLoad } from '../rig/loads/stream-load.ts';
import { SteadyClient } from '../rig/steady-client.ts';

const IN_FLIGHT = 4;

export class SteadyStream {
  readonly #load: StreamLoad;
  #floor = 0;

  private constructor(load: StreamLoad) {
    this.#load = load;
  }

  static async start(connection: NatsConnection, stream: string, storage: StorageType): Promise<SteadyStream> {
    const load = await StreamLoad.open(new SteadyClient({ patienceMs: 60_000 }), {
      stream,
      config: { storage, allow_direct: true },
      publishers: Array.from({ length: IN_FLIGHT }, () => connection),
      workers: [connection],
      publishes: 'awaited',
      pauseMs: 50,
      timeoutMs: 2000,
      // After this time at most, the client notices that its pull request was lost.
      pullMs: 1000,
      ackWaitMs: 2000,
    });
    load.startPublishing();
    return new SteadyStream(load);
  }

  /** Waits until `count` more messages were published and delivered, and checks that the ack floor has not gone back. */
  async progress(count: number): Promise<void> {
    await this.#load.progress(count);
    await this.#checkFloor();
  }

  /**
   * Call this between `progress` and a crash. The floor that a leader reports includes plain acks that it has not written yet, and may
   * lose then. It writes them before it answers a call to unpin, even one that it refuses.
   */
  async recordAcks(): Promise<void> {
    const { consumers } = await this.#load.manager();
    await assert.rejects(consumers.unpin(this.#load.stream, CONSUMER, ''), /group not specified/);
  }

  /** Stops publishing, and waits until the worker has acked everything. Returns the sequence of each acknowledged number. */
  async finish(): Promise<ReadonlyMap<number, number>> {
    const { ledger, stream } = this.#load;
    await this.#load.stop();
    assert.deepEqual(ledger.undelivered(), [], `all messages of ${stream} reach the worker`);
    await waitFor(`all acks of ${stream} at the consumer`, async () => {
      const { num_ack_pending: unacked, num_pending: unseen } = await this.#position();
      return unacked === 0 && unseen === 0;
    });
    await this.#checkFloor();
    return new Map(Array.from(ledger.acks, ([number, { seq }]) => [number, seq]));
  }

  /** Stops the clients, also after a failed test, so that they do not keep the process alive. */
  async close(): Promise<void> {
    this.#load.stopWorkers();
    await this.#load.stop(0);
  }

  async #position(): Promise<ConsumerInfo> {
    return (await this.#load.manager()).consumers.info(this.#load.stream, CONSUMER);
  }

  async #checkFloor(): Promise<void> {
    const { stream } = this.#load;
    const floor = (await waitFor(`the position of ${stream}`, () => this.#position())).ack_floor.stream_seq;
    assert.ok(floor >= this.#floor, `${stream}: the ack floor went from ${this.#floor} back to ${floor}`);
    this.#floor = floor;
  }
}
