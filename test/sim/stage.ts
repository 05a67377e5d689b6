/**
 * The state that the workloads and the faults of a simulated run share: the phase of the run, and the deadline for its
 * recovery.
 */
import type { Random } from './random.ts';
import { Client, type ClientOptions } from './clients/client.ts';
import { addConsumer, addStream } from './clients/jetstream.ts';
import { Operator } from './clients/operator.ts';
import type { History } from './history.ts';
import { Inspector } from './inspector.ts';
import type { World } from './world.ts';

/** After the last fault has ended, all old and new work must be done within this time. */
export const RECOVERY_MS = 20_000;

/** Starts clients. It resolves with the checks for the end of the run, when the faults and the load have ended. */
export type Workload = (stage: Stage) => Promise<() => Promise<void>>;

export interface StreamShape {
  readonly num_replicas: number;
  readonly storage: 'file' | 'memory';
}

export class Stage {
  readonly world: World;
  readonly history: History;
  readonly random: Random;
  operator: Operator;
  /** It sees nothing until it is attached. */
  readonly inspector: Inspector;
  /** Streams that last for the whole run. Faults may change their members. */
  readonly streams: string[] = [];
  /** The nodes that have lost their disk or were removed, and with them the streams that had their only replica there. */
  readonly lostNodes = new Set<string>();
  /** Where the streams of `addStream` begin, unless they copy from others. */
  readonly firstSeq: number;
  /** In a gentle run: replaces the settings of each stream of `addStream`. */
  readonly shape: StreamShape | undefined;
  #deadlineMs: number | undefined;
  #clients = 0;

  constructor(world: World, firstSeq = 1, shape?: StreamShape) {
    this.shape = shape;
    this.firstSeq = firstSeq;
    this.world = world;
    this.history = world.history;
    this.random = world.random;
    this.operator = new Operator(world);
    this.inspector = new Inspector(world);
  }

  get faultsAreOver(): boolean {
    return this.#deadlineMs !== undefined;
  }

  endFaults(): void {
    this.history.note('FAULTS', 'are over');
    this.#deadlineMs = this.world.nowMs + RECOVERY_MS;
  }

  /** All clients leave, and a new operator comes. */
  dismissClients(): void {
    this.history.note('CLIENTS', 'leave');
    this.world.replaceClients();
    this.operator = new Operator(this.world);
  }

  client(role: string, options?: ClientOptions): Client {
    return new Client(this.world, `${role}${++this.#clients}`, options);
  }

  /** Like `World.within`, until the deadline of the recovery. Before the faults, the same time counts from now. */
  eventually<T>(
    what: string | (() => string),
    attempt: () => Promise<T | undefined | false> | T | undefined | false,
  ): Promise<T> {
    return this.world.within((this.#deadlineMs ?? this.world.nowMs + RECOVERY_MS) - this.world.nowMs, what, attempt);
  }

  healthy(): Promise<boolean> {
    const { operator } = this;
    return this.eventually(
      () => `all nodes are healthy (${operator.problem})`,
      () => operator.areHealthy(),
    );
  }

  /** Creates a lasting stream, by default with three replicas. */
  async addStream(name: string, config: object): Promise<void> {
    const { mirror, sources = [] } = config as { mirror?: object; sources?: object[] };
    const beginsLate = this.firstSeq > 1 && mirror === undefined && sources.length === 0;
    const whole = {
      num_replicas: 3,
      duplicate_window: 3600e9,
      ...config,
      ...this.shape,
      ...(beginsLate && { first_seq: this.firstSeq }),
    };
    await this.eventually(`${name} is created`, () => addStream(this.operator.admin, name, whole));
    this.streams.push(name);
  }

  async addConsumer(consumer: string, config: object): Promise<void> {
    await this.eventually(`${consumer} is created`, () => addConsumer(this.operator.admin, consumer, config));
  }

  /**
   * Repeats `step` until the faults are over, with pauses of `meanPauseMs` on average. Returns a function that waits for
   * the last step.
   */
  repeat(what: string, meanPauseMs: number, step: () => Promise<unknown>): () => Promise<unknown> {
    let isOver = false;
    void (async () => {
      for (;;) {
        await this.world.sleep(2 * meanPauseMs * this.random.next());
        if (this.faultsAreOver) break;
        await step();
      }
      isOver = true;
    })();
    return () => this.eventually(`${what} is done`, () => isOver);
  }
}
