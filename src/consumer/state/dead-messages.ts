/** A consumer's dead messages, which wait until a stream has stored their dead letters. The first to die comes first. */
import type { DeadMessage, DeadReason } from '../types.ts';
import { ExhaustedMessages } from './exhausted-messages.ts';

/** The position of a reason is its number in log entries and checkpoints. */
export const DEAD_REASONS: readonly DeadReason[] = ['max_deliver', 'term', 'expired'];

export class DeadMessages {
  /** The value of a message holds both its deliveries and its reason. */
  readonly #packed = new ExhaustedMessages();
  readonly #details = new Map<number, string>();

  get size(): number {
    return this.#packed.size;
  }

  /** Infinity if there is none. */
  get lowest(): number {
    return this.#packed.lowest;
  }

  /** The texts with which workers terminated messages, by stream sequence. */
  get details(): ReadonlyMap<number, string> {
    return this.#details;
  }

  *[Symbol.iterator](): Generator<DeadMessage> {
    for (const [seq, packed] of this.#packed) yield this.#unpack(seq, packed);
  }

  has(seq: number): boolean {
    return this.#packed.has(seq);
  }

  get(seq: number): DeadMessage | undefined {
    const packed = this.#packed.get(seq);
    return packed === undefined ? undefined : this.#unpack(seq, packed);
  }

  add({ seq, deliveries, reason, detail }: DeadMessage): void {
    this.#packed.set(seq, deliveries * DEAD_REASONS.length + DEAD_REASONS.indexOf(reason));
    if (detail !== undefined) this.explain(seq, detail);
  }

  explain(seq: number, detail: string): void {
    if (this.has(seq)) this.#details.set(seq, detail);
  }

  delete(seq: number): boolean {
    this.#details.delete(seq);
    return this.#packed.delete(seq);
  }

  /** Removes all messages up to and including `through`, and calls `each` after each of them. */
  deleteThrough(through: number, each?: (seq: number) => void): void {
    this.#packed.deleteThrough(through, (seq) => {
      this.#details.delete(seq);
      each?.(seq);
    });
  }

  /** Messages up to and including `through`. */
  *through(through: number): Generator<DeadMessage> {
    for (const seq of this.#packed.through(through)) yield this.get(seq)!;
  }

  #unpack(seq: number, packed: number): DeadMessage {
    const { length } = DEAD_REASONS;
    const detail = this.#details.get(seq);
    const message = { seq, deliveries: Math.floor(packed / length), reason: DEAD_REASONS[packed % length]! };
    return detail === undefined ? message : { ...message, detail };
  }
}
