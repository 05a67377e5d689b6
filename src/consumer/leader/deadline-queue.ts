/**
 * Owns the single timer for all consumers of a stream. An owner that postpones its deadline stays in the heap: it is
 * called at the old time and returns the new one.
 */
import type { Runtime, Timer } from '../../base/runtime.ts';

/** Longest delay of a Node.js timer (31 bits). A longer wait consists of several timers. */
const MAX_TIMER_MS = 0x7fff_ffff;

export interface Due {
  /** This owner's earliest entry in the queue; Infinity if none. Only the queue writes it. */
  armedAtMs: number;
  /** Handles the owner's expired deadlines and returns the time of the next call; Infinity for none. */
  due(nowMs: number): number;
}

interface Slot {
  readonly atMs: number;
  readonly owner: Due;
}

export class DeadlineQueue {
  readonly #runtime: Runtime;
  readonly #nowMs: () => number;
  /** Binary heap by time. */
  readonly #heap: Slot[] = [];
  #timer: Timer | undefined;
  #timerAtMs = Infinity;

  constructor(runtime: Runtime, nowMs: () => number) {
    this.#runtime = runtime;
    this.#nowMs = nowMs;
  }

  /** Makes sure that `owner.due` is called at `atMs` or earlier. */
  arm(owner: Due, atMs: number): void {
    if (atMs >= owner.armedAtMs) return;
    owner.armedAtMs = atMs;
    this.#push({ atMs, owner });
    this.#setTimer();
  }

  /** Cancels the calls of `owner.due`. */
  disarm(owner: Due): void {
    owner.armedAtMs = Infinity;
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    // No deadline is earlier than -Infinity, so `#setTimer` never sets a timer again.
    this.#timerAtMs = -Infinity;
    this.#heap.length = 0;
  }

  #run(): void {
    this.#timer = undefined;
    this.#timerAtMs = Infinity;
    const nowMs = this.#nowMs();
    while (this.#heap.length > 0 && this.#heap[0]!.atMs <= nowMs) {
      const { atMs, owner } = this.#pop();
      if (owner.armedAtMs !== atMs) continue;
      owner.armedAtMs = Infinity;
      // Each owner is called at most once per millisecond, so one that is always due can't block the event loop.
      this.arm(owner, Math.max(owner.due(nowMs), nowMs + 1));
    }
    this.#setTimer();
  }

  #setTimer(): void {
    const next = this.#heap[0]?.atMs ?? Infinity;
    if (next >= this.#timerAtMs || next === Infinity) return;
    this.#timer?.cancel();
    this.#timerAtMs = next;
    this.#timer = this.#runtime.after(Math.min(MAX_TIMER_MS, Math.max(0, next - this.#nowMs())), () => {
      this.#run();
    });
  }

  #push(slot: Slot): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(slot);
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (heap[parent]!.atMs <= slot.atMs) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = slot;
  }

  #pop(): Slot {
    const heap = this.#heap;
    const top = heap[0]!;
    const last = heap.pop()!;
    const size = heap.length;
    if (size === 0) return top;
    let at = 0;
    for (;;) {
      let child = at * 2 + 1;
      if (child >= size) break;
      if (child + 1 < size && heap[child + 1]!.atMs < heap[child]!.atMs) child++;
      if (heap[child]!.atMs >= last.atMs) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return top;
  }
}
