/**
 * Checks that an MQTT session has missed no delivery from its consumer. One ack covers all earlier messages, so a
 * session may take a message only if it has seen every one before it. Deliveries can be lost between nodes, and a new
 * leader may give their numbers to others.
 *
 * First deliveries come in the order of the stream, with consecutive numbers. So one is safe if it is the first after a
 * restart of the consumer, or if it follows the last safe one in both its number and its sequence. Others prove
 * nothing, even if the session has their message: a link may have held them back since before a restart, when the
 * numbers were different, and two leaders may have repeated different messages.
 */
import { AckNumbers } from '../../../base/delivery/ack-numbers.ts';
import { US_PER_MS } from '../../../base/time/units.ts';

/** The numbers in the reply subject of a consumer's delivery. */
export interface Delivery {
  readonly consumer: string;
  readonly attempts: number;
  readonly seq: number;
  readonly consumerSeq: number;
  /** When the message was stored, as a time of day. */
  readonly storedMs: number;
  /** Number of messages that wait behind it. */
  readonly waiting: number;
}

const numbers = new AckNumbers();

/** Undefined: the subject is not that of an ack. */
export function parseDelivery(reply: string): Delivery | undefined {
  const subject = Buffer.from(reply);
  if (!numbers.readSubject(subject, 0, subject.length)) return undefined;
  const { attempts, seq, consumerSeq, timeUs, pending, consumerStart, consumerEnd } = numbers;
  const consumer = subject.toString('utf8', consumerStart, consumerEnd);
  return { consumer, attempts, seq, consumerSeq, storedMs: Math.floor(timeUs / US_PER_MS), waiting: pending };
}

/**
 * `next`: take the message. `known`: the session has had it. `gap`: restart the consumer at its ack floor. `anew`: the
 * stream's sequences have started again, so all that the session knows about them is void; then ask again.
 */
export type Verdict = 'next' | 'known' | 'gap' | 'anew';

export class FeedPosition {
  /** The last message that was taken. */
  #seq: number;
  #storedMs: number;
  /** The number and the sequence of the last safe delivery. */
  #safeNumber = 0;
  #safeSeq = 0;

  constructor(last: { readonly seq: number; readonly storedMs: number }) {
    this.#seq = last.seq;
    this.#storedMs = last.storedMs;
  }

  /** The consumer has nothing unacknowledged, and its last delivery had this number. 0: it is about to restart. */
  continueAfter(consumerSeq: number): void {
    this.#safeNumber = consumerSeq;
    this.#safeSeq = 0;
  }

  judge({ attempts, seq, consumerSeq, storedMs }: Delivery): Verdict {
    if (seq <= this.#seq && storedMs > this.#storedMs) {
      this.#seq = this.#storedMs = this.#safeSeq = 0;
      return 'anew';
    }
    const follows = consumerSeq === this.#safeNumber + 1 && seq > this.#safeSeq;
    const isSafe = attempts === 1 && (consumerSeq === 1 || follows);
    if (isSafe) {
      this.#safeNumber = consumerSeq;
      this.#safeSeq = seq;
    }
    if (seq <= this.#seq) return 'known';
    if (!isSafe) {
      this.continueAfter(0);
      return 'gap';
    }
    this.#seq = seq;
    this.#storedMs = storedMs;
    return 'next';
  }
}
