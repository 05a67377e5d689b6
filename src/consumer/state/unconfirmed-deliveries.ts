/**
 * Counts the deliveries of a push consumer that its client has not confirmed yet, by answering a later flow-control
 * request. Until then they may be in a socket of a node that is about to fail. So only confirmed deliveries are
 * recorded, and the next leader repeats the others. The client's node drops those that the subscription has had
 * (router/received-series.ts), and an orderly handover avoids the repeat (leader/unconfirmed-handover.ts).
 *
 * Only the number of deliveries and the last sequence are kept: without acks, replicas need nothing else.
 */
import type { ConsumerConfig } from '../types.ts';

/** Deliveries of `count` messages, the last of them `lastSeq`, at `atMs`. */
export interface Deliveries {
  readonly count: number;
  readonly lastSeq: number;
  readonly atMs: number;
}

const NONE: Deliveries = { count: 0, lastSeq: 0, atMs: 0 };

/**
 * True if a consumer's deliveries are recorded only when the client confirms them. Excluded are durable consumers
 * without acks, which deliver each message at most once, and direct ones, which end with their leader.
 */
export function isConfirmedByFlow(config: ConsumerConfig): boolean {
  return config.ackPolicy === 'none' && config.flowControl && config.durableName === '' && !config.direct;
}

export class UnconfirmedDeliveries {
  #count = 0;
  #lastSeq = 0;
  #atMs = 0;
  /** Deliveries made before the current flow-control request. */
  #asked = NONE;

  get size(): number {
    return this.#count;
  }

  add(seq: number, atMs: number, count = 1): void {
    this.#count += count;
    this.#lastSeq = seq;
    this.#atMs = atMs;
  }

  /** A flow-control request was sent. Its answer will confirm all deliveries so far. */
  asked(): void {
    this.#asked = { count: this.#count, lastSeq: this.#lastSeq, atMs: this.#atMs };
  }

  /** The client answered the request. Returns the deliveries that the answer confirms. */
  confirm(): Deliveries {
    const confirmed = this.#asked;
    this.#asked = NONE;
    this.#count -= confirmed.count;
    return confirmed;
  }
}
