/**
 * The simulator's virtual time: one queue of events for all nodes, ordered by their time, then by the order in which
 * they were scheduled. No real clock is used, so a run is as fast as its computations.
 */
import { executionAsyncResource } from 'node:async_hooks';
import type { TimestampUs } from '../../src/base/brand.ts';
import type { Runtime, Timer } from '../../src/base/runtime.ts';
import type { Random } from './random.ts';

export class Event implements Timer {
  readonly atMs: number;
  readonly order: number;
  /** Undefined once the event is cancelled. */
  task: (() => void) | undefined;
  /** For a timer: its process, and the task as that has passed it. */
  owner: Runtime | undefined;
  ownersTask: (() => void) | undefined;

  constructor(atMs: number, order: number, task: () => void) {
    this.atMs = atMs;
    this.order = order;
    this.task = task;
  }

  cancel(): void {
    this.task = undefined;
  }

  [Symbol.dispose](): void {
    this.cancel();
  }
}

const EPOCH_US = 1_700_000_000_000_000;
/** A turn of the real event loop costs more than most events. Only native code needs one, to free its memory. */
const STEPS_PER_TURN = 1024;
const SETTLED = Promise.resolve();
/** The phases of an event loop, and how far their events are ahead of the others of the same moment. */
const PHASE_LEADS = { timers: 2 ** 30, reads: 2 ** 29, any: 0 };

/**
 * Holds the object of one `process.nextTick`. If a full collection finds none, V8 forgets their shape, and from then on
 * creates them five times more slowly. Each event needs one.
 */
const keptTicks: object[] = [];
process.nextTick(() => keptTicks.push(executionAsyncResource()));

export class VirtualTime {
  readonly #heap: Event[] = [];
  #nowMs = 0;
  #lastOrder = 0;
  #steps = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Correct wall time. */
  get wallUs(): number {
    return EPOCH_US + this.#nowMs * 1000;
  }

  schedule(delayMs: number, task: () => void): Event {
    const event = new Event(this.#nowMs + Math.max(0, delayMs), ++this.#lastOrder, task);
    this.#push(event);
    return event;
  }

  scheduleInPhase(atMs: number, phase: keyof typeof PHASE_LEADS, task: () => void): void {
    this.#push(new Event(atMs, ++this.#lastOrder - PHASE_LEADS[phase], task));
  }

  /** The tasks of the process's timers that have neither run nor been cancelled. */
  timersOf(process: Runtime): (() => void)[] {
    return this.#heap.filter(({ owner, task }) => owner === process && task).map(({ ownersTask }) => ownersTask!);
  }

  /** Runs for `durationMs` of virtual time. `afterEach` is called after each event, to check invariants. */
  async run(durationMs: number, afterEach?: () => void): Promise<void> {
    const end = this.#nowMs + durationMs;
    await this.runUntil(() => false, durationMs, afterEach);
    this.#nowMs = Math.max(this.#nowMs, end);
  }

  /**
   * Runs until `condition` is true. Returns false after `limitMs` of virtual time. Each event is followed by the promises
   * that it settles. The loop consists of callbacks, because an `await` for each event would cost more than most events.
   */
  runUntil(condition: () => boolean, limitMs: number, afterEach?: () => void): Promise<boolean> {
    const end = this.#nowMs + limitMs;
    return new Promise((resolve, reject) => {
      let hasBegun = false;
      const step = (): void => {
        try {
          if (hasBegun) afterEach?.();
          hasBegun = true;
          if (condition()) resolve(true);
          else if (!this.#runNext(end)) resolve(false);
          else if (++this.#steps % STEPS_PER_TURN === 0) setImmediate(resume);
          else void SETTLED.then(afterPromises);
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      };
      // A tick that a promise's handler schedules waits for all other promises.
      const afterPromises = (): void => {
        process.nextTick(resume);
      };
      const resume = (): void => void SETTLED.then(step);
      step();
    });
  }

  /** Runs the next event that was not cancelled. Returns false if nothing is scheduled until `endMs`. */
  #runNext(endMs: number): boolean {
    if (this.#heap.length === 0 || this.#heap[0]!.atMs > endMs) return false;
    for (let event = this.#pop(); event !== undefined; event = this.#pop()) {
      if (event.task === undefined) continue;
      this.#nowMs = event.atMs;
      event.task();
      break;
    }
    return true;
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let at = heap.push(event) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (before(heap[parent]!, event)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): Event | undefined {
    const heap = this.#heap;
    const top = heap[0];
    const last = heap.pop();
    if (top === undefined || last === undefined || heap.length === 0) return top;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++;
      if (before(last, heap[child]!)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return top;
  }
}

function before(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** Clocks and timers of one process. Timers and deferred tasks end with the process. */
export class SimulatedRuntime implements Runtime {
  readonly #time: VirtualTime;
  readonly #random: Random;
  /** Speed of the monotonic clock and of the timers. */
  readonly #rate: number;
  #alive = true;
  #stalledUntilMs = 0;
  #suspendedMs = 0;
  /** Error of the wall clock. */
  wallOffsetUs = 0;
  /**
   * True: a stall ends as one between two turns of Node.js does, with all overdue timers and then all reads. Otherwise
   * the process catches up in the order in which things became due.
   */
  wakesWithTimers = false;

  constructor(time: VirtualTime, random: Random, rate = 1) {
    this.#time = time;
    this.#random = random;
    this.#rate = rate;
  }

  stop(): void {
    this.#alive = false;
  }

  /** Pauses the process. Its clocks continue. */
  stall(durationMs: number): void {
    this.#stalledUntilMs = this.#time.nowMs + durationMs;
  }

  /** Moves both clocks ahead but not the timers, as a suspend of the machine does. Other machines see no time pass. */
  suspend(durationMs: number): void {
    this.#suspendedMs += durationMs;
    this.wallOffsetUs += durationMs * 1000;
  }

  /** Runs `task` at once, or after the current pause. */
  whenAwake(task: () => void): void {
    if (!this.#alive) return;
    const leftMs = this.#stalledUntilMs - this.#time.nowMs;
    if (leftMs <= 0) task();
    else
      this.#time.schedule(leftMs, () => {
        this.whenAwake(task);
      });
  }

  monotonicMs(): number {
    return this.#time.nowMs * this.#rate + this.#suspendedMs;
  }

  suspendedMs(): number {
    return this.#suspendedMs;
  }

  wallUs(): TimestampUs {
    return (EPOCH_US + Math.floor(this.#time.nowMs * 1000) + this.wallOffsetUs) as TimestampUs;
  }

  defer(task: () => void): void {
    this.after(0, task);
  }

  soon(task: () => void): void {
    // Cheaper than queueMicrotask, and runs at the same moment.
    void SETTLED.then(() => {
      if (this.#alive) task();
    });
  }

  after(delayMs: number, task: () => void): Timer {
    const timer = this.#time.schedule(delayMs / this.#rate, () => {
      if (this.#alive && this.#stalledUntilMs <= this.#time.nowMs) task();
      else this.#postpone(timer, task, this.wakesWithTimers && delayMs > 0);
    });
    timer.owner = this;
    timer.ownersTask = task;
    return timer;
  }

  random(): number {
    return this.#random.next();
  }

  #postpone(timer: Event, task: () => void, comesFirst: boolean): void {
    const run = this.whenAwake.bind(this, () => {
      if (timer.task !== undefined) task();
    });
    if (comesFirst && this.#alive) this.#time.scheduleInPhase(this.#stalledUntilMs, 'timers', run);
    else run();
  }
}
