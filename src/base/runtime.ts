/**
 * The interface through which the server uses time, scheduling and randomness, and its implementation for a real
 * process. The server uses a `Runtime` for these, so that the simulator can run a whole cluster in one process on a
 * virtual clock, and repeat a run exactly from its seed.
 */
import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';
import type { TimestampUs } from './brand.ts';
import { MIN_CLOCK_STEP_US } from './time-limits.ts';

/** Disposing of a timer cancels it. */
export interface Timer extends Disposable {
  cancel(): void;
  /** Lets the process end although the timer is pending. */
  unref?(): void;
}

/** How much of its machine the process has used so far. */
export interface ProcessUsage {
  readonly processorMs: number;
  /** Read from and written to disks. Reads from the page cache don't count. */
  readonly diskBytes: number;
}

export interface Runtime {
  /**
   * Monotonic clock in milliseconds, with a fraction. Nobody can set it, and only differences are meaningful. It counts
   * the time in which the machine was suspended, although timers may not.
   */
  monotonicMs(): number;
  /**
   * The system clock, which may be set forward or back at any time. Use it to show times, never for decisions that
   * affect safety.
   */
  wallUs(): TimestampUs;
  /** Runs `task` after the current turn of the event loop, after sockets were served (setImmediate). */
  defer(task: () => void): void;
  /**
   * Runs `task` right after the current callback (as a microtask). A task must not schedule itself again this way
   * without end.
   */
  soon(task: () => void): void;
  after(delayMs: number, task: () => void): Timer;
  /** A random number in [0, 1). */
  random(): number;
  /** Defined if `wallUs` runs ahead of the system clock: the same runtime without that lead. See `realTime`. */
  readonly real?: Runtime;
  /** Defined if a test can hold back the time of streams and consumers: by how much it has done so. See `elapsedMs`. */
  heldMs?(): number;
  /** Defined if the machine can be suspended: how much of the last `monotonicMs` it has spent that way. */
  suspendedMs?(): number;
  /** Defined if the machine counts it. */
  usage?(): ProcessUsage;
}

/** The monotonic clock for the time of streams and consumers. It stands almost still while a test holds that back. */
export function elapsedMs(runtime: Runtime): number {
  const heldMs = runtime.heldMs?.() ?? 0;
  return runtime.monotonicMs() - heldMs;
}

/** Like `elapsedMs`, without the time in which the machine was suspended. */
export function awakeMs(runtime: Runtime): number {
  return elapsedMs(runtime) - (runtime.suspendedMs?.() ?? 0);
}

/** The runtime for times that come from outside and don't move when a test skips time, such as a login's expiry. */
export function realTime(runtime: Runtime): Runtime {
  return runtime.real ?? runtime;
}

/** Runs `task` after a delay, but not before the input that has arrived by then is read. A timer alone comes first. */
export function afterReads(runtime: Runtime, delayMs: number, task: () => void): Timer {
  return runtime.after(delayMs, () => {
    runtime.defer(task);
  });
}

/** Settles like `work`, but resolves after `limitMs` if that is earlier. */
export function waitAtMost(runtime: Runtime, limitMs: number, work: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const limit = runtime.after(limitMs, resolve);
    work
      .finally(() => {
        limit.cancel();
      })
      .then(resolve, reject);
  });
}

/** The time of day at which each runtime's monotonic clock showed zero. */
const offsetsUs = new WeakMap<Runtime, number>();

/**
 * The time of day at which the monotonic clock showed `monotonicMs`, according to the system clock's current setting.
 * Every call returns the same time for the same moment, until the system clock is set.
 */
export function wallUsAt(runtime: Runtime, monotonicMs: number): TimestampUs {
  const measuredUs = runtime.wallUs() - Math.round(runtime.monotonicMs() * 1000);
  let offsetUs = offsetsUs.get(runtime) ?? Infinity;
  if (Math.abs(measuredUs - offsetUs) >= MIN_CLOCK_STEP_US) offsetsUs.set(runtime, (offsetUs = measuredUs));
  return (offsetUs + Math.round(monotonicMs * 1000)) as TimestampUs;
}

/** Timestamps are stored without a sign, and their microseconds must be exact numbers. A clock is held within that. */
const LATEST_TIME_MS = Date.UTC(2250, 0);

/**
 * The system clock in microseconds. Node.js only reads it in milliseconds. The monotonic clock supplies the digits
 * below a millisecond, and never more, so that changes of the system clock take effect at once.
 */
class SystemClock {
  /** Difference between the system clock and the monotonic clock in microseconds. */
  #aheadUs = 0;

