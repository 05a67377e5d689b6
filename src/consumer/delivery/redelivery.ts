/** Queues of messages to redeliver: first in, first out, each message at most once. */
import type { AckPending } from '../acks/ack-pending.ts';

/** Processed entries are removed from the list once there are this many, and they are at least half of it. */
const MIN_CUT = 1024;
/** Most consumers never redeliver. They share this map, which is replaced instead of added to. */
const NOTHING_QUEUED = new Map<number, number>();

export class RedeliveryQueue {
  #seqs: number[] = [];
  #head = 0;
  /** Number of entries that were removed from the start of `#seqs`. */
  #cut = 0;
  /** Each message's position among all entries so far. An earlier entry for it was cancelled, and doesn't count. */
  #queued = NOTHING_QUEUED;

  /** Number of messages to redeliver, without those acked meanwhile. */
  get size(): number {
    return this.#queued.size;
  }

  has(seq: number): boolean {
    return this.#queued.has(seq);
  }

  [Symbol.iterator](): Iterator<number> {
    return this.#queued.keys();
  }

  push(seq: number): void {
    if (this.#queued.has(seq)) return;
    if (this.#queued === NOTHING_QUEUED) this.#queued = new Map();
    this.#queued.set(seq, this.#cut + this.#seqs.length);
    this.#seqs.push(seq);
  }

  /** The next message to redeliver, which stays in the queue; undefined if none. */
  peek(): number | undefined {
    while (this.#head < this.#seqs.length) {
      const seq = this.#seqs[this.#head]!;
      if (this.#queued.get(seq) === this.#cut + this.#head) return seq;
      this.#skip();
    }
    return undefined;
  }

  /** Removes the message that `peek` returned. */
  take(seq: number): void {
    this.#queued.delete(seq);
    this.#skip();
  }

  /** Cancels the redelivery of a message that was acked, delayed or removed. */
  delete(seq: number): void {
    if (this.#queued.size > 0) this.#queued.delete(seq);
  }

  /** Cancels redeliveries up to and including `seq`. Call it while `pending` still has these messages. */
  deleteThrough(seq: number, pending: AckPending): void {
    for (let at = pending.head; this.#queued.size > 0 && at < pending.tail && pending.seqAt(at) <= seq; at++) {
      this.#queued.delete(pending.seqAt(at));
    }
  }

  #skip(): void {
    this.#head++;
    if (this.#head < MIN_CUT || this.#head * 2 < this.#seqs.length) return;
    this.#seqs = this.#seqs.slice(this.#head);
    this.#cut += this.#head;
    this.#head = 0;
  }
}

/** The messages that permissions have kept from the same readers. */
export interface DeniedQueue {
  readonly readers: readonly string[];
  readonly queue: RedeliveryQueue;
}

/**
 * The messages to redeliver. Those whose last attempt must go out alone wait apart, so that they hold up no others. So do
 * those that some readers were denied (denials.ts).
 */
export class Redeliveries {
  readonly ordinary = new RedeliveryQueue();
  readonly alone = new RedeliveryQueue();
  readonly #goesAlone: (seq: number) => boolean;
  /** Undefined while no denial is remembered. A message stays in `bySeq` when it leaves its queue. */
  #denials: { readonly byReaders: Map<string, DeniedQueue>; readonly bySeq: Map<number, DeniedQueue> } | undefined;

  constructor(goesAlone: (seq: number) => boolean) {
    this.#goesAlone = goesAlone;
  }

  get size(): number {
    let size = this.ordinary.size + this.alone.size;
    if (this.#denials !== undefined) for (const { queue } of this.denied) size += queue.size;
    return size;
  }

  get denied(): Iterable<DeniedQueue> {
    return this.#denials?.byReaders.values() ?? [];
  }

  /** From now on `push` keeps the message for other readers than this one. */
  deny(seq: number, reader: string): void {
    this.delete(seq);
    const { byReaders, bySeq } = (this.#denials ??= {
      byReaders: new Map<string, DeniedQueue>(),
      bySeq: new Map<number, DeniedQueue>(),
    });
    const readers = [...new Set(bySeq.get(seq)?.readers).add(reader)].sort();
    const key = readers.join(' ');
    if (!byReaders.has(key)) byReaders.set(key, { readers, queue: new RedeliveryQueue() });
    bySeq.set(seq, byReaders.get(key)!);
  }

  forgetDenials(): void {
    const seqs = [...this.denied].flatMap(({ queue }) => [...queue]);
    this.#denials = undefined;
    for (const seq of seqs.sort((a, b) => a - b)) this.push(seq);
  }

  has(seq: number): boolean {
    return this.ordinary.has(seq) || this.alone.has(seq) || this.#denials?.bySeq.has(seq) === true;
  }

  push(seq: number): void {
    (this.#denials?.bySeq.get(seq)?.queue ?? (this.#goesAlone(seq) ? this.alone : this.ordinary)).push(seq);
  }

  delete(seq: number): void {
    this.ordinary.delete(seq);
    this.alone.delete(seq);
    this.#denials?.bySeq.get(seq)?.queue.delete(seq);
  }

  /** See `RedeliveryQueue.deleteThrough`. */
  deleteThrough(seq: number, pending: AckPending): void {
    this.ordinary.deleteThrough(seq, pending);
    this.alone.deleteThrough(seq, pending);
    if (this.#denials !== undefined) for (const { queue } of this.denied) queue.deleteThrough(seq, pending);
  }

  /** The configuration has changed, and with it perhaps which attempt is the last. */
  sortAgain(): void {
    for (const seq of [...this.alone, ...this.ordinary]) {
      (this.#goesAlone(seq) ? this.ordinary : this.alone).delete(seq);
      this.push(seq);
    }
  }
}
