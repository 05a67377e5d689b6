/**
 * Owns the messages that a consumer with order by key may send without waiting for a record. A commit for each pull
 * request would slow down workers that take one message at a time. So while several such workers are busy, each
 * progress entry clears the next few messages whose keys are free. When the entry is committed, so are the acks before
 * these messages.
 *
 * The next leader can't know which cleared messages were sent. It counts them all as delivered, and their keys wait for
 * an ack or the ack wait. That is why few are cleared, and why a clearance is revoked as soon as it is not used.
 */
import type { ConsumerEffects } from '../core/effects.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { MessageSource } from '../delivery/message-source.ts';
import type { Ledger } from '../state/ledger.ts';
import type { ConsumerConfig } from '../types.ts';
import type { KeyOrder } from './key-order.ts';

/** Pull requests per progress entry from which messages are cleared. A single worker stays below. */
const MIN_DEMAND = 1.25;
/** Share of the latest entry in the average demand. */
const DEMAND_WEIGHT = 1 / 8;
/** Cleared messages must last until the entry after theirs is committed, also if the demand doubles. */
const ENTRIES_COVERED = 4;
const MAX_CLEARED = 128;
/** Most new messages that are read for one entry. */
const MAX_READ = 512;
const REVOKE_AFTER_MS = 100;

/** Push consumers send ahead anyway, and a limited attempt must be on record before it is made. */
export function mayClear({ jobs, deliverSubject, maxDeliver }: ConsumerConfig): boolean {
  return jobs?.order !== undefined && deliverSubject === '' && maxDeliver <= 0;
}

/** Counts the messages that the previous leader had cleared as delivered at `nowMs`. */
export function assumeClearedSent(ledger: Ledger, nowMs: number): void {
  for (const seq of ledger.state.jobs?.cleared ?? []) ledger.deliver(seq, nowMs);
}

interface Parts {
  readonly ledger: Ledger;
  readonly source: MessageSource;
  readonly order: KeyOrder;
}

export class Clearance {
  readonly #environment: CoreEnvironment;
  readonly #effects: ConsumerEffects;
  readonly #parts: Parts;
  /** Messages cleared by the entry that is being replicated. */
  readonly #uncommitted = new Set<number>();
  /** Pull requests that got their first message since the last entry, and their average number per entry. */
  #served = 0;
  #demand = 0;
  /** Time of the last entry before which a request was served. */
  #servedMs = 0;

  constructor(environment: CoreEnvironment, effects: ConsumerEffects, parts: Parts) {
    this.#environment = environment;
    this.#effects = effects;
    this.#parts = parts;
  }

  /** When to call `revoke`. */
  get dueMs(): number {
    return (this.#parts.ledger.state.jobs?.cleared.size ?? 0) > 0 ? this.#servedMs + REVOKE_AFTER_MS : Infinity;
  }

  /** True if message `seq` may be sent before its delivery is recorded. */
  allows(seq: number): boolean {
    return this.#parts.ledger.state.jobs?.cleared.has(seq) === true && !this.#uncommitted.has(seq);
  }

  /** A pull request gets its first message. */
  served(): void {
    this.#served++;
  }

  /** Adds messages to the clearance, as far as the demand calls for them. */
  beforeRecord(): void {
    const { ledger, order } = this.#parts;
    const served = this.#served;
    this.#served = 0;
    const nowMs = this.#environment.nowMs();
    if (nowMs - this.#servedMs > REVOKE_AFTER_MS) this.#demand = 0;
    // One burst of requests must not count as a lasting demand.
    this.#demand += (Math.min(served, 2 * this.#demand + 1) - this.#demand) * DEMAND_WEIGHT;
    if (served === 0) return;
    this.#servedMs = nowMs;
    if (this.#demand < MIN_DEMAND) return;
    // Half of the room stays free, so that the next leader can deliver while it waits for the cleared messages.
    let wanted = Math.floor(Math.min(this.#demand * ENTRIES_COVERED, MAX_CLEARED, ledger.room / 2));
    this.#readAhead(wanted);
    for (const seq of order.free) {
      if (wanted-- <= 0) return;
      if (ledger.clear(seq)) this.#uncommitted.add(seq);
    }
  }

  afterRecord(): void {
    this.#uncommitted.clear();
  }

  /** Takes back the clearance of all messages, and forgets the demand. */
  revoke(): void {
    this.#served = this.#demand = 0;
    this.#parts.ledger.revokeCleared();
  }

  /** Defers new messages until `wanted` deferred ones have a free key. */
  #readAhead(wanted: number): void {
    const { source, order } = this.#parts;
    for (let read = 0; read < MAX_READ && order.free.size < wanted && order.mayReadAhead; read++) {
      const step = source.next();
      if (step === 'lost') this.#effects.lost(source.position);
      if (step !== 'message') return;
      order.defer(source.view);
      source.taken(source.numAfterNext());
    }
  }
}
