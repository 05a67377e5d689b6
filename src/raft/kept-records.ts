/**
 * The interface for a state machine whose data is the log entries themselves, as a stream's messages are. Their records
 * stay on disk after the Raft log is truncated. The group asks which are still needed, and deletes, trims, packs and
 * compresses them in the background.
 */
import type { Entry, LogIndex } from '../storage/format/index.ts';
import type { IndexRanges } from '../storage/index.ts';

export interface KeptRecords {
  /** Size of the data that was removed since the last checkpoint began. Another checkpoint would free it. */
  readonly releasedBytes: number;
  /** Memory that the state machine takes to find its data, without caches. Computing it may take a moment. */
  readonly indexBytes: number;
  /** Oldest first, as of the last applied entry. Every later state has each of them, or one that covers it. */
  readonly erasures: readonly Erasure[];
  /** The entries from `from` on that the last durable checkpoint needs, as far as one small read tells. */
  needed(from: LogIndex): NeededEntries;
  /** Says what users would lose with these entries. Undefined: nothing. */
  contentOf?(entries: readonly LogIndex[]): EntryContent | undefined;
  /** Returns the entries of which durable checkpoints need notably less than at the last call. */
  takeReleased(): IndexRanges;
}

/** The fields of a log line. */
export interface EntryContent {
  readonly messages: number;
  readonly sequences: string;
  /** The command with which an operator gives these messages up. */
  readonly giveUpWith: string;
}

export interface NeededEntries {
  /** The answer covers the entries up to this index, which may be Infinity. */
  readonly through: number;
  /** Ascending, and to be read once. It may begin before the index that was asked for. Other entries are not needed. */
  readonly entries: Iterable<NeededEntry>;
  /** Returns a body that means the same to the state machine, without the parts that it no longer needs. */
  trim(entry: Entry): Buffer;
}

export interface NeededEntry {
  readonly index: LogIndex;
  /** The trimmed body has at most this size. */
  readonly bytes: number;
  readonly shouldCompress: boolean;
}

/** Since the entry at `at`, the unneeded parts of the entries first..last must not stay in any file. */
export interface Erasure {
  readonly at: LogIndex;
  readonly first: LogIndex;
  readonly last: LogIndex;
}

export function nothingNeeded(through: number): NeededEntries {
  return { through, entries: [], trim: ({ body }) => body };
}
