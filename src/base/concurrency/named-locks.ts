/** A set of locks, one for each name. A lock takes memory only while tasks hold it or wait for it. */
import { Semaphore } from './semaphore.ts';

/** More than ever share a lock. A task of this weight therefore runs alone. */
const WHOLE_LOCK = 2 ** 29;

export class NamedLocks {
  readonly #locks = new Map<string, Semaphore>();

  /** Runs `task` at once, or after all earlier tasks of the same name have ended, successfully or not. */
  run<T>(name: string, task: () => Promise<T>): Promise<T> {
    return this.#run(name, task, WHOLE_LOCK);
  }

  /** Like `run`, but the task may overlap with others that this method starts. */
  runShared<T>(name: string, task: () => Promise<T>): Promise<T> {
    return this.#run(name, task, 1);
  }

  /** True while a task holds the lock or waits for it. */
  isInUse(name: string): boolean {
    return this.#locks.has(name);
  }

  async #run<T>(name: string, task: () => Promise<T>, weight: number): Promise<T> {
    const lock = this.#locks.getOrInsertComputed(name, () => new Semaphore(WHOLE_LOCK));
    try {
      return await lock.run(task, weight);
    } finally {
      if (lock.isIdle && this.#locks.get(name) === lock) this.#locks.delete(name);
    }
  }
}
