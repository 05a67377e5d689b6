/** Owns remembering the most recently closed connections, for `/connz?state=closed`. */
import type { ConnectionReport, SubscriptionReport } from './connection-report.ts';

/** Memory for the subscriptions of all remembered connections. Those of the oldest ones are forgotten first. */
const SUBSCRIPTIONS_BYTES = 1024 * 1024;
/** Memory of one subscription, without its texts. */
const BYTES_PER_SUBSCRIPTION = 128;
/** A connection with more subscriptions is remembered without them. */
export const MAX_REMEMBERED_SUBSCRIPTIONS = 1024;

export class ConnectionHistory {
  readonly #capacity: number;
  readonly #reports: ConnectionReport[] = [];
  /** By connection id, oldest first. */
  readonly #subscriptions = new Map<number, readonly SubscriptionReport[]>();
  #subscriptionsBytes = 0;
  /** Index of the oldest report once the ring buffer is full. */
  #oldest = 0;
  /** The number of connections ever closed, including forgotten ones. */
  total = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  add(report: ConnectionReport, subscriptions: readonly SubscriptionReport[] = []): void {
    this.total++;
    if (this.#capacity === 0) return;
    if (subscriptions.length > 0) this.#remember(report.connectionId, subscriptions);
    if (this.#reports.length < this.#capacity) {
      this.#reports.push(report);
      return;
    }
    this.#forget(this.#reports[this.#oldest]!.connectionId);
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

  #remember(connectionId: number, subscriptions: readonly SubscriptionReport[]): void {
    this.#subscriptions.set(connectionId, subscriptions);
    this.#subscriptionsBytes += bytesOf(subscriptions);
    for (const oldest of this.#subscriptions.keys()) {
      if (this.#subscriptionsBytes <= SUBSCRIPTIONS_BYTES) return;
      this.#forget(oldest);
    }
  }

  #forget(connectionId: number): void {
    this.#subscriptionsBytes -= bytesOf(this.#subscriptions.get(connectionId) ?? []);
    this.#subscriptions.delete(connectionId);
  }
}

function bytesOf(subscriptions: readonly SubscriptionReport[]): number {
  let bytes = 0;
  for (const { subject, queue = '', sid } of subscriptions)
    bytes += BYTES_PER_SUBSCRIPTION + subject.length + queue.length + sid.length;
  return bytes;
}
