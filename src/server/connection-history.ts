/** Remembers the most recently closed connections, for `/connz?state=closed`. */
import { Cache } from '../base/collections/cache.ts';
import { excerpt } from '../base/text/excerpt.ts';
import type { ConnectionReport, SubscriptionReport } from './connection-report.ts';

/** Memory for the subscriptions of all remembered connections. Those of the oldest ones are forgotten first. */
const SUBSCRIPTIONS_BYTES = 1024 * 1024;
/** Memory of one subscription, without its texts. */
const BYTES_PER_SUBSCRIPTION = 128;
/** Longest remembered name and JWT. Even a client that is refused chooses its names, and a CONNECT may be long. */
const NAME_BYTES = 1024;
const JWT_BYTES = 4096;
/** A connection with more subscriptions is remembered without them. */
export const MAX_REMEMBERED_SUBSCRIPTIONS = 1024;

export class ConnectionHistory {
  readonly #capacity: number;
  readonly #reports: ConnectionReport[] = [];
  /** By connection id. */
  readonly #subscriptions = new Cache<number, readonly SubscriptionReport[]>(SUBSCRIPTIONS_BYTES, { sizeOf: bytesOf });
  /** Index of the oldest report once the ring buffer is full. */
  #oldest = 0;
  /** The number of connections ever closed, including forgotten ones. */
  total = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  add(whole: ConnectionReport, subscriptions: readonly SubscriptionReport[] = []): void {
    this.total++;
    if (this.#capacity === 0) return;
    const report = shortened(whole);
    if (subscriptions.length > 0) this.#subscriptions.set(report.connectionId, subscriptions);
    if (this.#reports.length < this.#capacity) {
      this.#reports.push(report);
      return;
    }
    this.#subscriptions.delete(this.#reports[this.#oldest]!.connectionId);
    this.#reports[this.#oldest] = report;
    this.#oldest = (this.#oldest + 1) % this.#capacity;
  }

  /** All remembered connections, oldest first. */
  all(): ConnectionReport[] {
    return [...this.#reports.slice(this.#oldest), ...this.#reports.slice(0, this.#oldest)];
  }

  subscriptionsOf({ connectionId }: ConnectionReport): readonly SubscriptionReport[] {
    return this.#subscriptions.get(connectionId) ?? [];
  }
}

function shortened(report: ConnectionReport): ConnectionReport {
  const short = { ...report };
  for (const field of ['name', 'lang', 'version', 'user'] as const) short[field] = excerpt(report[field], NAME_BYTES);
  if ((short.signed?.jwt?.length ?? 0) > JWT_BYTES) short.signed = { ...short.signed!, jwt: undefined };
  return short;
}

function bytesOf(subscriptions: readonly SubscriptionReport[]): number {
  let bytes = 0;
  for (const { subject, queue = '', sid } of subscriptions)
    bytes += BYTES_PER_SUBSCRIPTION + subject.length + queue.length + sid.length;
  return bytes;
}
