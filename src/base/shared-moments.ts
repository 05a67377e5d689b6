/**
 * Owns timers that the groups of a node share. Work that may wait is put off to a moment on a common grid. All tasks of
 * a moment run in one callback, so their entries share one sync and one frame for each peer.
 */
import type { Runtime, Timer } from './runtime.ts';

interface Moment {
  readonly tasks: Set<() => void>;
  readonly timer: Timer;
}

const momentsOf = new WeakMap<Runtime, Map<number, Moment>>();

/** The first multiple of `periodMs` on the monotonic clock that is more than `delayMs` away. */
export function nextMoment(runtime: Runtime, periodMs: number, delayMs = 0): number {
  return (Math.floor((runtime.monotonicMs() + delayMs) / periodMs) + 1) * periodMs;
}

/** Runs `task` at `atMs`, a result of `nextMoment`. The same task is added to a moment only once. */
export function atMoment(runtime: Runtime, atMs: number, task: () => void): Timer {
  let moments = momentsOf.get(runtime);
  if (moments === undefined) momentsOf.set(runtime, (moments = new Map<number, Moment>()));
  const moment = moments.get(atMs) ?? addMoment(runtime, moments, atMs);
  moment.tasks.add(task);
  return {
    cancel: () => {
      moment.tasks.delete(task);
      if (moment.tasks.size > 0 || moments.get(atMs) !== moment) return;
      moments.delete(atMs);
      moment.timer.cancel();
    },
  };
}

function addMoment(runtime: Runtime, moments: Map<number, Moment>, atMs: number): Moment {
  const tasks = new Set<() => void>();
  const timer = runtime.after(Math.ceil(atMs - runtime.monotonicMs()), () => {
    moments.delete(atMs);
    for (const task of tasks) task();
  });
  const moment = { tasks, timer };
  moments.set(atMs, moment);
  return moment;
}
