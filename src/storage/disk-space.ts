/**
 * Watches the free space on the disk. Below a low-water mark, publishes should be refused while deletions still work. A
 * reserve file is deleted when there is no space for a write or for opening LevelDB.
 */
import { join } from 'node:path';
import type { FileSystem, VolumeSpace } from '../base/files/file-system.ts';
import type { Logger } from '../base/logger.ts';
import { pause, type Runtime, type Timer } from '../base/runtime.ts';
import { MAX_RESERVE_BYTES, RESERVE_FILE } from '../base/files/store-files.ts';
import { SPACE_FRESH_MS, SPACE_POLL_MS, SPACE_RETRY_MS } from './time-limits.ts';

const MIB = 1024 * 1024;
/** Data that LevelDB collects before it writes a table. It also writes one when it opens. */
const INDEX_BYTES = 8 * MIB;
const MIN_RESERVE_BYTES = 2 * INDEX_BYTES;
/**
 * A merge of LevelDB's tables writes them anew before it deletes them, and stops the node if they don't fit. The largest
 * has twelve tables of `INDEX_BYTES` in level 0, and those of level 1.
 */
const MAX_MERGE_BYTES = 16 * INDEX_BYTES;
const MAX_SEGMENT_BYTES = 64 * MIB;
const MIN_SEGMENT_BYTES = 4 * MIB;
/** A stream that replaces its messages at full speed leaves this many segments of garbage before they are removed. */
const GARBAGE_SEGMENTS = 6;
const SLICE_BYTES = MIB;
/** Space counts as sufficient again at this multiple of the low-water mark. */
const ENOUGH_AGAIN = 1.25;

/** How the space of a volume is divided. */
export interface SpaceMarks {
  /**
   * Size of the reserve. A start needs room for a LevelDB table, a new log segment, and another segment for cleaning.
   */
  readonly reserveBytes: number;
  /** Below this many free bytes, space counts as low. */
  readonly lowWaterBytes: number;
  /** Size of a log segment: a small volume must not be filled by segments that wait to be cleaned. */
  readonly segmentBytes: number;
  /** Space that can't hold messages: the reserve, the low-water mark, and garbage that waits to be removed. */
  readonly overheadBytes: number;
}

export function spaceMarks(totalBytes: number): SpaceMarks {
  // These shares leave nine tenths of a volume to messages, from 1 GiB upwards.
  const reserveBytes = Math.floor(Math.min(MAX_RESERVE_BYTES, Math.max(MIN_RESERVE_BYTES, totalBytes / 64)));
  const lowWaterBytes = Math.floor(Math.min(4 * MAX_RESERVE_BYTES, Math.max(2 * reserveBytes, totalBytes / 32)));
  const part = Math.max(totalBytes / 128, Math.min(totalBytes / 16, INDEX_BYTES));
  const segmentBytes = Math.floor(Math.min(MAX_SEGMENT_BYTES, Math.max(MIN_SEGMENT_BYTES, part)));
  const overheadBytes = reserveBytes + lowWaterBytes + GARBAGE_SEGMENTS * segmentBytes;
  return { reserveBytes, lowWaterBytes, segmentBytes, overheadBytes };
}

/** Returns how many bytes of messages a store can keep in the long run. `storeBytes`: the size of its log and index. */
export function keepableBytes({ freeBytes, totalBytes }: VolumeSpace, storeBytes: number): number {
  const { overheadBytes, reserveBytes } = spaceMarks(totalBytes);
  // The reserve usually exists already, and is then not part of the free space.
  return Math.max(0, Math.min(totalBytes, freeBytes + storeBytes + reserveBytes) - overheadBytes);
}

