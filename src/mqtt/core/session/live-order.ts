/**
 * Keeps a session's messages of QoS 0 in order with those of QoS 1 and 2. The former come live, the latter from a
 * stream and so later. But each stored message also has a live copy, which arrives in the right order and reserves a
 * slot for it. A message of QoS 0 waits for the open slots before it, and goes before the stored message of any later
 * one.
 *
 * A slot may never be filled, because a stream has refused its message. So the caller asks the consumer whenever
 * messages wait for a while, and reports with `caughtUp`. Like the outbox, this class has no clock or store.
 */
import { Fifo } from '../../../base/collections/fifo.ts';
import { LATE_COPY_MS } from '../../time-limits.ts';
import type { Outgoing } from './filters.ts';
import { queuedBytesOf, withOwnPayload } from './outbox.ts';

/** Beyond this number the oldest slots are forgotten, and the session only knows that it is behind. */
const MAX_SLOTS = 2048;
const SLOT_BYTES = 160;
const HASHED_PAYLOAD_BYTES = 32;

interface Slot {
  readonly fingerprint: number;
  /** Counts the live arrivals. */
  readonly ticket: number;
  readonly atMs: number;
  isOpen: boolean;
}

/** Messages of which one copy has arrived, oldest first. */
class Slots {
  open = 0;
  readonly #line = new Fifo<Slot>();
  readonly #byFingerprint = new Map<number, Fifo<Slot>>();

  get size(): number {
    return this.#line.size;
  }

  get first(): Slot | undefined {
    return this.#line.first;
  }

  add(slot: Slot): void {
    const same = this.#byFingerprint.get(slot.fingerprint) ?? new Fifo<Slot>();
    same.push(slot);
    this.#byFingerprint.set(slot.fingerprint, same);
    this.#line.push(slot);
    this.open++;
  }

  /** Closes and returns the oldest slot with this fingerprint. */
  close(fingerprint: number): Slot | undefined {
    const same = this.#byFingerprint.get(fingerprint);
    const slot = same?.shift();
    if (slot === undefined) return undefined;
    if (same!.size === 0) this.#byFingerprint.delete(fingerprint);
    slot.isOpen = false;
    this.open--;
    while (this.#line.first?.isOpen === false) this.#line.shift();
    return slot;
  }

  closeBefore(atMs: number): void {
    for (let slot = this.first; slot !== undefined && slot.atMs < atMs; slot = this.first) this.close(slot.fingerprint);
  }
}

export class LiveOrder {
  readonly #send: (message: Outgoing) => void;
  readonly #slots = new Slots();
  /** Stored messages that have come before their live copies. */
  readonly #early = new Slots();
  readonly #waiting = new Fifo<{ readonly ticket: number; readonly message: Outgoing }>();
  #waitingBytes = 0;
  #ticket = 0;
  /** Defined if stored messages without a slot may be on their way: they are older than this ticket. */
  #behindAt: number | undefined;
  /** Messages up to this ticket wait for nothing. */
  #freeThrough = 0;

  /** `isBehind`: the session's consumer may have messages from before its subscriptions were live. */
  constructor(send: (message: Outgoing) => void, { isBehind }: { readonly isBehind: boolean }) {
    this.#send = send;
    this.#behindAt = isBehind ? 0 : undefined;
  }

  /** True if a message of QoS 0 need not wait. */
  get isClear(): boolean {
    return this.#behindAt === undefined && this.#slots.first === undefined && !this.hasWaiting;
  }

  get hasWaiting(): boolean {
    return this.#waiting.first !== undefined;
  }

  get bytes(): number {
    return this.#waitingBytes + SLOT_BYTES * (this.#slots.size + this.#early.size);
  }

  /** The ticket of the last arrival, for `caughtUp`. */
  get ticket(): number {
    return this.#ticket;
  }

  /** Takes a message of QoS 0. */
  live(message: Outgoing): void {
    if (this.isClear) {
      this.#send(message);
      return;
    }
    this.#waiting.push({ ticket: ++this.#ticket, message: withOwnPayload(message) });
    this.#waitingBytes += queuedBytesOf(message);
  }

