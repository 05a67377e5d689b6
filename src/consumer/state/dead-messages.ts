/** Owns the messages of a consumer that wait until a stream has stored their dead letter, oldest mark first. */
import type { DeadMessage, DeadReason } from '../types.ts';
import { ExhaustedMessages } from './exhausted-messages.ts';

/** The position of a reason is its number in log entries and checkpoints. */
export const DEAD_REASONS: readonly DeadReason[] = ['max_deliver', 'term'];

export class DeadMessages {
  /** The value of a message holds both its deliveries and its reason. */
  readonly #marks = new ExhaustedMessages();

  get size(): number {
    return this.#marks.size;
  }

  /** Infinity if there is none. */
  get lowest(): number {
    return this.#marks.lowest;
  }

  *[Symbol.iterator](): Generator<DeadMessage> {
    for (const [seq, mark] of this.#marks) yield unpack(seq, mark);
  }

  has(seq: number): boolean {
    return this.#marks.has(seq);
  }

  get(seq: number): DeadMessage | undefined {
    const mark = this.#marks.get(seq);
    return mark === undefined ? undefined : unpack(seq, mark);
  }

  add({ seq, deliveries, reason }: DeadMessage): void {
    this.#marks.set(seq, deliveries * DEAD_REASONS.length + DEAD_REASONS.indexOf(reason));
  }

  delete(seq: number): boolean {
    return this.#marks.delete(seq);
  }

  /** Removes all messages up to and including `through`, and calls `each` after each of them. */
  deleteThrough(through: number, each?: (seq: number) => void): void {
    this.#marks.deleteThrough(through, each);
  }

  /** Messages up to and including `through`. */
  *through(through: number): Generator<DeadMessage> {
    for (const seq of this.#marks.through(through)) yield this.get(seq)!;
  }
}

function unpack(seq: number, mark: number): DeadMessage {
  const { length } = DEAD_REASONS;
  return { seq, deliveries: Math.floor(mark / length), reason: DEAD_REASONS[mark % length]! };
}
