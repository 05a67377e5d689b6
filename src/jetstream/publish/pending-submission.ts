/**
 * A submission on its way to the leader. Its messages must not be stored twice, so it is only repeated if the stream
 * can recognise all of them by their ids, or if their senders allow it. If the repetition stores none of them, only the
 * first leader knows the true answers. That node may be sick rather than dead, so the submission waits a little longer
 * for them.
 */
import type { NodeId } from '../../base/brand.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { SubmissionOutcome } from '../../stream/index.ts';
import { type Lane, LeaderTask } from '../leader-route.ts';
import type { OpenSubmission } from './open-submission.ts';
import { allHaveIds, type Applied, onlyStored, storesNothing } from './repeated-publishes.ts';

type Settle = (outcome: SubmissionOutcome) => void;

/** Sends submissions to one stream. `settle` is called exactly once, possibly immediately, in the order of sending. */
export interface SubmissionPort {
  /** This node leads the stream. */
  submitHere(submission: OpenSubmission, settle: Settle): void;
  /** `isFirst`: all earlier submissions to the stream were answered. Returns its id, unless it was refused. */
  submitTo(
    leader: NodeId,
    submission: OpenSubmission,
    options: { readonly isFirst: boolean; settle: Settle },
  ): number | undefined;
  /** Tries to get an overdue outcome by way of another node. It then goes to its `settle` as usual. */
  fetchOutcome(leader: NodeId, id: number): void;
}

export class PendingSubmission extends LeaderTask {
  readonly submission: OpenSubmission;
  /** See `Settlements`. */
  readonly number: number;
  readonly #ingest: PendingSubmissions;
  /** Where the first attempt went, as long as that node has not answered. */
  #firstLeader: NodeId | undefined;
  #firstId: number | undefined;
  /** The answer to the first attempt, if it came after that was given up. */
  #lateOutcome: Applied | undefined;
  #endWait: (() => void) | undefined;

  constructor(submission: OpenSubmission, number: number, ingest: PendingSubmissions) {
    super();
    this.submission = submission;
    this.number = number;
    this.#ingest = ingest;
  }

  get mayRepeat(): boolean {
    return this.submission.sendersAllowRepeat || this.#isRecognisable;
  }

  override get isHurriedBySender(): boolean {
    return this.submission.sendersAllowRepeat && !this.#isRecognisable;
  }

  get #isRecognisable(): boolean {
    return this.#ingest.remembersIds() && allHaveIds(this.submission);
  }

  get bytes(): number {
    return this.submission.memoryBytes;
  }

  runHere(lane: Lane): void {
    this.#ingest.port.submitHere(this.submission, (outcome) => {
      this.#settle(outcome, lane);
    });
  }

  sendTo(leader: NodeId, lane: Lane): void {
    const { attempt } = this;
    if (attempt === 0) this.#firstLeader = leader;
    const id = this.#ingest.port.submitTo(leader, this.submission, {
      isFirst: lane.hasOneUnderWay,
      settle: (outcome) => {
        if (attempt === 0) this.#firstLeader = undefined;
        if (attempt === this.attempt) this.#settle(outcome, lane);
        else if (attempt === 0) this.#answeredLate(outcome);
      },
    });
    if (attempt === 0) this.#firstId = id;
  }

  refuse(): void {
    if (this.attempt === 0) this.#ingest.refused(this);
    else this.lose();
  }

  lose(): void {
    this.#ingest.lost(this);
  }

  #settle(outcome: SubmissionOutcome, lane: Lane): void {
    if (outcome.kind === 'applied') this.#applied(outcome);
    lane.settle(this, outcome.kind === 'applied' ? 'done' : outcome.kind);
  }

  #applied(outcome: Applied): void {
    if (this.attempt === 0) this.#ingest.applied(this, outcome);
    else if (storesNothing(outcome, this.submission)) this.#answerFromFirstAttempt(outcome);
    else this.#ingest.applied(this, onlyStored(outcome));
  }

  #answerFromFirstAttempt(repeated: Applied): void {
    const { runtime, port } = this.#ingest;
    const answer = (): void => {
      this.#endWait = undefined;
      this.#ingest.applied(this, onlyStored(this.#lateOutcome ?? repeated));
    };
    if (this.#firstLeader === undefined || this.#firstId === undefined) {
      answer();
      return;
    }
    const limit = runtime.after(Math.max(0, this.deadlineMs - runtime.monotonicMs()), answer);
    this.#endWait = () => {
      limit.cancel();
      answer();
    };
    this.#ingest.tookEffect(this);
    port.fetchOutcome(this.#firstLeader, this.#firstId);
  }

  #answeredLate(outcome: SubmissionOutcome): void {
    if (outcome.kind === 'applied') this.#lateOutcome = outcome;
    this.#endWait?.();
  }
}

/** The part of `StreamIngest` that a pending submission uses. */
export interface PendingSubmissions {
  readonly runtime: Runtime;
  readonly port: SubmissionPort;
  remembersIds(): boolean;
  /** The submission changes the stream no further, so later calls need not wait for its answers. */
  tookEffect(pending: PendingSubmission): void;
  applied(pending: PendingSubmission, outcome: Applied): void;
  refused(pending: PendingSubmission): void;
  lost(pending: PendingSubmission): void;
}
