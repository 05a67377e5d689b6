/**
 * Public interface of storage/format/: entries, records and the other values that Raft stores. It has no I/O, so the
 * pure core of Raft may import it.
 */
export {
  type BodySpan,
  type Entry,
  type EntryKind,
  type GroupId,
  type LogIndex,
  META_GROUP,
  type Term,
} from './entry.ts';
export { decodeMembership, encodeMembership, makeMembership, type Membership, sortedUnique } from './membership.ts';
export {
  BULK_PAGES,
  isLocalPage,
  LOCAL_PAGES,
  type RetiredPages,
  type PersistentPages,
  type PageReader,
  type Pages,
  type PageSink,
} from './pages.ts';
export {
  allocateRecord,
  chainChecksum,
  chains,
  isCompacted,
  openRecord,
  pointAtBody,
  RECORD_HEADER_BYTES,
  recordBytesAt,
  recordToKeep,
  sealRecord,
} from './record.ts';
export type { HardState, OtherHolders, RecoveredState, SnapshotPoint } from './stored-state.ts';
