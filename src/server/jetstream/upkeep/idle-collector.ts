/**
 * Owns one garbage collection after each period of work. V8 collects only when more is allocated, so a node that falls
 * idle would keep the buffers of its last messages.
 */
import type { Runtime, Timer } from '../../../base/runtime.ts';

const LOOK_MS = 5000;
/** A node is idle while it uses less than this share of a core. */
const IDLE_SHARE = 0.05;
/** Less processor time than this leaves too little garbage. */
const WORK_MS = 500;

export interface IdleCollectorOptions {
  readonly runtime: Runtime;
  readonly collect: () => Promise<unknown>;
  /** Processor time that the process has used. */
  readonly usedMs: () => number;
}

export class IdleCollector {
  readonly #options: IdleCollectorOptions;
  /** Processor time of the busy periods since the last collection. */
  #workMs = 0;
  #timer: Timer | undefined;

  constructor(options: IdleCollectorOptions) {
    this.#options = options;
  }

  start(): void {
    const { runtime, collect, usedMs } = this.#options;
    const beforeMs = usedMs();
    this.#timer = runtime.after(LOOK_MS, () => {
      const spentMs = usedMs() - beforeMs;
      if (spentMs >= LOOK_MS * IDLE_SHARE) this.#workMs += spentMs;
      else if (this.#workMs >= WORK_MS) {
        this.#workMs = 0;
        void collect();
      }
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }
}

export function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
