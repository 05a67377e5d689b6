/**
 * Public interface of storage/: the storage engine of a node. It writes the logs and checkpoints of all Raft groups to
 * one batch log, and indexes that log with LevelDB. The formats have an index of their own, format/index.ts.
 */
export type { CheckpointRoot, PageVersion } from './checkpoint-store.ts';
export { type Cell, ColdRecords, type Replacement } from './cold-records.ts';
export type { EncryptionOptions } from './encryption/store-lock.ts';
export type { CipherName } from './encryption/value-cipher.ts';
export { GroupStorage } from './group-storage.ts';
export { INITIAL_HARD_STATE } from './hard-state.ts';
export { IndexRanges } from './index-ranges.ts';
export type { DiskBatch, KeyRange, KeyValueDisk } from './key-value-disk.ts';
export { packsRange } from './keys.ts';
export { isLater, type PersistentPoint } from './persistent-store.ts';
export { MemoryArena } from './memory/memory-arena.ts';
export { RecordMemory } from './memory/record-memory.ts';
export { type Durability, NodeStorage } from './node-storage.ts';
export { openNodeStorage } from './open-node-storage.ts';
export { encodePack, type PackedEntry } from './packs/pack-format.ts';
export type { NewPack } from './packs/pack-store.ts';
export { emptyState, type RecoveredGroup, recoverGroup, stateToStartOver } from './recovery.ts';
export type { IndexDatabases, StoreDevices } from './store-devices.ts';
export { systemDevices } from './system-devices.ts';
export { openVolatileStorage } from './volatile-storage.ts';
export { WriteBatch } from './write-batch.ts';
