/**
 * Decides which unanswered publishes a node may send again to the next leader after one has failed, and which answers
 * their publishers then get. Without this, every publish sent between the failure and the election would cost its
 * client a timeout.
 */
import { headerValue } from '../../base/headers/header-block.ts';
import { emptyMessageView, readMessage, type SubmissionOutcome } from '../../stream/index.ts';
import type { OpenSubmission } from './open-submission.ts';

export type Applied = Extract<SubmissionOutcome, { readonly kind: 'applied' }>;

/** True if each message has an id, and belongs to no batch: a new leader does not know the start of a batch. */
export function allHaveIds({ messages, count, batchReplies }: OpenSubmission): boolean {
  if (batchReplies !== undefined) return false;
  const view = emptyMessageView();
  for (let ordinal = 0, at = 0; ordinal < count; ordinal++, at = view.end) {
    readMessage(messages, at, messages.length, view);
    const headers = messages.subarray(view.headersStart, view.payloadStart);
    if (!headerValue(headers, 'Nats-Msg-Id') || headerValue(headers, 'Nats-Batch-Id') !== undefined) return false;
  }
  return true;
}

/**
 * Returns the outcome of a repeated submission without the answers for messages that were not stored this time. The
 * first attempt may have stored them, so neither an error nor "duplicate" would be true for their publishers.
 */
export function onlyStored(outcome: Applied): Applied {
  return {
    ...outcome,
    exceptions: outcome.exceptions.map((each) => (each.stored ? each : { ...each, reply: undefined })),
  };
}

export function storesNothing({ exceptions }: Applied, { count }: OpenSubmission): boolean {
  return exceptions.length === count && exceptions.every(({ stored }) => !stored);
}
