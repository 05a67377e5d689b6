/**
 * A queue that serves its clients round-robin, so that a client with many items delays only itself. The items of one
 * client keep their order.
 */
import { Fifo } from './fifo.ts';

export class FairQueue<Client, T> {
  /** No queue is empty. The client that is served next comes first. */
  readonly #queues = new Map<Client, Fifo<T>>();

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  has(client: Client): boolean {
    return this.#queues.has(client);
  }

  add(client: Client, item: T): void {
    let queue = this.#queues.get(client);
    if (queue === undefined) this.#queues.set(client, (queue = new Fifo()));
    queue.push(item);
  }

  /** Returns false if the item does not wait. */
  remove(client: Client, item: T): boolean {
    const queue = this.#queues.get(client);
    if (queue?.remove(item) !== true) return false;
    if (queue.size === 0) this.#queues.delete(client);
    return true;
  }

  /** Yields each client's oldest item. A client that is served meanwhile comes again after the others. */
  *firstItems(): Generator<T> {
    for (const queue of this.#queues.values()) yield queue.first!;
  }

  /** Removes and returns the oldest item of `client`, or else of the next one. That client then comes last. */
  shift(client: Client | undefined = this.#queues.keys().next().value): T | undefined {
    if (client === undefined) return undefined;
    const queue = this.#queues.get(client);
    const item = queue?.shift();
    this.#queues.delete(client);
    if (queue?.first !== undefined) this.#queues.set(client, queue);
    return item;
  }
}
