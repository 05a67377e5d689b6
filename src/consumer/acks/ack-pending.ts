/**
 * The set of a consumer's messages that were delivered and not yet acknowledged. First deliveries mostly happen in
 * stream order, so the set consists of parallel arrays sorted by stream sequence: entries are appended at the end,
 * marked dead in the middle, and trimmed at the head.
 */
import { NO_DELIVERING_NODES } from '../../base/delivery/delivery-stamp.ts';
import { InvariantError } from '../../base/errors.ts';

const INITIAL_CAPACITY = 16;
/** Arrays of an empty set are always kept up to the first of these lengths, and never above the second. */
const MIN_FREED_CAPACITY = 128;
const MAX_KEPT_CAPACITY = 32_768;
const EMPTY = new Float64Array(0);
const EMPTY_COUNTS = new Uint32Array(0);
const EMPTY_LISTS: string[] = [];
/** Stands in place of the delivering nodes of a delivery that reached no client. The log has it only after a denial. */
export const NOT_RECEIVED = '-';

export class AckPending {
  /** Stream sequences, ascending within [head, tail), dead entries included. */
  #seqs = EMPTY;
  /** Consumer sequence of each message's first delivery, from which the ack floor is computed. */
  #firstDeliveries = EMPTY;
  /** Consumer sequence and delivering nodes of each message's latest delivery (base/delivery/delivery-stamp.ts). */
  #lastDeliveries = EMPTY;
  #deliveringNodes = EMPTY_LISTS;
  /** Replicated time in milliseconds at which the ack wait began: the last delivery or `+WPI`. */
  #deliveredMs = EMPTY;
  /** Like that, but no `+WPI` moves it. Checkpoints lack it, so after a restore it is as late as the ack wait's start. */
  #attemptMs = EMPTY;
  /** Time at which the message was stored; 0 if this node doesn't know it. */
  #messageUs = EMPTY;
  /** Delivery attempts; 0 marks a dead entry. */
  #attempts = EMPTY_COUNTS;
  #head = 0;
  #tail = 0;
  #size = 0;
  /** Highest size since the set was last empty. */
  #peak = 0;
  /** Number of pending messages with more than one delivery attempt. */
  #redelivered = 0;
  /** Position at which `find` looks first: acks mostly come in order. */
  #hint = 0;

  get size(): number {
    return this.#size;
  }

  get redelivered(): number {
    return this.#redelivered;
  }

  /** Lowest pending stream sequence; 0 if none. */
  get lowest(): number {
    return this.#size === 0 ? 0 : this.#seqs[this.#head]!;
  }

  /** Consumer sequence of the first delivery of `lowest`. */
  get lowestFirstDelivery(): number {
    return this.#size === 0 ? 0 : this.#firstDeliveries[this.#head]!;
  }

  /**
   * Positions for `seqAt` and the other `…At` methods lie in [head, tail); an entry whose `attemptsAt` is 0 is dead.
   */
  get head(): number {
    return this.#head;
  }

  get tail(): number {
    return this.#tail;
  }

  seqAt(position: number): number {
    return this.#seqs[position]!;
  }

  deliveredMsAt(position: number): number {
    return this.#deliveredMs[position]!;
  }

  /** When the latest attempt began. */
  attemptMsAt(position: number): number {
    return this.#attemptMs[position]!;
  }

  attemptsAt(position: number): number {
    return this.#attempts[position]!;
  }

  firstDeliveryAt(position: number): number {
    return this.#firstDeliveries[position]!;
  }

  /** Time at which the message was stored; 0 if this node doesn't know it. */
  messageUsAt(position: number): number {
    return this.#messageUs[position]!;
  }

  /** Only known for a delivery with delivering nodes. */
  lastDeliveryAt(position: number): number {
    return this.#lastDeliveries[position]!;
  }

  deliveringNodesAt(position: number): string {
    return this.#deliveringNodes[position]!;
  }

  setDeliveringNodesAt(
    position: number,
    deliveringNodes: string,
    lastDelivery = this.#lastDeliveries[position]!,
  ): void {
    this.#deliveringNodes[position] = deliveringNodes;
    this.#lastDeliveries[position] = lastDelivery;
  }

