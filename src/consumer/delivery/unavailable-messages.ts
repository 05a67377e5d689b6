/**
 * Remembers for which message a consumer waits because no replica can read it now, and decides when the consumer may
 * deliver later ones first. The message then stays pending, so it holds the ack floor and is tried again.
 */
import type { Seq } from '../../base/brand.ts';
import type { ConsumerEffects } from '../core/effects.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { Ledger } from '../state/ledger.ts';
import { KEEP_ORDER_MS } from '../time-limits.ts';

/** A consumer without a lower limit of pending acks postpones no message while this many are pending. */
const MAX_PENDING = 10_000;

export class UnavailableMessages {
  readonly #environment: CoreEnvironment;
  readonly #effects: ConsumerEffects;
  readonly #ledger: Ledger;
  /** The messages that the consumer has found unavailable, and not read since. */
  readonly #seqs = new Set<number>();
  /** Since when the consumer has read no message. Undefined: it doesn't wait. */
  #waitsSinceMs: number | undefined;

  constructor(environment: CoreEnvironment, effects: ConsumerEffects, ledger: Ledger) {
    this.#environment = environment;
    this.#effects = effects;
    this.#ledger = ledger;
  }

  /** The message for which the consumer has waited longest. */
  get first(): number | undefined {
    for (const seq of this.#seqs) {
      if (this.#isOwed(seq)) return seq;
      this.#seqs.delete(seq);
    }
    return undefined;
  }

  /** Notes that message `seq` is unavailable. Returns true if the consumer should go on to later messages. */
  met(seq: number): boolean {
    const nowMs = this.#environment.nowMs();
    if (this.first === undefined) {
      this.#waitsSinceMs = undefined;
      this.#effects.unavailable(seq);
    }
    this.#seqs.add(seq);
    if (!this.#mayReorder()) return false;
    const { pending } = this.#ledger.state;
    if (pending.has(seq)) return true;
    this.#waitsSinceMs ??= nowMs;
    return nowMs - this.#waitsSinceMs >= KEEP_ORDER_MS && pending.size < MAX_PENDING;
  }

  /** Notes that message `seq` was read, or is lost. */
  resolved(seq: number): void {
    this.#seqs.delete(seq);
    if (!this.#ledger.state.pending.has(seq)) this.#waitsSinceMs = undefined;
  }

  /** Workers that pull and acknowledge each message get redeliveries out of order anyway. */
  #mayReorder(): boolean {
    const { config, jobs } = this.#ledger.state;
    const keepsOrder = config.jobs?.order !== undefined || (jobs?.deferred.size ?? 0) > 0;
    return config.ackPolicy === 'explicit' && config.deliverSubject === '' && !keepsOrder;
  }

  #isOwed(seq: number): boolean {
    const { pending, jobs, deliveredStreamSeq } = this.#ledger.state;
    const isOpen = seq > deliveredStreamSeq || pending.has(seq) || jobs?.deferred.has(seq) === true;
    return isOpen && this.#environment.stream.isLive(seq as Seq);
  }
}
