/**
 * Holds acks for deliveries that a failed leader had made but not recorded. Such an ack proves that its message, and
 * all before it, were sent. It waits here until the dispatcher has noted those deliveries, and is then handled like any
 * other, so a finished job gets its answer and doesn't run again. Only an ack that names this epoch and copy gets
 * here (ack-verdict.ts).
 */
import type { Seq } from '../../base/brand.ts';
import type { SubjectFilter } from '../../stream/index.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import { ackKind, isFromWorker } from './ack-payload.ts';
import type { AckTokens } from './ack-subject.ts';

/** Further acks, and longer ones, are dropped. Their messages are delivered again. */
const MAX_ACKS = 4096;
const MAX_PAYLOAD_BYTES = 1024;

export interface EarlyAck {
  readonly tokens: AckTokens;
  readonly payload: Buffer;
  readonly reply: string;
}

export class EarlyAcks {
  readonly #stream: CoreEnvironment['stream'];
  /** The last delivery that an earlier leader recorded. */
  readonly #recordedConsumerSeq: number;
  /** By stream sequence. */
  readonly #waiting = new Map<number, EarlyAck[]>();
  #count = 0;
  /** Highest stream sequence of the waiting acks; 0 if none waits. */
  highest = 0;

  constructor(stream: CoreEnvironment['stream'], recordedConsumerSeq: number) {
    this.#stream = stream;
    this.#recordedConsumerSeq = recordedConsumerSeq;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  has(seq: number): boolean {
    return this.#waiting.has(seq);
  }

  /** Keeps a copy of an ack for a message beyond the consumer's position, if an earlier leader can have sent that. */
  add({ tokens, payload, reply }: EarlyAck, filter: SubjectFilter | undefined): void {
    const { seq, consumerSeq } = tokens;
    if (this.#count === MAX_ACKS || payload.length > MAX_PAYLOAD_BYTES) return;
    if (consumerSeq <= this.#recordedConsumerSeq) return;
    const kind = ackKind(payload, 0, payload.length);
    const subject = this.#stream.subjectOf(seq as Seq);
    if (!isFromWorker(kind) || subject === undefined) return;
    if (filter?.matches(subject, 0, subject.length) === false) return;
    const ack = { tokens: { ...tokens }, payload: Buffer.from(payload), reply };
    this.#waiting.set(seq, [...(this.#waiting.get(seq) ?? []), ack]);
    this.#count++;
    this.highest = Math.max(this.highest, seq);
  }

  /** Removes and returns the acks of the messages up to `through`, and drops those of removed messages. */
  take(through: number): EarlyAck[] {
    const taken: EarlyAck[] = [];
    this.highest = 0;
    for (const [seq, acks] of this.#waiting) {
      if (seq > through && this.#stream.isLive(seq as Seq)) {
        this.highest = Math.max(this.highest, seq);
        continue;
      }
      if (seq <= through) taken.push(...acks);
      this.#waiting.delete(seq);
      this.#count -= acks.length;
    }
    return taken;
  }
}
