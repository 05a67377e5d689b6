/** Owns two ways of keeping many sessions from overrunning the streams: taking turns, and sharing one request. */

/** Runs a limited number of tasks at once, in the order of their arrival. */
export class Turns {
  readonly #waiting = new Set<() => void>();
  #free: number;

  constructor(atOnce: number) {
    this.#free = atOnce;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.add(resolve));
    try {
      return await task();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free++;
      else this.#waiting.delete(next);
      next?.();
    }
  }
}

/** Runs a task for all who ask at about the same time. Each gets the result of a run that began after its call. */
export class SharedRun<T> {
  readonly #task: () => Promise<T>;
  #current: Promise<T> | undefined;
  #next: Promise<T> | undefined;

  constructor(task: () => Promise<T>) {
    this.#task = task;
  }

  run(): Promise<T> {
    if (this.#next !== undefined) return this.#next;
    if (this.#current === undefined) return this.#start();
    const start = (): Promise<T> => this.#start();
    return (this.#next = this.#current.then(start, start));
  }

  #start(): Promise<T> {
    this.#next = undefined;
    return (this.#current = this.#task().finally(() => {
      this.#current = undefined;
    }));
  }
}
