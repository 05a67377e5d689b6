/**
 * Gathers the results of a submission whose messages are handled separately: some are proposed in separate entries,
 * some are answered at once, and others wait. The submitter is notified once, when all results are known.
 */
import { JETSTREAM_UNAVAILABLE } from '../../base/api/api-errors.ts';
import type { Seq } from '../../base/brand.ts';
import type { PublishReplies } from './publish-replies.ts';
import type { Submission, SubmissionException, SubmissionOutcome } from '../types.ts';

type Applied = Extract<SubmissionOutcome, { readonly kind: 'applied' }>;
type Refused = Extract<SubmissionOutcome, { readonly kind: 'refused' }>;

export class SplitSubmission {
  readonly #submission: Submission;
  readonly #replies: PublishReplies;
  /** Sequence of each message; 0 if it was not stored, or if its sequence is unknown. */
  readonly #seqs: Float64Array;
  /** Replies to each message that replace the plain acknowledgement. */
  readonly #own: (readonly string[] | undefined)[];
  #undecided = 1;
  /** Result of a part that contains all messages unchanged. */
  #whole: SubmissionOutcome | undefined;
  #refused: Refused | undefined;
  /** True if some message already had an effect, so that the submission must not be repeated. */
  #isSpent = false;

  constructor(submission: Submission, replies: PublishReplies) {
    this.#submission = submission;
    this.#replies = replies;
    this.#seqs = new Float64Array(submission.count);
    this.#own = new Array<readonly string[] | undefined>(submission.count);
  }

  /** Sets the replies to one message, possibly none, whatever the results of the others. */
  answer(ordinal: number, ...replies: readonly string[]): void {
    this.#own[ordinal] = replies;
    this.#isSpent = true;
  }

  /** Starts a part with the messages at `ordinals`. The returned function must be called once with its result. */
  part(ordinals: readonly number[]): (outcome: SubmissionOutcome) => void {
    this.#undecided++;
    return (outcome) => {
      if (ordinals.length === this.#submission.count) this.#whole = outcome;
      else this.#settlePart(ordinals, outcome);
      this.#decided();
    };
  }

  /** Postpones the result of one message. The returned function must be called once with its replies. */
  defer(ordinal: number): (replies: readonly string[]) => void {
    this.#undecided++;
    return (replies) => {
      this.answer(ordinal, ...replies);
      this.#decided();
    };
  }

  /** Call it after the last message was assigned. */
  close(): void {
    this.#decided();
  }

  #settlePart(ordinals: readonly number[], outcome: SubmissionOutcome): void {
    switch (outcome.kind) {
      case 'applied':
        this.#isSpent = true;
        this.#spread(ordinals, outcome);
        return;
      case 'unknown':
        this.#isSpent = true;
        for (const ordinal of ordinals) this.#own[ordinal] = [];
        return;
      case 'refused': {
        this.#refused = outcome;
        const reply = this.#replies.error(JETSTREAM_UNAVAILABLE);
        for (const ordinal of ordinals) this.#own[ordinal] = [reply];
      }
    }
  }

  #spread(ordinals: readonly number[], { firstSeq, exceptions }: Applied): void {
    let seq: number = firstSeq;
    let next = 0;
    ordinals.forEach((ordinal, at) => {
      let isStored = true;
      for (let exception = exceptions[next]; exception?.ordinal === at; exception = exceptions[++next]) {
        isStored = exception.stored;
        const { reply } = exception;
        this.#own[ordinal] = [...(this.#own[ordinal] ?? []), ...(reply === undefined ? [] : [reply])];
      }
      if (isStored) this.#seqs[ordinal] = seq++;
    });
  }

  #decided(): void {
    if (--this.#undecided === 0) this.#submission.settle(this.#outcome());
  }

  #outcome(): SubmissionOutcome {
    if (this.#whole !== undefined) return this.#whole;
    if (!this.#isSpent && this.#refused !== undefined) return this.#refused;
    const firstSeq = this.#seqs.find((seq) => seq > 0) ?? 0;
    const exceptions: SubmissionException[] = [];
    let expected = firstSeq;
    this.#seqs.forEach((seq, ordinal) => {
      const stored = seq > 0 && seq === expected;
      if (stored) expected++;
      const own = this.#own[ordinal] ?? (stored ? undefined : [this.#replies.stored(seq)]);
      if (own !== undefined) exceptions.push(...exceptionsOf(ordinal, stored, own));
    });
    return { kind: 'applied', firstSeq: firstSeq as Seq, exceptions };
  }
}

/** All replies to one message; the last exception says whether it took a sequence. */
function exceptionsOf(ordinal: number, stored: boolean, replies: readonly string[]): SubmissionException[] {
  if (replies.length === 0) return [{ ordinal, stored, reply: undefined }];
  return replies.map((reply, at) => ({ ordinal, stored: stored && at === replies.length - 1, reply }));
}
