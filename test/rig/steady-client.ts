/**
 * A client that keeps working through faults. It retries calls of an official client until they succeed, keeps loops of
 * them running in the background, and counts what an application would have noticed.
 */
import { setTimeout as delay } from 'node:timers/promises';

export interface SteadyOptions {
  /** The pause before a call is repeated. */
  readonly retryMs?: number;
  /** A call that has failed for this long is given up. */
  readonly patienceMs?: number;
  /** Describes the connections, for the report of a failure. */
  readonly whereabouts?: () => string;
}

export interface Tally {
  answered: number;
  /** The longest time from a call's first attempt to its answer. */
  slowestMs: number;
  /** One line for each call whose first attempt failed. */
  readonly failures: string[];
}

/** The JetStream client of either generation of the official library. */
export interface Publisher<Ack> {
  publish(subject: string, payload: string | Uint8Array, options: { msgID: string }): Promise<Ack>;
}

export interface Message {
  readonly subject: string;
  readonly id: string | number;
  readonly payload: string | Uint8Array;
}

const RETRY_MS = 50;
const PATIENCE_MS = 300_000;

export class SteadyClient {
  readonly #options: SteadyOptions;
  readonly #tasks = new Set<Promise<unknown>>();
  readonly #errors: unknown[] = [];
  #tally = emptyTally();
  #isStopped = false;

  constructor(options: SteadyOptions = {}) {
    this.#options = options;
  }

  get tally(): Readonly<Tally> {
    return this.#tally;
  }

  /** Returns the tally, and begins a new one. */
  takeTally(): Readonly<Tally> {
    const taken = this.#tally;
    this.#tally = emptyTally();
    return taken;
  }

  /** Repeats a publish with its id until it is acknowledged, so only a defect of the server can store it twice. */
  publish<Ack>(publisher: Publisher<Ack>, { subject, id, payload }: Message): Promise<Ack> {
    return this.persist(`publish ${id} to ${subject}`, () => publisher.publish(subject, payload, { msgID: `${id}` }));
  }

  /** Repeats a call until it succeeds. Rejects if it still fails after the client's patience, or after `stop`. */
  persist<T>(what: string, call: () => Promise<T>): Promise<T> {
    return this.#call(what, call, this.#options.patienceMs ?? PATIENCE_MS);
  }

  /** Makes a call once. Resolves with undefined if it fails. */
  attempt<T>(what: string, call: () => Promise<T>): Promise<T | undefined> {
    return this.#call(what, call, -1).catch(() => undefined);
  }

  /** Runs `step` until `stop`, with a pause after each. A step that returns no promise makes calls at a fixed rate. */
  repeat(pauseMs: number, step: (turn: number) => Promise<unknown> | undefined): void {
    const loop = async (): Promise<void> => {
      for (let turn = 0; !this.#isStopped; turn++) {
        await step(turn);
        await delay(pauseMs);
      }
    };
    this.inBackground(loop());
  }

  /** Makes `stop` wait for a task, and report its error. */
  inBackground(task: Promise<unknown>): undefined {
    const ended = task
      .catch((error: unknown) => {
        if (!this.#isStopped) this.#errors.push(error);
      })
      .finally(() => this.#tasks.delete(ended));
    this.#tasks.add(ended);
  }

  /** Ends loops and repetitions, and waits for the attempts in flight. Rejects if a task had failed before. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    while (this.#tasks.size > 0) await Promise.all(this.#tasks);
    const [error] = this.#errors.splice(0);
    if (error !== undefined) throw new Error('a task of the client has failed', { cause: error });
  }

  async #call<T>(what: string, call: () => Promise<T>, patienceMs: number): Promise<T> {
    const { retryMs = RETRY_MS, whereabouts } = this.#options;
    const beginMs = performance.now();
    for (let isFirst = true; ; isFirst = false) {
      try {
        const answer = await call();
        this.#tally.answered++;
        this.#tally.slowestMs = Math.max(this.#tally.slowestMs, performance.now() - beginMs);
        return answer;
      } catch (error) {
        const place = whereabouts === undefined ? '' : `, clients at ${whereabouts()}`;
        if (isFirst) this.#tally.failures.push(`${timeOfDay(performance.now())} ${what}: ${String(error)}${place}`);
        const isOver = this.#isStopped || performance.now() - beginMs > patienceMs;
        if (isOver) throw new Error(`gave up: ${what}`, { cause: error });
      }
      await delay(retryMs);
    }
  }
}

function emptyTally(): Tally {
  return { answered: 0, slowestMs: 0, failures: [] };
}

/** Converts a time of `performance.now()`, so that the moment can be found in the servers' logs. */
export function timeOfDay(atMs: number): string {
  return new Date(performance.timeOrigin + atMs).toISOString().slice(11, 23);
}
