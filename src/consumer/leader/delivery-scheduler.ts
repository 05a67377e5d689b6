/**
 * Lets the consumers of a stream take turns at delivering. Consumers with messages to deliver form a ring; each gets a
 * bounded slice, and each turn of the event loop a bounded number of slices.
 *
 * Only a confirmed leader delivers. A leader that was replaced without knowing it also doesn't know which acks its
 * successor has accepted, and would deliver those messages again.
 */
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SliceMeter } from '../../base/concurrency/slices.ts';
import type { ConsumerHost } from '../../stream/index.ts';
import type { DeliveryBudget } from '../core/dispatcher.ts';
import { CONFIRMATION_RETRY_MS, STALE_CONFIRMATION_MS } from '../time-limits.ts';

/** Smallest slice. If few consumers wait, they share the whole turn: each turn costs a write to the socket. */
const SLICE_MESSAGES = 256;
const SLICE_BYTES = 256 * 1024;
/** Limits per turn of the event loop, so that sockets and timers get their share. */
const TURN_MESSAGES = 1024;
const TURN_BYTES = 1024 * 1024;
/** A node that stalls during this many confirmations in a row is overloaded, and must still deliver. */
const MAX_CONFIRMATIONS = 8;

export interface Delivering {
  /** True while the consumer waits for its slice. `DeliveryScheduler` sets it; a closed consumer clears it. */
  awake: boolean;
  /** True if it gets another slice as soon as its next message is loaded. */
  readonly isLoading?: boolean;
  /** Delivers messages within `budget`. Returns true if more could be delivered in another slice. */
  deliver(budget: DeliveryBudget): boolean;
}

/** Confirms that this node still leads: by its lease, or by asking the quorum. */
export type LeaseHolder = Pick<ConsumerHost, 'hasLeaderLease' | 'readBarrier' | 'stallEndedMs'>;

export class DeliveryScheduler {
  /** Messages delivered in all turns so far. */
  delivered = 0;
  readonly #runtime: Runtime;
  readonly #leadership: LeaseHolder;
  #ring: Delivering[] = [];
  /** Contains the consumers that wait for the disk. */
  readonly #loading = new Set<Delivering>();
  readonly #budget: DeliveryBudget = { messages: 0, bytes: 0 };
  /** Callers of `afterTurn`. */
  #waiters: (() => void)[] = [];
  /** Watches the wait for the latest confirmation. */
  #scheduled = false;
  #closed = false;

  constructor(runtime: Runtime, leadership: LeaseHolder) {
    this.#runtime = runtime;
    this.#leadership = leadership;
  }

  wake(consumer: Delivering): void {
    if (consumer.awake) return;
    consumer.awake = true;
    this.#ring.push(consumer);
    this.#schedule();
  }

  /** True if no turn is to come. */
  get isIdle(): boolean {
    for (const consumer of this.#loading) if (consumer.isLoading !== true) this.#loading.delete(consumer);
    return (!this.#scheduled && this.#loading.size === 0) || this.#closed;
  }

  /** Resolves after the turn that is to come, if any. */
  afterTurn(): Promise<void> {
    return this.isIdle ? Promise.resolve() : new Promise((resolve) => this.#waiters.push(resolve));
  }

  /** The term has ended: no consumer delivers any more. */
  close(): void {
    this.#closed = true;
    this.#ring = [];
    this.#releaseWaiters();
  }

  #schedule(): void {
    if (this.#scheduled || this.#closed) return;
    this.#scheduled = true;
    this.#runtime.defer(() => {
      this.#turnIfLeading();
    });
  }

  #turnIfLeading(): void {
    if (this.#closed) return;
    if (this.#ring.length === 0 || this.#leadership.hasLeaderLease()) this.#turn();
    else this.#ask(1);
  }

  /** Without a valid lease, asks the quorum once for all waiting consumers. */
  #ask(attempt: number): void {
    const askedMs = this.#runtime.monotonicMs();
    this.#leadership.readBarrier().then(
      () => {
        if (this.#closed) return;
        // A late answer may be outdated. On a slow network all are late, so from the second on only a stall counts.
        const hasStalled = this.#leadership.stallEndedMs > askedMs;
        const isStale = attempt === 1 ? this.#runtime.monotonicMs() - askedMs > STALE_CONFIRMATION_MS : hasStalled;
        if (isStale && attempt < MAX_CONFIRMATIONS && !this.#leadership.hasLeaderLease()) this.#ask(attempt + 1);
        else this.#turn();
      },
      (error: unknown) => {
        if (!(error instanceof UnavailableError)) throw error;
        // Either this node was deposed, and `close` will follow, or too many confirmations are outstanding.
        this.#runtime.after(CONFIRMATION_RETRY_MS, () => {
          this.#turnIfLeading();
        });
      },
    );
  }

  #turn(): void {
    this.#scheduled = false;
    // They continue when this turn is over.
    this.#releaseWaiters();
    const ring = this.#ring;
    const unserved: Delivering[] = [];
    this.#ring = unserved;
    const budget = this.#budget;
    let messages = TURN_MESSAGES;
    let bytes = TURN_BYTES;
    const sliceMessages = Math.max(SLICE_MESSAGES, Math.floor(TURN_MESSAGES / Math.max(1, ring.length)));
    let at = 0;
    // A consumer may search for long, and find nothing.
    const meter = new SliceMeter();
    while (at < ring.length && messages > 0 && bytes > 0 && !meter.isOver) {
      const consumer = ring[at++]!;
      // The consumer was closed or deleted while it waited.
      if (!consumer.awake) continue;
      consumer.awake = false;
      budget.messages = sliceMessages;
      budget.bytes = SLICE_BYTES;
      const more = consumer.deliver(budget);
      messages -= sliceMessages - budget.messages;
      bytes -= SLICE_BYTES - budget.bytes;
      if (more) this.#again(consumer);
      if (consumer.isLoading === true) this.#loading.add(consumer);
      else if (this.#loading.size > 0) this.#loading.delete(consumer);
    }
    this.delivered += TURN_MESSAGES - messages;
    if (at < ring.length) this.#ring = [...ring.slice(at), ...this.#ring];
    if (this.#ring.length > 0) this.#schedule();
  }

  #releaseWaiters(): void {
    if (this.#waiters.length === 0) return;
    for (const resolve of this.#waiters) resolve();
    this.#waiters = [];
  }

  #again(consumer: Delivering): void {
    if (consumer.awake) return;
    consumer.awake = true;
    this.#ring.push(consumer);
  }
}