  nowUs(): number {
    const monotonicUs = performance.now() * 1000;
    const systemUs = Math.min(Math.max(0, Date.now()), LATEST_TIME_MS) * 1000;
    const nowUs = Math.floor(monotonicUs + this.#aheadUs);
    const withinUs = Math.min(Math.max(nowUs, systemUs), systemUs + 999);
    if (withinUs !== nowUs) this.#aheadUs = withinUs - monotonicUs;
    return withinUs;
  }
}

/** The system's uptime has steps of 10 ms. */
const UPTIME_ERROR_MS = 20;

/**
 * The monotonic clock with the time in which the machine was suspended, which Linux leaves out. The uptime has that
 * time, but is slow to read. So it is only read when the system clock has moved against the monotonic one.
 */
class BootClock {
  #systemAheadMs = Date.now() - performance.now();
  #uptimeAheadMs = uptime() * 1000 - performance.now();
  suspendedMs = 0;

  nowMs(): number {
    const nowMs = performance.now();
    const movedMs = Date.now() - nowMs - this.#systemAheadMs;
    if (Math.abs(movedMs) <= UPTIME_ERROR_MS) return nowMs + this.suspendedMs;
    const uptimeAheadMs = uptime() * 1000 - performance.now();
    // A suspend moves both. The uptime alone may leap, if a container has its own and that can't always be read.
    const suspendedMs = Math.min(movedMs, uptimeAheadMs - this.#uptimeAheadMs);
    if (suspendedMs > UPTIME_ERROR_MS) this.suspendedMs += suspendedMs;
    this.#systemAheadMs += movedMs;
    this.#uptimeAheadMs = uptimeAheadMs;
    return nowMs + this.suspendedMs;
  }
}

/** The unit in which the system counts the disk traffic of a process. */
const BLOCK_BYTES = 512;
const RESOLVED = Promise.resolve();
const systemClock = new SystemClock();
const bootClock = process.platform === 'linux' ? new BootClock() : undefined;

/** Returns the system's time. Only for the few places without a `Runtime`. */
export function systemTimeUs(): TimestampUs {
  return systemClock.nowUs() as TimestampUs;
}

class SystemTimer implements Timer {
  readonly #timeout: NodeJS.Timeout;

  constructor(timeout: NodeJS.Timeout) {
    this.#timeout = timeout;
  }

  cancel(): void {
    clearTimeout(this.#timeout);
  }

  unref(): void {
    this.#timeout.unref();
  }

  [Symbol.dispose](): void {
    this.cancel();
  }
}

export class SystemRuntime implements Runtime {
  monotonicMs(): number {
    return bootClock?.nowMs() ?? performance.now();
  }

  suspendedMs(): number {
    return bootClock?.suspendedMs ?? 0;
  }

  wallUs(): TimestampUs {
    return systemTimeUs();
  }

  defer(task: () => void): void {
    setImmediate(task);
  }

  soon(task: () => void): void {
    // `queueMicrotask` would create an async resource and a bound function for each task.
    void RESOLVED.then(task);
  }

  after(delayMs: number, task: () => void): Timer {
    return new SystemTimer(setTimeout(task, delayMs));
  }

  random(): number {
    return Math.random();
  }

  usage(): ProcessUsage {
    const { userCPUTime, systemCPUTime, fsRead, fsWrite } = process.resourceUsage();
    return { processorMs: (userCPUTime + systemCPUTime) / 1000, diskBytes: (fsRead + fsWrite) * BLOCK_BYTES };
  }
}

/** The share of real time that passes while time is held. It isn't 0, because some work is spread over milliseconds. */
const HELD_PACE = 0.01;

/**
 * The runtime of a server that a test has started. Its time of day can be moved ahead, and held. The monotonic clock and
 * the timers stay as they are, so elections, pings and time limits notice nothing.
 */
export class SkippingRuntime extends SystemRuntime {
  readonly real = new SystemRuntime();
  /** Whole milliseconds by which the time of day is ahead of the system clock, without the present hold. */
  skippedMs = 0;
  #earlierHoldsMs = 0;
  #heldSinceMs: number | undefined;

  override wallUs(): TimestampUs {
    return (systemTimeUs() + Math.round((this.skippedMs - this.presentHoldMs) * 1000)) as TimestampUs;
  }

  heldMs(): number {
    return this.#earlierHoldsMs + this.presentHoldMs;
  }

  /** By how much the present hold has set the time back. */
  get presentHoldMs(): number {
    return this.#heldSinceMs === undefined ? 0 : (this.monotonicMs() - this.#heldSinceMs) * (1 - HELD_PACE);
  }

  get isHeld(): boolean {
    return this.#heldSinceMs !== undefined;
  }

  /** When a hold ends, the time of day returns to `skippedMs`, so the caller takes the hold out of that. */
  set isHeld(isHeld: boolean) {
    if (isHeld === this.isHeld) return;
    this.#earlierHoldsMs = this.heldMs();
    this.#heldSinceMs = isHeld ? this.monotonicMs() : undefined;
  }
}

export function pause(runtime: Pick<Runtime, 'after'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => runtime.after(delayMs, resolve));
}
