/**
 * Owns running an account's catalogue changes in order. Each is checked against the result of the one before, so that
 * two streams created at once can't both get the same subjects or the last free place. Changes that can't conflict run
 * concurrently, so that many of them share one write of the catalogue's log.
 */
import { UnavailableError } from '../base/errors.ts';
import type { Runtime } from '../base/runtime.ts';
import { ACCOUNT_TASK_TIMEOUT_MS } from './time-limits.ts';

export class AccountTurns {
  readonly #runtime: Runtime;
  /** By account: resolves when all tasks so far have ended. */
  readonly #last = new Map<string, Promise<unknown>>();
  /** By account: resolves when all tasks started by `run` have ended. */
  readonly #lastInOrder = new Map<string, Promise<unknown>>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /**
   * Runs `task` once all earlier tasks of the account have succeeded, failed or timed out.
   * @throws {UnavailableError} if the task times out. Its change may or may not be made.
   */
  run<T>(account: string, task: () => Promise<T>): Promise<T> {
    const turn = (this.#last.get(account) ?? Promise.resolve()).then(() => this.#inTime(task()));
    const ended = quietly(turn);
    remember(this.#last, account, ended);
    remember(this.#lastInOrder, account, ended);
    return turn;
  }

  /**
   * Runs `task` concurrently with others started by this method, but never at the same time as one started by `run`.
   */
  runConcurrently<T>(account: string, task: () => Promise<T>): Promise<T> {
    const turn = (this.#lastInOrder.get(account) ?? Promise.resolve()).then(() => this.#inTime(task()));
    remember(this.#last, account, Promise.all([this.#last.get(account), quietly(turn)]));
    return turn;
  }

  #inTime<T>(result: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = this.#runtime.after(ACCOUNT_TASK_TIMEOUT_MS, () => {
        reject(new UnavailableError('timeout', 'a change of the catalogue takes too long'));
      });
      result.then(resolve, reject).finally(() => {
        timer.cancel();
      });
    });
  }
}

/** Hides errors from later tasks, which only wait for the end. The caller of the task still gets them. */
function quietly(turn: Promise<unknown>): Promise<unknown> {
  return turn.catch(() => undefined);
}

/** Keeps `ended` until it resolves. It must never reject. */
function remember(last: Map<string, Promise<unknown>>, account: string, ended: Promise<unknown>): void {
  last.set(account, ended);
  void ended.then(() => {
    if (last.get(account) === ended) last.delete(account);
  });
}
