/** Public interface of raft/: replicated groups of state machines, with their consensus, storage and repair. */
export type { CheckpointPolicy } from './group/checkpoints/checkpointer.ts';
export { createRaftHost } from './host/host.ts';
export type { HostMetrics } from './host-metrics.ts';
export * from './kept-records.ts';
export { allocateRecord, pointAtBody, RECORD_HEADER_BYTES } from '../storage/format/record.ts';
export { IndexRanges } from '../storage/index-ranges.ts';
export type { DiskBatch, KeyRange, KeyValueDisk } from '../storage/key-value-disk.ts';
export { NodeStorage } from '../storage/node-storage.ts';
export { openNodeStorage } from '../storage/open-node-storage.ts';
export type { IndexDatabases, StoreDevices } from '../storage/store-devices.ts';
export { systemDevices } from '../storage/system-devices.ts';
export type { EncryptionOptions } from '../storage/encryption/store-lock.ts';
export type { CipherName } from '../storage/encryption/value-cipher.ts';
export { openVolatileStorage } from '../storage/volatile-storage.ts';
export * from './types.ts';
