/**
 * Remembers which of a consumer's messages a subscription has had, so that its node can drop them when they come again.
 * A push consumer repeats what its reader has not confirmed, as after its leader's crash. A client library takes that
 * for a gap and replaces the consumer, and a list of a bucket's keys then contains old revisions.
 *
 * It keeps only the latest stretch without a gap, of one series (base/delivery/series-position.ts). Every other message
 * counts as new, since a repeat does less harm than a loss. A client that reconnects has a new subscription.
 */
import type { SeriesPosition } from '../base/delivery/series-position.ts';

export class ReceivedSeries {
  #series = 0;
  #firstSeq = Infinity;
  /** These describe the last message. */
  #lastSeq = 0;
  #consumerSeq = 0;
  #timeUs = 0;

  includes({ series, consumerSeq, seq, timeUs }: SeriesPosition): boolean {
    if (seq > this.#lastSeq || seq < this.#firstSeq || series !== this.#series) return false;
    // A later consumer sequence is a repeat that the user has asked for, as by widening the filter. A later time is
    // another message, in a stream that has lost its end without noticing.
    return consumerSeq <= this.#consumerSeq && timeUs <= this.#timeUs;
  }

  /** Call this once the subscriber has taken the message. */
  add({ series, consumerSeq, seq, timeUs, afterSeq }: SeriesPosition): void {
    const follows = series === this.#series && afterSeq === this.#lastSeq && seq > afterSeq;
    if (!follows) this.#firstSeq = seq;
    this.#series = series;
    this.#lastSeq = seq;
    this.#consumerSeq = consumerSeq;
    this.#timeUs = timeUs;
  }
}
