/** Public interface of raft/: replicated groups of state machines, with their consensus, storage and repair. */
export type { CheckpointPolicy } from './group/checkpoints/checkpointer.ts';
export { createRaftHost } from './host/host.ts';
export type { HostMetrics } from './host-metrics.ts';
export * from './kept-records.ts';
export { allocateRecord, pointAtBody, RECORD_HEADER_BYTES } from '../storage/format/index.ts';
export {
  type CipherName,
  type DiskBatch,
  type EncryptionOptions,
  type IndexDatabases,
  IndexRanges,
  type KeyRange,
  type KeyValueDisk,
  NodeStorage,
  openNodeStorage,
  openVolatileStorage,
  type StoreDevices,
  systemDevices,
} from '../storage/index.ts';
export * from './types.ts';
