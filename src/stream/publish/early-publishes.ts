/**
 * Holds the publishes that reach a new leader before it has applied the entries of earlier ones. Those entries may
 * change the configuration by which a publish is rewritten, or the counter that it adds to. The proposer's queue
 * can't hold them, because it comes after the rewriting.
 */
import { Fifo } from '../../base/fifo.ts';
import type { Submission, SubmissionOutcome } from '../types.ts';
import { MAX_QUEUED_BYTES, type PublishSink } from './proposer.ts';

export class EarlyPublishes implements PublishSink {
  readonly #next: PublishSink;
  readonly #queue = new Fifo<Submission>();
  #queuedBytes = 0;
  #isReleased = false;

  constructor(next: PublishSink) {
    this.#next = next;
  }

  submit(submission: Submission): void {
    const bytes = submission.messages.length;
    if (this.#isReleased) {
      this.#next.submit(submission);
    } else if (this.#queuedBytes > 0 && this.#queuedBytes + bytes > MAX_QUEUED_BYTES) {
      submission.settle({ kind: 'refused', reason: 'overloaded' });
    } else {
      this.#queue.push(submission);
      this.#queuedBytes += bytes;
    }
  }

  /** Call it when the leader is ready. A publish that arrives during the call stays behind those that wait. */
  release(): void {
    while (this.#queue.size > 0) this.#pass(this.#queue.shift()!);
    this.#isReleased = true;
  }

  /** A refused publish is sent again, so those behind it must not be stored first. */
  #pass(submission: Submission): void {
    const settle = (outcome: SubmissionOutcome): void => {
      submission.settle(outcome);
      if (outcome.kind === 'refused') this.refuseAll();
    };
    this.#next.submit({ ...submission, settle });
  }

  /** Refuses the publishes that wait. None of them was proposed. */
  refuseAll(): void {
    while (this.#queue.size > 0) this.#queue.shift()!.settle({ kind: 'refused', reason: 'notLeader' });
  }
}
