/** Owns pauses within long work for monitoring, so that clients and storage do not have to wait for it. */
import { type Runtime, SystemRuntime, yieldToEventLoop } from '../base/runtime.ts';

/** Longest time that other work has to wait. */
const SLICE_MS = 5;

export class Slice {
  readonly #runtime: Runtime;
  #endMs: number;

  constructor(runtime: Runtime = new SystemRuntime()) {
    this.#runtime = runtime;
    this.#endMs = runtime.monotonicMs() + SLICE_MS;
  }

  isOver(): boolean {
    return this.#runtime.monotonicMs() > this.#endMs;
  }

  async next(): Promise<void> {
    await yieldToEventLoop(this.#runtime);
    this.#endMs = this.#runtime.monotonicMs() + SLICE_MS;
  }
}
