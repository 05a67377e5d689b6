/** Follows the pull requests of one consumer, from the request to its last message or the status that ends it. */
import type { Complain } from './checkers.ts';

export interface Pull {
  readonly sentMs: number;
  /** When it must have ended. */
  readonly endMs: number;
  readonly priority: number;
  /** False if the consumer may pass it over, as for an overflow that is too small, or another client's pin. */
  readonly takesAny: boolean;
  left: number;
}

export class PullModel {
  readonly #complain: Complain;
  /** By their inboxes. */
  readonly #open = new Map<string, Pull>();
  readonly #filled = new Set<string>();

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  get open(): Pull[] {
    return [...this.#open.values()];
  }

  sent(inbox: string, pull: Pull): void {
    this.#open.set(inbox, pull);
  }

  /** Returns the request that got the message, if it is known. */
  delivered(inbox: string): Pull | undefined {
    if (this.#filled.has(inbox)) this.#complain(`${inbox} got more than it has asked for`);
    const pull = this.#open.get(inbox);
    if (pull === undefined || --pull.left > 0) return pull;
    this.#filled.add(inbox);
    return this.ended(inbox);
  }

  ended(inbox: string): Pull | undefined {
    const pull = this.#open.get(inbox);
    this.#open.delete(inbox);
    return pull;
  }

  /** The consumer was reset or deleted, which may end its requests in other ways. */
  forget(): void {
    this.#open.clear();
  }
}
