/**
 * Owns the interface between a node's storage and the place where its data is kept. It is implemented by LevelDB, by
 * memory, and by the simulator's disk, which can crash. All code above it is the same for each.
 */
import type { GroupId } from '../types.ts';
import type { IndexRanges } from './index-ranges.ts';

/** Collects changes, which become visible with `KeyValueDisk.write`. Keys and values are not copied. */
export interface DiskBatch {
  /** `isRecord`: the value begins with the checksum of its other bytes, so the disk need not compute one. */
  put(key: Buffer, value: Buffer, isRecord?: boolean): void;
  delete(key: Buffer): void;
}

export interface KeyRange {
  /** Inclusive. */
  readonly from: Buffer;
  /** Exclusive. */
  readonly to: Buffer;
}

export type Glance = AsyncIterable<readonly [key: Buffer, valueOrSize: Buffer | number]>;

export interface DiskUsage {
  readonly fileBytes: number;
  /** The part of the files that holds no value in use. An estimate. */
  readonly garbageBytes: number;
}

export interface KeyValueDisk {
  /**
   * If this is set, calls of `write` may overlap; they take effect and resolve in their order. A second synced write is
   * worth starting for a batch of this size.
   */
  readonly overlapBytes?: number | undefined;
  get(key: Buffer): Promise<Buffer | undefined>;
  /** Like `get`, synchronously. Only for values that are no records or packs. */
  getNow(key: Buffer): Buffer | undefined;
  /** Entries in ascending order, as of this call. */
  entries(range: KeyRange): AsyncIterable<readonly [Buffer, Buffer]>;
  /** Only the keys, which is much faster if values are large. */
  keys(range: KeyRange): AsyncIterable<Buffer>;
  /**
   * Like `entries`, but cheaper: it gives only the size of a large value, and may lack the changes since the last
   * `whenIndexed`. Use it through `glanceAt`.
   */
  glance?(range: KeyRange): Glance;
  /** Resolves when `glance` has everything that was written before this call. It doesn't hurry the disk. */
  whenIndexed?(): Promise<void>;
  /**
   * Resolves when no file has a value of these entries that was replaced or deleted before this call. Missing if the disk
   * keeps no such values.
   */
  scrub?(group: GroupId, entries: IndexRanges): Promise<void>;
  usage?(): DiskUsage;
  batch(): DiskBatch;
  /**
   * Writes either all of `batch` or nothing. With `sync`, the promise resolves when this batch and all earlier ones
   * would survive power loss. After a rejection it is unknown what was written.
   */
  write(batch: DiskBatch, sync: boolean): Promise<void>;
  close(): Promise<void>;
}

export function glanceAt(disk: KeyValueDisk, range: KeyRange): Glance {
  return disk.glance?.(range) ?? disk.entries(range);
}
