/**
 * Encodes and replays progress entries, the log entries that record deliveries, acks and messages out of attempts.
 * Equal steps on consecutive sequences merge into a range, so a batch of 500 deliveries and its acks take a few bytes.
 *
 * An entry's body is `u8 version | number clock | (number consumer id | bytes steps)*`; id 0 stands for a step of the
 * interest sweep.
 *
 * A step is `u8 kind`, followed by its arguments. Sequences and times are written as signed differences from the
 * previous step.
 */
import { ByteWriter, type ByteReader } from '../../base/bytes/byte-cursors.ts';
import { NO_DELIVERING_NODES } from '../../base/delivery/delivery-stamp.ts';
import { invariant } from '../../base/errors.ts';
import type { DeadReason, DroppedMessages, ReplaySchedule } from '../types.ts';
import { DEAD_REASONS } from './dead-messages.ts';

/** A log lives long, so its writer starts with no memory from Node's pool. */
const NO_BYTES = Buffer.alloc(0);

export const PROGRESS_VERSION = 1;
/** Stands in place of a consumer's id for one step of the interest sweep. */
export const SWEEP_ID = 0;

const STEP = {
  deliver: 1,
  redeliver: 2,
  finish: 3,
  finishThrough: 4,
  exhaust: 5,
  touch: 6,
  wait: 7,
  unwait: 8,
  pin: 9,
  // Only consumers with job settings take these steps, and they get such settings only when all nodes know the steps.
  markDead: 10,
  endDead: 11,
  delay: 12,
  defer: 13,
  skip: 14,
  assign: 15,
  // Only leaders of version 0.1 take the next three steps (former/sent-ahead.ts).
  clearMessage: 16,
  revokeCleared: 17,
  reserve: 18,
  skipReserved: 19,
  handOut: 20,
  giveBack: 21,
  explain: 22,
  deliveringNodes: 23,
  resend: 24,
  redirect: 25,
  scheduleReplay: 26,
  takeBack: 27,
  raiseFloor: 28,
  correctDrops: 29,
} as const;

/** The replicas have counted `excess` messages as dropped that were finished. `dropped` is the leader's own count. */
export interface DropCorrection {
  readonly excess: number;
  readonly dropped?: DroppedMessages | undefined;
}

/** Receives the steps of a progress entry. Ranges cover the sequences [seq, seq + count). */
export interface ProgressSteps {
  deliver(seq: number, count: number, atMs: number): void;
  redeliver(seq: number, count: number, atMs: number): void;
  finish(seq: number, count: number): void;
  finishThrough(consumerSeq: number, seq: number): void;
  exhaust(seq: number): void;
  touch(seq: number, deliveredMs: number): void;
  wait(inbox: string): void;
  unwait(inbox: string): void;
  pin(id: string, sinceUs: number): void;
  markDead(seq: number, reason: DeadReason): void;
  endDead(seq: number): void;
  delay(seq: number): void;
  defer(seq: number, count: number): void;
  skip(seq: number): void;
  clearMessage(seq: number): void;
  revokeCleared(): void;
  assign(seq: number, worker: string): void;
  reserve(through: number): void;
  skipReserved(count: number, lastSeq: number): void;
  handOut(seq: number, worker: string): void;
  giveBack(seq: number, retryMs: number): void;
  explain(seq: number, detail: string): void;
  /** Names the delivering nodes for the following steps of the entry. Before that, there are none. */
  deliveringNodes(list: string): void;
  resend(seq: number, atMs: number): void;
  redirect(seq: number): void;
  takeBack(consumerSeq: number, seq: number): void;
  scheduleReplay(replay: ReplaySchedule): void;
  /** Carries the leader's ack floor, if the earlier steps have left the replicas with a lower one. */
  raiseFloor(consumerSeq: number, seq: number): void;
  /** Only follows an entry of `LEVEL_OF.countedDrops`. */
  correctDrops(correction: DropCorrection): void;
}

type RangeKind = typeof STEP.deliver | typeof STEP.redeliver | typeof STEP.finish | typeof STEP.defer;

/** The steps of one consumer since its last progress entry. */
export class ProgressLog {
  readonly #writer = new ByteWriter(NO_BYTES);
  #lastSeq = 0;
  #lastMs = 0;
  /** Kind of the range that still grows; 0 for none. */
  #openKind: RangeKind | 0 = 0;
  #openSeq = 0;
  #openCount = 0;
  #openMs = 0;
  #deliveringNodes = NO_DELIVERING_NODES;

  get empty(): boolean {
    return this.#openKind === 0 && this.#writer.length === 0;
  }

  /** Size of the steps in bytes, without the range that still grows. */
  get bytes(): number {
    return this.#writer.length;
  }

  deliver(seq: number, atMs: number): void {
    this.#range(STEP.deliver, seq, atMs);
  }

