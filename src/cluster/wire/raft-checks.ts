/** Validates the Raft frames that arrive from other nodes. */
import type { NodeId } from '../../base/brand.ts';
import type { Entry, GroupId, IndexRange, NodeFrame } from '../../raft/index.ts';
import {
  decodeMembership,
  type Membership,
  openRecord,
  recordBytesAt,
  recordToKeep,
} from '../../storage/format/index.ts';
import { check } from './coding.ts';

/** A frame doesn't name its sender and receiver: they are those of the link on which it arrives. */
export interface LinkEnds {
  readonly from: NodeId;
  readonly to: NodeId;
}

/**
 * Returns the entry in `record`, which must directly follow the entry with `previousIndex` and `previousTerm`. A small
 * record is copied, so that it does not keep its frame in memory. @throws {MalformedError}
 */
export function verifiedEntry(record: Buffer, group: GroupId, previousIndex: number, previousTerm: number): Entry {
  const entry = openRecord(recordToKeep(record), { group });
  check(typeof entry !== 'string', 'record');
  check(entry.index === previousIndex + 1 && entry.term >= previousTerm, 'order');
  return entry;
}

/** @throws {MalformedError} */
export function checkedMembership(stored: Buffer): Membership {
  const membership = decodeMembership(stored);
  check(membership !== undefined, 'membership');
  return membership;
}

/** @throws {MalformedError} */
export function checkedRanges(ranges: unknown): readonly IndexRange[] {
  const isRange = (range: unknown): range is IndexRange =>
    Array.isArray(range) && range.length === 2 && range.every(Number.isSafeInteger) && range[0] > 0;
  check(Array.isArray(ranges) && ranges.every(isRange), 'range');
  return ranges;
}

/** The records in a notice are verified later, by the part of the host that stores them. */
export function isSound(notice: NodeFrame): boolean {
  if (notice.kind === 'beat') return notice.incarnation > 0;
  if (notice.kind === 'recordWanted') return true;
  if (notice.kind !== 'chunk') return !('index' in notice) || notice.index > 0;
  return notice.items.every((item) => item.kind !== 'entry' || recordBytesAt(item.record, 0) === item.record.length);
}
