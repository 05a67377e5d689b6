/**
 * Checks the guarantees of one consumer from the view of its clients. The model sees only deliveries, acks and answers,
 * not logs or leaders, and reports every violation.
 */
import type { ConsumerConfig } from '../../../src/consumer/index.ts';

export interface Delivery {
  readonly seq: number;
  readonly attempts: number;
  readonly reply: string;
}

interface Story {
  deliveries: number;
  attempts: number;
  /** Earliest time of a redelivery. -Infinity: at any time, for example after a change of leaders. */
  notBeforeMs: number;
  /** Latest time at which a redelivery becomes due, if no fault interferes. */
  dueMs: number;
}

/** Settings that determine when a message is redelivered. */
export type ModelRules = Pick<ConsumerConfig, 'ackPolicy' | 'ackWaitMs' | 'backoffMs' | 'maxDeliver'>;

export class ConsumerModel {
  readonly #rules: ModelRules;
  readonly #stories = new Map<number, Story>();
  /** Sequences of double acks without an answer, by reply subject. */
  readonly #asked = new Map<string, number>();
  readonly #confirmed = new Set<number>();
  readonly #finished = new Set<number>();
  /** With ack policy `all`: all messages up to this sequence are confirmed. */
  #confirmedThrough = 0;
  #finishedThrough = 0;
  readonly outstanding: Delivery[] = [];
  readonly violations: string[] = [];
  readonly #complain: (violation: string) => void;

  constructor(
    rules: ModelRules,
    complain = (violation: string): void => {
      this.violations.push(violation);
    },
  ) {
    this.#rules = rules;
    this.#complain = complain;
  }

  wasDelivered(seq: number): boolean {
    return this.#stories.has(seq);
  }

  /** Returns whether the client has acked or terminated the message, confirmed or not. */
  isFinished(seq: number): boolean {
    return this.#finished.has(seq) || seq <= this.#finishedThrough;
  }

  /** Returns whether an ack or termination is confirmed. Then the message must never be redelivered. */
  isConfirmed(seq: number): boolean {
    return this.#confirmed.has(seq) || seq <= this.#confirmedThrough;
  }

  delivered(delivery: Delivery, nowMs: number): void {
    const { seq, attempts } = delivery;
    const story = this.#stories.get(seq) ?? { deliveries: 0, attempts: 0, notBeforeMs: -Infinity, dueMs: 0 };
    this.#stories.set(seq, story);
    if (this.isConfirmed(seq)) this.#complain(`${seq} came again after its ack was confirmed`);
    const { maxDeliver } = this.#rules;
    story.deliveries++;
    story.attempts = attempts;
    if (maxDeliver > 0 && Math.max(attempts, story.deliveries) > maxDeliver) {
      this.#complain(`${seq} came ${story.deliveries} times, and says it is attempt ${attempts}`);
    }
    if (nowMs < story.notBeforeMs) this.#complain(`${seq} came again ${story.notBeforeMs - nowMs} ms early`);
    story.dueMs = story.notBeforeMs = nowMs + this.#waitMs(attempts);
    this.outstanding.push(delivery);
  }

  /** When the message becomes due again at the latest. Infinity: it was acked, or not delivered yet. */
  dueMs(seq: number): number {
    return this.isFinished(seq) ? Infinity : (this.#stories.get(seq)?.dueMs ?? Infinity);
  }

  /** The client has sent a double ack, or a termination with a reply subject. */
  asked(seq: number, answerTo: string): void {
    this.acked(seq);
    this.#asked.set(answerTo, seq);
  }

  acked(seq: number): void {
    if (this.#rules.ackPolicy === 'explicit') this.#finished.add(seq);
    else this.#finishedThrough = Math.max(this.#finishedThrough, seq);
  }

  /** The client has rejected the message, which may be redelivered after `delayMs`. `attempts`: of that delivery. */
  naked(seq: number, nowMs: number, delayMs = 0, attempts = 0): void {
    const story = this.#stories.get(seq);
    if (story === undefined) return;
    // The server may ignore the nak, so it must not delay the redelivery.
    story.notBeforeMs = Math.min(story.notBeforeMs, nowMs + delayMs);
    const isExact = attempts === story.attempts && this.#rules.backoffMs.length === 0;
    story.dueMs = isExact ? nowMs + delayMs : Math.max(story.dueMs, nowMs + delayMs + this.#waitMs(story.attempts));
  }

  /** The client has extended its ack wait. */
  inProgress(seq: number, nowMs: number): void {
    const attempts = this.#stories.get(seq)?.attempts ?? 1;
    this.#delayed(seq, nowMs, nowMs + this.#waitMs(attempts));
  }

  /** The client has asked for more time, which the consumer may or may not grant. */
  mayBeExtended(seq: number, nowMs: number): void {
    const story = this.#stories.get(seq);
    if (story !== undefined) story.dueMs = Math.max(story.dueMs, nowMs + this.#waitMs(story.attempts));
  }

  /** An empty answer has arrived. Returns the sequence that it confirms, if any. */
  answered(subject: string): number | undefined {
    const seq = this.#asked.get(subject);
    if (seq === undefined) return undefined;
    if (this.#rules.ackPolicy === 'explicit') this.#confirmed.add(seq);
    else this.#confirmedThrough = Math.max(this.#confirmedThrough, seq);
    return seq;
  }

  /** The consumer was reset. It delivers all messages after `floor` again. */
  reset(floor: number): void {
    for (const seq of [...this.#stories.keys()]) {
      if (seq <= floor) continue;
      this.#stories.delete(seq);
      this.#confirmed.delete(seq);
      this.#finished.delete(seq);
    }
    this.#confirmedThrough = Math.min(this.#confirmedThrough, floor);
    this.#finishedThrough = Math.min(this.#finishedThrough, floor);
    this.#asked.clear();
    this.outstanding.length = 0;
  }

  /** A new leader may repeat deliveries that the old one had not committed. */
  leaderChanged(): void {
    for (const story of this.#stories.values()) story.notBeforeMs = -Infinity;
  }

  /** Delays the redelivery, unless it was already due: then another attempt may be in flight. */
  #delayed(seq: number, nowMs: number, notBeforeMs: number): void {
    const story = this.#stories.get(seq);
    if (story !== undefined && nowMs < story.notBeforeMs) story.notBeforeMs = notBeforeMs;
  }

  #waitMs(attempts: number): number {
    const { ackPolicy, ackWaitMs, backoffMs } = this.#rules;
    if (ackPolicy === 'none' || ackPolicy === 'flow_control') return Infinity;
    return backoffMs.length === 0 ? ackWaitMs : backoffMs[Math.min(attempts, backoffMs.length) - 1]!;
  }
}
