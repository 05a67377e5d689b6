/** Owns running a limited number of tasks at once, in the order of their arrival. */
import { Fifo } from './fifo.ts';

export class Turns {
  readonly #waiting = new Fifo<() => void>();
  #running = 0;
  /** A change takes effect when the next task ends. */
  atOnce: number;

  constructor(atOnce: number) {
    this.atOnce = atOnce;
  }

  /** Starts `task` within this call if there is room and no other task waits. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running < this.atOnce && this.#waiting.first === undefined) {
      this.#running++;
    } else {
      await new Promise<void>((start) => {
        this.#waiting.push(start);
      });
    }
    try {
      return await task();
    } finally {
      this.#running--;
      this.#startWaiting();
    }
  }

  #startWaiting(): void {
    while (this.#running < this.atOnce && this.#waiting.first !== undefined) {
      this.#running++;
      this.#waiting.shift()!();
    }
  }
}
