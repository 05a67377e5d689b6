/**
 * Owns the proof that a session has missed nothing of its consumer. One ack covers all earlier messages, so a session
 * may take a message only if it has seen every one before it. Deliveries can be lost between nodes, and a new leader
 * may give their numbers to others.
 *
 * First deliveries come in the order of the stream, with consecutive numbers. So one is safe if its number follows that
 * of the last safe one, if it is the first after a restart of the consumer, or if the session has its message already.
 * Repeated deliveries prove nothing, because two leaders may have repeated different messages.
 */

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

/** Tokens before the numbers: `$JS.ACK.<stream>.<consumer>`, or with a domain and an account after `ACK`. */
const SHORT_LAYOUT = { before: 4, all: 9 };
const LONG_LAYOUT_BEFORE = 6;

/** Undefined: the subject is not that of an ack. */
export function parseDelivery(reply: string): Delivery | undefined {
  const tokens = reply.split('.');
  if (tokens.length < SHORT_LAYOUT.all || !reply.startsWith('$JS.ACK.')) return undefined;
  const at = tokens.length === SHORT_LAYOUT.all ? SHORT_LAYOUT.before : LONG_LAYOUT_BEFORE;
  const delivery = {
    consumer: tokens[at - 1]!,
    attempts: Number(tokens[at]),
    seq: Number(tokens[at + 1]),
    consumerSeq: Number(tokens[at + 2]),
    storedMs: Math.floor(Number(tokens[at + 3]) / 1e6),
    waiting: Number(tokens[at + 4]),
  };
  return delivery.seq > 0 && delivery.waiting >= 0 ? delivery : undefined;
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
  #consumerSeq = 0;

  constructor(last: { readonly seq: number; readonly storedMs: number }) {
    this.#seq = last.seq;
    this.#storedMs = last.storedMs;
  }

  /** The consumer has nothing unacknowledged, and its last delivery had this number. */
  continueAfter(consumerSeq: number): void {
    this.#consumerSeq = consumerSeq;
  }

  judge({ attempts, seq, consumerSeq, storedMs }: Delivery): Verdict {
    if (seq <= this.#seq && storedMs > this.#storedMs) {
      this.#seq = this.#storedMs = 0;
      return 'anew';
    }
    if (seq <= this.#seq) {
      if (attempts === 1) this.#consumerSeq = consumerSeq;
      return 'known';
    }
    if (attempts > 1 || (consumerSeq !== 1 && consumerSeq !== this.#consumerSeq + 1)) return 'gap';
    this.#seq = seq;
    this.#storedMs = storedMs;
    this.#consumerSeq = consumerSeq;
    return 'next';
  }
}
