/**
 * Owns long work that must not hold the event loop. Such work is a generator that yields after each slice of about a
 * millisecond. All work of a node shares one queue, so many long requests together take one slice per turn.
 */
import type { Runtime } from './runtime.ts';

export type Sliced<T> = Generator<undefined, T, undefined>;

const queues = new WeakMap<Runtime, (() => void)[]>();

/** Runs the first slice at once, and the others in later turns of the event loop. */
export async function runInSlices<T>(work: Sliced<T>, runtime: Runtime): Promise<T> {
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
export function nextSlice(runtime: Runtime): Promise<void> {
  return new Promise((resolve) => {
    const queue = queues.get(runtime);
    if (queue !== undefined) queue.push(resolve);
    else serve(runtime, [resolve]);
  });
}

function serve(runtime: Runtime, queue: (() => void)[]): void {
  queues.set(runtime, queue);
  runtime.defer(() => {
    queue.shift()?.();
    if (queue.length > 0) serve(runtime, queue);
    else queues.delete(runtime);
  });
}