  /** Adds a message that is not pending, and returns its position. */
  add(seq: number, firstDelivery: number, deliveredMs: number, attempts = 1, messageUs = 0): number {
    if (this.#tail === this.#seqs.length) this.#makeRoom();
    const isLast = this.#tail === this.#head || seq > this.#seqs[this.#tail - 1]!;
    const at = isLast ? this.#tail++ : this.#openGap(seq);
    this.#seqs[at] = seq;
    this.#firstDeliveries[at] = firstDelivery;
    this.#deliveredMs[at] = this.#attemptMs[at] = deliveredMs;
    this.#messageUs[at] = messageUs;
    this.#attempts[at] = attempts;
    if (++this.#size > this.#peak) this.#peak = this.#size;
    if (attempts > 1) this.#redelivered++;
    this.setDeliveringNodesAt(at, NO_DELIVERING_NODES, firstDelivery);
    return at;
  }

  /**
   * Frees the position at which `seq` belongs, by moving the entries between it and the nearest unused position. The
   * arrays must have room at the tail.
   */
  #openGap(seq: number): number {
    const seqs = this.#seqs;
    const attempts = this.#attempts;
    const at = this.#lowerBound(seq);
    if (seqs[at] === seq && attempts[at] !== 0) throw new InvariantError(`${seq} is pending already`);
    for (let right = at, left = at - 1; ; right++, left--) {
      if (right === this.#tail || attempts[right] === 0) {
        if (right === this.#tail) this.#tail++;
        this.#move(at + 1, at, right);
        return at;
      }
      if (left >= 0 && (left < this.#head || attempts[left] === 0)) {
        if (left < this.#head) this.#head--;
        this.#move(left, left + 1, at);
        return at - 1;
      }
    }
  }

  #move(to: number, start: number, end: number): void {
    if (start === end) return;
    this.#seqs.copyWithin(to, start, end);
    this.#firstDeliveries.copyWithin(to, start, end);
    this.#lastDeliveries.copyWithin(to, start, end);
    this.#deliveringNodes.copyWithin(to, start, end);
    this.#deliveredMs.copyWithin(to, start, end);
    this.#attemptMs.copyWithin(to, start, end);
    this.#messageUs.copyWithin(to, start, end);
    this.#attempts.copyWithin(to, start, end);
  }

  /** First position whose sequence is not below `seq`; `tail` if there is none. */
  #lowerBound(seq: number): number {
    let low = this.#head;
    let high = this.#tail;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#seqs[middle]! < seq) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Position of a pending sequence, or -1. Valid until the next `add` or `remove`. */
  find(seq: number): number {
    const hint = this.#hint;
    if (hint >= this.#head && hint < this.#tail && this.#seqs[hint] === seq) {
      return this.#attempts[hint] === 0 ? -1 : hint;
    }
    if (this.#size === 0) return -1;
    const at = this.#lowerBound(seq);
    if (at === this.#tail || this.#seqs[at] !== seq) return -1;
    // The caller often changes this entry next, which starts with another `find`.
    this.#hint = at;
    return this.#attempts[at] === 0 ? -1 : at;
  }

  has(seq: number): boolean {
    return this.find(seq) >= 0;
  }

  attempts(seq: number): number {
    const at = this.find(seq);
    return at < 0 ? 0 : this.#attempts[at]!;
  }

  removeAt(position: number): void {
    if (this.#attempts[position]! > 1) this.#redelivered--;
    this.#attempts[position] = 0;
    this.#size--;
    this.#hint = position + 1;
    while (this.#head < this.#tail && this.#attempts[this.#head] === 0) this.#head++;
    while (this.#tail > this.#head && this.#attempts[this.#tail - 1] === 0) this.#tail--;
    if (this.#head === this.#tail) {
      this.#head = 0;
      this.#tail = 0;
      this.#hint = 0;
      this.#shrink();
    }
  }

  /** Frees the empty arrays, unless the next batch of deliveries is likely to need them again. */
  #shrink(): void {
    const capacity = this.#seqs.length;
    const isOversized = capacity > MAX_KEPT_CAPACITY || (capacity > MIN_FREED_CAPACITY && this.#peak * 8 < capacity);
    this.#peak = 0;
    if (!isOversized) return;
    this.#seqs = this.#firstDeliveries = this.#lastDeliveries = this.#messageUs = EMPTY;
    this.#deliveredMs = this.#attemptMs = EMPTY;
    this.#deliveringNodes = EMPTY_LISTS;
    this.#attempts = EMPTY_COUNTS;
  }

  /** Counts one more delivery attempt and returns the number of attempts so far. */
  redeliverAt(position: number, deliveredMs: number): number {
    const attempts = this.#attempts[position]! + 1;
    this.#attempts[position] = attempts;
    this.#deliveredMs[position] = deliveredMs;
    if (attempts === 2) this.#redelivered++;
    return attempts;
  }

  touchAt(position: number, deliveredMs: number): void {
    this.#deliveredMs[position] = deliveredMs;
  }

  /** The message is sent anew, as the same attempt or the next. */
  sendAt(position: number, deliveredMs: number): void {
    this.#deliveredMs[position] = this.#attemptMs[position] = deliveredMs;
  }

  clone(): AckPending {
    const copy = new AckPending();
    if (this.#size === 0) return copy;
    const [head, tail] = [this.#head, this.#tail];
    copy.#seqs = this.#seqs.slice(head, tail);
    copy.#firstDeliveries = this.#firstDeliveries.slice(head, tail);
    copy.#lastDeliveries = this.#lastDeliveries.slice(head, tail);
    copy.#deliveringNodes = this.#deliveringNodes.slice(head, tail);
    copy.#deliveredMs = this.#deliveredMs.slice(head, tail);
    copy.#attemptMs = this.#attemptMs.slice(head, tail);
    copy.#messageUs = this.#messageUs.slice(head, tail);
    copy.#attempts = this.#attempts.slice(head, tail);
    copy.#tail = tail - head;
    copy.#size = copy.#peak = this.#size;
    copy.#redelivered = this.#redelivered;
    return copy;
  }

  /** Moves live entries to the front. Doubles the arrays instead if more than half of the entries are live. */
  #makeRoom(): void {
    const capacity = this.#seqs.length;
    const grow = this.#size * 2 > capacity || capacity === 0;
    const next = grow ? Math.max(INITIAL_CAPACITY, capacity * 2) : capacity;
    const seqs = grow ? new Float64Array(next) : this.#seqs;
    const firstDeliveries = grow ? new Float64Array(next) : this.#firstDeliveries;
    const lastDeliveries = grow ? new Float64Array(next) : this.#lastDeliveries;
    const deliveringNodes = grow ? new Array<string>(next).fill(NO_DELIVERING_NODES) : this.#deliveringNodes;
    const deliveredMs = grow ? new Float64Array(next) : this.#deliveredMs;
    const attemptMs = grow ? new Float64Array(next) : this.#attemptMs;
    const messageUs = grow ? new Float64Array(next) : this.#messageUs;
    const attempts = grow ? new Uint32Array(next) : this.#attempts;
    let to = 0;
    for (let at = this.#head; at < this.#tail; at++) {
      if (this.#attempts[at] === 0) continue;
      seqs[to] = this.#seqs[at]!;
      firstDeliveries[to] = this.#firstDeliveries[at]!;
      lastDeliveries[to] = this.#lastDeliveries[at]!;
      deliveringNodes[to] = this.#deliveringNodes[at]!;
      deliveredMs[to] = this.#deliveredMs[at]!;
      attemptMs[to] = this.#attemptMs[at]!;
      messageUs[to] = this.#messageUs[at]!;
      attempts[to] = this.#attempts[at]!;
      to++;
    }
    this.#seqs = seqs;
    this.#firstDeliveries = firstDeliveries;
    this.#lastDeliveries = lastDeliveries;
    this.#deliveringNodes = deliveringNodes;
    this.#deliveredMs = deliveredMs;
    this.#attemptMs = attemptMs;
    this.#messageUs = messageUs;
    this.#attempts = attempts;
    this.#head = 0;
    this.#tail = to;
    this.#hint = 0;
  }
}
