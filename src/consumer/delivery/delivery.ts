/** The run of messages that a consumer sends now, with their ack subjects. Each consumer reuses one object. */
import { NO_ITEMS } from '../../base/collections/collections.ts';
import type { MessageRun } from '../../base/delivery/message-run.ts';
import { emptyPosition, type SeriesPosition } from '../../base/delivery/series-position.ts';
import { emptyStoredMessage, type StoredMessage } from '../../stream/index.ts';
import type { AckReplyWriter } from '../acks/ack-subject.ts';
import type { DeliveryTarget } from '../types.ts';

const NO_MESSAGE = emptyStoredMessage();

export class Delivery implements MessageRun<StoredMessage> {
  target: DeliveryTarget | undefined;
  /** True if the log names the nodes that pass the messages on, which then need their stamps. */
  hasDeliveringNodes = false;
  /** The position of `message`. Undefined unless the consumer repeats unconfirmed deliveries. */
  position: SeriesPosition | undefined;
  /** The messages as they must be sent. */
  messages: readonly StoredMessage[] = NO_ITEMS;
  /** Number of messages that the sender has reached, `message` included. */
  reached = 0;
  message = NO_MESSAGE;
  readonly reply: Buffer;
  replyBytes = 0;
  /** Consumer sequence of the first message. */
  consumerSeq = 0;
  /** Number of undelivered messages after the first one. */
  #left = 0;
  readonly replies: AckReplyWriter;

  constructor(replies: AckReplyWriter) {
    this.replies = replies;
    this.reply = replies.buffer;
  }

  /** `replyBytes`: length of the first message's ack subject, which the caller has written. */
  begin(messages: readonly StoredMessage[], consumerSeq: number, left: number, replyBytes: number): void {
    this.messages = messages;
    this.message = messages[0]!;
    this.reached = 1;
    this.consumerSeq = consumerSeq;
    this.#left = left;
    this.replyBytes = replyBytes;
  }

  /** Call it after `begin`. `afterSeq`: the stream sequence that the consumer had reached before. */
  positionIn(series: number, afterSeq: number): void {
    const position = (this.position ??= emptyPosition());
    position.series = series;
    this.#moveTo(position, afterSeq);
  }

  #moveTo(position: SeriesPosition, afterSeq: number): void {
    position.afterSeq = afterSeq;
    position.seq = this.message.seq;
    position.timeUs = this.message.timestampUs;
    position.consumerSeq = this.consumerSeq + this.reached - 1;
  }

  /** Only first attempts follow each other. */
  advance(): boolean {
    const at = this.reached;
    if (at >= this.messages.length) return false;
    const { seq, timestampUs } = (this.message = this.messages[at]!);
    this.replyBytes = this.replies.write(1, seq, this.consumerSeq + at, timestampUs, this.#left - at);
    this.reached = at + 1;
    if (this.position !== undefined) this.#moveTo(this.position, this.position.seq);
    return true;
  }

  /** Releases the records of the messages, because thousands of consumers may be idle. */
  end(): void {
    this.messages = NO_ITEMS;
    this.message = NO_MESSAGE;
  }

  /** The size of the messages after the first one, up to `count` in all: ack subjects, subjects, headers and payloads. */
  followingBytes(count: number): number {
    let bytes = 0;
    for (let at = 1; at < count; at++) bytes += this.messages[at]!.end - this.messages[at]!.subjectStart;
    return bytes + this.#replyBytesBetween(1, count);
  }

  /** The size of the subjects of the first `count` messages. */
  subjectBytes(count: number): number {
    let bytes = 0;
    for (let at = 0; at < count; at++) bytes += this.messages[at]!.headersStart - this.messages[at]!.subjectStart;
    return bytes;
  }

  /** Each number of an ack subject only rises or only falls, so most often all subjects have the same length. */
  #replyBytesBetween(from: number, end: number): number {
    if (from >= end) return 0;
    const last = end - 1;
    const shortest = this.#measure(from, last);
    const hasSameZeros = this.#zeroBytes(from) === this.#zeroBytes(last);
    if (hasSameZeros && shortest === this.#measure(last, from)) return shortest * (end - from);
    const middle = (from + end) >> 1;
    return this.#replyBytesBetween(from, middle) + this.#replyBytesBetween(middle, end);
  }

  #zeroBytes(at: number): number {
    return this.replies.zeroBytes(this.messages[at]!.seq, this.messages[at]!.timestampUs);
  }

  /** The length of the ack subject of message `at`, if it had the pending count of message `leftAt`. */
  #measure(at: number, leftAt: number): number {
    const { seq, timestampUs } = this.messages[at]!;
    return this.replies.measure(1, seq, this.consumerSeq + at, timestampUs, this.#left - leftAt);
  }
}
