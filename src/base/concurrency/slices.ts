/**
 * Runs long work without blocking the event loop. Such work runs in slices of a few milliseconds at most. All work of a
 * node shares one queue, so many long tasks together take one slice per turn.
 *
 * An async function awaits `nextSlice` between two slices. Work that some callers need at once is a generator instead,
 * which yields there. Work whose items vary in cost asks a `SliceClock` when to pause, or a `SliceMeter` if it may not
 * read a clock.
 */
import type { Runtime } from '../runtime.ts';
import { SLICE_MS } from '../time-limits.ts';

export type Sliced<T> = Generator<undefined, T, undefined>;

type SliceRuntime = Pick<Runtime, 'defer' | 'monotonicMs'>;

/** The effort of one slice. A unit is about the time of a look at one subject or message that is not in the processor's cache. */
const SLICE_EFFORT = 16_384;

/** All effort of this process so far. Unlike a variable, an array takes a large number without allocating. */
const spent = new Float64Array(1);
const queues = new WeakMap<SliceRuntime, (() => void)[]>();

/** Runs the first slice at once, and the others in later turns of the event loop. */
export async function runInSlices<T>(work: Sliced<T>, runtime: SliceRuntime): Promise<T> {
  for (let step = work.next(); ; step = work.next()) {
    if (step.done === true) return step.value;
    await nextSlice(runtime);
  }
}

/** Runs all slices that are left, without a pause. */
export function runAtOnce<T>(work: Sliced<T>): T {
  for (let step = work.next(); ; step = work.next()) if (step.done === true) return step.value;
}

/** Resolves in a later turn of the event loop, in which no other slice runs. */
export function nextSlice(runtime: SliceRuntime): Promise<void> {
  return new Promise((resolve) => {
    const queue = queues.get(runtime);
    if (queue !== undefined) queue.push(resolve);
    else serve(runtime, [resolve]);
  });
}

/** Ends slices by time, where no count of items would do. */
export class SliceClock {
  readonly #runtime: SliceRuntime;
  #endMs: number;

  constructor(runtime: SliceRuntime) {
    this.#runtime = runtime;
    this.#endMs = runtime.monotonicMs() + SLICE_MS;
  }

  isOver(): boolean {
    return this.#runtime.monotonicMs() > this.#endMs;
  }

  async next(): Promise<void> {
    await nextSlice(this.#runtime);
    this.#endMs = this.#runtime.monotonicMs() + SLICE_MS;
  }
}

/** Counts the effort of a step that may be repeated very often. */
export function spend(effort: number): void {
  spent[0]! += effort;
}

/** Ends slices by the effort that was counted with `spend`. */
export class SliceMeter {
  #end = spent[0]! + SLICE_EFFORT;

  get isOver(): boolean {
    return spent[0]! >= this.#end;
  }

  /** Yields once, and begins the next slice. */
  *pause(): Sliced<void> {
    yield;
    this.#end = spent[0]! + SLICE_EFFORT;
  }
}

function serve(runtime: SliceRuntime, queue: (() => void)[]): void {
  queues.set(runtime, queue);
  runtime.defer(() => {
    queue.shift()?.();
    if (queue.length > 0) serve(runtime, queue);
    else queues.delete(runtime);
  });
}
