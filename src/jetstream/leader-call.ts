/** Owns requests with one answer on their way to a leader: API calls, and the parts of a restored archive. */
import type { NodeId } from '../base/brand.ts';
import { UnavailableError } from '../base/errors.ts';
import { LeaderTask, type Lane, type TaskResult } from './leader-route.ts';

/** The memory that a waiting request needs in addition to its bytes. */
const OVERHEAD_BYTES = 2 * 1024;

export interface LeaderCallOptions<Answer> {
  readonly bytes: number;
  /** See `LeaderTask.mayRepeat`. */
  readonly mayRepeat: boolean;
  /**
   * Asks a node, which may be this one. Resolves with undefined if the node does not lead: then the request has had no
   * effect. Rejects with `UnavailableError` if there was no answer.
   */
  readonly ask: (node: NodeId) => Promise<Answer | undefined>;
  /** How long the request may wait for a leader. */
  readonly maxWaitMs?: number;
}

/**
 * Resolves with the answer, or with undefined if there is none: no leader accepted the request in time, or a leader
 * failed while it handled a request that must not be repeated.
 */
export function callLeader<Answer>(lane: Lane, options: LeaderCallOptions<Answer>): Promise<Answer | undefined> {
  return new Promise((resolve, reject) => {
    lane.send(new LeaderCall(options, { resolve, reject }), options.maxWaitMs);
  });
}

interface Caller<Answer> {
  resolve(answer: Answer | undefined): void;
  reject(error: unknown): void;
}

class LeaderCall<Answer> extends LeaderTask {
  readonly bytes: number;
  readonly mayRepeat: boolean;
  readonly #ask: LeaderCallOptions<Answer>['ask'];
  readonly #caller: Caller<Answer>;

  constructor({ bytes, mayRepeat, ask }: LeaderCallOptions<Answer>, caller: Caller<Answer>) {
    super();
    this.bytes = bytes + OVERHEAD_BYTES;
    this.mayRepeat = mayRepeat;
    this.#ask = ask;
    this.#caller = caller;
  }

  runHere(lane: Lane): void {
    this.sendTo(lane.node, lane);
  }

  sendTo(leader: NodeId, lane: Lane): void {
    const { attempt } = this;
    this.#ask(leader).then(
      (answer) => {
        if (attempt !== this.attempt) return;
        if (answer !== undefined) this.#caller.resolve(answer);
        lane.settle(this, answer === undefined ? 'refused' : 'done');
      },
      (error: unknown) => {
        if (attempt === this.attempt) lane.settle(this, this.#resultOf(error));
      },
    );
  }

  refuse(): void {
    this.#caller.resolve(undefined);
  }

  lose(): void {
    this.#caller.resolve(undefined);
  }

  #resultOf(error: unknown): TaskResult {
    if (error instanceof UnavailableError && error.reason !== 'failed') {
      return error.safeToRetry ? 'refused' : 'unknown';
    }
    // The node could not handle the request, and would fail again.
    if (error instanceof UnavailableError) this.#caller.resolve(undefined);
    else this.#caller.reject(error);
    return 'done';
  }
}
