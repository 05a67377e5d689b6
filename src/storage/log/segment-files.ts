/**
 * The segment files of the batch log in their directory: names them, writes them durably, and waits when the disk is
 * full.
 */
import { dirname, join } from 'node:path';
import { reportIfBug } from '../../base/caught-bugs.ts';
import type { FileSystem, OpenFile } from '../../base/files/file-system.ts';
import { systemFiles } from '../../base/platform/system-files.ts';
import { SystemRuntime } from '../../base/runtime.ts';
import type { DiskSpace } from '../disk-space.ts';
import { DiskWait } from '../disk-wait.ts';
import { QUICK_WRITE_WAIT_MS } from '../time-limits.ts';
import type { Location } from './batch-record.ts';

/** One segment of the log. */
export interface SegmentFile {
  /**
   * Writes `buffers` one after another from `offset` on. With `sync`, they are durable when the promise resolves, and
   * so are all writes that had ended before the call. Writes to different pages may overlap, and end in any order.
   */
  write(buffers: readonly Buffer[], offset: number, sync: boolean): Promise<void>;
  /** Makes everything written so far durable. */
  sync(): Promise<void>;
  /** Returns fewer bytes than requested at the end of the file. */
  read(offset: number, bytes: number): Promise<Buffer>;
  /** Releases what only writes need. No write may be in flight, here and in `close`. */
  endWrites?(): Promise<void>;
  close(): Promise<void>;
}

export interface SegmentFiles {
  /** All segments in order of their numbers. */
  list(): Promise<readonly { readonly segment: number; readonly bytes: number }[]>;
  /** Creates a segment. Its name is durable when the promise resolves. */
  create(segment: number): Promise<SegmentFile>;
  /** Opens a segment for reading; undefined if it doesn't exist. */
  open(segment: number): Promise<SegmentFile | undefined>;
  /** See `FileSystem.readUncached`. Undefined if the segment is missing. */
  readUncached?(location: Location): Promise<Buffer | undefined>;
  /** Sets the length of a segment. All of it is durable when the promise resolves. */
  truncate(segment: number, bytes: number): Promise<void>;
  /** The removal is durable when the promise resolves, so that erased data can't come back. */
  remove(segment: number): Promise<void>;
  /** Resolves when there is enough space for the index's own writes. Default: there always is. */
  whenSpaceIsFree?(): Promise<void>;
  /** From now on, writes without enough space fail instead of waiting. */
  stopWaiting?(): void;
}

const NAME = /^(\d{10})\.log$/;
/**
 * A write without sync ends in the page cache. Up to this size it is faster to do it synchronously than in another
 * thread.
 */
const QUICK_WRITE_BYTES = 16 * 1024;
/**
 * Linux reports a failed write-back once per open file, to the first sync that asks. So each synced write in flight has
 * its own handle; otherwise one could take the error of the other, which would then seem durable.
 */
const SYNCED_HANDLES = 2;

export function segmentName(segment: number): string {
  return `${String(segment).padStart(10, '0')}.log`;
}

/** Creates the log's directory. Durable when the promise resolves. */
export async function createLogDirectory(directory: string, files = systemFiles): Promise<void> {
  await files.makeDirectory(directory);
  await files.syncDirectory(dirname(directory));
}

export class DirectoryFiles implements SegmentFiles {
  readonly #directory: string;
  readonly #files: FileSystem;
  readonly #shared: Shared;

  /** Without `space`, a write fails if there is no space. */
  constructor(directory: string, files = systemFiles, space?: DiskSpace, wait = new DiskWait(new SystemRuntime())) {
    this.#directory = directory;
    this.#files = files;
    this.#shared = { space, wait };
  }

  async whenSpaceIsFree(): Promise<void> {
    for (let { space } = this.#shared; space !== undefined; space = this.#shared.space) {
      if (await space.hasCapacity()) return;
      await space.makeRoom();
    }
  }

  stopWaiting(): void {
    this.#shared.space = undefined;
  }

  async list(): Promise<readonly { readonly segment: number; readonly bytes: number }[]> {
    const found: { segment: number; bytes: number }[] = [];
    for (const name of await this.#files.list(this.#directory)) {
      const digits = NAME.exec(name)?.[1];
      if (digits === undefined) continue;
      const { size } = await this.#files.stat(join(this.#directory, name));
      found.push({ segment: Number(digits), bytes: size });
    }
    return found.sort((a, b) => a.segment - b.segment);
  }

  async create(segment: number): Promise<SegmentFile> {
    const slot = this.#shared.wait.beginWrite();
    try {
      return await this.#create(this.#path(segment));
    } finally {
      this.#shared.wait.endWrite(slot);
    }
  }

