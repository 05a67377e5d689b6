/**
 * Records which deliveries this node has passed on to its clients, so that it can later tell a leader which ones never
 * arrived: it is their delivering node (base/delivery/delivery-stamp.ts). For each consumer it keeps the highest
 * consumer sequence that it has passed on to its clients. A leader sends in that order, so a later delivery has not
 * arrived. A leader may be replaced before it has got the answer, and its own deliveries have then raised that
 * high-water mark. For the next leader, this node also keeps the latest gap that a change of leader has left.
 *
 * Once this node has heard from the leader of a term, it drops the messages of earlier terms. So a delivery that it has
 * reported as missing can't arrive after all. Such a late message comes over a link that has lasted since. Over a newer
 * one, an earlier term means that the stream has begun again, as one with a single replica does on a new disk.
 */
import type { NodeId } from '../../base/brand.ts';
import type { DeliveryStamp, DeliveryReport } from '../../base/delivery/delivery-stamp.ts';
import type { StampWatcher } from '../../router/index.ts';

/** At this number of consumers the node forgets them all. It can vouch for each again from its next message on. */
const MAX_CONSUMERS = 100_000;
/** No node reports a deletion. So this one asks for a stream's deleted consumers whenever their number has doubled. */
const FIRST_REVIEW_AT = 16;

export interface DeliveringNodeSources {
  /** See `WatchedCatalogue.isGone`. */
  readonly isGone: (group: number) => boolean;
  /** Finds out which of these consumers were deleted, and later passes them to `forgetConsumers`. It may fail to. */
  readonly review: (group: number, consumerIds: readonly number[]) => void;
}

class PassedConsumer implements DeliveryReport {
  highWaterMark = 0;
  gapAfter = 0;
  gapBefore = 0;
  /** The term of the last delivery. */
  #term: number;

  /** With the `term` of its first delivery, no gap is claimed before that. */
  constructor(term: number) {
    this.#term = term;
  }

  passed(term: number, consumerSeq: number): void {
    if (term !== this.#term && consumerSeq > this.highWaterMark + 1) {
      this.gapAfter = this.highWaterMark;
      this.gapBefore = consumerSeq;
    } else if (consumerSeq > this.gapAfter && consumerSeq < this.gapBefore) {
      // A new leader uses the sequences again that its predecessor has not recorded.
      this.gapBefore = consumerSeq;
    }
    this.#term = term;
    if (consumerSeq > this.highWaterMark) this.highWaterMark = consumerSeq;
  }
}

class PassedStream {
  term = 0;
  /** The number of broken links when this node first heard of the term. */
  breaksAtTerm = 0;
  /** By the consumer's id. */
  readonly consumers = new Map<number, PassedConsumer>();
  /** A consumer up to this id may have had messages, although it has no high-water mark. */
  forgottenThroughId = 0;
  /** The number of consumers at which they are reviewed next. */
  reviewAt = FIRST_REVIEW_AT;
}

export class DeliveringNode implements StampWatcher {
  readonly #streams = new Map<number, PassedStream>();
  #consumers = 0;
  #breaks = 0;
  /** The value of `#breaks` after the link to each node last broke. */
  readonly #lastBreaks = new Map<NodeId | undefined, number>();
  readonly #sources: DeliveringNodeSources;

  constructor(sources: DeliveringNodeSources) {
    this.#sources = sources;
  }

  isCurrent({ group, term }: DeliveryStamp, sender: NodeId | undefined): boolean {
    const stream = this.#streams.get(group);
    if (stream === undefined || term >= stream.term) return true;
    if ((this.#lastBreaks.get(sender) ?? 0) <= stream.breaksAtTerm) return false;
    stream.term = 0;
    return true;
  }

  linkBroke(node: NodeId): void {
    this.#lastBreaks.set(node, ++this.#breaks);
  }

  passed({ group, term, consumerId, consumerSeq }: DeliveryStamp): void {
    const stream = this.#heardOf(group, term);
    if (stream === undefined) return;
    let consumer = stream.consumers.get(consumerId);
    if (consumer === undefined) {
      if (++this.#consumers > MAX_CONSUMERS) this.#forgetAll();
      consumer = new PassedConsumer(consumerId <= stream.forgottenThroughId ? term : 0);
      stream.consumers.set(consumerId, consumer);
      if (stream.consumers.size >= stream.reviewAt) {
        stream.reviewAt *= 2;
        this.#sources.review(group, [...stream.consumers.keys()]);
      }
    }
    consumer.passed(term, consumerSeq);
  }

  /** Answers the leader of `term`. */
  report(group: number, term: number, consumerIds: readonly number[]): DeliveryReport[] {
    const { consumers, forgottenThroughId } = this.#heardOf(group, term) ?? new PassedStream();
    return consumerIds.map((id) => {
      const {
        highWaterMark = id <= forgottenThroughId ? Infinity : 0,
        gapAfter = 0,
        gapBefore = 0,
      } = consumers.get(id) ?? {};
      return { highWaterMark, gapAfter, gapBefore };
    });
  }

  /** The stream was deleted. */
  forget(group: number): void {
    this.#consumers -= this.#streams.get(group)?.consumers.size ?? 0;
    this.#streams.delete(group);
  }

  /** These consumers were deleted, so no leader will ask about them. */
  forgetConsumers(group: number, consumerIds: readonly number[]): void {
    const stream = this.#streams.get(group);
    if (stream === undefined) return;
    for (const id of consumerIds) if (stream.consumers.delete(id)) this.#consumers--;
    stream.reviewAt = Math.max(FIRST_REVIEW_AT, 2 * stream.consumers.size);
  }

  /** Undefined if the stream is gone. */
  #heardOf(group: number, term: number): PassedStream | undefined {
    let stream = this.#streams.get(group);
    if (stream === undefined) {
      if (this.#sources.isGone(group)) return undefined;
      this.#streams.set(group, (stream = new PassedStream()));
    }
    if (term > stream.term) {
      stream.term = term;
      stream.breaksAtTerm = this.#breaks;
    }
    return stream;
  }

  #forgetAll(): void {
    for (const stream of this.#streams.values()) {
      for (const id of stream.consumers.keys()) stream.forgottenThroughId = Math.max(stream.forgottenThroughId, id);
      stream.consumers.clear();
      stream.reviewAt = FIRST_REVIEW_AT;
    }
    this.#consumers = 1;
  }
}
