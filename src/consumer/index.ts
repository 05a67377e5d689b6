/**
 * Public interface of consumer/: delivery of a stream's messages to clients, with acks, redelivery and replicated
 * progress.
 */
export type * from './types.ts';
export * from './config/index.ts';
export { createConsumers } from './consumer-set.ts';
export { DeadLetterIntake } from './dead/dead-letter-intake.ts';
export { RedriveIntake } from './dead/redrive-intake.ts';
export { ackKind, nextRequest, repeatedNak, termDetail } from './acks/ack-payload.ts';
export { replySubjects } from './acks/reply-subjects.ts';
export { parsePullRequest, type PullRequestBody } from './pull/pull-request.ts';
export { essentialHeaders } from './pull/pull-admission.ts';
export { OpenPull, PullCounts } from './pull/pull-counts.ts';
export {
  CONSUMER_DELETED,
  isHeartbeat,
  isPinRefusal,
  isServerShutdown,
  LEADERSHIP_CHANGE,
  requestTimeout,
  totalUnfilled,
  unfilledIn,
  type Unfilled,
} from './pull/status-messages.ts';
export { DEAD_REASONS } from './state/dead-messages.ts';
export type {
  LetterPage,
  Range,
  RedriveOrder,
  RedrivePorts,
  RedriveReport,
  ReturningJob,
  Selection,
} from './dead/redrive-types.ts';
export { redrive } from './dead/redrive.ts';
export { StoredDeadLetter, type StreamMessage } from './dead/stored-dead-letter.ts';
