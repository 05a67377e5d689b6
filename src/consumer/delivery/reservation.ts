/**
 * Owns the messages that a durable consumer without acks may send without waiting for a record. Such a consumer
 * delivers each message at most once, so the log must know of a message before it is sent. A commit for each batch would
 * halve the rate of a replay. So while the consumer is busy, each progress entry reserves the next sequences of the
 * stream, stored or not, and their messages leave at once.
 *
 * The next leader can't know which reserved messages were sent, and skips them all. That is why a reservation covers
 * only a short time at the consumer's current rate, and is revoked as soon as it is not used.
 */
import type { Seq } from '../../base/brand.ts';
import type { SubjectFilter } from '../../stream/index.ts';
import type { ConsumerEffects } from '../core/effects.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { Ledger } from '../state/ledger.ts';
import type { ConsumerConfig } from '../types.ts';

/** Most sequences that are reserved beyond the last recorded delivery. docs/guarantees.md states this bound. */
export const MAX_RESERVED = 16_384;
/** A reservation lasts about this long at the consumer's recent rate. After this time without a delivery, it ends. */
const PERIOD_MS = 100;
/** Entries with deliveries, without a pause between them, from which a consumer is busy. One burst stays below. */
const MIN_ENTRIES = 4;
/** Deliveries per period from which a consumer is busy. */
const MIN_DELIVERIES = 32;

export function isAtMostOnce({ ackPolicy, durableName, direct }: ConsumerConfig): boolean {
  return ackPolicy === 'none' && durableName !== '' && !direct;
}

/** Counts the stored messages that the previous leader had reserved as delivered. */
export function skipReserved(
  ledger: Ledger,
  stream: CoreEnvironment['stream'],
  filter: SubjectFilter | undefined,
): void {
  const { reservedThrough, deliveredStreamSeq } = ledger.state;
  if (reservedThrough === 0) return;
  const countAfter = (seq: number): number => {
    const cursor = stream.openCursor({ position: (seq + 1) as Seq, filter, onReady: () => undefined });
    const count = cursor.countPending();
    cursor.close();
    return count;
  };
  const lastSeq = Math.max(deliveredStreamSeq, Math.min(reservedThrough, stream.state().lastSeq));
  ledger.skipReserved(countAfter(deliveredStreamSeq) - countAfter(lastSeq), lastSeq);
}

export class Reservation {
  readonly #environment: CoreEnvironment;
  readonly #effects: ConsumerEffects;
  readonly #ledger: Ledger;
  /** A delivery beyond this sequence asks for the entry that extends the reservation. */
  #renewAfter = Infinity;
  #deliveredMs = -Infinity;
  /** Entries with deliveries since the last pause. */
  #entries = 0;
  /** Deliveries, and sequences passed, in about the last period: older ones count less and less. */
  #recentDeliveries = 0;
  #recentSeqs = 0;
  /** Time and position of the consumer when the recent numbers were last updated. */
  #countedMs = 0;
  #countedConsumerSeq = 0;
  #countedSeq = 0;

  constructor(environment: CoreEnvironment, effects: ConsumerEffects, ledger: Ledger) {
    this.#environment = environment;
    this.#effects = effects;
    this.#ledger = ledger;
  }

  /** Messages up to this sequence may be sent. An extension counts once it is committed, a reduction at once. */
  get through(): number {
    return Math.min(this.#ledger.replicated.reservedThrough, this.#ledger.state.reservedThrough);
  }

  /** When to call `revoke`. */
  get dueMs(): number {
    return this.#ledger.state.reservedThrough > 0 ? this.#deliveredMs + PERIOD_MS : Infinity;
  }

  /** Message `seq` is about to be delivered. Returns true if it may be sent before its delivery is recorded. */
  take(seq: number, nowMs: number): boolean {
    if (nowMs - this.#deliveredMs > PERIOD_MS) this.#startCounting(seq, nowMs);
    this.#deliveredMs = nowMs;
    if (seq > this.#renewAfter) {
      this.#renewAfter = Infinity;
      this.#effects.record(0);
    }
    // A message must not overtake a held one.
    return seq <= this.through && this.#ledger.held.isEmpty;
  }

  /** Fits the reservation to the consumer's recent rate. */
  beforeRecord(): void {
    const { deliveredConsumerSeq, deliveredStreamSeq } = this.#ledger.state;
    if (this.#deliveredMs === -Infinity || deliveredConsumerSeq === this.#countedConsumerSeq) return;
    const nowMs = this.#environment.nowMs();
    const weight = Math.exp((this.#countedMs - nowMs) / PERIOD_MS);
    this.#recentDeliveries = this.#recentDeliveries * weight + deliveredConsumerSeq - this.#countedConsumerSeq;
    this.#recentSeqs = this.#recentSeqs * weight + deliveredStreamSeq - this.#countedSeq;
    this.#countedMs = nowMs;
    this.#countedConsumerSeq = deliveredConsumerSeq;
    this.#countedSeq = deliveredStreamSeq;
    const isBusy = ++this.#entries >= MIN_ENTRIES && this.#recentDeliveries >= MIN_DELIVERIES;
    if (isBusy && this.#isPossible()) {
      const size = Math.min(Math.floor(this.#recentSeqs), MAX_RESERVED);
      this.#ledger.reserve(deliveredStreamSeq + size);
      // The second half must last until the next entry is committed.
      this.#renewAfter = deliveredStreamSeq + Math.floor(size / 2);
    } else {
      this.#ledger.reserve(0);
    }
  }

  /** Gives back the unused rest. The consumer must become busy again for another reservation. */
  revoke(): void {
    this.#deliveredMs = -Infinity;
    this.#renewAfter = Infinity;
    this.#ledger.revokeReserved();
  }

  /** The next leader must be able to skip a range: it has no list of `last_per_subject`, and no work queue's messages. */
  #isPossible(): boolean {
    const environment = this.#environment;
    const isRange = this.#ledger.replicated.initial.first === 0 && environment.stream.config.retention !== 'workqueue';
    return isRange && environment.mayReserve();
  }

  #startCounting(seq: number, nowMs: number): void {
    this.#entries = this.#recentDeliveries = this.#recentSeqs = 0;
    this.#countedMs = nowMs;
    this.#countedConsumerSeq = this.#ledger.state.deliveredConsumerSeq;
    this.#countedSeq = seq - 1;
  }
}
