/**
 * Owns deliveries that wait until their attempt is recorded. With limited attempts, the record must come before the
 * message is sent: otherwise the next leader, which doesn't know of the attempt, would allow one too many. The same
 * holds for a durable consumer without acks, which delivers each message at most once.
 */
import type { StoredMessage } from '../../stream/index.ts';
import type { Effects } from '../core/effects.ts';
import type { WaitingPull } from '../pull/waiting-pull.ts';

/** Deliveries stop while the copies of one consumer's held messages have this many bytes. */
const MAX_COPIED_BYTES = 1024 * 1024;
/** The memory that a copy needs in addition to its message. */
const COPY_OVERHEAD_BYTES = 256;

export interface HeldDelivery {
  readonly seq: number;
  readonly consumerSeq: number;
  readonly attempts: number;
  /** Number of undelivered messages after this one. */
  readonly left: number;
  /** The pull request that gets the message; undefined for push consumers. */
  readonly request: WaitingPull | undefined;
  /** The message, if the consumer has no acks: recording its delivery may remove it from the stream. */
  readonly copy: StoredMessage | undefined;
}

/** Copies a message that a cursor or a read has put into a reused object. */
export function copyOf(message: StoredMessage): StoredMessage {
  const { buffer, start, subjectStart, headersStart, payloadStart, end, seq, timestampUs } = message;
  return {
    buffer: Buffer.from(buffer.subarray(start, end)),
    start: 0,
    subjectStart: subjectStart - start,
    headersStart: headersStart - start,
    payloadStart: payloadStart - start,
    end: end - start,
    seq,
    timestampUs,
  };
}

function copiedBytes({ copy }: HeldDelivery): number {
  return copy === undefined ? 0 : copy.end + COPY_OVERHEAD_BYTES;
}

export class HeldDeliveries {
  #waiting: HeldDelivery[] = [];
  /** Number of deliveries in `#waiting` that are part of the progress entry being replicated. */
  #inEntry = 0;
  #recorded: HeldDelivery[] = [];
  /** Position in `#recorded` of the next delivery to send. */
  #next = 0;
  readonly #seqs = new Set<number>();
  #copiedBytes = 0;

  get isEmpty(): boolean {
    return this.#waiting.length + this.#recorded.length === 0;
  }

  /** True if no further delivery may be held before some are sent. */
  get isFull(): boolean {
    return this.#copiedBytes >= MAX_COPIED_BYTES;
  }

  /** True if an attempt of message `seq` waits here: its ack wait has not begun. */
  has(seq: number): boolean {
    return this.#seqs.has(seq);
  }

  /** The oldest delivery that is recorded and can be sent; undefined if none. It stays here until `done`. */
  get recorded(): HeldDelivery | undefined {
    return this.#recorded[this.#next];
  }

  hold(held: HeldDelivery): void {
    this.#seqs.add(held.seq);
    this.#copiedBytes += copiedBytes(held);
    if (held.request !== undefined) held.request.held++;
    this.#waiting.push(held);
  }

  beforeRecord(): void {
    this.#inEntry = this.#waiting.length;
  }

  afterRecord(): void {
    this.#recorded.splice(0, this.#next);
    this.#next = 0;
    for (const held of this.#waiting.splice(0, this.#inEntry)) this.#recorded.push(held);
    this.#inEntry = 0;
  }

  /** The delivery that `recorded` returned was sent, or is no longer needed. */
  done(): void {
    const held = this.#recorded[this.#next++];
    if (held !== undefined) {
      this.#seqs.delete(held.seq);
      this.#copiedBytes -= copiedBytes(held);
    }
    if (this.#next < this.#recorded.length) return;
    this.#recorded = [];
    this.#next = 0;
  }

  /** Drops all deliveries, and closes pull requests that ended and only waited for their last message. */
  close(effects: Effects): void {
    for (const { request } of [...this.#waiting, ...this.#recorded.slice(this.#next)]) {
      if (request === undefined || request.held === 0) continue;
      request.held = 0;
      if (request.ended) effects.close(request.target);
    }
    this.#waiting = [];
    this.#recorded = [];
    this.#next = 0;
    this.#seqs.clear();
    this.#copiedBytes = 0;
    this.#inEntry = 0;
  }
}
