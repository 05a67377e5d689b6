/**
 * Serves the deadlines of all consumers of a stream with a single timer. An entry that postpones its deadline keeps its
 * position in the heap: it is called at the old time and returns the new one. No entry has more than one position, and
 * a disarmed one has none.
 */
import { type Heap, restoreOrder } from '../../base/collections/heap.ts';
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

export class DeadlineQueue implements Heap {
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
    if (owner.armedAtMs === Infinity) this.#putAt(owner, this.size);
    owner.armedAtMs = atMs;
    restoreOrder(this, owner.heapIndex);
    this.#setTimer();
  }

  /** Cancels the calls of `owner.due`. */
  disarm(owner: Due): void {
    if (owner.armedAtMs === Infinity) return;
    owner.armedAtMs = Infinity;
    const last = this.#heap.pop()!;
    if (last === owner) return;
    this.#putAt(last, owner.heapIndex);
    restoreOrder(this, last.heapIndex);
  }

  /** The clock has jumped, so the timer is late. */
  runNow(): void {
    this.#timer?.cancel();
    this.#run();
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

  get size(): number {
    return this.#heap.length;
  }

  deadlineAt(position: number): number {
    return this.#heap[position]!.armedAtMs;
  }

  swap(position: number, other: number): void {
    const owner = this.#heap[position]!;
    this.#putAt(this.#heap[other]!, position);
    this.#putAt(owner, other);
  }

  #putAt(owner: Due, at: number): void {
    this.#heap[at] = owner;
    owner.heapIndex = at;
  }
}