  /** Takes the live copy of a message that will come stored. `isShort`: the node has no memory for slots. */
  announced(fingerprint: number, nowMs: number, isShort: boolean): void {
    this.#early.closeBefore(nowMs - LATE_COPY_MS);
    if (this.#early.close(fingerprint) !== undefined) return;
    this.#slots.add({ fingerprint, ticket: ++this.#ticket, atMs: nowMs, isOpen: true });
    this.#forget(isShort ? 0 : MAX_SLOTS, -Infinity);
  }

  /** Frees the slots from before `staleMs`, which may never be filled. */
  tick(staleMs: number): void {
    this.#early.closeBefore(staleMs);
    this.#forget(MAX_SLOTS, staleMs);
  }

  /** A slot after a waiting message stays, or its stored message would go first. */
  #forget(maxCount: number, staleMs: number): void {
    const slots = this.#slots;
    for (let first = slots.first; first !== undefined; first = slots.first) {
      if ((slots.size <= maxCount && first.atMs >= staleMs) || first.ticket > (this.#waiting.first?.ticket ?? Infinity))
        return;
      this.#behindAt = slots.close(first.fingerprint)!.ticket;
    }
  }

  /** Call it before a stored message goes to the outbox. `behind`: the number of messages after it in the consumer. */
  beforeStored(fingerprint: number, behind: number, nowMs: number): void {
    // In a backlog, an old message may look like one that has a slot.
    const mayHaveSlot = this.#behindAt === undefined || behind < this.#slots.open;
    const slot = mayHaveSlot ? this.#slots.close(fingerprint) : undefined;
    if (slot !== undefined) {
      this.#behindAt = undefined;
      this.#sendBefore(slot.ticket);
    } else if (this.#behindAt === undefined) {
      if (this.#early.size >= MAX_SLOTS) this.#early.close(this.#early.first!.fingerprint);
      this.#early.add({ fingerprint, ticket: 0, atMs: nowMs, isOpen: true });
    }
  }

  /** Call it after each stored message, also one that the client doesn't get. `staleMs`: see `caughtUp`. */
  afterStored(behind: number, staleMs: number): void {
    if (behind === 0) this.caughtUp(0, staleMs);
    else this.#sendFree();
  }

  /**
   * The session has had all messages that were stored when `ticket` was read. The messages of slots from before
   * `staleMs` will never be stored.
   */
  caughtUp(ticket: number, staleMs: number): void {
    if (ticket === 0 || ticket >= (this.#behindAt ?? 0)) this.#behindAt = undefined;
    this.#slots.closeBefore(staleMs);
    this.giveUp(ticket);
  }

  /** Lets the messages up to `ticket` go, whatever is missing before them. */
  giveUp(ticket: number): void {
    this.#freeThrough = Math.max(this.#freeThrough, ticket);
    this.#sendFree();
  }

  #sendFree(): void {
    const firstBlocked = this.#behindAt === undefined ? (this.#slots.first?.ticket ?? Infinity) : 0;
    this.#sendBefore(Math.max(firstBlocked, this.#freeThrough + 1));
  }

  #sendBefore(ticket: number): void {
    while ((this.#waiting.first?.ticket ?? Infinity) < ticket) {
      const { message } = this.#waiting.shift()!;
      this.#waitingBytes -= queuedBytesOf(message);
      this.#send(message);
    }
  }
}

/** A number by which the live and the stored copy of a message find each other. Equal messages keep their order. */
export function fingerprintOf(subject: Buffer, subjectStart: number, subjectEnd: number, body: Body): number {
  const { buffer, payloadStart, payloadEnd } = body;
  const hashedEnd = Math.min(payloadEnd, payloadStart + HASHED_PAYLOAD_BYTES);
  let hash = payloadEnd - payloadStart;
  for (let at = subjectStart; at < subjectEnd; at++) hash = Math.imul(hash ^ subject[at]!, 0x01000193);
  for (let at = payloadStart; at < hashedEnd; at++) hash = Math.imul(hash ^ buffer[at]!, 0x01000193);
  return hash >> 2;
}

interface Body {
  readonly buffer: Buffer;
  readonly payloadStart: number;
  readonly payloadEnd: number;
}
