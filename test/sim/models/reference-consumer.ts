/**
 * A simple model of one consumer: maps of pending messages and of those without further attempts, and the ack floor. It
 * applies the consumer's steps from the committed log, and reports invalid ones.
 */
import type { ArchivedConsumerState, ConsumerConfig } from '../../../src/consumer/index.ts';
import { subjectFilter, type SubjectFilter } from '../../../src/stream/index.ts';
import type { Complain } from './checkers.ts';
import { keyOf, ReferenceJobs } from './reference-jobs.ts';
import type { StreamModel } from './stream-model.ts';

interface PendingMessage {
  /** Consumer sequence of the message's first delivery. */
  readonly first: number;
  attempts: number;
}

interface Place {
  consumerSeq: number;
  streamSeq: number;
}

export class ReferenceConsumer {
  readonly id: number;
  /** First stream sequence that the consumer may deliver. */
  readonly start: number;
  /** With `last_per_subject`: the messages that it delivers first. */
  readonly initial: readonly number[];
  config: ConsumerConfig;
  readonly pending = new Map<number, PendingMessage>();
  /** Number of attempts of messages that are out of attempts. */
  readonly exhausted = new Map<number, number>();
  readonly delivered: Place;
  readonly floor: Place;
  /** Undefined until a step has needed it. */
  jobs: ReferenceJobs | undefined;
  readonly #stream: StreamModel;
  readonly #filter: SubjectFilter | undefined;
  readonly #complain: Complain;

