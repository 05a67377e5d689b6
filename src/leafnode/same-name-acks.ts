/**
 * Keeps the acks for this side's streams off a leaf link, and lets those for other streams of the same names cross it.
 * It tags the deliveries that come from such a stream: see ../consumer/acks/hop-tag.ts.
 */
import { unpooledCopy } from '../base/bytes/byte-writing.ts';
import { startsWith } from '../base/bytes/starts-with.ts';
import { AckNumbers } from '../base/delivery/ack-numbers.ts';
import { ACK_PREFIX, isHopTag, loweredHopTag, hopTagPosition, raisedHopTag } from '../consumer/index.ts';
import type { Message } from '../protocol/index.ts';
import type { FarServer } from './far-server.ts';
import type { OwnServices } from './own-services.ts';

const DOT = 0x2e;
const ZERO = 0x30;
const CALL_PREFIX = Buffer.from('$JS.');
const START_TIME = Buffer.from('start_time":');
const CALL_WITH_START = /^\$JS\.[^.]+\.API\.(?:CONSUMER\.(?:DURABLE\.)?CREATE|DIRECT\.GET|STREAM\.MSG\.GET)\.([^.]+)/;
/** A start time up to its last digit of nanoseconds. Clearing that moves a start back by at most 9 ns. */
const BEFORE_LAST_DIGIT = /^start_time":\s*"[^".]+\.\d{8}(?=\d)/;
const MAX_START_TIME_BYTES = 64;

const numbers = new AckNumbers();

export class SameNameAcks {
  readonly #services: OwnServices;
  readonly #farReadsEpochs: boolean;
  /** The last subject up to the dot after its stream's name, and that name. */
  #prefix: Buffer | undefined;
  #stream = '';

  constructor(services: OwnServices, far: Pick<FarServer, 'readsAckEpochs'>) {
    this.#services = services;
    this.#farReadsEpochs = far.readsAckEpochs;
  }

  /** Call it for each delivery that came over the link. It changes the reply subject in place. */
  tag({ replyBuffer, replyStart, replyEnd }: Message): void {
    const at = this.#tagIn(replyBuffer, replyStart, replyEnd);
    if (at >= 0) replyBuffer[at] = raisedHopTag(replyBuffer[at]!);
  }

  /** True if the message is an ack for a stream of this side. */
  isOwn({ addressBuffer, addressStart, addressEnd }: Message): boolean {
    const at = this.#tagIn(addressBuffer, addressStart, addressEnd);
    if (at < 0 || isHopTag(addressBuffer[at]!)) return false;
    if (!this.#farReadsEpochs || !numbers.readSubject(addressBuffer, addressStart, addressEnd)) return true;
    // A worker that has moved here from the site of a copy has deliveries that this side has never seen.
    return (
      numbers.seqZeros === 0 || numbers.seqZeros === this.#services.ackEpochOf(this.#stream)?.copyZeros(numbers.timeUs)
    );
  }

  /** Takes this side's tag from an ack that may leave. Pass the result to `restore`: other receivers share the bytes. */
  untag({ addressBuffer, addressStart, addressEnd }: Message): number {
    const at = this.#tagIn(addressBuffer, addressStart, addressEnd);
    if (at < 0 || !isHopTag(addressBuffer[at]!)) return -1;
    addressBuffer[at] = loweredHopTag(addressBuffer[at]!);
    return at;
  }

  restore({ addressBuffer }: Message, at: number): void {
    if (at >= 0) addressBuffer[at] = raisedHopTag(addressBuffer[at]!);
  }

  /**
   * Takes the tag from the start time in a call that leaves, in place. A client that starts at the time of a delivery
   * would otherwise skip the messages of that microsecond.
   */
  untagStartTime(message: Message): void {
    const { addressBuffer, addressStart, addressEnd, replyStart, replyEnd, routedByOther } = message;
    if (replyEnd === replyStart || routedByOther || !startsWith(addressBuffer, addressStart, addressEnd, CALL_PREFIX))
      return;
    const body = message.buffer.subarray(message.payloadStart, message.payloadEnd);
    const from = body.indexOf(START_TIME);
    if (from < 0) return;
    const stream = CALL_WITH_START.exec(addressBuffer.toString('utf8', addressStart, addressEnd))?.[1];
    const before = BEFORE_LAST_DIGIT.exec(body.toString('latin1', from, from + MAX_START_TIME_BYTES))?.[0];
    if (stream === undefined || before === undefined || !this.#services.hasStream(stream)) return;
    if (isHopTag(body[from + before.length]!)) body[from + before.length] = ZERO;
  }

  /** Like `hopTagPosition`, but -1 unless this side has a stream with the name in the subject. */
  #tagIn(subject: Buffer, start: number, end: number): number {
    const at = hopTagPosition(subject, start, end);
    if (at < 0) return -1;
    if (this.#prefix === undefined || !startsWith(subject, start, end, this.#prefix)) {
      const nameEnd = subject.indexOf(DOT, start + ACK_PREFIX.length);
      this.#prefix = unpooledCopy(subject.subarray(start, nameEnd + 1));
      this.#stream = subject.toString('utf8', start + ACK_PREFIX.length, nameEnd);
    }
    return this.#services.hasStream(this.#stream) ? at : -1;
  }
}
