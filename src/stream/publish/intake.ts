/**
 * Prepares publishes on the leader before they are proposed, for streams whose configuration requires it: messages are
 * rewritten, those of batches wait for their commit, and some are answered at once. The order of arrival is preserved.
 * Publishes to other streams bypass this file.
 */
import { AtomicIntake, type AtomicIntakeOptions } from '../batches/atomic-intake.ts';
import { FastIntake } from '../batches/fast-intake.ts';
import { MessageDraft } from '../messages/message-draft.ts';
import { emptyMessageView, holdsMessages, readMessage } from '../messages/message-format.ts';
import { MessageRun } from './message-run.ts';
import type { PublishSink } from './proposer.ts';
import { BATCH_COMMIT, BATCH_ID } from '../messages/publish-headers.ts';
import type { PublishReplies } from './publish-replies.ts';
import type { MessageRewriter } from './message-rewriter.ts';
import { SplitSubmission } from './split-submission.ts';
import type { StreamConfig, Submission } from '../types.ts';

export class PublishIntake {
  readonly #proposer: PublishSink;
  readonly #replies: PublishReplies;
  readonly #rewritersFor: (config: StreamConfig) => readonly MessageRewriter[];
  readonly #atomic: AtomicIntake;
  readonly #fast: FastIntake;
  readonly #view = emptyMessageView();
  readonly #draft = new MessageDraft();
  #config: StreamConfig;
  #rewriters: readonly MessageRewriter[];

  constructor(
    options: AtomicIntakeOptions & {
      readonly config: StreamConfig;
      readonly rewritersFor: (config: StreamConfig) => readonly MessageRewriter[];
    },
  ) {
    this.#proposer = options.proposer;
    this.#replies = options.replies;
    this.#rewritersFor = options.rewritersFor;
    this.#atomic = new AtomicIntake(options);
    this.#fast = new FastIntake(options);
    this.#config = options.config;
    this.#rewriters = this.#rewritersFor(options.config);
  }

  get hasOpenBatch(): boolean {
    return this.#atomic.hasOpenBatch || this.#fast.hasOpenBatch;
  }

  /** False if these publishes can be proposed unchanged. */
  isNeededFor({ batchReplies }: Submission): boolean {
    if (batchReplies !== undefined) return true;
    return this.#rewriters.length > 0 || this.#config.allowAtomic;
  }

  configChanged(config: StreamConfig): void {
    this.#config = config;
    this.#rewriters = this.#rewritersFor(config);
    if (!config.allowAtomic) this.#atomic.dropAll();
    if (!config.allowBatched) this.#fast.dropAll();
  }

  /** The term is over. Drops open batches: the next message of each will be refused. */
  end(): void {
    this.#atomic.dropAll();
    this.#fast.dropAll();
  }

  submit(submission: Submission): void {
    const { messages, count, batchReplies } = submission;
    if (!holdsMessages(messages, count)) {
      submission.settle({ kind: 'refused', reason: 'overloaded' });
      return;
    }
    const split = new SplitSubmission(submission, this.#replies);
    const run = new MessageRun(split, this.#proposer);
    let nextReply = 0;
    for (let ordinal = 0, at = 0; ordinal < count; ordinal++, at = this.#view.end) {
      readMessage(messages, at, messages.length, this.#view);
      this.#draft.load(this.#view);
      const fast = batchReplies?.[nextReply]?.ordinal === ordinal ? batchReplies[nextReply++]!.reply : undefined;
      if (!this.#rewrite(this.#draft, ordinal, split)) continue;
      if (fast !== undefined) this.#fast.take(this.#draft, fast, this.#config, split.defer(ordinal));
      else this.#take(this.#draft, ordinal, split, run);
    }
    this.#draft.clear();
    run.send();
    split.close();
  }

  /** Applies all rewriters. Returns false if one of them refused the message, which is then answered. */
  #rewrite(message: MessageDraft, ordinal: number, split: SplitSubmission): boolean {
    for (const rewriter of this.#rewriters) {
      const error = rewriter.rewrite(message);
      if (error === undefined) continue;
      split.answer(ordinal, this.#replies.error(error));
      return false;
    }
    return true;
  }

  #take(message: MessageDraft, ordinal: number, split: SplitSubmission, run: MessageRun): void {
    if (this.#config.allowAtomic && message.honoured.has(BATCH_ID))
      this.#takeBatchMessage(message, ordinal, split, run);
    else run.add(ordinal, message.toStored());
  }

  #takeBatchMessage(message: MessageDraft, ordinal: number, split: SplitSubmission, run: MessageRun): void {
    // Messages that arrived before the batch's commit are proposed before it.
    if (message.honoured.has(BATCH_COMMIT)) run.send();
    const respond = split.defer(ordinal);
    this.#atomic.take(message, this.#config, (reply) => {
      respond(reply === undefined ? [] : [reply]);
    });
  }
}
