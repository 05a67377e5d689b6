/** Public interface of config/: the rules of a consumer's configuration. */
export type { ConsumerConfigRequest, ConsumerContext } from './request.ts';
export { allowedReplicas, consumerReplicas, normaliseConsumerConfig, withPause } from './normalise.ts';
export { ackWaitMs } from './attempt-rules.ts';
export { jobSettingsOf, withJobSettings } from './job-settings.ts';
export { isPriorityGroup } from './priority-checks.ts';
export { checkSharing, isSourcing, overlapRefusal } from './sharing-checks.ts';
export { checkConsumerUpdate, consumerConfigsEqual } from './update-rules.ts';
