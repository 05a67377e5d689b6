/**
 * Writes and parses the reply subject of delivered messages, `$JS.ACK.….<consumer>.<dc>.<sseq>.<dseq>.<ts>.<pending>`:
 * delivery count, stream and consumer sequence, time, and number of messages still to come. The first two may have
 * leading zeros (ack-epoch.ts).
 */
import { decimalBytes, writeDecimal } from '../../base/bytes/byte-writing.ts';
import { ACK_NUMBERS, AckNumbers } from '../../base/delivery/ack-numbers.ts';
import { type AckEpoch, MAX_ZEROS, NO_ACK_EPOCH } from './ack-epoch.ts';

const NUMBERS_MAX_BYTES = ACK_NUMBERS * 20;
/** The dots between the numbers, and the three zeros that make nanoseconds of the time. */
const FIXED_BYTES = ACK_NUMBERS - 1 + 3;
const ZERO = 0x30;
const NINE = 0x39;
const DOT = 0x2e;

/**
 * Writes the reply subjects of one consumer into `buffer`. Each `write` changes only the digits that differ from the
 * subject before: from one message to the next, sequences grow by one and the time often stays.
 */
export class AckReplyWriter {
  readonly buffer: Buffer;
  readonly #ackEpoch: AckEpoch;
  readonly #prefixBytes: number;
  readonly #end: string;
  /** Value of each number in `buffer`, and where its digits begin and end. */
  readonly #values = new Float64Array(ACK_NUMBERS);
  readonly #starts = new Array<number>(ACK_NUMBERS).fill(0);
  readonly #ends = new Array<number>(ACK_NUMBERS).fill(0);

  /** `start`: the part of the subject before the consumer's name. `end`: that after the numbers, in ASCII. */
  constructor(start: string, consumer: string, ackEpoch = NO_ACK_EPOCH, end = '') {
    const prefix = `${start}${consumer}.`;
    const zerosMaxBytes = ackEpoch === NO_ACK_EPOCH ? 0 : 2 * MAX_ZEROS;
    this.#ackEpoch = ackEpoch;
    this.#prefixBytes = Buffer.byteLength(prefix);
    this.#end = end;
    this.buffer = Buffer.alloc(this.#prefixBytes + NUMBERS_MAX_BYTES + zerosMaxBytes + end.length);
    this.buffer.write(prefix, 0);
  }

  /** Returns the length of the subject in `buffer`, in bytes. */
  write(attempts: number, seq: number, consumerSeq: number, timestampUs: number, pending: number): number {
    const buffer = this.buffer;
    const ackEpoch = this.#ackEpoch;
    let at = this.#put(0, this.#pad(this.#prefixBytes, ackEpoch.epochZeros(seq, timestampUs)), attempts);
    buffer[at++] = DOT;
    at = this.#put(1, this.#pad(at, ackEpoch.copyZeros(timestampUs)), seq);
    buffer[at++] = DOT;
    at = this.#put(2, at, consumerSeq);
    buffer[at++] = DOT;
    at = this.#put(3, at, timestampUs);
    // Times are microseconds here and nanoseconds on the wire.
    buffer[at] = ZERO;
    buffer[at + 1] = ZERO;
    buffer[at + 2] = ZERO;
    buffer[at + 3] = DOT;
    at = this.#put(4, at + 4, pending);
    for (let each = 0; each < this.#end.length; each++) buffer[at++] = this.#end.charCodeAt(each);
    return at;
  }

  /** Returns the length that `write` would return. */
  measure(attempts: number, seq: number, consumerSeq: number, timestampUs: number, pending: number): number {
    const sequences = decimalBytes(attempts) + decimalBytes(seq) + decimalBytes(consumerSeq);
    const numbers = sequences + decimalBytes(timestampUs) + decimalBytes(pending) + FIXED_BYTES;
    return this.#prefixBytes + numbers + this.zeroBytes(seq, timestampUs) + this.#end.length;
  }

  zeroBytes(seq: number, timestampUs: number): number {
    return this.#ackEpoch.epochZeros(seq, timestampUs) + this.#ackEpoch.copyZeros(timestampUs);
  }

  #pad(start: number, zeros: number): number {
    for (let at = start; at < start + zeros; at++) this.buffer[at] = ZERO;
    return start + zeros;
  }

  /** Writes one number and returns where it ends. If its position moved, all digits are written again. */
  #put(number: number, start: number, value: number): number {
    const step = value - this.#values[number]!;
    const end = this.#ends[number]!;
    if (this.#starts[number] === start) {
      if (step === 0) return end;
      const digit = this.buffer[end - 1]!;
      if ((step === 1 && digit < NINE) || (step === -1 && digit > ZERO)) {
        this.buffer[end - 1] = digit + step;
        this.#values[number] = value;
        return end;
      }
    }
    this.#values[number] = value;
    this.#starts[number] = start;
    return (this.#ends[number] = writeDecimal(this.buffer, start, value));
  }

  /** The first `bytes` bytes of `buffer` as a latin1 string. */
  text(bytes: number): string {
    return this.buffer.toString('latin1', 0, bytes);
  }
}

/** The numbers in an ack's subject. One object is reused for all acks. */
export interface AckTokens {
  attempts: number;
  seq: number;
  consumerSeq: number;
  /** Time at which the message was stored; 0 if unreadable. */
  timeUs: number;
  /** The numbers of leading zeros: see ack-epoch.ts. */
  epochZeros: number;
  copyZeros: number;
  /** True if a consumer in another domain or account may have written these numbers. */
  isAmbiguous?: boolean;
}

const numbers = new AckNumbers();

/**
 * Reads `<dc>.<sseq>.<dseq>.<ts>.<pending>` in subject[start, end). With `open`, more tokens may follow, as in the
 * longer layout. Returns `foreign` if the subject has another form, so that no consumer listens to it, and `unreadable`
 * if the form is right but one of the first three numbers is not.
 */
export function parseAckTokens(
  subject: Buffer,
  start: number,
  end: number,
  open: boolean,
  out: AckTokens,
): 'ack' | 'unreadable' | 'foreign' {
  const tokens = numbers.readTokens(subject, start, end);
  if (tokens < ACK_NUMBERS || (tokens > ACK_NUMBERS && !open)) return 'foreign';
  if (Number.isNaN(numbers.attempts + numbers.seq + numbers.consumerSeq)) return 'unreadable';
  out.attempts = numbers.attempts;
  out.seq = numbers.seq;
  out.consumerSeq = numbers.consumerSeq;
  out.timeUs = numbers.timeUs || 0;
  out.epochZeros = numbers.attemptsZeros;
  out.copyZeros = numbers.seqZeros;
  return 'ack';
}
