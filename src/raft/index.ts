/** Public interface of raft/: replicated groups of state machines, with their consensus, storage and repair. */
export type { CheckpointPolicy } from './group/checkpoints/checkpointer.ts';
export type * from './frames.ts';
export { createRaftHost } from './host/host.ts';
export type { HostMetrics } from './host-metrics.ts';
export * from './kept-records.ts';
export type * from './messages.ts';
export * from './types.ts';
