/**
 * Recovers what damaged batches of the log had written, from the salvaged tables of the old index.
 *
 * Neither source is enough alone. One batch may hold the checkpoints of all groups, while the tables lack whole blocks,
 * and show older values in their place. But the copy of the index and the intact batches account for every other write.
 * So the tables are stripped of those, and what remains was written by a damaged batch.
 *
 * Deletions are not recovered, because a key that the tables lack may just as well have been in a damaged block. So a
 * batch comes back only in part, and the values that need all of it are left out.
 */
import { needsWholeBatch } from '../keys.ts';
import type { BatchLog, LoggedBatch } from './batch-log.ts';
import { type Location, locationOf } from './batch-record.ts';
import { REPLAY_SLICE } from './log-replay.ts';
import type { ValueCheck } from './value-check.ts';
import { isSameLocation, OTHERS_KEYS, type ValueIndex } from './value-index.ts';

type Stored = Buffer | Location;
/** Without `stored`, it stands for any value of the key. */
type KnownWrite = readonly [key: Buffer, stored?: Stored];
type TableEntry = readonly [key: Buffer, value: Buffer, location?: Location | undefined];

export interface KnownHistory {
  /** The new index, before it gets any of `batches`. */
  readonly copy: ValueIndex;
  readonly batches: AsyncIterable<LoggedBatch>;
  /** Number of the first damaged batch. */
  readonly firstLost: number;
}

export interface RebuiltStore {
  readonly index: ValueIndex;
  readonly log: BatchLog;
  readonly isIntact: ValueCheck;
}

/** Deletes from `tables` all that `history` accounts for. */
export async function removeKnownWrites(tables: ValueIndex, history: KnownHistory): Promise<void> {
  for await (const writes of inSlices(knownWrites(history))) {
    const found = await Promise.all(writes.map(([key]) => tables.get(key)));
    const known = writes.filter(([, stored], at) => found[at] !== undefined && isSame(found[at], stored ?? found[at]));
    const changes = known.map(([key]) => ({ kind: 'delete', key }) as const);
    await tables.apply([{ number: tables.latest, segment: 0, offset: 0, changes }]);
  }
}

/** Call it after `removeKnownWrites`, when `index` has the intact batches. */
export async function addLostWrites(tables: ValueIndex, store: RebuiltStore): Promise<void> {
  const { index } = store;
  for await (const entries of inSlices(tables.entries(OTHERS_KEYS))) {
    const usable: TableEntry[] = [];
    for (const entry of entries) if (await isUsable(entry, store)) usable.push(entry);
    if (usable.length === 0) continue;
    await index.apply(
      usable.map(([key, value, location]) => ({
        number: index.latest,
        segment: location?.segment ?? 0,
        offset: 0,
        changes: [location === undefined ? { kind: 'put', key, value } : { kind: 'bulk', key, ...location }],
      })),
    );
  }
  await index.settle(index.replayStart);
}

async function isUsable([key, value, location]: TableEntry, { index, log, isIntact }: RebuiltStore): Promise<boolean> {
  // When LevelDB merges a damaged block, the result gets a valid checksum.
  if (!isIntact(key, value) || needsWholeBatch(key)) return false;
  if (location === undefined || (await index.get(key)) === undefined) return true;
  // The cleaner may have moved the value into the damaged batch, and then the original is still there.
  const moved = await log.read(location);
  return moved !== undefined && isIntact(key, moved);
}

async function* knownWrites({ copy, batches, firstLost }: KnownHistory): AsyncIterable<KnownWrite> {
  for await (const [key, value, location] of copy.entries(OTHERS_KEYS)) yield [key, location ?? value];
  for await (const batch of batches) {
    for (const change of batch.changes) {
      // The tables don't tell which damaged batch wrote a value, so it may be older than this change.
      if (batch.number > firstLost) yield [change.key];
      else if (change.kind === 'put') yield [change.key, change.value];
      else if (change.kind !== 'delete') yield [change.key, locationOf(change, batch)];
    }
  }
}

function isSame(a: Stored, b: Stored): boolean {
  if (Buffer.isBuffer(a)) return Buffer.isBuffer(b) && a.equals(b);
  return !Buffer.isBuffer(b) && isSameLocation(a, b);
}

async function* inSlices<T>(items: AsyncIterable<T>): AsyncIterable<T[]> {
  const slice: T[] = [];
  for await (const item of items) if (slice.push(item) === REPLAY_SLICE) yield slice.splice(0);
  if (slice.length > 0) yield slice;
}
