/** An application: a connection of the official JavaScript client with its defaults, and the judge of its stalls. */
import { jetstream, type ConsumerMessages, type JetStreamClient } from '@nats-io/jetstream';
import { connect, TimeoutError, type NatsConnection } from '@nats-io/transport-node';
import type { ServerProcess } from '../harness/server-process.ts';
import { stops, type Operation } from './plan.ts';
import type { Verdict } from './verdict.ts';

const ROUTINE = new Set(['next', 'discard', 'flow_control']);
/** With its defaults, `consume()` pulls again once it has got this many of the messages that it counts on. */
const REFILL_MESSAGES = 25;

export class Application {
  /** The node that the application was connected to when the current step began. */
  node: string;
  readonly #connection: NatsConnection;
  readonly #verdict: Verdict;
  #operation: Operation | undefined;
  /** How often the connection has come back while its node was stopping. */
  #moves = 0;

  private constructor(connection: NatsConnection, node: string, verdict: Verdict) {
    this.#connection = connection;
    this.node = node;
    this.#verdict = verdict;
    void this.#countMoves();
  }

  async #countMoves(): Promise<void> {
    for await (const { type } of this.#connection.status()) if (type === 'reconnect' && this.losesNode) this.#moves++;
  }

  /** The library learns the other nodes' addresses from this one. */
  static async start({ url, name }: ServerProcess, verdict: Verdict): Promise<Application> {
    return new Application(await connect({ servers: url }), name, verdict);
  }

  /** True if the current step stops the application's node. */
  get losesNode(): boolean {
    return this.#operation !== undefined && stops(this.#operation, this.node);
  }

  beginStep(operation: Operation): void {
    this.node = this.#connection.info?.server_name ?? this.node;
    this.#operation = operation;
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  /**
   * Returns a client for one reader. Buckets and object stores don't pass on the notifications of their consumers, so
   * this client listens to each push consumer that it creates.
   */
  clientFor(reader: string): JetStreamClient {
    const js = jetstream(this.#connection);
    const getPushConsumer = js.consumers.getPushConsumer.bind(js.consumers);
    js.consumers.getPushConsumer = async (stream, options) => {
      const consumer = await getPushConsumer(stream, options);
      const consume = consumer.consume.bind(consumer);
      consumer.consume = async (settings) => this.observe(reader, await consume(settings), { pulls: false });
      return consumer;
    };
    return js;
  }

  /** Reports it if the library says that `messages` has missed its heartbeats. */
  observe(reader: string, messages: ConsumerMessages, { pulls = true } = {}): ConsumerMessages {
    const listen = async (): Promise<void> => {
      // An ordered consumer that is replaced during a move may ask for too little. Its stall can outlast the step.
      let wasReplacedInMove = false;
      let asksTooLittle = false;
      // After a move, the library pulls only once it has its consumer's info, and waits 30 s if that request times out.
      // Its first pull comes before any notification.
      let movesAtPull = this.#moves;
      for await (const status of messages.status()) {
        const { type } = status;
        if (type === 'reset') wasReplacedInMove ||= this.losesNode;
        if (type === 'next') asksTooLittle = status.options.batch < REFILL_MESSAGES;
        if (type === 'next') movesAtPull = this.#moves;
        if (!ROUTINE.has(type)) this.#verdict.note(`${reader} at ${this.node}: ${type}`);
        if (type !== 'heartbeats_missed') continue;
        const hasNotPulled = pulls && movesAtPull < this.#moves;
        const excuse = hasNotPulled ? 'noPull' : wasReplacedInMove && asksTooLittle ? 'stall' : undefined;
        wasReplacedInMove = false;
        this.#verdict.findUnless(excuse, 'missed heartbeats', `${reader} at ${this.node}`);
      }
    };
    void listen();
    return messages;
  }

  /** Makes a call of the library that sends requests, and repeats it after a time-out. */
  async call<T>(reader: string, call: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await call();
      } catch (error) {
        if (!(error instanceof TimeoutError)) throw error;
        const excuse = this.#operation?.kind === 'restart' ? 'timeout' : undefined;
        this.#verdict.findUnless(excuse, 'failed call', `${reader} at ${this.node} has timed out`);
        if (excuse === undefined) throw error;
      }
    }
  }
}
