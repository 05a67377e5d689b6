/**
 * A load on one replicated stream: publishers of numbered messages, and workers that use `consume()`, all with
 * the official client. It enters what they see into a ledger, and uses only features that `nats-server` also has.
 */
import { AckPolicy, jetstream, jetstreamManager } from '@nats-io/jetstream';
import type { ConsumerMessages, JetStreamClient, JsMsg, PubAck, StreamConfig } from '@nats-io/jetstream';
import { nanos, type NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../../harness/wait-for.ts';
import { Ledger, type Pulse } from '../ledger.ts';
import type { SteadyClient } from '../steady-client.ts';
import { BurstPublisher } from './burst-publisher.ts';
import { ReplicaRead } from './final-reads.ts';

export const CONSUMER = 'worker';
/** Longer than any run, so that a repeated publish must never be stored twice. */
const DUPLICATE_WINDOW_MS = 24 * 3600 * 1000;
/** The id of a payload that no publisher has sent. */
const DAMAGED = -1;

export interface StreamPlan {
  /** The stream's name, which is also its subject. */
  readonly stream: string;
  /** With `allow_direct`, the end reads the replica at each publisher's node. Otherwise it reads through a consumer. */
  readonly config?: Partial<StreamConfig>;
  readonly publishers: readonly NatsConnection[];
  readonly workers: readonly NatsConnection[];
  /**
   * `awaited`: a publisher pauses after each acknowledgement. `overlapping`, the default: it publishes at a fixed rate, so the pauses
   * that it sees are the server's, and not its own time-outs. `once`: so it does, but without ids and repetitions.
   */
  readonly publishes?: 'awaited' | 'overlapping' | 'once';
  readonly pauseMs: number;
  readonly payloadBytes?: number;
  /** Whether workers wait for the confirmation of each ack. */
  readonly confirmsAcks?: boolean;
  /** The library's and the server's defaults apply for the time limits that are absent. */
  readonly timeoutMs?: number;
  readonly pullMs?: number;
  readonly ackWaitMs?: number;
}

/** A moment of the load. Messages from `id` on were published after it. */
export interface Mark {
  readonly id: number;
  readonly atMs: number;
}

/** All loads of a process number their messages together, so that a load can take over the stream of an earlier one. */
let nextId = 0;

export function streamConfig(name: string): Partial<StreamConfig> & { name: string } {
  return { name, subjects: [name], num_replicas: 3, duplicate_window: nanos(DUPLICATE_WINDOW_MS) };
}

export class StreamLoad {
  readonly ledger = new Ledger();
  /** Deliveries that the server has marked as repetitions. */
  redeliveries = 0;
  /** Set by `stop`. */
  pauses: Record<'publishes' | 'deliveries', Pulse['longestPause']> | undefined;
  /** Set by `finish`: the ids in each copy of the stream that could be read. */
  copies: readonly (readonly number[])[] = [];
  readonly #client: SteadyClient;
  readonly #plan: StreamPlan;
  readonly #consuming: ConsumerMessages[] = [];

  private constructor(client: SteadyClient, plan: StreamPlan) {
    this.#client = client;
    this.#plan = plan;
  }

  /** Creates the stream and its consumer unless they exist, and starts the workers. Loads may share a client. */
  static async open(client: SteadyClient, plan: StreamPlan): Promise<StreamLoad> {
    const { stream, config, ackWaitMs, pullMs } = plan;
    const load = new StreamLoad(client, plan);
    const { streams, consumers } = await load.manager();
    const settings = {
      durable_name: CONSUMER,
      ack_policy: AckPolicy.Explicit,
      ...(ackWaitMs && { ack_wait: nanos(ackWaitMs) }),
    };
    await client.persist(`create ${stream}`, () => streams.add({ ...streamConfig(stream), ...config }));
    await client.persist(`create the consumer of ${stream}`, () => consumers.add(stream, settings));
    for (const [number, connection] of plan.workers.entries()) {
      const js = load.#jetstream(connection);
      const consumer = await client.persist(`open the consumer of ${stream}`, () => js.consumers.get(stream, CONSUMER));
      const callback = (message: JsMsg): void => {
        load.#work(message, `worker ${number}`);
      };
      load.#consuming.push(await consumer.consume({ callback, ...(pullMs && { expires: pullMs }) }));
    }
    return load;
  }

  get stream(): string {
    return this.#plan.stream;
  }

  /** Returns the API at the connection of a publisher. */
  manager(publisher = 0): ReturnType<typeof jetstreamManager> {
    return jetstreamManager(this.#plan.publishers[publisher]!, { ...this.#timeout(), checkAPI: false });
  }

  startPublishing(): void {
    const { publishers, publishes, pauseMs } = this.#plan;
    for (const [publisher, connection] of publishers.entries()) {
      const js = this.#jetstream(connection);
      this.#client.repeat(pauseMs, () => {
        if (publishes === 'awaited') return this.#publish(js, publisher);
        this.#client.inBackground(this.#publish(js, publisher));
        return undefined;
      });
    }
  }

  /**
   * For high rates: each publisher sends `burst()` messages between two pauses, while fewer than `maxOpen` are open.
   * Acknowledgements count until the returned function is called.
   */
  startFlooding(burst: () => number, maxOpen: number): () => void {
    const { publishers, timeoutMs = Infinity } = this.#plan;
    let isCounting = true;
    for (const [number, connection] of publishers.entries()) {
      const publisher = new BurstPublisher(connection, {
        subject: this.stream,
        timeoutMs,
        payloadOf: (id) => this.#payloadOf(id),
        onAck: (id, seq) => {
          if (isCounting) this.ledger.acknowledged(id, performance.now(), seq, number);
        },
      });
      this.#client.repeat(this.#plan.pauseMs, () => {
        publisher.repeatOverdue();
        for (let left = burst(); left > 0 && publisher.open < maxOpen; left--) publisher.publish(nextId++);
        return undefined;
      });
    }
    return () => (isCounting = false);
  }

  /** Publishes an earlier message once more, with its id. Resolves with undefined if that fails. */
  publishAgain(connection: NatsConnection, id: number): Promise<PubAck | undefined> {
    const publish = () => this.#jetstream(connection).publish(this.stream, this.#payloadOf(id), { msgID: `${id}` });
    return this.#client.attempt(`publish ${id} again`, publish);
  }

  mark(): Mark {
    return { id: nextId, atMs: performance.now() };
  }

  /** Returns how long after `mark` each later message was acknowledged, and delivered. */
  since({ id: firstId, atMs }: Mark): Record<'acksMs' | 'deliveriesMs', number[]> {
    const ids = Array.from({ length: nextId - firstId }, (_, at) => firstId + at);
    const elapsed = (eventMs: number | undefined): number[] => (eventMs === undefined ? [] : [eventMs - atMs]);
    return {
      acksMs: ids.flatMap((id) => elapsed(this.ledger.acks.get(id)?.atMs)),
      deliveriesMs: ids.flatMap((id) => elapsed(this.ledger.firstDeliveriesMs.get(id))),
    };
  }

  /** Resolves when `count` messages from after `mark` were acknowledged, and as many delivered. */
  async progress(
    count: number,
    { mark = this.mark(), patienceMs }: { mark?: Mark; patienceMs?: number } = {},
  ): Promise<void> {
    const hasAdvanced = (): boolean => Object.values(this.since(mark)).every(({ length }) => length >= count);
    await waitFor(`publishes and deliveries of ${this.stream}`, hasAdvanced, patienceMs);
  }

  /** Forgets the pauses and the redeliveries so far. */
  restartCounts(): void {
    for (const pulse of [this.ledger.publishes, this.ledger.deliveries]) pulse.restart(performance.now());
    this.redeliveries = 0;
  }

  /** Stops the client, and gives the workers `patienceMs` to get all acknowledged messages. The ledger tells the rest. */
  async stop(patienceMs?: number): Promise<void> {
    const { publishes, deliveries } = this.ledger;
    // Later pauses don't count: the last message may wait for `ack_wait`, if it was in flight when a worker reconnected.
    for (const pulse of [publishes, deliveries]) pulse.beat(performance.now());
    this.pauses = { publishes: publishes.longestPause, deliveries: deliveries.longestPause };
    await this.#client.stop();
    await waitFor('the last deliveries', () => this.ledger.undelivered().length === 0, patienceMs).catch(() => false);
  }

  /** Stops, and reads each copy of the stream until it is complete and delivered, or `patienceMs` have passed again. */
  async finish(patienceMs?: number): Promise<void> {
    await this.stop(patienceMs);
    const { publishers, config } = this.#plan;
    const readers =
      config?.allow_direct === true
        ? publishers.map((connection) => () => this.#readReplica(connection))
        : [() => this.#readThroughConsumer()];
    const settle = async (read: () => Promise<number[]>): Promise<number[][]> => {
      let copies: number[][] = [];
      const isComplete = async (): Promise<boolean> => {
        copies = [await read()];
        const { lost, undelivered } = this.ledger.audit(copies);
        return lost.length + undelivered.length === 0;
      };
      await waitFor('a complete copy', isComplete, patienceMs).catch(() => false);
      return copies;
    };
    this.copies = (await Promise.all(readers.map(settle))).flat();
    this.stopWorkers();
  }

  stopWorkers(): void {
    for (const messages of this.#consuming.splice(0)) messages.stop();
  }

  #timeout(): { timeout?: number } {
    return this.#plan.timeoutMs === undefined ? {} : { timeout: this.#plan.timeoutMs };
  }

  #jetstream(connection: NatsConnection): JetStreamClient {
    return jetstream(connection, this.#timeout());
  }

  #payloadOf(id: number): string {
    return `${id}`.padEnd(this.#plan.payloadBytes ?? 0, ` ${id}`);
  }

  /** Returns the id of a message, or a negative number if its payload is not one that was published. */
  idOf(payload: string): number {
    const id = parseInt(payload, 10);
    return payload === this.#payloadOf(id) ? id : DAMAGED;
  }

  async #publish(js: JetStreamClient, publisher: number): Promise<void> {
    const id = nextId++;
    const [subject, payload] = [this.stream, this.#payloadOf(id)];
    const ack = await (this.#plan.publishes === 'once'
      ? this.#client.attempt(`publish to ${subject}`, () => js.publish(subject, payload))
      : this.#client.publish(js, { subject, id, payload }));
    if (ack !== undefined) this.ledger.acknowledged(id, performance.now(), ack.seq, publisher);
  }

  #work(message: JsMsg, worker: string): void {
    const id = this.idOf(message.string());
    if (id === DAMAGED) return;
    this.ledger.delivered(id, worker, performance.now());
    if (message.redelivered) this.redeliveries++;
    if (this.#plan.confirmsAcks !== true) {
      message.ack();
      return;
    }
    const confirm = async (): Promise<void> => {
      if (await message.ackAck(this.#timeout())) this.ledger.confirmed(id, worker);
    };
    void this.#client.attempt(`ack ${id}`, confirm);
  }

  async #readThroughConsumer(): Promise<number[]> {
    const js = this.#jetstream(this.#plan.publishers[0]!);
    const { messages } = (await (await this.manager()).streams.info(this.stream)).state;
    const payloads: string[] = [];
    if (messages === 0) return [];
    const reader = await js.consumers.get(this.stream);
    for await (const message of await reader.fetch({ max_messages: messages })) payloads.push(message.string());
    if (payloads.length < messages) throw new Error(`only ${payloads.length} of ${messages} messages arrived`);
    return intact(payloads.map((payload) => this.idOf(payload)));
  }

  async #readReplica(connection: NatsConnection): Promise<number[]> {
    const read = new ReplicaRead(this);
    await read.continueAt(`nats://${connection.getServer()}`);
    if (!read.isComplete) throw new Error(read.isOver ? 'the replica is too slow' : 'no replica answers');
    return intact(read.ids);
  }
}

function intact(ids: readonly number[]): number[] {
  return ids.filter((id) => id !== DAMAGED);
}
