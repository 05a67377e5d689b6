/** Times the steps of one errand, which a client runs on one node while other nodes are sick. */
import type { Client } from '../clients/client.ts';
import { tryApi } from '../clients/jetstream.ts';
import type { Stage } from '../stage.ts';

const POLL_MS = 40;

class GivenUp extends Error {}

export interface Terms {
  readonly limitMs: number;
  /** False: a step that fails or is late only ends the errand. */
  readonly isBinding: boolean;
}

export type Errand = (visit: Visit) => Promise<unknown>;

export class Visit {
  readonly client: Client;
  readonly terms: Terms;
  readonly #stage: Stage;
  #isOver = false;

  constructor(stage: Stage, client: Client, terms: Terms) {
    this.#stage = stage;
    this.client = client;
    this.terms = terms;
  }

  async run(errand: Errand): Promise<void> {
    try {
      await errand(this);
    } catch (error) {
      if (!(error instanceof GivenUp)) throw error;
    }
    this.#isOver = true;
  }

  /** Waits for `work`, and ends the errand if that is late. */
  async step<T>(what: string, work: Promise<T>): Promise<T> {
    const { limitMs } = this.terms;
    const done = await new Promise<{ readonly result: T } | undefined>((resolve, reject) => {
      const timer = this.#stage.world.clients.after(limitMs, resolve.bind(undefined, undefined));
      work.then((result) => {
        timer.cancel();
        resolve({ result });
      }, reject);
    });
    return done === undefined ? this.fail(what, `takes more than ${limitMs} ms`) : done.result;
  }

  /** A step that lasts until `holds` is true. */
  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const holding = this.#stage.world.within(Infinity, what, () => this.#isOver || holds(), POLL_MS);
    await this.step(what, holding);
  }

  /** A step that calls the JetStream API, and must succeed. */
  async call<T = object>(call: string, body?: object): Promise<T> {
    const outcome = await this.step(call, tryApi<T>(this.client, call, body));
    return outcome.kind === 'done' ? outcome.value : this.fail(call, `ends with ${JSON.stringify(outcome)}`);
  }

  fail(what: string, how: string): never {
    if (this.terms.isBinding) this.#stage.history.violation(`${what} through ${this.client.node.name} ${how}`);
    throw new GivenUp();
  }
}