  /** Notes deliveries without acks. Which messages they were doesn't matter, so they are written as one range. */
  deliverUpTo({
    count,
    lastSeq,
    atMs,
  }: {
    readonly count: number;
    readonly lastSeq: number;
    readonly atMs: number;
  }): void {
    this.#closeRange();
    this.#openKind = STEP.deliver;
    this.#openSeq = lastSeq - count + 1;
    this.#openCount = count;
    this.#openMs = atMs;
  }

  redeliver(seq: number, atMs: number): void {
    this.#range(STEP.redeliver, seq, atMs);
  }

  finish(seq: number): void {
    this.#range(STEP.finish, seq, 0);
  }

  finishThrough(consumerSeq: number, seq: number): void {
    this.#step(STEP.finishThrough);
    this.#writer.varint(consumerSeq);
    this.#seq(seq);
  }

  exhaust(seq: number): void {
    this.#step(STEP.exhaust);
    this.#seq(seq);
  }

  touch(seq: number, deliveredMs: number): void {
    this.#step(STEP.touch);
    this.#seq(seq);
    this.#ms(deliveredMs);
  }

  wait(inbox: string): void {
    this.#step(STEP.wait);
    this.#writer.sizedText(inbox);
  }

  unwait(inbox: string): void {
    this.#step(STEP.unwait);
    this.#writer.sizedText(inbox);
  }

  pin(id: string, sinceUs: number): void {
    this.#step(STEP.pin);
    this.#writer.sizedText(id);
    this.#writer.varint(sinceUs);
  }

  markDead(seq: number, reason: DeadReason): void {
    this.#step(STEP.markDead);
    this.#seq(seq);
    this.#writer.u8(DEAD_REASONS.indexOf(reason));
  }

  endDead(seq: number): void {
    this.#step(STEP.endDead);
    this.#seq(seq);
  }

  delay(seq: number): void {
    this.#step(STEP.delay);
    this.#seq(seq);
  }

  defer(seq: number): void {
    this.#range(STEP.defer, seq, 0);
  }

  skip(seq: number): void {
    this.#step(STEP.skip);
    this.#seq(seq);
  }

  assign(seq: number, worker: string): void {
    this.#step(STEP.assign);
    this.#seq(seq);
    this.#writer.sizedText(worker);
  }

  skipReserved(count: number, lastSeq: number): void {
    this.#step(STEP.skipReserved);
    this.#writer.varint(count);
    this.#seq(lastSeq);
  }

  handOut(seq: number, worker: string): void {
    this.#step(STEP.handOut);
    this.#seq(seq);
    this.#writer.sizedText(worker);
  }

  giveBack(seq: number, retryMs: number): void {
    this.#step(STEP.giveBack);
    this.#seq(seq);
    this.#ms(retryMs);
  }

  explain(seq: number, detail: string): void {
    this.#step(STEP.explain);
    this.#seq(seq);
    this.#writer.sizedText(detail);
  }

  /** Call it before each `deliver`, `redeliver`, `resend` and `redirect`. */
  deliveringNodes(list: string): void {
    if (list === this.#deliveringNodes) return;
    this.#deliveringNodes = list;
    this.#step(STEP.deliveringNodes);
    this.#writer.sizedText(list);
  }

  resend(seq: number, atMs: number): void {
    this.#step(STEP.resend);
    this.#seq(seq);
    this.#ms(atMs);
  }

  redirect(seq: number): void {
    this.#step(STEP.redirect);
    this.#seq(seq);
  }

  takeBack(consumerSeq: number, seq: number): void {
    this.#step(STEP.takeBack);
    this.#writer.varint(consumerSeq);
    this.#seq(seq);
  }

  correctDrops(correction: DropCorrection): void {
    this.#step(STEP.correctDrops);
    this.#writer.sizedText(JSON.stringify(correction));
  }

  scheduleReplay(replay: ReplaySchedule): void {
    this.#step(STEP.scheduleReplay);
    this.#writer.sizedText(JSON.stringify(replay));
  }

  raiseFloor(consumerSeq: number, seq: number): void {
    this.#step(STEP.raiseFloor);
    this.#writer.varint(consumerSeq);
    this.#seq(seq);
  }

  /** Moves all steps into `entry`, with their length first, and empties the log. */
  takeInto(entry: ByteWriter): void {
    this.#closeRange();
    entry.sizedBytes(this.#writer.finish());
    this.clear();
  }

  /** Drops all steps. */
  clear(): void {
    this.#openKind = 0;
    this.#deliveringNodes = NO_DELIVERING_NODES;
    this.#writer.clear();
    this.#lastSeq = 0;
    this.#lastMs = 0;
  }

  #range(kind: RangeKind, seq: number, atMs: number): void {
    if (this.#openKind === kind && seq === this.#openSeq + this.#openCount && atMs === this.#openMs) {
      this.#openCount++;
      return;
    }
    this.#closeRange();
    this.#openKind = kind;
    this.#openSeq = seq;
    this.#openCount = 1;
    this.#openMs = atMs;
  }

  #closeRange(): void {
    if (this.#openKind === 0) return;
    const kind = this.#openKind;
    this.#openKind = 0;
    this.#writer.u8(kind);
    this.#seq(this.#openSeq);
    this.#writer.varint(this.#openCount);
    this.#lastSeq = this.#openSeq + this.#openCount;
    if (kind === STEP.deliver || kind === STEP.redeliver) this.#ms(this.#openMs);
  }

  #step(kind: number): void {
    this.#closeRange();
    this.#writer.u8(kind);
  }

