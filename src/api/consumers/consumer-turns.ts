/**
 * Runs the calls that change one consumer in the order of their arrival. Each turn takes a commit, and many workers may
 * declare the same consumer at once. So equal requests in a row share a turn that has not begun, and its answer.
 */
import type { AccountLocks } from '../account-locks.ts';
import type { ApiRequest } from '../backend.ts';
import type { Answer, Call } from '../call.ts';

type Task = (call: Call) => Promise<Answer | undefined>;

interface Turn {
  /** The latest call that shares the turn. It is the one that runs, because it waits for all that the others must see. */
  call: Call;
  task: Task;
  readonly holds: ApiRequest['hold'][];
  answer?: Promise<Answer | undefined>;
}

export class ConsumerTurns {
  readonly #locks: AccountLocks;
  /** The last turn of each consumer, until it begins. */
  readonly #waiting = new Map<string, Turn>();

  constructor(locks: AccountLocks) {
    this.#locks = locks;
  }

  run(call: Call, consumer: string, task: Task, { needsOwnTurn = false }): Promise<Answer | undefined> {
    const { account, args, request } = call;
    const key = `${account} ${args[0]!} ${consumer}`;
    const last = this.#waiting.get(key);
    const turn: Turn =
      last && !needsOwnTurn && isSameRequest(last.call.request, request) ? last : { call, task, holds: [] };
    turn.call = call;
    turn.task = task;
    turn.holds.push(request.hold);
    this.#waiting.set(key, turn);
    return (turn.answer ??= this.#locks.runToEnd(key, () => {
      if (this.#waiting.get(key) === turn) this.#waiting.delete(key);
      return turn.task({ ...turn.call, sharedHolds: turn.holds });
    }));
  }
}

function isSameRequest(one: ApiRequest, other: ApiRequest): boolean {
  return one.subject === other.subject && one.body.equals(other.body) && one.headers.equals(other.headers);
}
