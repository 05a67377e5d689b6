/** Looks up in a consumer's ledger and stream what decides about an ack (ack-verdict.ts). */
import type { Seq } from '../../base/brand.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { Ledger } from '../state/ledger.ts';
import type { AckEpoch } from './ack-epoch.ts';
import type { AckTokens } from './ack-subject.ts';
import { type AckFacts, FIRST_PLAUSIBLE_US } from './ack-verdict.ts';

/** One object is reused for all acks of a consumer, and looks up only the facts that are asked for. */
export class LedgerFacts implements AckFacts {
  readonly ackEpoch: AckEpoch;
  messageUs = 0;
  readonly #ledger: Ledger;
  readonly #stream: CoreEnvironment['stream'];
  #ack!: AckTokens;

  constructor(ledger: Ledger, stream: CoreEnvironment['stream']) {
    this.#ledger = ledger;
    this.#stream = stream;
    this.ackEpoch = ledger.ackEpoch;
  }

  about(ack: AckTokens): this {
    this.#ack = ack;
    this.messageUs = this.#storedUs(ack.seq);
    return this;
  }

  get earlierUs(): number {
    const { pending } = this.#ledger.state;
    return this.messageUs > 0 || pending.size === 0 || pending.lowest > this.#ack.seq
      ? 0
      : this.#storedUs(pending.lowest);
  }

  get isReached(): boolean {
    const { deliveredStreamSeq, jobs } = this.#ledger.state;
    return this.#ack.seq <= deliveredStreamSeq || this.#ack.seq <= (jobs?.highestDelivered ?? 0);
  }

  get isOpen(): boolean {
    const { seq, consumerSeq, attempts } = this.#ack;
    const { pending, exhausted, deliveredConsumerSeq } = this.#ledger.state;
    if (consumerSeq > deliveredConsumerSeq) return false;
    const at = pending.find(seq);
    if (at < 0) return exhausted.has(seq);
    if (attempts > this.#ledger.attemptsMadeAt(at) || consumerSeq < pending.firstDeliveryAt(at)) return false;
    // The ledger doesn't keep the consumer sequence of every further attempt.
    return attempts > 1 || consumerSeq <= pending.lastDeliveryAt(at);
  }

  get mayLackZeros(): boolean {
    const { plainAcksThrough, epoch } = this.#ledger.replicated;
    if (plainAcksThrough === 0 || this.#ack.consumerSeq > plainAcksThrough) return false;
    // In a numbered epoch these deliveries are a backup's. A merge shifts their numbers, so all of them must match,
    // unless the ack can change nothing, and its worker only lacks the confirmation.
    return epoch === undefined || this.isOpen || this.isSettled;
  }

  get mayBeOfEarlierEpoch(): boolean {
    const { epoch, earlierEpochsThrough } = this.#ledger.state;
    if (epoch !== undefined) return false;
    // A mirror that was created again gets the same messages as before, with their sequences and times.
    return this.#ack.seq <= earlierEpochsThrough || this.#stream.config.mirror !== undefined;
  }

  /** True if the consumer has already done all that the ack asks for. */
  get isSettled(): boolean {
    const { seq, timeUs } = this.#ack;
    const { state } = this.#ledger;
    if (timeUs < FIRST_PLAUSIBLE_US || !this.isReached) return false;
    if (state.config.ackPolicy === 'all') return !state.tracksBelow(seq + 1);
    return !state.tracks(seq) || state.isDead(seq);
  }

  /** Only the leader that delivered a message has its time in memory. */
  #storedUs(seq: number): number {
    const { pending } = this.#ledger.state;
    const at = pending.find(seq);
    return (at < 0 ? 0 : pending.messageUsAt(at)) || this.#stream.timeOf(seq as Seq);
  }
}
