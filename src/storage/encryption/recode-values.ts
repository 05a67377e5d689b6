/**
 * Rewrites every stored value when a store becomes encrypted. It processes the log segment by segment, and removes each
 * finished one, so it needs little space. After an interruption it can start again.
 */
import { type BatchLog, unreadable } from '../log/batch-log.ts';
import type { Change, Location } from '../log/batch-record.ts';
import type { Recode, SegmentCleaner } from '../log/segment-cleaner.ts';
import { OTHERS_KEYS, type ValueIndex } from '../log/value-index.ts';

const BYTES_PER_BATCH = 1024 * 1024;
/** Replaces a large value whose file is short or missing. It is shorter than any record. */
const LOST = Buffer.alloc(1);

export interface Recoding {
  /** Last segment that may contain values in the old form. The index may contain some, too. */
  readonly through: number;
  readonly recode: Recode;
}

export interface RecodingParts {
  readonly log: BatchLog;
  readonly index: ValueIndex;
  readonly cleaner: SegmentCleaner;
  /** Resolves when the changes are durable and in the index. */
  readonly write: (changes: readonly Change[]) => Promise<void>;
  /** Moves the whole index into tables, so that no start replays the log before this position. */
  readonly settle: () => Promise<void>;
}

/**
 * Converts all values. Nothing else may use the disk meanwhile. When the promise resolves, no file contains a value in
 * the old form.
 */
export async function recodeValues(parts: RecodingParts, { through, recode }: Recoding): Promise<void> {
  const { log, index, cleaner, settle } = parts;
  const former = (): number[] => log.sealedSegments().filter((segment) => segment <= through);
  for (const segment of former()) {
    await cleaner.recode(segment, recode);
    await settle();
    await cleaner.removeCleaned();
  }
  await recodeIndexed(parts, { through, recode });
  await settle();
  await index.updateCopy();
  for (const segment of former()) {
    await log.remove(segment);
    await index.forget(segment);
  }
  await index.compact();
}

/** Its segment is about to be deleted. @throws {StorageError} STORAGE_READ, after which the next start continues */
async function readLastCopy(log: BatchLog, location: Location): Promise<Buffer> {
  const value = await log.read(location);
  if (value !== undefined) return value;
  if (location.offset + location.bytes > log.bytesOf(location.segment)) return LOST;
  throw unreadable(location);
}

/** Converts small values, and large ones that belong to no readable batch. */
async function recodeIndexed({ log, index, write }: RecodingParts, { through, recode }: Recoding): Promise<void> {
  let changes: Change[] = [];
  let bytes = 0;
  for await (const [key, stored, location] of index.entries(OTHERS_KEYS)) {
    if (location !== undefined && location.segment > through) continue;
    const value = recode(key, location === undefined ? stored : await readLastCopy(log, location));
    if (value === undefined) continue;
    changes.push({ kind: 'put', key, value });
    bytes += key.length + value.length;
    if (bytes < BYTES_PER_BATCH) continue;
    await write(changes);
    changes = [];
    bytes = 0;
  }
  if (changes.length > 0) await write(changes);
}
