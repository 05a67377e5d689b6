/** Owns two ways of keeping many sessions from overrunning the streams: taking turns, and sharing one request. */

/** Runs a limited number of tasks at once, in the order of their arrival. */
export class Turns {
  readonly #waiting = new Set<() => void>();
  #running = 0;
  /** A change takes effect when the next task ends. */
  atOnce: number;

  constructor(atOnce: number) {
    this.atOnce = atOnce;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running < this.atOnce && this.#waiting.size === 0) this.#running++;
    else await new Promise<void>((resolve) => this.#waiting.add(resolve));
    try {
      return await task();
    } finally {
      this.#running--;
      this.#startWaiting();
    }
  }

  #startWaiting(): void {
    for (const start of this.#waiting) {
      if (this.#running >= this.atOnce) return;
      this.#waiting.delete(start);
      this.#running++;
      start();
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
