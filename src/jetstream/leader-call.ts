/**
 * Makes a call of cluster/call-table.ts to a stream's leader, on whichever node that is. All such calls go through
 * here.
 */
import type { NodeId } from '../base/brand.ts';
import { UnavailableError } from '../base/errors.ts';
import { LEADER_WAIT_MS } from '../base/time-limits.ts';
import type { Answer, CallName, ClusterNode, Question } from '../cluster/index.ts';
import { LeaderTask, type Lane, type LeaderRoute, type TaskResult } from './leader-route.ts';

/** The memory that a waiting call needs in addition to its bytes. */
const OVERHEAD_BYTES = 2 * 1024;

export interface LeaderQuestion<C extends CallName> {
  /** The lane to the node that answers: see `LeaderRoute.openLane`. Closing it ends the wait. */
  readonly lane: Lane;
  readonly call: C;
  /** A function gets the time limit and the receiver of each attempt. */
  readonly question: Question<C> | ((timeoutMs: number, node: NodeId) => Question<C>);
  /** The memory that the question holds while it waits. */
  readonly bytes: number;
  /** See `LeaderTask.mayRepeat`. */
  readonly mayRepeat: boolean;
  /** How long the call may wait for a leader. */
  readonly maxWaitMs?: number;
  /** How long another node has for its answer. Default: what is left of `maxWaitMs`. */
  readonly timeoutMs?: number;
  /** No attempt begins after this time, on this node's monotonic clock. */
  readonly latestAttemptMs?: number | undefined;
  /** Runs around each attempt, for example to wait for memory first. */
  readonly around?: (node: NodeId, attempt: () => Promise<Answer<C>>) => Promise<Answer<C>>;
}

/**
 * Waits for a leader, makes the call, and repeats it while nodes refuse it or answer with undefined. Resolves with
 * undefined if no leader accepted the call in time, or if one failed while it handled a call that must not be repeated.
 */
export function askLeader<C extends CallName>(
  { cluster, route }: { readonly cluster: Pick<ClusterNode, 'calls'>; readonly route: LeaderRoute },
  settings: LeaderQuestion<C>,
): Promise<Answer<C> | undefined> {
  const { lane, call, question, around, maxWaitMs = LEADER_WAIT_MS, latestAttemptMs = Infinity } = settings;
  const deadlineMs = route.nowMs() + maxWaitMs;
  const attempt = (node: NodeId): Promise<Answer<C>> => {
    const timeoutMs = settings.timeoutMs ?? Math.max(1, deadlineMs - route.nowMs());
    const asked = typeof question === 'function' ? question(timeoutMs, node) : question;
    return cluster.calls.call(node, call, asked, timeoutMs);
  };
  const ask = (node: NodeId): Promise<Answer<C>> => {
    if (route.nowMs() > latestAttemptMs)
      return Promise.reject(new UnavailableError('failed', 'the deadline of the call has passed'));
    return around === undefined ? attempt(node) : around(node, () => attempt(node));
  };
  return new Promise((resolve, reject) => {
    lane.send(new LeaderCall(settings, ask, { resolve, reject }), maxWaitMs);
  });
}

/** Returns an API call with its deadline on the clock of `node`. */
export function addressedTo(node: NodeId, call: Question<'api'>, { host }: ClusterNode): Question<'api'> {
  return call.deadlineMs === undefined ? call : { ...call, deadlineMs: host.fitness.onClockOf(node, call.deadlineMs) };
}

/** Resolves when the tasks that wait in the lane have gone to a leader, or after the time of an election. */
export function whenPassed(lane: Lane): Promise<unknown> {
  return new Promise((resolve, reject) => {
    lane.send(new LeaderCall({ bytes: 0, mayRepeat: true }, () => Promise.resolve(true), { resolve, reject }));
  });
}

interface Caller<T> {
  resolve(answer: T | undefined): void;
  reject(error: unknown): void;
}

class LeaderCall<T> extends LeaderTask {
  readonly bytes: number;
  readonly mayRepeat: boolean;
  readonly #ask: (node: NodeId) => Promise<T>;
  readonly #caller: Caller<T>;

  constructor(
    { bytes, mayRepeat }: Pick<LeaderTask, 'bytes' | 'mayRepeat'>,
    ask: (node: NodeId) => Promise<T>,
    caller: Caller<T>,
  ) {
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