/** LevelDB tells the reason of a failure only in its text. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && (/ENOSPC|No space left/.test(error.message) || isDiskFull(error.cause));
}

export class DiskSpace {
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #runtime: Runtime;
  readonly #logger: Logger;
  #marks = spaceMarks(Infinity);
  #freeBytes = Infinity;
  #indexBytes = (): number => 0;
  #seen: VolumeSpace | undefined;
  #lookedMs = -Infinity;
  #low = false;
  #timer: Timer | undefined;
  #closed = false;

  constructor(files: FileSystem, directory: string, { runtime, logger }: { runtime: Runtime; logger: Logger }) {
    this.#files = files;
    this.#directory = directory;
    this.#runtime = runtime;
    this.#logger = logger;
  }

  get isLow(): boolean {
    return this.#low;
  }

  /** The last measurement, at most about a second old. Undefined if the system does not report it. */
  get seen(): VolumeSpace | undefined {
    return this.#seen;
  }

  /** Bytes that can be written before space counts as low; negative if it is. */
  get availableBytes(): number {
    return this.#freeBytes - this.#lowWaterBytes;
  }

  /** On a small volume, a merge in a large index needs more than the mark. No merge is larger than the index. */
  get #lowWaterBytes(): number {
    return Math.max(this.#marks.lowWaterBytes, Math.min(this.#indexBytes(), MAX_MERGE_BYTES));
  }

  get segmentBytes(): number {
    return this.#marks.segmentBytes;
  }

  /** From now on, space also counts as low if it doesn't suffice to merge the tables of an index of this size. */
  keepSpaceFor(indexBytes: () => number): void {
    this.#indexBytes = indexBytes;
  }

  /** True if the index has enough space to write. */
  async hasCapacity(): Promise<boolean> {
    if (this.#runtime.monotonicMs() - this.#lookedMs > SPACE_FRESH_MS) await this.#look();
    return this.#freeBytes >= INDEX_BYTES;
  }

  /** Frees space if possible. Resolves when another attempt is worthwhile. */
  async makeRoom(): Promise<void> {
    const path = join(this.#directory, RESERVE_FILE);
    const hadReserve = await this.#files.stat(path).then(
      () => true,
      () => false,
    );
    if (hadReserve) await this.#giveUpReserve();
    else await pause(this.#runtime, SPACE_RETRY_MS);
    await this.#look();
  }

  /** Call it before the database is opened. Deletes the reserve if there is hardly any space left. */
  async beforeOpen(): Promise<void> {
    await this.#look();
    if (this.#freeBytes < this.#marks.reserveBytes) await this.#giveUpReserve();
  }

  async #giveUpReserve(): Promise<void> {
    this.#logger.warn({ freeBytes: this.#freeBytes }, 'disk.reserveGivenUp');
    await this.#files.remove(join(this.#directory, RESERVE_FILE));
  }

  /** Starts to monitor the space. The reserve is created later in the background, when there is room for it. */
  start(): void {
    this.#pollLater();
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  async #poll(): Promise<void> {
    await this.#look();
    if (!this.#low && !this.#closed) await this.#makeReserve();
    this.#pollLater();
  }

  async #look(): Promise<void> {
    const space = await this.#files.spaceOf(this.#directory);
    if (space === undefined || this.#closed) return;
    const { freeBytes, totalBytes } = space;
    this.#lookedMs = this.#runtime.monotonicMs();
    this.#freeBytes = freeBytes;
    this.#seen = space;
    this.#marks = spaceMarks(totalBytes);
    const low = freeBytes < this.#lowWaterBytes * (this.#low ? ENOUGH_AGAIN : 1);
    if (low !== this.#low) this.#logger.warn({ low, freeBytes }, 'disk.space');
    this.#low = low;
  }

  #pollLater(): void {
    if (this.#closed) return;
    this.#timer = this.#runtime.after(SPACE_POLL_MS, () => {
      void this.#poll();
    });
  }

  /** Creates the reserve. A failure is only logged, because no data is lost. */
  async #makeReserve(): Promise<void> {
    const path = join(this.#directory, RESERVE_FILE);
    const size = await this.#files.stat(path).then(
      (found) => found.size,
      () => 0,
    );
    const { reserveBytes } = this.#marks;
    if (size >= reserveBytes) return;
    try {
      const file = await this.#files.open(path, 'replace');
      try {
        const slice = Buffer.alloc(SLICE_BYTES);
        for (let at = 0; at < reserveBytes && !this.#closed && !this.#low; at += SLICE_BYTES) {
          await file.write([slice], at);
          // The system would later write the whole file at once, and the syncs of the log would wait for that.
          await file.syncData();
        }
      } finally {
        await file.close();
      }
    } catch (error) {
      this.#logger.warn({ error }, 'disk.noReserve');
      await this.#files.remove(path).catch(() => undefined);
    }
  }
}
