/**
 * Paces a sender inside the server that has its own queue, such as a stream that republishes. Like a connection, it
 * waits for the sockets of this node to flush, and for the windows of other nodes.
 */
import type { Runtime } from '../base/runtime.ts';
import type { TurnMeter } from './turn-meter.ts';

/** A sender that can wait: a connection, a consumer's route, or a queue inside the server. */
export interface Pausable {
  /** Defined for a connection. */
  readonly connectionId?: number;
  /**
   * Stops the sender until `resume` was called as often as `pause`. Neither call may send anything. `awaited` is given
   * to both if the sender waits for the window of another node.
   */
  pause(awaited?: 'window'): void;
  resume(awaited?: 'window'): void;
}

export class Pacer implements Pausable {
  readonly #runtime: Runtime;
  readonly #meter: TurnMeter;
  #pauses = 0;
  #onResume: (() => void) | undefined;

  constructor(runtime: Runtime, meter: TurnMeter) {
    this.#runtime = runtime;
    this.#meter = meter;
  }

  /** Call this before each message. False: it must wait for `whenReady`. `isUrgent`: it waits for no window. */
  maySend(isUrgent = false): boolean {
    return (isUrgent || this.#pauses === 0) && this.#meter.maySend();
  }

  /** Calls `task` in the next turn, or after the pause. Only one task may wait at a time. */
  whenReady(task: () => void): void {
    if (this.#pauses === 0) this.#runtime.defer(task);
    else this.#onResume = task;
  }

  pause(): void {
    this.#pauses++;
  }

  resume(): void {
    if (--this.#pauses > 0 || this.#onResume === undefined) return;
    this.#runtime.defer(this.#onResume);
    this.#onResume = undefined;
  }
}
