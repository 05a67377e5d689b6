/** Owns how many groups of a node compact their records at the same time, which bounds the memory for that. */

const SLOTS = 4;

export class CompactionSlots {
  #free = SLOTS;
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();

  /** Runs `step` as soon as a slot is free. */
  async run<T>(step: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.add(resolve));
    try {
      return await step();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free++;
      else this.#waiting.delete(next);
      next?.();
    }
  }
}
