/**
 * Checks that a consumer does its work on time while a run is calm. Under faults nearly any delay is allowed, so a
 * forgotten timer or wake-up would only show as a later redelivery.
 */
import type { Complain } from '../../models/checkers.ts';
import type { ConsumerModel } from '../../models/consumer-model.ts';
import type { Pull, PullModel } from '../../models/pull-model.ts';
import type { ReferenceConsumer } from '../../models/reference-consumer.ts';

/** The log learns of a delivery a heartbeat late, and a delivery may wait for a commit. */
const LATE_MS = 300;

export interface PunctualityParts {
  readonly model: ConsumerModel;
  readonly pulls: PullModel;
  readonly complain: Complain;
  readonly nowMs: () => number;
  /** Undefined if the consumer doesn't exist, or the run is not calm. */
  readonly reference: () => ReferenceConsumer | undefined;
}

export class Punctuality {
  readonly #parts: PunctualityParts;
  /** The last time at which the consumer could deliver nothing, and at which it could deliver nothing new. */
  #stoppedMs = 0;
  #fullMs = 0;
  /** The next new message, and since when it is that. */
  #next = { seq: 0, sinceMs: 0 };
  /** The pending messages at the last review, and the last time at which one of them was settled or removed. */
  #pending: number[] = [];
  #settledMs = -Infinity;

  constructor(parts: PunctualityParts) {
    this.#parts = parts;
  }

  /** Call it before and after each committed entry. */
  review(): void {
    const [reference, nowMs] = [this.#parts.reference(), this.#parts.nowMs()];
    if (reference === undefined || reference.config.pauseUntilUs !== undefined) this.#stoppedMs = nowMs;
    if (reference === undefined) return;
    const { maxAckPending } = reference.config;
    if (maxAckPending > 0 && reference.pending.size >= maxAckPending) this.#fullMs = nowMs;
    if (this.#pending.some((each) => !reference.pending.has(each))) this.#settledMs = nowMs;
    this.#pending = [...reference.pending.keys()];
    const [seq = 0] = reference.ahead;
    if (seq !== this.#next.seq) this.#next = { seq, sinceMs: nowMs };
  }

  /** The consumer was created or reset. */
  began(): void {
    this.#stoppedMs = this.#parts.nowMs();
  }

  /** Call it often. */
  check(): void {
    const { pulls, complain, nowMs } = this.#parts;
    const config = this.#parts.reference()?.config;
    if (config === undefined) return;
    const late = pulls.open.find(({ endMs }) => endMs + LATE_MS < nowMs());
    if (late !== undefined) complain(`a pull from ${late.sentMs.toFixed(0)} ms has not ended`);
    const isAsked = pulls.open.some(({ sentMs, takesAny }) => takesAny && sentMs + LATE_MS < nowMs());
    if (isAsked || (config.deliverSubject !== '' && !config.flowControl)) this.#expectNothingDue('a client waits');
  }

  pullEndedEmpty({ takesAny, sentMs }: Pull, status: 404 | 408): void {
    const { pulls, nowMs, reference } = this.#parts;
    // A request that doesn't wait is refused at once if those before it want all that there is: "Requests Pending".
    const isRefused = sentMs === nowMs() && pulls.open.length > 0;
    // With limited attempts, a filled request waits for a commit. It ends short if a message is settled meanwhile.
    const mayBeHeld = (reference()?.config.maxDeliver ?? 0) > 0 && nowMs() < sentMs + LATE_MS;
    const mayBeRefunded = status === 408 && mayBeHeld && this.#settledMs >= sentMs;
    if (takesAny && !isRefused && !mayBeRefunded) this.#expectNothingDue('a pull ends unfilled');
  }

  delivered(attempts: number, pull: Pull | undefined): void {
    const { pulls, complain, reference } = this.#parts;
    const config = reference()?.config;
    // With limited attempts, the request is chosen a commit before the delivery.
    if (config === undefined || config.maxDeliver > 0 || config.jobs !== undefined) return;
    const seq = attempts === 1 ? this.#overdueRedelivery() : undefined;
    if (seq !== undefined) complain(`a new message comes before ${seq}, whose redelivery is overdue`);
    const isPassedOver = (other: Pull): boolean =>
      other.priority < pull!.priority && other.endMs > this.#parts.nowMs() + LATE_MS;
    if (pull !== undefined && pulls.open.some(isPassedOver))
      complain('a pull is served before one of a higher priority');
  }

  #expectNothingDue(when: string): void {
    const { model, complain, nowMs, reference } = this.#parts;
    const config = reference()?.config;
    if (config === undefined || config.jobs?.order !== undefined) return;
    const { seq, sinceMs } = this.#next;
    // The log may not know yet that the same pull has just got it.
    const isNewDue =
      seq > 0 && !model.wasDelivered(seq) && Math.max(sinceMs, this.#stoppedMs, this.#fullMs) + LATE_MS < nowMs();
    this.review();
    const due = isNewDue && Math.max(this.#stoppedMs, this.#fullMs) < nowMs() ? seq : this.#overdueRedelivery();
    if (due !== undefined) complain(`${when}, although ${due} is overdue`);
  }

  #overdueRedelivery(): number | undefined {
    const { model, nowMs } = this.#parts;
    const reference = this.#parts.reference()!;
    const lateMs = nowMs() - LATE_MS;
    if (this.#stoppedMs > lateMs || reference.config.jobs?.maxDelayed) return undefined;
    return [...reference.pending.keys()].find((seq) => model.dueMs(seq) < lateMs && !reference.isUsedUp(seq));
  }
}
