/**
 * Owns the load of an application: a steady rate of messages with ids, to many streams and subjects, through every node,
 * and for each stream a worker that acknowledges every message. Messages leave at their planned times whether or not
 * earlier ones were answered, and latencies count from those times, so a stall of the servers shows in full.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { AckPolicy, connect } from 'nats';
import type { Servers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { Random } from '../test/sim/random.ts';
import { LineClient } from './line-client.ts';

const PAYLOAD_BYTES = 512;
const SUBJECTS_PER_STREAM = 10_000;
const PUBLISHERS_PER_NODE = 2;
/** A worker keeps two pull requests of this size open. */
const PULL_BATCH = 250;
const PULL = JSON.stringify({ batch: PULL_BATCH, expires: 600e9 });

export interface LoadPlan {
  /** Messages a second, to all streams together. */
  readonly rate: number;
  readonly streams: number;
}

/** Milliseconds from the planned time of each message to its acknowledgement, and to its delivery. */
export interface Latencies {
  readonly acks: number[];
  readonly deliveries: number[];
}

export class ApplicationLoad {
  readonly #plan: LoadPlan;
  readonly #publishers: LineClient[] = [];
  readonly #workers: LineClient[] = [];
  readonly #random = new Random(1);
  #sent = 0;
  /** The current run: its first message, and the planned time of that. */
  #run = { first: 0, startMs: 0 };
  #latencies: Latencies = { acks: [], deliveries: [] };

  private constructor(plan: LoadPlan) {
    this.#plan = plan;
  }

  /** Creates the streams and their consumers, and connects all clients. */
  static async prepare(servers: Servers, plan: LoadPlan): Promise<ApplicationLoad> {
    await createStreams(servers, plan.streams);
    const load = new ApplicationLoad(plan);
    const portOf = (number: number): number => servers.nodes[number % servers.nodes.length]!.port;
    for (let stream = 0; stream < plan.streams; stream++) await load.#addWorker(portOf(stream), stream);
    for (let at = 0; at < PUBLISHERS_PER_NODE * servers.nodes.length; at++) await load.#addPublisher(portOf(at), at);
    return load;
  }

  /** Publishes for this long, and resolves when every message was acknowledged and delivered. */
  async run(seconds: number): Promise<Latencies> {
    const count = Math.round(seconds * this.#plan.rate);
    const end = this.#sent + count;
    const latencies: Latencies = (this.#latencies = { acks: [], deliveries: [] });
    this.#run = { first: this.#sent, startMs: performance.now() };
    while (this.#sent < end) {
      while (this.#sent < end && this.#lateMs(this.#sent) >= 0) this.#publish(this.#sent++);
      for (const publisher of this.#publishers) publisher.flush();
      await sleep(1);
    }
    await waitFor('the last answers', () => Math.min(latencies.acks.length, latencies.deliveries.length) >= count);
    return latencies;
  }

  close(): void {
    for (const client of [...this.#publishers, ...this.#workers]) client.close();
  }

  /** Time since message `number` was to be sent. */
  #lateMs(number: number): number {
    return performance.now() - this.#run.startMs - ((number - this.#run.first) * 1000) / this.#plan.rate;
  }

  #publish(number: number): void {
    const random = this.#random;
    const publisher = random.below(this.#publishers.length);
    this.#publishers[publisher]!.publish(
      `s${random.below(this.#plan.streams)}.customer.${random.below(SUBJECTS_PER_STREAM)}`,
      {
        reply: `acks.${publisher}.${number}`,
        header: `Nats-Msg-Id: order-${number}`,
        payload: `${number} `.padEnd(PAYLOAD_BYTES, 'x'),
      },
    );
  }

  async #addPublisher(port: number, number: number): Promise<void> {
    const inbox = `acks.${number}.`;
    const publisher = await LineClient.open(port, `${inbox}*`, ({ subject, payload }) => {
      if (payload.includes('"error"')) throw new Error(`a publish failed: ${payload}`);
      this.#latencies.acks.push(this.#lateMs(Number(subject.slice(inbox.length))));
    });
    this.#publishers.push(publisher);
  }

  async #addWorker(port: number, stream: number): Promise<void> {
    const inbox = `worker.${stream}`;
    let received = 0;
    const pull = (): void => {
      worker.publish(`$JS.API.CONSUMER.MSG.NEXT.S${stream}.worker`, { reply: inbox, payload: PULL });
    };
    const worker = await LineClient.open(port, inbox, ({ reply, payload }) => {
      // A status ends a pull request, as when the consumer gets another leader.
      if (reply === '' || ++received % PULL_BATCH === 0) pull();
      if (reply === '') return;
      this.#latencies.deliveries.push(this.#lateMs(Number.parseInt(payload)));
      worker.publish(reply, { payload: '+ACK' });
    });
    pull();
    pull();
    worker.flush();
    this.#workers.push(worker);
  }
}

async function createStreams(servers: Servers, streams: number): Promise<void> {
  const connection = await connect({ servers: servers.urls });
  const jsm = await waitFor('JetStream', () => connection.jetstreamManager());
  const consumer = { durable_name: 'worker', ack_policy: AckPolicy.Explicit, max_ack_pending: 10_000 };
  for (let number = 0; number < streams; number++) {
    const config = { name: `S${number}`, subjects: [`s${number}.>`], num_replicas: Math.min(3, servers.nodes.length) };
    await waitFor(`the stream ${config.name}`, () => jsm.streams.add(config));
    await waitFor(`the consumer of ${config.name}`, () => jsm.consumers.add(config.name, consumer));
  }
  await connection.close();
}
