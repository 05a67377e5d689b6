/**
 * Encodes and decodes one batch in the batch log (big-endian):
 *
 *     0  u32  CRC32C of what follows, up to the values
 *     4  u32  identifies the database
 *     8  u64  number of the batch, without gaps
 *    16  u32  length of the changes
 *    20  u32  length of the values
 *    24  u32  CRC32C of the values
 *    28       changes: u8 kind | u16 length of the key | u32 length of the value | key | data of the kind
 *             1 put: the value · 2 delete: nothing · 3 bulk: nothing · 4 move: u32 segment, u32 offset of the old location
 *             values of bulk and move, in order, and zeros up to a multiple of 4096
 *
 * No two records share a page, so that an interrupted write can't damage earlier records.
 *
 * A batch says up to which number the log was durable when its write began. If that is not the batch just before it,
 * its first change deletes the key `ff 04 <u64 number>`. No such key exists, so versions that don't know this mark can
 * still read the log.
 */
import { writeUint32 } from '../../base/bytes/big-endian.ts';
import { copyBytes } from '../../base/bytes/byte-writing.ts';
import { crc32c } from '../../base/bytes/checksum.ts';
import { wholeChecksum } from '../format/record.ts';
import { readSafeInteger, writeSafeInteger } from '../../base/bytes/safe-integer.ts';
import { invariant } from '../../base/errors.ts';

export const BLOCK_BYTES = 4096;
export const BATCH_HEADER_BYTES = 28;
const AT_DATABASE = 4;
const AT_NUMBER = 8;
const AT_CHANGES_LENGTH = 16;
const AT_VALUES_LENGTH = 20;
const AT_VALUES_CHECKSUM = 24;
const CHANGE_HEADER_BYTES = 7;
const FORMER_LOCATION_BYTES = 8;
const KINDS = [undefined, 'put', 'delete', 'bulk', 'move'] as const;
const KIND_CODES = { put: 1, delete: 2, bulk: 3, move: 4 } as const;
const DURABLE_MARK = 0xff04;
const DURABLE_MARK_BYTES = 10;
const ZEROS = Buffer.alloc(BLOCK_BYTES);

/** Position of a value in the log. */
export interface Location {
  readonly segment: number;
  readonly offset: number;
  readonly bytes: number;
}

/** The part that all changes have. */
interface KeyChange {
  readonly key: Buffer;
  /**
   * Size of the key's former value, 0 for none, if the writer knew that it has no location in the log. It is not
   * stored, so a replay looks at every former value.
   */
  readonly formerBytes?: number | undefined;
}

export type Change = KeyChange &
  (
    | { readonly kind: 'put'; readonly value: Buffer }
    /** Stores a value that stays in the log. `isRecord`: see `PutFacts`. */
    | { readonly kind: 'bulk'; readonly value: Buffer; readonly isRecord?: boolean }
    | { readonly kind: 'delete' }
    /** Moves the value at `from` to this batch, if the key still refers to it. */
    | { readonly kind: 'move'; readonly value: Buffer; readonly from: Location }
  );

/** A change as read from the log. Values of `bulk` and `move` are at `offset` from the start of the record. */
export type LoggedChange = KeyChange &
  (
    | { readonly kind: 'put'; readonly value: Buffer }
    | { readonly kind: 'delete' }
    | { readonly kind: 'bulk'; readonly offset: number; readonly bytes: number }
    | { readonly kind: 'move'; readonly offset: number; readonly bytes: number; readonly from: Location }
  );

/** Position of a change's value, if its record begins at `record`. */
export function locationOf({ offset, bytes }: Omit<Location, 'segment'>, record: Omit<Location, 'bytes'>): Location {
  return { segment: record.segment, offset: record.offset + offset, bytes };
}

export interface EncodedBatch {
  /** The parts of the record, to be written one after another. */
  readonly buffers: Buffer[];
  readonly bytes: number;
  readonly changes: LoggedChange[];
  /** True if a value of the batch stays in the log. */
  readonly hasValues: boolean;
}

/** Encodes a batch without copying its values. */
export function encodeBatch(
  content: readonly Change[],
  header: { readonly database: number; readonly number: number; readonly durableNumber: number },
): EncodedBatch {
  AUDIT: invariant(header.durableNumber < header.number, 'a batch must not call itself durable');
  const isMarked = header.durableNumber < header.number - 1;
  const changes = isMarked ? [durableMark(header.durableNumber), ...content] : content;
  let headBytes = BATCH_HEADER_BYTES;
  for (const change of changes) headBytes += changeBytes(change);
  const head = Buffer.allocUnsafe(headBytes);
  let at = BATCH_HEADER_BYTES;
  for (const change of changes) at = writeChange(head, at, change);
  invariant(at === headBytes, 'the changes must fill the uninitialised head');
  const buffers: Buffer[] = [head];
  let end = headBytes;
  let valuesChecksum = 0;
  const logged = content.map((change): LoggedChange => {
    if (change.kind === 'put' || change.kind === 'delete') return change;
    const { key, value, formerBytes } = change;
    const [offset, bytes] = [end, value.length];
    buffers.push(value);
    end += bytes;
    const isRecord = change.kind === 'bulk' && change.isRecord === true;
    valuesChecksum = isRecord ? wholeChecksum(value, valuesChecksum) : crc32c(value, valuesChecksum);
    if (change.kind === 'move') return { kind: 'move', key, offset, bytes, from: change.from };
    return { kind: 'bulk', key, offset, bytes, formerBytes };
  });
  head.writeUInt32BE(header.database, AT_DATABASE);
  writeSafeInteger(head, header.number, AT_NUMBER);
  head.writeUInt32BE(headBytes - BATCH_HEADER_BYTES, AT_CHANGES_LENGTH);
  head.writeUInt32BE(end - headBytes, AT_VALUES_LENGTH);
  head.writeUInt32BE(valuesChecksum, AT_VALUES_CHECKSUM);
  head.writeUInt32BE(crc32c(head, 0, AT_DATABASE), 0);
  const bytes = paddedBytes(end);
  if (bytes > end) buffers.push(ZEROS.subarray(0, bytes - end));
  return { buffers, bytes, changes: logged, hasValues: end > headBytes };
}

