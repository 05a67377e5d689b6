/**
 * Holds a direct get that waits for the leader's confirmation, or for another node. It is a copy, because the
 * connection reuses the original's memory.
 */
import { copyBytes } from '../../base/bytes/byte-writing.ts';
import type { ReadOutcome, WaitingRead } from '../../kv/index.ts';
import type { Publication, Publisher } from '../../router/index.ts';
import type { StreamInstance } from '../../stream/index.ts';

/** `answered`: another node's answer has been published. */
type Outcome = ReadOutcome | 'answered';
export type GetSettler = (get: WaitingGet, outcome: Outcome) => void;

/** A request without headers. */
export class WaitingGet implements Publication, WaitingRead {
  readonly publisher: Publisher;
  readonly buffer: Buffer;
  readonly subjectStart = 0;
  readonly subjectEnd: number;
  readonly replyStart: number;
  readonly replyEnd: number;
  readonly headersStart: number;
  readonly headersEnd: number;
  readonly payloadStart: number;
  readonly payloadEnd: number;
  /** The replica that may answer it. Undefined: none, or not yet. */
  confirmedAt: StreamInstance | undefined;
  readonly #settler: GetSettler;

  constructor(request: Publication, publisher: Publisher, settler: GetSettler) {
    const { buffer, subjectStart, subjectEnd, replyStart, replyEnd, payloadStart, payloadEnd } = request;
    this.publisher = publisher;
    this.#settler = settler;
    this.buffer = Buffer.allocUnsafe(subjectEnd - subjectStart + (replyEnd - replyStart) + (payloadEnd - payloadStart));
    this.subjectEnd = this.replyStart = copyBytes(this.buffer, 0, buffer, subjectStart, subjectEnd);
    this.replyEnd = copyBytes(this.buffer, this.replyStart, buffer, replyStart, replyEnd);
    this.headersStart = this.headersEnd = this.payloadStart = this.replyEnd;
    this.payloadEnd = copyBytes(this.buffer, this.payloadStart, buffer, payloadStart, payloadEnd);
  }

  get bytes(): number {
    return this.buffer.length;
  }

  settle(outcome: Outcome): void {
    this.#settler(this, outcome);
  }
}
