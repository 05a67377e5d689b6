/**
 * Public interface of stream/: the stored messages of a stream, replicated, with publishes, limits, expiry and
 * schedules.
 */
export type * from './types.ts';
export * from './config/config.ts';
export * from './messages/message-format.ts';
export { encodeMessage } from './messages/message-headers.ts';
export { lineageOfBackup, readLineage, type Lineage } from './lineage.ts';
export { continuesCopy, type CopyEnd } from './copy-end.ts';
export { APPLY_LEVEL, LEVEL_OF } from './apply-level.ts';
export type { AbandonReason } from './batches/atomic-intake.ts';
export { BatchBudget, type BatchLimits } from './batches/batch-limits.ts';
export { emptyStoredMessage } from './records/block-cursor.ts';
export { ReadBudget } from './records/read-budget.ts';
export { createStream, type StreamOptions } from './stream.ts';
export { emptyPlacedBatch, PlacedBatchWriter } from './entries/placed-batch.ts';
export { SeqList } from './store/seq-list.ts';
export { requestedFilter, subjectFilter } from './store/subject-filter.ts';
export { streamSettingsOf, withStreamSettings } from './config/stream-settings.ts';
export { originsOf } from './config/origin-rules.ts';
export type { Shortage, StoreGate } from './publish/store-gate.ts';
export { transformOf } from './publish/subject-rewriter.ts';
export { leastTtl, raisedTtl } from './expiry/ttl-rewriter.ts';
