/**
 * The additional replicated state of a consumer that is a job queue, such as its dead, delayed and deferred messages,
 * and its encoding in a checkpoint. A consumer gets this state with the first step that needs it, and keeps it when its
 * settings are removed.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes/byte-cursors.ts';
import type { AckPending } from '../acks/ack-pending.ts';
import { AscendingSet } from './ascending-set.ts';
import { DEAD_REASONS, DeadMessages } from './dead-messages.ts';

export class JobState {
  /** Messages that wait until their dead letter is stored. They are neither pending nor done. */
  readonly dead = new DeadMessages();
  /** Pending messages that wait for the end of a nak's delay. */
  readonly delayed = new Set<number>();
  /** The worker that has the latest attempt of a pending message, if a receipt has named one (acks/worker-watch.ts). */
  readonly workers = new Map<number, string>();
  /** Messages below the consumer's position that were never delivered, mostly because their key was busy. */
  deferred = new AscendingSet();
  /** Deferred messages that a leader of version 0.1 may have sent without a record (former/sent-ahead.ts). */
  readonly cleared = new Set<number>();
  /**
   * Consumer sequences of the first deliveries of pending messages. The ack floor needs the lowest one, which belongs to
   * any message once deferred ones were delivered.
   */
  firstDeliveries = new AscendingSet();
  /** Highest stream sequence that was delivered. The consumer's position also covers deferred messages, and may be rewound. */
  highestDelivered = 0;

  /** The state of a consumer that has delivered in stream order so far. */
  static after(pending: AckPending, highestDelivered: number): JobState {
    const jobs = new JobState();
    const firstDeliveries = new Set<number>();
    for (let at = pending.head; at < pending.tail; at++) {
      // A backup may lack the consumer sequences of its pending messages, or repeat them.
      if (pending.attemptsAt(at) > 0 && pending.firstDeliveryAt(at) > 0)
        firstDeliveries.add(pending.firstDeliveryAt(at));
    }
    for (const consumerSeq of Float64Array.from(firstDeliveries).sort()) jobs.firstDeliveries.add(consumerSeq);
    jobs.highestDelivered = highestDelivered;
    return jobs;
  }

  /** Lowest dead or deferred message; Infinity if there is none. */
  get lowest(): number {
    return Math.min(this.dead.lowest, this.deferred.lowest);
  }

  /** True if message `seq` is dead or deferred. */
  has(seq: number): boolean {
    return this.dead.has(seq) || this.deferred.has(seq);
  }

  /** Message `seq` was delivered for the first time, as `consumerSeq`. */
  delivered(seq: number, consumerSeq: number): void {
    this.undefer(seq);
    this.firstDeliveries.add(consumerSeq);
    if (seq > this.highestDelivered) this.highestDelivered = seq;
  }

  /** Returns false if message `seq` was not deferred. */
  undefer(seq: number): boolean {
    this.cleared.delete(seq);
    return this.deferred.delete(seq);
  }

  /** Drops the dead and deferred messages below `seq`, and calls `each` for them. */
  removeBelow(seq: number, each?: (seq: number) => void): void {
    for (const cleared of this.cleared) if (cleared < seq) this.cleared.delete(cleared);
    this.dead.deleteThrough(seq - 1, each);
    this.deferred.deleteThrough(seq - 1, each);
  }

  /** Drops the deferred messages from `seq` on. */
  undeferFrom(seq: number): void {
    const deferred = this.deferred.toArray();
    this.deferred = new AscendingSet();
    for (const each of deferred) if (each < seq) this.deferred.add(each);
  }

  /** Message `seq`, first delivered as `firstDelivery`, is no longer pending. */
  settled(seq: number, firstDelivery: number): void {
    this.firstDeliveries.delete(firstDelivery);
    this.attemptEnded(seq);
  }

  /** The latest attempt of message `seq` is over, and so is its delay. */
  attemptEnded(seq: number): void {
    this.delayed.delete(seq);
    this.workers.delete(seq);
  }

  clone(): JobState {
    const copy = new JobState();
    for (const message of this.dead) copy.dead.add(message);
    for (const seq of this.delayed) copy.delayed.add(seq);
    for (const [seq, worker] of this.workers) copy.workers.set(seq, worker);
    copy.deferred = this.deferred.clone();
    for (const seq of this.cleared) copy.cleared.add(seq);
    copy.firstDeliveries = this.firstDeliveries.clone();
    copy.highestDelivered = this.highestDelivered;
    return copy;
  }

  encode(writer: ByteWriter): void {
    writer.varint(this.highestDelivered);
    encodeAscending(writer, this.deferred);
    encodeAscending(writer, this.firstDeliveries);
    for (const seqs of [this.cleared, this.delayed]) {
      writer.varint(seqs.size);
      for (const seq of seqs) writer.varint(seq);
    }
    writer.varint(this.workers.size);
    for (const [seq, worker] of this.workers) {
      writer.varint(seq);
      writer.sizedText(worker);
    }
    writer.varint(this.dead.size);
    for (const { seq, deliveries, reason } of this.dead) {
      writer.varint(seq);
      writer.varint(deliveries);
      writer.u8(DEAD_REASONS.indexOf(reason));
    }
  }

  static decode(reader: ByteReader): JobState {
    const jobs = new JobState();
    jobs.highestDelivered = reader.varint();
    decodeAscending(reader, jobs.deferred);
    decodeAscending(reader, jobs.firstDeliveries);
    for (const seqs of [jobs.cleared, jobs.delayed]) {
      for (let left = reader.varint(); left > 0; left--) seqs.add(reader.varint());
    }
    for (let left = reader.varint(); left > 0; left--) jobs.workers.set(reader.varint(), reader.sizedText());
    for (let left = reader.varint(); left > 0; left--) {
      jobs.dead.add({ seq: reader.varint(), deliveries: reader.varint(), reason: DEAD_REASONS[reader.u8()]! });
    }
    return jobs;
  }
}

function encodeAscending(writer: ByteWriter, set: AscendingSet): void {
  writer.varint(set.size);
  let last = 0;
  for (const value of set.toArray()) {
    writer.varint(value - last);
    last = value;
  }
}

function decodeAscending(reader: ByteReader, set: AscendingSet): void {
  let value = 0;
  for (let left = reader.varint(); left > 0; left--) set.add((value += reader.varint()));
}