  #seq(seq: number): void {
    this.#writer.signed(seq - this.#lastSeq);
    this.#lastSeq = seq;
  }

  #ms(ms: number): void {
    this.#writer.signed(ms - this.#lastMs);
    this.#lastMs = ms;
  }
}

/** Passes the steps written by one `takeInto` to `steps`, in order. */
export function replaySteps(reader: ByteReader, steps: ProgressSteps): void {
  let lastSeq = 0;
  let lastMs = 0;
  while (!reader.isAtEnd) {
    const kind = reader.u8();
    switch (kind) {
      case STEP.deliver:
      case STEP.redeliver:
      case STEP.finish:
      case STEP.defer: {
        const seq = lastSeq + reader.signed();
        const count = reader.varint();
        lastSeq = seq + count;
        if (kind === STEP.finish) steps.finish(seq, count);
        else if (kind === STEP.defer) steps.defer(seq, count);
        else if (kind === STEP.deliver) steps.deliver(seq, count, (lastMs += reader.signed()));
        else steps.redeliver(seq, count, (lastMs += reader.signed()));
        break;
      }
      case STEP.finishThrough: {
        const consumerSeq = reader.varint();
        lastSeq += reader.signed();
        steps.finishThrough(consumerSeq, lastSeq);
        break;
      }
      case STEP.exhaust:
        lastSeq += reader.signed();
        steps.exhaust(lastSeq);
        break;
      case STEP.touch:
        lastSeq += reader.signed();
        lastMs += reader.signed();
        steps.touch(lastSeq, lastMs);
        break;
      case STEP.wait:
        steps.wait(reader.sizedText());
        break;
      case STEP.unwait:
        steps.unwait(reader.sizedText());
        break;
      case STEP.pin:
        steps.pin(reader.sizedText(), reader.varint());
        break;
      case STEP.markDead:
        steps.markDead((lastSeq += reader.signed()), DEAD_REASONS[reader.u8()]!);
        break;
      case STEP.endDead:
        steps.endDead((lastSeq += reader.signed()));
        break;
      case STEP.delay:
        steps.delay((lastSeq += reader.signed()));
        break;
      case STEP.skip:
        steps.skip((lastSeq += reader.signed()));
        break;
      case STEP.assign:
        steps.assign((lastSeq += reader.signed()), reader.sizedText());
        break;
      case STEP.clearMessage:
        steps.clearMessage((lastSeq += reader.signed()));
        break;
      case STEP.revokeCleared:
        steps.revokeCleared();
        break;
      case STEP.reserve:
        steps.reserve((lastSeq += reader.signed()));
        break;
      case STEP.skipReserved:
        steps.skipReserved(reader.varint(), (lastSeq += reader.signed()));
        break;
      case STEP.handOut:
        steps.handOut((lastSeq += reader.signed()), reader.sizedText());
        break;
      case STEP.giveBack:
        steps.giveBack((lastSeq += reader.signed()), (lastMs += reader.signed()));
        break;
      case STEP.explain:
        steps.explain((lastSeq += reader.signed()), reader.sizedText());
        break;
      case STEP.deliveringNodes:
        steps.deliveringNodes(reader.sizedText());
        break;
      case STEP.resend:
        steps.resend((lastSeq += reader.signed()), (lastMs += reader.signed()));
        break;
      case STEP.redirect:
        steps.redirect((lastSeq += reader.signed()));
        break;
      case STEP.takeBack:
        steps.takeBack(reader.varint(), (lastSeq += reader.signed()));
        break;
      case STEP.scheduleReplay:
        steps.scheduleReplay(JSON.parse(reader.sizedText()) as ReplaySchedule);
        break;
      case STEP.raiseFloor:
        steps.raiseFloor(reader.varint(), (lastSeq += reader.signed()));
        break;
      case STEP.correctDrops:
        steps.correctDrops(JSON.parse(reader.sizedText()) as DropCorrection);
        break;
      default:
        invariant(false, `unknown progress step ${kind}`);
    }
  }
}
