/**
 * Says in an ack's subject which consumer epoch and which copy of a stream has made the delivery. Both are numbers,
 * written as leading zeros: `$JS.ACK.S.w.001.017.…` has the same tokens, values and permissions as
 * `$JS.ACK.S.w.1.17.…`. Client libraries ignore zeros before the attempts and the stream sequence, but some compare the
 * other tokens as text.
 *
 * - The zeros before the attempts name the epoch, which begins when a consumer is created or reset. A message that no
 *   earlier epoch can have delivered has none.
 * - The zeros before the sequence name the copy. A mirror and a restored stream have the sequences and times of their
 *   original, which has none. A copy also counts its epochs from its own start, so two copies differ in either token.
 */
import { crc32c } from '../../base/bytes/checksum.ts';
import type { ReplicatedConsumer } from '../state/replicated-state.ts';
import type { ConsumerConfig } from '../types.ts';

/** The most zeros before one token. Higher numbers start again at one zero. */
export const MAX_ZEROS = 32;

/** All that names a stream as a copy. None of it ever changes. */
export interface CopyFacts {
  readonly account: string;
  readonly createdUs: number;
  /** True for a mirror, also after it has stopped being one. */
  readonly beganAsMirror: boolean;
}

export class AckEpoch {
  /** Messages that were stored before this time are copies: a restored message is older than its stream. */
  readonly copiedBeforeUs: number;
  /** An earlier epoch may have delivered the messages up to this sequence. */
  readonly repeatedThrough: number;
  readonly #copyZeros: number;
  readonly #epochZeros: number;
  readonly #epochZerosOfCopy: number;

  constructor(
    { account, createdUs, beganAsMirror }: CopyFacts,
    { epoch = 0, earlierEpochsThrough = 0 }: Partial<Pick<ReplicatedConsumer, 'epoch' | 'earlierEpochsThrough'>> = {},
  ) {
    const identity = crc32c(Buffer.from(`${account} ${createdUs}`));
    this.copiedBeforeUs = beganAsMirror ? Infinity : createdUs;
    this.repeatedThrough = epoch === 0 ? 0 : earlierEpochsThrough;
    this.#copyZeros = zerosFor(identity);
    this.#epochZeros = zerosFor(epoch - 1);
    this.#epochZerosOfCopy = zerosFor(Math.floor(identity / MAX_ZEROS) + epoch);
  }

  /** The number of zeros before the attempts of message `seq`, which was stored at `timeUs`. */
  epochZeros(seq: number, timeUs: number): number {
    if (timeUs < this.copiedBeforeUs) return this.#epochZerosOfCopy;
    return seq <= this.repeatedThrough ? this.#epochZeros : 0;
  }

  /** The number of zeros before the sequence of a message that was stored at `timeUs`. */
  copyZeros(timeUs: number): number {
    return timeUs < this.copiedBeforeUs ? this.#copyZeros : 0;
  }
}

/** For a consumer that takes no acks. */
export const NO_ACK_EPOCH = new AckEpoch({ account: '', createdUs: -Infinity, beganAsMirror: false });

export function takesAcks({ ackPolicy }: ConsumerConfig): boolean {
  return ackPolicy === 'explicit' || ackPolicy === 'all';
}

function zerosFor(number: number): number {
  return 1 + (number % MAX_ZEROS);
}