  constructor(
    config: ConsumerConfig,
    from: { readonly id: number; readonly start: number; readonly initial: readonly number[] },
    surroundings: { readonly stream: StreamModel; readonly complain: Complain },
  ) {
    this.config = config;
    this.id = from.id;
    this.start = from.start;
    this.initial = from.initial;
    this.delivered = { consumerSeq: 0, streamSeq: from.start - 1 };
    this.floor = { ...this.delivered };
    this.#filter = config.filterSubjects.length === 0 ? undefined : subjectFilter(config.filterSubjects);
    this.#stream = surroundings.stream;
    this.#complain = (violation) => {
      surroundings.complain(`the log moves consumer ${config.name}: ${violation}`);
    };
  }

  wants(subject: string): boolean {
    return this.#filter?.matches(Buffer.from(subject), 0, subject.length) ?? true;
  }

  /** Existing messages for this consumer, delivered or not, in ascending order. */
  get inReach(): number[] {
    const last = this.initial.at(-1) ?? 0;
    return this.#stream
      .matching((subject) => this.wants(subject))
      .filter((seq) => seq >= this.start && (seq > last || this.initial.includes(seq)));
  }

  /** Messages after the consumer's position. */
  get ahead(): number[] {
    return this.inReach.filter((seq) => seq > this.delivered.streamSeq);
  }

  get undelivered(): number[] {
    return [...(this.jobs?.deferred ?? []), ...this.ahead];
  }

  /** The last delivery as clients see it: without the messages that were deferred after it. */
  get lastDelivery(): Place {
    if (this.jobs === undefined) return this.delivered;
    return { ...this.delivered, streamSeq: Math.max(this.jobs.highestDelivered, this.floor.streamSeq) };
  }

  /** Returns another message with the key of `seq` that is out, or earlier and deferred. */
  aheadInKey(seq: number): number | undefined {
    const by = this.config.jobs?.order?.by;
    const { messages } = this.#stream;
    const message = messages.get(seq);
    if (by === undefined || message === undefined) return undefined;
    const others = [...this.pending.keys(), ...[...(this.jobs?.deferred ?? [])].filter((other) => other < seq)];
    const key = keyOf(by, message);
    return others.find((other) => other !== seq && keyOf(by, messages.get(other)!) === key);
  }

  get numRedelivered(): number {
    const redelivered = [...this.pending.values()].filter(({ attempts }) => attempts > 1).length;
    return this.config.maxDeliver === 1 ? 0 : redelivered + this.exhausted.size;
  }

  /** Returns whether the message has no further attempt. */
  isUsedUp(seq: number): boolean {
    const attempts = this.pending.get(seq)?.attempts ?? 0;
    return this.exhausted.has(seq) || (this.config.maxDeliver > 0 && attempts >= this.config.maxDeliver);
  }

  /** Returns whether retention must keep message `seq` for this consumer. */
  needs(seq: number): boolean {
    if (this.exhausted.has(seq) || this.jobs?.deferred.has(seq) === true) return true;
    if (this.config.ackPolicy !== 'explicit') return seq > this.floor.streamSeq;
    return seq > this.delivered.streamSeq || this.pending.has(seq);
  }

  /** Returns the state in the form of a replica, for comparisons. */
  archived(): ArchivedConsumerState {
    return {
      deliveredConsumerSeq: this.delivered.consumerSeq,
      deliveredStreamSeq: this.delivered.streamSeq,
      floorConsumerSeq: this.floor.consumerSeq,
      floorStreamSeq: this.floor.streamSeq,
      pending: [...this.pending]
        .sort(([a], [b]) => a - b)
        .map(([streamSeq, { first, attempts }]) => ({ streamSeq, consumerSeq: first, attempts })),
      ...(this.jobs && { jobs: this.jobs.archived() }),
    };
  }

  // ---- steps ---------------------------------------------------------------------------------------------------

  deliver(seq: number): void {
    const { ackPolicy, maxAckPending } = this.config;
    const { jobs } = this;
    if (jobs?.undefer(seq) !== true) this.#checkOrder(seq);
    this.#checkKey(seq);
    if (jobs !== undefined) jobs.highestDelivered = Math.max(jobs.highestDelivered, seq);
    const consumerSeq = ++this.delivered.consumerSeq;
    this.delivered.streamSeq = Math.max(this.delivered.streamSeq, seq);
    if (ackPolicy === 'none') {
      Object.assign(this.floor, this.delivered);
      return;
    }
    this.pending.set(seq, { first: consumerSeq, attempts: 1 });
    if (!this.#stream.messages.has(seq)) this.finish(seq);
    const maxDelayed = this.config.jobs?.maxDelayed ?? 0;
    const uncounted = Math.min(maxDelayed, jobs?.delayed.size ?? 0);
    if (maxAckPending > 0 && this.pending.size - uncounted > maxAckPending)
      this.#complain(`${this.pending.size} are pending`);
  }

  #checkKey(seq: number): void {
    const other = this.aheadInKey(seq);
    if (other !== undefined) this.#complain(`${seq} is delivered before ${other} of the same key has ended`);
  }

  defer(seq: number): void {
    this.#checkOrder(seq);
    const { deferred } = this.#withJobs();
    deferred.add(seq);
    this.delivered.streamSeq = Math.max(this.delivered.streamSeq, seq);
    if (!this.#stream.messages.has(seq)) this.remove(seq);
    if (deferred.size > (this.config.jobs?.order?.window ?? 0)) this.#complain(`${deferred.size} are deferred`);
  }

  delay(seq: number): void {
    if (!this.pending.has(seq)) return;
    this.#withJobs().attemptEnded(seq);
    this.#withJobs().delayed.add(seq);
  }

  assign(seq: number, worker: string): void {
    if (this.pending.has(seq)) this.#withJobs().workers.set(seq, worker);
  }

  #withJobs(): ReferenceJobs {
    return (this.jobs ??= new ReferenceJobs(this.delivered.streamSeq));
  }

  /** Message `seq` has left the stream. */
  remove(seq: number): void {
    if (this.jobs?.undefer(seq) === true) this.#raiseFloor();
    else this.finish(seq);
  }

  /**
   * Checks that messages are delivered in order, and match the filter. A removed message may still have existed on the
   * leader.
   */
  #checkOrder(seq: number): void {
    if (seq > this.#stream.lastSeq)
      this.#complain(`${seq} is delivered, and the stream ends at ${this.#stream.lastSeq}`);
    if (!this.#stream.messages.has(seq)) return;
    const [next] = this.ahead;
    if (next !== seq) this.#complain(`${seq} is delivered, and ${next ?? 'nothing'} comes next`);
  }

  redeliver(seq: number): void {
    this.resend(seq);
    const message = this.pending.get(seq);
    if (message === undefined) return;
    message.attempts++;
    const { maxDeliver } = this.config;
    if (maxDeliver > 0 && message.attempts > maxDeliver) this.#complain(`${seq} gets attempt ${message.attempts}`);
  }

  /** Another delivery of the same attempt. */
  resend(seq: number): void {
    this.delivered.consumerSeq++;
    if (this.pending.has(seq)) this.jobs?.attemptEnded(seq);
  }

  /** Marks a message as acked. Returns true if it was not before. */
  finish(seq: number): boolean {
    if (this.exhausted.delete(seq)) return true;
    const lowest = this.#lowest;
    if (!this.pending.delete(seq)) return false;
    this.jobs?.attemptEnded(seq);
    if (seq === lowest || this.jobs !== undefined) this.#raiseFloor();
    return true;
  }

  /** Acks all messages up to `seq`. Returns those that were not acked before. */
  finishThrough(consumerSeq: number, seq: number): number[] {
    if (seq > this.floor.streamSeq) {
      this.floor.consumerSeq = Math.max(this.floor.consumerSeq, consumerSeq);
      this.floor.streamSeq = seq;
    }
    const done = [...this.pending.keys(), ...this.exhausted.keys()].filter((each) => each <= seq);
    for (const each of done) {
      this.pending.delete(each);
      this.exhausted.delete(each);
    }
    return done;
  }

  exhaust(seq: number): void {
    const message = this.pending.get(seq);
    if (message === undefined) return;
    const { maxDeliver } = this.config;
    if (message.attempts < maxDeliver) this.#complain(`${seq} is given up after ${message.attempts} attempts`);
    this.exhausted.set(seq, message.attempts);
    this.pending.delete(seq);
    this.jobs?.attemptEnded(seq);
  }

  /** All messages before `first` were purged. */
  passOver(first: number): void {
    this.delivered.streamSeq = Math.max(this.delivered.streamSeq, first - 1);
    this.floor.streamSeq = Math.max(this.floor.streamSeq, first - 1);
  }

  /** The leader names its own floor, which must lie below every message that is not done. */
  raiseFloorTo({ consumerSeq, streamSeq }: Place): void {
    const highest = this.#highestFloor;
    // With `ack_policy: all`, the ack of a redelivery lifts the floor above the first deliveries of later messages.
    const highestDelivery = (this.config.ackPolicy === 'explicit' ? highest : this.delivered).consumerSeq;
    if (consumerSeq > highestDelivery || streamSeq > highest.streamSeq)
      this.#complain(`the ack floor is raised too far, to delivery ${consumerSeq} and message ${streamSeq}`);
    this.#raiseFloor({ consumerSeq, streamSeq });
  }

  get #lowest(): number {
    return Math.min(...this.pending.keys());
  }

  get #highestFloor(): Place {
    const firsts = Array.from(this.pending.values(), ({ first }) => first);
    const consumerSeq = Math.min(this.delivered.consumerSeq + 1, ...firsts) - 1;
    const streamSeq = Math.min(this.delivered.streamSeq + 1, this.#lowest, ...(this.jobs?.deferred ?? [])) - 1;
    return { consumerSeq, streamSeq };
  }

  #raiseFloor({ consumerSeq, streamSeq } = this.#highestFloor): void {
    this.floor.consumerSeq = Math.max(this.floor.consumerSeq, consumerSeq);
    this.floor.streamSeq = Math.max(this.floor.streamSeq, streamSeq);
  }
}