  async #create(path: string): Promise<SegmentFile> {
    const plain = await this.#files.open(path, 'create');
    const synced: OpenFile[] = [];
    try {
      // Through these, a durable write takes one call instead of two.
      while (this.#files.writesCanSync && synced.length < SYNCED_HANDLES)
        synced.push(await this.#files.open(path, 'writeSynced'));
      await this.#files.syncDirectory(this.#directory);
      return new Segment(plain, synced, this.#shared);
    } catch (error) {
      // The name must be free for the next attempt.
      await new Segment(plain, synced, this.#shared).close().catch(reportIfBug);
      await this.#files.remove(path).catch(() => undefined);
      throw error;
    }
  }

  async open(segment: number): Promise<SegmentFile | undefined> {
    try {
      const file = await this.#shared.wait.read(() => this.#files.open(this.#path(segment), 'read'));
      return new Segment(file, [], this.#shared);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  async readUncached({ segment, offset, bytes }: Location): Promise<Buffer | undefined> {
    try {
      return await this.#files.readUncached(this.#path(segment), offset, bytes);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  async truncate(segment: number, bytes: number): Promise<void> {
    const file = await this.#files.open(this.#path(segment), 'write');
    try {
      await file.truncate(bytes);
      await file.sync();
    } finally {
      await file.close();
    }
  }

  async remove(segment: number): Promise<void> {
    await this.#files.remove(this.#path(segment));
    await this.#files.syncDirectory(this.#directory);
  }

  #path(segment: number): string {
    return join(this.#directory, segmentName(segment));
  }
}

/** Shared by all files of a log. `space` becomes undefined when the log closes. */
interface Shared {
  space: DiskSpace | undefined;
  readonly wait: DiskWait;
}

class Segment implements SegmentFile {
  readonly #plain: OpenFile;
  /** Handles for synced writes that are not in use. */
  readonly #synced: OpenFile[];
  readonly #shared: Shared;
  /** Number of ended writes through `#plain`, and how many of them are synced. */
  #writes = 0;
  #syncedWrites = 0;
  /** The latest sync through `#plain`. These run one at a time, and after a failure all fail. */
  #lastSync = Promise.resolve();

  constructor(plain: OpenFile, synced: OpenFile[], shared: Shared) {
    this.#plain = plain;
    this.#synced = synced;
    this.#shared = shared;
  }

  async write(buffers: readonly Buffer[], offset: number, sync: boolean): Promise<void> {
    // A synced write doesn't cover earlier writes without sync.
    const synced = sync && this.#writes === this.#syncedWrites ? this.#synced.pop() : undefined;
    const file = synced ?? this.#plain;
    let bytes = 0;
    for (const { length } of buffers) bytes += length;
    const isQuick = !sync && bytes <= QUICK_WRITE_BYTES && this.#shared.wait.ms < QUICK_WRITE_WAIT_MS;
    try {
      for (;;) {
        let failure: Error | undefined;
        const slot = this.#shared.wait.beginWrite();
        try {
          failure = shortfall(isQuick ? file.writeNow(buffers, offset) : await file.write(buffers, offset), bytes);
        } catch (error) {
          if (!isDiskFull(error)) throw error;
          failure = error;
        } finally {
          this.#shared.wait.endWrite(slot, synced !== undefined);
        }
        if (failure === undefined) break;
        await this.#makeRoom(failure);
      }
    } finally {
      if (synced !== undefined) this.#synced.push(synced);
    }
    if (synced !== undefined) {
      this.#checkFileSystem();
      return;
    }
    this.#writes++;
    if (sync) await this.sync();
  }

  /** Resolves when a write that lacked space can be repeated from its start. It has promised nothing yet. */
  async #makeRoom(failure: Error): Promise<void> {
    const { space } = this.#shared;
    if (space === undefined) throw failure;
    // A later sync could hide that earlier writes were lost. So these are made durable first, or this call fails.
    await this.sync();
    await space.makeRoom();
  }

  sync(): Promise<void> {
    return (this.#lastSync = this.#lastSync.then(() => this.#syncPlain()));
  }

  async #syncPlain(): Promise<void> {
    const writes = this.#writes;
    if (writes === this.#syncedWrites) return;
    const slot = this.#shared.wait.beginWrite();
    try {
      await this.#plain.syncData();
    } finally {
      this.#shared.wait.endWrite(slot);
    }
    this.#checkFileSystem();
    this.#syncedWrites = writes;
  }

  /**
   * Call it after each sync. If ext4 is shut down during a sync, it may report success and still lose the data.
   */
  #checkFileSystem(): void {
    this.#plain.checkMounted();
  }

  read(offset: number, bytes: number): Promise<Buffer> {
    return this.#shared.wait.read(() => this.#read(offset, bytes));
  }

  async #read(offset: number, bytes: number): Promise<Buffer> {
    const buffer = Buffer.allocUnsafeSlow(bytes);
    let read = 0;
    while (read < bytes) {
      const bytesRead = await this.#plain.read(buffer.subarray(read), offset + read);
      if (bytesRead === 0) break;
      read += bytesRead;
    }
    return buffer.subarray(0, read);
  }

  async endWrites(): Promise<void> {
    for (const handle of this.#synced.splice(0)) await handle.close();
  }

  async close(): Promise<void> {
    await this.endWrites();
    await this.#plain.close();
  }
}

/** A file system without enough space writes only a part. */
function shortfall(written: number, bytes: number): Error | undefined {
  return written === bytes ? undefined : new Error(`only ${written} of ${bytes} bytes could be written`);
}

function isDiskFull(error: unknown): error is Error & { readonly code: 'ENOSPC' } {
  return error instanceof Error && 'code' in error && error.code === 'ENOSPC';
}
