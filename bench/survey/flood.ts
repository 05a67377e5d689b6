/** Sends core messages as fast as their readers take them. */
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';

/** Time for a new subscription to reach the other nodes. */
const INTEREST_MS = 300;
const MAX_AHEAD = 1000;

/** Counts the messages that readers get. Only one task may wait for them. */
export class Arrivals {
  #count = 0;
  #awaited: { readonly count: number; readonly resolve: () => void } | undefined;

  readonly callback = (): void => {
    if (++this.#count === this.#awaited?.count) this.#awaited.resolve();
  };

  /** Subscribes, and resolves when the other nodes know of that. */
  static async at(reader: NatsConnection, subject: string): Promise<Arrivals> {
    const arrivals = new Arrivals();
    reader.subscribe(subject, { callback: arrivals.callback });
    await spread([reader]);
    return arrivals;
  }

  async reach(count: number): Promise<void> {
    if (this.#count < count) await new Promise<void>((resolve) => (this.#awaited = { count, resolve }));
  }

  /** Calls `send` for the numbers below `count`, each of which must cause one arrival. */
  async flood(count: number, send: (number: number) => void, ahead = MAX_AHEAD): Promise<void> {
    for (let sent = 1; sent <= count; sent++) {
      send(sent - 1);
      if (sent % ahead === 0) await this.reach(sent - ahead);
    }
    await this.reach(count);
  }
}

/** Resolves when all nodes know the subscriptions of these connections. */
export async function spread(connections: readonly NatsConnection[]): Promise<void> {
  await Promise.all(connections.map((connection) => connection.flush()));
  await delay(INTEREST_MS);
}

/** Answers each request on `subject` with its own payload. */
export async function echo(service: NatsConnection, subject: string): Promise<void> {
  service.subscribe(subject, { queue: 'q', callback: (_, request) => void request.respond(request.data) });
  await spread([service]);
}
