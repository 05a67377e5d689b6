/**
 * Owns the single timer for all consumers of a stream. An owner that postpones its deadline keeps its place in the heap:
 * it is called at the old time and returns the new one. No owner has more than one place, and a disarmed one has none.
 */
import type { Runtime, Timer } from '../../base/runtime.ts';
import { MAX_TIMER_MS } from '../../base/time/units.ts';

export interface Due {
  /** Time of the next call of `due`; Infinity if none. Only the queue writes it. */
  armedAtMs: number;
  /** Index in the queue's heap, while the owner is armed. Only the queue writes it. */
  heapIndex: number;
  /** Handles the owner's expired deadlines and returns the time of the next call; Infinity for none. */
  due(nowMs: number): number;
}

export class DeadlineQueue {
  readonly #runtime: Runtime;
  readonly #nowMs: () => number;
  /** Binary heap by `armedAtMs`. */
  readonly #heap: Due[] = [];
  #timer: Timer | undefined;
  #timerAtMs = Infinity;

  constructor(runtime: Runtime, nowMs: () => number) {
    this.#runtime = runtime;
    this.#nowMs = nowMs;
  }

  /** Makes sure that `owner.due` is called at `atMs` or earlier. */
  arm(owner: Due, atMs: number): void {
    if (atMs >= owner.armedAtMs) return;
    const index = owner.armedAtMs === Infinity ? this.#heap.length : owner.heapIndex;
    owner.armedAtMs = atMs;
    this.#rise(owner, index);
    this.#setTimer();
  }

  /** Cancels the calls of `owner.due`. */
  disarm(owner: Due): void {
    if (owner.armedAtMs === Infinity) return;
    owner.armedAtMs = Infinity;
    const last = this.#heap.pop()!;
    if (last === owner) return;
    this.#rise(last, owner.heapIndex);
    this.#sink(last, last.heapIndex);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    // No deadline is earlier than -Infinity, so `#setTimer` never sets a timer again.
    this.#timerAtMs = -Infinity;
    for (const owner of this.#heap.splice(0)) owner.armedAtMs = Infinity;
  }

  #run(): void {
    this.#timer = undefined;
    this.#timerAtMs = Infinity;
    const nowMs = this.#nowMs();
    for (let owner = this.#heap[0]; owner !== undefined && owner.armedAtMs <= nowMs; owner = this.#heap[0]) {
      this.disarm(owner);
      // Each owner is called at most once per millisecond, so one that is always due can't block the event loop.
      this.arm(owner, Math.max(owner.due(nowMs), nowMs + 1));
    }
    this.#setTimer();
  }

  #setTimer(): void {
    const next = this.#heap[0]?.armedAtMs ?? Infinity;
    if (next >= this.#timerAtMs || next === Infinity) return;
    this.#timer?.cancel();
    this.#timerAtMs = next;
    this.#timer = this.#runtime.after(Math.min(MAX_TIMER_MS, Math.max(0, next - this.#nowMs())), () => {
      this.#run();
    });
  }

  #rise(owner: Due, from: number): void {
    let at = from;
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (this.#heap[parent]!.armedAtMs <= owner.armedAtMs) break;
      this.#place(this.#heap[parent]!, at);
      at = parent;
    }
    this.#place(owner, at);
  }

  #sink(owner: Due, from: number): void {
    const heap = this.#heap;
    let at = from;
    for (let child = at * 2 + 1; child < heap.length; child = at * 2 + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.armedAtMs < heap[child]!.armedAtMs) child++;
      if (heap[child]!.armedAtMs >= owner.armedAtMs) break;
      this.#place(heap[child]!, at);
      at = child;
    }
    this.#place(owner, at);
  }

  #place(owner: Due, at: number): void {
    this.#heap[at] = owner;
    owner.heapIndex = at;
  }
}