/** Returns where the change ends. */
function writeChange(head: Buffer, start: number, change: Change): number {
  head[start] = KIND_CODES[change.kind];
  head.writeUInt16BE(change.key.length, start + 1);
  writeUint32(head, change.kind === 'delete' ? 0 : change.value.length, start + 3);
  const at = copyBytes(head, start + CHANGE_HEADER_BYTES, change.key, 0, change.key.length);
  if (change.kind === 'put') return copyBytes(head, at, change.value, 0, change.value.length);
  if (change.kind !== 'move') return at;
  return head.writeUInt32BE(change.from.offset, head.writeUInt32BE(change.from.segment, at));
}

function durableMark(durableNumber: number): Change {
  const key = Buffer.allocUnsafe(DURABLE_MARK_BYTES);
  writeSafeInteger(key, durableNumber, key.writeUInt16BE(DURABLE_MARK));
  return { kind: 'delete', key };
}

/** Removes the mark from the decoded changes of batch `number`. Returns up to which batch the log was durable. */
export function takeDurableNumber(changes: LoggedChange[], number: number): number {
  const key = changes[0]?.key;
  if (key?.length !== DURABLE_MARK_BYTES || key.readUInt16BE(0) !== DURABLE_MARK) return number - 1;
  changes.shift();
  return readSafeInteger(key, 2);
}

function changeBytes(change: Change): number {
  const bytes = CHANGE_HEADER_BYTES + change.key.length;
  switch (change.kind) {
    case 'put':
      return bytes + change.value.length;
    case 'move':
      return bytes + FORMER_LOCATION_BYTES;
    case 'bulk':
    case 'delete':
      return bytes;
  }
}

export interface BatchHeader {
  readonly number: number;
  /** Length of header and changes. */
  readonly headBytes: number;
  readonly valuesBytes: number;
  readonly valuesChecksum: number;
  /** Length of the whole record, including padding. */
  readonly bytes: number;
}

/** Reads the header of a possible record, without verifying it. Undefined if it doesn't belong to this database. */
export function readBatchHeader(source: Buffer, database: number): BatchHeader | undefined {
  if (source.length < BATCH_HEADER_BYTES || source.readUInt32BE(AT_DATABASE) !== database) return undefined;
  const number = readSafeInteger(source, AT_NUMBER);
  const headBytes = BATCH_HEADER_BYTES + source.readUInt32BE(AT_CHANGES_LENGTH);
  const valuesBytes = source.readUInt32BE(AT_VALUES_LENGTH);
  const valuesChecksum = source.readUInt32BE(AT_VALUES_CHECKSUM);
  if (number < 1) return undefined;
  return { number, headBytes, valuesBytes, valuesChecksum, bytes: paddedBytes(headBytes + valuesBytes) };
}

/** Copies and decodes the changes in `head`; undefined if the checksum is wrong. */
export function decodeChanges(head: Buffer): LoggedChange[] | undefined {
  if (crc32c(head, 0, AT_DATABASE) !== head.readUInt32BE(0)) return undefined;
  const owned = Buffer.from(head);
  const changes: LoggedChange[] = [];
  let at = BATCH_HEADER_BYTES;
  let offset = head.length;
  while (at < owned.length) {
    const kind = KINDS[owned[at]!];
    const bytes = owned.readUInt32BE(at + 3);
    const key = owned.subarray(at + CHANGE_HEADER_BYTES, at + CHANGE_HEADER_BYTES + owned.readUInt16BE(at + 1));
    at += CHANGE_HEADER_BYTES + key.length;
    switch (kind) {
      case undefined:
        return undefined;
      case 'put':
        changes.push({ kind, key, value: owned.subarray(at, at + bytes) });
        at += bytes;
        break;
      case 'delete':
        changes.push({ kind, key });
        break;
      case 'bulk':
        changes.push({ kind, key, offset, bytes });
        offset += bytes;
        break;
      case 'move': {
        const from = { segment: owned.readUInt32BE(at), offset: owned.readUInt32BE(at + 4), bytes };
        changes.push({ kind, key, offset, bytes, from });
        at += FORMER_LOCATION_BYTES;
        offset += bytes;
        break;
      }
    }
  }
  return changes;
}

function paddedBytes(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}
