/**
 * An application: a connection of the official JavaScript client with its defaults, and the judge of its stalls.
 *
 * A reader fails if its library reports missed heartbeats, unless its own node has stopped and it has since not pulled
 * at all, or asked its replacement for too little.
 */
import { jetstream, type ConsumerMessages, type JetStreamClient } from '@nats-io/jetstream';
import { connect, TimeoutError, type NatsConnection } from '@nats-io/transport-node';
import type { ServerProcess } from '../harness/server-process.ts';
import type { Outages } from './outages.ts';
import { meet, since, type Period } from './period.ts';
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
  readonly #outages: Outages;
  #operation: Operation | undefined;
  /** The last move: from the signal to its node until that is ready again, and the application is connected. */
  #move: Period | undefined;
  #isConnected = true;
  /** How often the connection has come back during a move. */
  #moves = 0;

  private constructor(connection: NatsConnection, node: string, verdict: Verdict, outages: Outages) {
    this.#connection = connection;
    this.node = node;
    this.#verdict = verdict;
    this.#outages = outages;
    void this.#countMoves();
  }

  async #countMoves(): Promise<void> {
    for await (const { type } of this.#connection.status()) {
      if (type === 'disconnect' || type === 'reconnect') this.#isConnected = type === 'reconnect';
      if (type === 'reconnect' && this.isMoving) this.#moves++;
    }
  }

  /** The library learns the other nodes' addresses from this one. */
  static async start({ url, name }: ServerProcess, verdict: Verdict, outages: Outages): Promise<Application> {
    return new Application(await connect({ servers: url }), name, verdict, outages);
  }

  /** True if the current step stops the application's node. */
  get losesNode(): boolean {
    return this.#operation !== undefined && stops(this.#operation, this.node);
  }

  get isMoving(): boolean {
    return this.#move?.untilMs === Infinity;
  }

  hasMovedIn(period: Period): boolean {
    return this.#move !== undefined && meet(this.#move, period);
  }

  /** Call it when the application's node gets its signal. Resolves when the move is over. */
  async moveDuring(restart: Promise<unknown>): Promise<void> {
    const fromMs = Date.now();
    this.#move = { fromMs, untilMs: Infinity };
    await restart;
    await this.#verdict.waitFor(`the application of ${this.node} to reconnect`, () => this.#isConnected);
    this.#move = since(fromMs);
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
        if (type === 'reset') wasReplacedInMove ||= this.isMoving || movesAtPull < this.#moves;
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

  /** Makes a call of the library that sends requests. One that has timed out in a move or hold-up is repeated once. */
  async call<T>(reader: string, call: () => Promise<T>): Promise<T> {
    const calledMs = Date.now();
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof TimeoutError)) throw error;
      const period = since(calledMs);
      const hasMoved = this.hasMovedIn(period);
      if (!hasMoved && !(await this.#outages.haveDelayed(period))) throw error;
      this.#verdict.findUnless(
        hasMoved ? 'timeout' : 'timeoutInHoldUp',
        'failed call',
        `${reader} at ${this.node} has timed out`,
      );
      await this.#verdict.waitFor(`the move from ${this.node}`, () => !this.isMoving);
      return call();
    }
  }
}
