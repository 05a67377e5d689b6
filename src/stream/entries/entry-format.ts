/**
 * Defines the binary layout of a stream's log entries.
 *
 * Every body starts with `u8 kind | u8 rules | f64 timestampUs`, big-endian. The rules are a level, and a flag in the
 * highest bit (apply-level.ts). The rest depends on the kind:
 * batch (1): `u32 count`, then `count` messages in stored form; operation (2): JSON; consumer machine operation (3) and
 * consumer machine progress (4): defined by the consumer machine; atomic batch (5): like a batch; sequenced batch (6):
 * see sequenced-batch.ts; produced batch (7): see produced-batch.ts; prefix batch (8): like a batch; sequenced batch
 * whose message ids are remembered (9): like a sequenced batch.
 */
import type { TimestampUs } from '../../base/brand.ts';
import { allocateRecord, RECORD_HEADER_BYTES } from '../../storage/format/index.ts';
import { APPLY_LEVEL, FIRST_LEVEL, IDS_OUTLAST_PAUSE } from '../apply-level.ts';

export const ENTRY_BATCH = 1;
export const ENTRY_OPERATION = 2;
export const ENTRY_CONSUMER_OPERATION = 3;
export const ENTRY_CONSUMER_PROGRESS = 4;
/** Either all messages of the batch are stored, or none. */
export const ENTRY_ATOMIC_BATCH = 5;
export const ENTRY_SEQUENCED_BATCH = 6;
export const ENTRY_PRODUCED_BATCH = 7;
/** If a message of the batch is refused, all later ones are refused as well. */
export const ENTRY_PREFIX_BATCH = 8;
/** A sequenced batch of a mirror that remembers message ids. */
export const ENTRY_SEQUENCED_BATCH_WITH_IDS = 9;
export type StreamEntryKind = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9;
/** Kinds of entries that contain publishes. */
export type PublishEntryKind = typeof ENTRY_BATCH | typeof ENTRY_ATOMIC_BATCH | typeof ENTRY_PREFIX_BATCH;

const AT_RULES = 1;
const AT_TIMESTAMP = 2;
/** Length of the part that all kinds of entries share. */
export const ENTRY_HEADER_BYTES = 10;
/** Offset of the first message in a batch. */
export const BATCH_HEADER_BYTES = ENTRY_HEADER_BYTES + 4;
/** Offset of the first message in the record of a batch. */
export const RECORD_MESSAGES_START = RECORD_HEADER_BYTES + BATCH_HEADER_BYTES;

/** Allocates a record with its entry header filled in, and room for `payloadBytes` after it. */
function allocateEntry(kind: StreamEntryKind, timestampUs: TimestampUs, payloadBytes: number): Buffer {
  const record = allocateRecord(ENTRY_HEADER_BYTES + payloadBytes);
  record[RECORD_HEADER_BYTES] = kind;
  record[RECORD_HEADER_BYTES + AT_RULES] = FIRST_LEVEL;
  record.writeDoubleBE(timestampUs, RECORD_HEADER_BYTES + AT_TIMESTAMP);
  return record;
}

/** Allocates the record of a batch with `count` messages. The caller copies them to `RECORD_MESSAGES_START`. */
export function allocateBatch(
  timestampUs: TimestampUs,
  count: number,
  messageBytes: number,
  kind: PublishEntryKind = ENTRY_BATCH,
): Buffer {
  const record = allocateEntry(kind, timestampUs, 4 + messageBytes);
  record.writeUInt32BE(count, RECORD_HEADER_BYTES + ENTRY_HEADER_BYTES);
  return record;
}

/** Creates the record of any other kind of entry. `payload` is copied. */
export function entryWith(kind: StreamEntryKind, timestampUs: TimestampUs, payload: Buffer): Buffer {
  const record = allocateEntry(kind, timestampUs, payload.length);
  payload.copy(record, RECORD_HEADER_BYTES + ENTRY_HEADER_BYTES);
  return record;
}

/** Kind of an entry, by its body; undefined if this version doesn't know it. */
export function entryKind(body: Buffer): StreamEntryKind | undefined {
  if (body.length < ENTRY_HEADER_BYTES || entryLevel(body) < FIRST_LEVEL || entryLevel(body) > APPLY_LEVEL)
    return undefined;
  switch (body[0]) {
    case ENTRY_BATCH:
      return body.length < BATCH_HEADER_BYTES ? undefined : ENTRY_BATCH;
    case ENTRY_ATOMIC_BATCH:
      return body.length < BATCH_HEADER_BYTES ? undefined : ENTRY_ATOMIC_BATCH;
    case ENTRY_PREFIX_BATCH:
      return body.length < BATCH_HEADER_BYTES ? undefined : ENTRY_PREFIX_BATCH;
    case ENTRY_SEQUENCED_BATCH:
      return body.length < BATCH_HEADER_BYTES ? undefined : ENTRY_SEQUENCED_BATCH;
    case ENTRY_SEQUENCED_BATCH_WITH_IDS:
      return body.length < BATCH_HEADER_BYTES ? undefined : ENTRY_SEQUENCED_BATCH_WITH_IDS;
    case ENTRY_PRODUCED_BATCH:
      return body.length < BATCH_HEADER_BYTES ? undefined : ENTRY_PRODUCED_BATCH;
    case ENTRY_OPERATION:
      return ENTRY_OPERATION;
    case ENTRY_CONSUMER_OPERATION:
      return ENTRY_CONSUMER_OPERATION;
    case ENTRY_CONSUMER_PROGRESS:
      return ENTRY_CONSUMER_PROGRESS;
    case undefined:
    default:
      return undefined;
  }
}

/** True for the kinds of entries that begin with a count and messages. */
export function isBatch(body: Buffer): boolean {
  const kind = entryKind(body);
  const isOfConsumers = kind === ENTRY_CONSUMER_OPERATION || kind === ENTRY_CONSUMER_PROGRESS;
  return kind !== undefined && kind !== ENTRY_OPERATION && !isOfConsumers;
}

/** Level of the rules by which the entry is applied (apply-level.ts). */
export function entryLevel(body: Buffer): number {
  return entryRules(body) & ~IDS_OUTLAST_PAUSE;
}

/** The entry's level with its flag. */
export function entryRules(body: Buffer): number {
  return body.readUInt8(AT_RULES);
}

/** Sets level and flag of a record that has not been proposed yet. */
export function setEntryRules(record: Buffer, rules: number): void {
  record[RECORD_HEADER_BYTES + AT_RULES] = rules;
}

export function entryTimestamp(body: Buffer): TimestampUs {
  return body.readDoubleBE(AT_TIMESTAMP) as TimestampUs;
}

export function batchCount(body: Buffer): number {
  return body.readUInt32BE(ENTRY_HEADER_BYTES);
}

/** The part of an entry's body after the entry header, as a view. */
export function entryPayload(body: Buffer): Buffer {
  return body.subarray(ENTRY_HEADER_BYTES);
}
