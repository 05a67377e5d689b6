/** Runs a limited number of tasks at once, in the order of their arrival. */
import { Fifo } from '../collections/fifo.ts';

export class Semaphore {
  readonly #waiting = new Fifo<{ readonly weight: number; readonly start: () => void }>();
  /** The weights of the running tasks. */
  #running = 0;
  /** A change takes effect when the next task ends. */
  atOnce: number;

  constructor(atOnce: number) {
    this.atOnce = atOnce;
  }

  /**
   * Starts `task` within this call if there is room and no other task waits. It counts as `weight` tasks, and runs alone
   * if that is more than `atOnce`.
   */
  async run<T>(task: () => Promise<T>, weight = 1): Promise<T> {
    if (this.#hasCapacityFor(weight) && this.#waiting.first === undefined) {
      this.#running += weight;
    } else {
      await new Promise<void>((start) => {
        this.#waiting.push({ weight, start });
      });
    }
    try {
      return await task();
    } finally {
      this.#running -= weight;
      this.#startWaiting();
    }
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  #hasCapacityFor(weight: number): boolean {
    return this.#running === 0 || this.#running + weight <= this.atOnce;
  }

  #startWaiting(): void {
    while (this.#waiting.first !== undefined && this.#hasCapacityFor(this.#waiting.first.weight)) {
      const { weight, start } = this.#waiting.shift()!;
      this.#running += weight;
      start();
    }
  }
}
