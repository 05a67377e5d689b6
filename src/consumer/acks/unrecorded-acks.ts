/**
 * Keeps the acks that a leader has handled but not yet recorded in the log. If the leader loses its majority, it passes
 * them on to the next leader. Otherwise their jobs would wait for the ack wait and run again.
 */
import type { Seq } from '../../base/brand.ts';
import type { ConsumerEffects } from '../core/effects.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { Ledger } from '../state/ledger.ts';
import { AckReplyWriter, type AckTokens } from './ack-subject.ts';

const NUMBERS = 4;
/** Further acks are not kept. Only a stream that can't record collects this many. */
const MAX_ACKS = 16_384;
const PLAIN_ACK = Buffer.alloc(0);

export class UnrecordedAcks {
  /** Attempt, sequence, consumer sequence and time of each ack, oldest first. */
  readonly #numbers: number[] = [];
  readonly #payloads: Buffer[] = [];
  /** Number of acks in the progress entry that is being replicated. */
  #inEntry = 0;

  add({ attempts, seq, consumerSeq, timeUs }: AckTokens, payload: Buffer = PLAIN_ACK): void {
    if (this.#payloads.length === MAX_ACKS) return;
    this.#numbers.push(attempts, seq, consumerSeq, timeUs);
    this.#payloads.push(payload);
  }

  beforeRecord(): void {
    this.#inEntry = this.#payloads.length;
  }

  afterRecord(): void {
    this.#numbers.splice(0, this.#inEntry * NUMBERS);
    this.#payloads.splice(0, this.#inEntry);
    this.#inEntry = 0;
  }

  /** Sends the acks to the next leader. */
  passOn(effects: ConsumerEffects, { replies, stream }: CoreEnvironment, { state, ackEpoch }: Ledger): void {
    if (this.#payloads.length === 0) return;
    const writer = new AckReplyWriter(replies.ack, state.name, ackEpoch);
    for (const [at, payload] of this.#payloads.entries()) {
      const [attempts = 0, seq = 0, consumerSeq = 0, ackedUs = 0] = this.#numbers.slice(
        at * NUMBERS,
        (at + 1) * NUMBERS,
      );
      const timeUs = stream.timeOf(seq as Seq) || ackedUs;
      // Without a time, the ack would count for any epoch of the consumer.
      if (timeUs === 0) continue;
      const bytes = writer.write(attempts, seq, consumerSeq, timeUs, 0);
      effects.passOnAck(writer.text(bytes), payload);
    }
  }
}
