/**
 * Public interface of storage/: the storage engine of a node, which keeps the logs and checkpoints of all its Raft
 * groups.
 *
 * To Raft, the store is one sorted map of keys and values, changed in atomic batches. A batch has the changes of all
 * groups, so a single sync serves them all. It is appended to the *batch log*, and is durable once that is synced.
 * LevelDB only indexes the log, and follows without a sync. Values carry checksums, and batches are numbered by a
 * journal, so that a node notices when its disk has damaged or lost data. Read it in this order:
 *
 *     format/record.ts        the encoding of a log entry. format/ does no I/O, and has an index.ts of its own.
 *     keys.ts                 everything that a node stores, by key.
 *     key-value-disk.ts       the interface to the map, which memory and the simulator implement too.
 *     node-storage.ts         writes the batches of a node, each with its record of journal.ts.
 *     group-storage.ts        the term, vote, entries and checkpoints (checkpoint-store.ts) of one group.
 *     log/logged-disk.ts      the map on a real disk: log/batch-log.ts, indexed by log/value-index.ts.
 *     log/log-upkeep.ts       frees the space of values that are no longer used.
 *     open-node-storage.ts    opens the store at a start; recovery.ts then checks each group.
 *
 * packs/ joins small old records into one value, memory/ has the cache of records and the data of in-memory groups, and
 * encryption/ encrypts values on their way to the disk. docs/internals/storage.md has the details.
 */
export type { CheckpointRoot, PageVersion } from './checkpoint-store.ts';
export {
  type Cell,
  ColdRecords,
  type FoundStep,
  type WholePack,
  type ScanOptions,
  type Replacement,
} from './cold-records.ts';
export { keepableBytes, spaceMarks } from './disk-space.ts';
export { type DiskGate, OPEN_GATE } from './disk-wait.ts';
export type { EncryptionOptions } from './encryption/store-lock.ts';
export type { CipherName } from './encryption/value-cipher.ts';
export { type GroupInfo, GroupStorage, readGroupInfo } from './group-storage.ts';
export { INITIAL_HARD_STATE, readHardState } from './hard-state.ts';
export { IndexRanges } from './index-ranges.ts';
export { type DiskBatch, type FileCheck, type KeyRange, type KeyValueDisk, UNREADABLE } from './key-value-disk.ts';
export { packsRange } from './keys.ts';
export { isLater, type PersistentPoint } from './persistent-store.ts';
export { MemoryArena } from './memory/memory-arena.ts';
export { RecordMemory } from './memory/record-memory.ts';
export { type Durability, NodeStorage } from './node-storage.ts';
export { openNodeStorage } from './open-node-storage.ts';
export { encodePack, type PackedEntry } from './packs/pack-format.ts';
export type { NewPack, SealedPack } from './packs/pack-store.ts';
export { emptyState, type RecoveredGroup, recoverGroup, stateToReload } from './recovery.ts';
export type { ScrubProgress } from './scrub-note.ts';
export { SetAsideStore } from './set-aside-store.ts';
export type { IndexDatabases, StoreDevices } from './store-devices.ts';
export { systemDevices } from './system-devices.ts';
export { WARM_PAGE_MS } from './time-limits.ts';
export { openVolatileStorage } from './volatile-storage.ts';
export { WriteBatch } from './write-batch.ts';
