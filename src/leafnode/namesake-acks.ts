/**
 * Keeps the acks for this side's streams off a leaf link, and lets those for other streams of the same names cross it.
 * It marks the deliveries that come from such a stream: see ../consumer/acks/foreign-mark.ts.
 */
import { unpooledCopy } from '../base/bytes/byte-writing.ts';
import { startsWith } from '../base/bytes/starts-with.ts';
import { ACK_PREFIX, isMark, loweredMark, markPosition, raisedMark } from '../consumer/index.ts';
import type { Message } from '../protocol/index.ts';
import type { OwnServices } from './own-services.ts';

const DOT = 0x2e;

export class NamesakeAcks {
  readonly #services: OwnServices;
  /** The last subject up to the dot after its stream's name, and that name. */
  #prefix: Buffer | undefined;
  #stream = '';

  constructor(services: OwnServices) {
    this.#services = services;
  }

  /** Call it for each delivery that came over the link. It changes the reply subject in place. */
  mark({ replyBuffer, replyStart, replyEnd }: Message): void {
    const at = this.#markIn(replyBuffer, replyStart, replyEnd);
    if (at >= 0) replyBuffer[at] = raisedMark(replyBuffer[at]!);
  }

  /** True if the message is an ack for a stream of this side. */
  isOwn({ addressBuffer, addressStart, addressEnd }: Message): boolean {
    const at = this.#markIn(addressBuffer, addressStart, addressEnd);
    return at >= 0 && !isMark(addressBuffer[at]!);
  }

  /** Takes this side's mark from an ack that may leave. Pass the result to `restore`: other receivers share the bytes. */
  unmark({ addressBuffer, addressStart, addressEnd }: Message): number {
    const at = this.#markIn(addressBuffer, addressStart, addressEnd);
    if (at >= 0) addressBuffer[at] = loweredMark(addressBuffer[at]!);
    return at;
  }

  restore({ addressBuffer }: Message, at: number): void {
    if (at >= 0) addressBuffer[at] = raisedMark(addressBuffer[at]!);
  }

  /** Like `markPosition`, but -1 unless this side has a stream with the name in the subject. */
  #markIn(subject: Buffer, start: number, end: number): number {
    const at = markPosition(subject, start, end);
    if (at < 0) return -1;
    if (this.#prefix === undefined || !startsWith(subject, start, end, this.#prefix)) {
      const nameEnd = subject.indexOf(DOT, start + ACK_PREFIX.length);
      this.#prefix = unpooledCopy(subject.subarray(start, nameEnd + 1));
      this.#stream = subject.toString('utf8', start + ACK_PREFIX.length, nameEnd);
    }
    return this.#services.hasStream(this.#stream) ? at : -1;
  }
}
