/**
 * Owns the interface between the batch log and the file system, and its implementation with real files. Tests use a
 * disk that can lose power instead.
 */
import { constants, readvSync, writev, writevSync, type Stats } from 'node:fs';
import { mkdir, readdir, rm, stat, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncDirectory } from '../../../base/platform/durable-files.ts';
import { openPatiently } from '../../../base/platform/open-files.ts';
import type { DiskSpace } from '../disk-space.ts';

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
  /** Sets the length of a segment. All of it is durable when the promise resolves. */
  truncate(segment: number, bytes: number): Promise<void>;
  /** The removal is durable when the promise resolves, so that erased data can't come back. */
  remove(segment: number): Promise<void>;
  /** Resolves when there is enough space for the index's own writes. Default: there always is. */
  whenRoomy?(): Promise<void>;
  /** From now on, writes without enough space fail instead of waiting. */
  stopWaiting?(): void;
}

const NAME = /^(\d{10})\.log$/;
/**
 * On Linux a durable write takes one call instead of two. On other systems its data may only reach the drive's cache.
 */
const WRITES_CAN_SYNC = process.platform === 'linux';
/**
 * A write without sync ends in the page cache. Up to this size it is faster to do it synchronously than in another
 * thread.
 */
const QUICK_WRITE_BYTES = 16 * 1024;
/**
 * Linux reports a failed write-back once per open file, to the first sync that asks. So each synced write in flight has
 * its own handle; otherwise one could take the error of the other, which would then seem durable.
 */
const SYNCED_HANDLES = WRITES_CAN_SYNC ? 2 : 0;
const NO_BYTES = [Buffer.alloc(0)];
const { O_RDWR, O_WRONLY, O_CREAT, O_EXCL, O_DSYNC } = constants;

/** Creates the log's directory. Durable when the promise resolves. */
export async function createLogDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await syncDirectory(dirname(directory));
}

export class DirectoryFiles implements SegmentFiles {
  readonly #directory: string;
  readonly #shared: SharedRoom;

  /** Without `room`, a write fails if there is no space. */
  constructor(directory: string, room?: DiskSpace) {
    this.#directory = directory;
    this.#shared = { room };
  }

  async whenRoomy(): Promise<void> {
    for (let { room } = this.#shared; room !== undefined; room = this.#shared.room) {
      if (await room.hasRoom()) return;
      await room.makeRoom();
    }
  }

  stopWaiting(): void {
    this.#shared.room = undefined;
  }

  async list(): Promise<readonly { readonly segment: number; readonly bytes: number }[]> {
    const found: { segment: number; bytes: number }[] = [];
    for (const name of await readdir(this.#directory)) {
      const digits = NAME.exec(name)?.[1];
      if (digits === undefined) continue;
      const { size }: Stats = await stat(join(this.#directory, name));
      found.push({ segment: Number(digits), bytes: size });
    }
    return found.sort((a, b) => a.segment - b.segment);
  }

  async create(segment: number): Promise<SegmentFile> {
    const path = this.#path(segment);
    const plain = await openPatiently(path, O_RDWR | O_CREAT | O_EXCL, 0o600);
    const synced: FileHandle[] = [];
    try {
      while (synced.length < SYNCED_HANDLES) synced.push(await openPatiently(path, O_WRONLY | O_DSYNC));
      await syncDirectory(this.#directory);
      return new RealFile(plain, synced, this.#shared);
    } catch (error) {
      // The name must be free for the next attempt.
      await new RealFile(plain, synced, this.#shared).close().catch(() => undefined);
      await rm(path, { force: true }).catch(() => undefined);
      throw error;
    }
  }

  async open(segment: number): Promise<SegmentFile | undefined> {
    try {
      return new RealFile(await openPatiently(this.#path(segment), 'r'), [], this.#shared);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  async truncate(segment: number, bytes: number): Promise<void> {
    const file = await openPatiently(this.#path(segment), O_WRONLY);
    try {
      await file.truncate(bytes);
      await file.sync();
    } finally {
      await file.close();
    }
  }

  async remove(segment: number): Promise<void> {
    await rm(this.#path(segment), { force: true });
    await syncDirectory(this.#directory);
  }

  #path(segment: number): string {
    return join(this.#directory, `${String(segment).padStart(10, '0')}.log`);
  }
}

/** Shared by all files of a log. `room` becomes undefined when the log closes. */
interface SharedRoom {
  room: DiskSpace | undefined;
}

class RealFile implements SegmentFile {
  readonly #plain: FileHandle;
  /** Handles for synced writes that are not in use. */
  readonly #synced: FileHandle[];
  readonly #shared: SharedRoom;
  /** Number of ended writes through `#plain`, and how many of them are synced. */
  #writes = 0;
  #syncedWrites = 0;
  /** The latest sync through `#plain`. These run one at a time, and after a failure all fail. */
  #lastSync = Promise.resolve();

  constructor(plain: FileHandle, synced: FileHandle[], shared: SharedRoom) {
    this.#plain = plain;
    this.#synced = synced;
    this.#shared = shared;
  }

  async write(buffers: readonly Buffer[], offset: number, sync: boolean): Promise<void> {
    // A synced write doesn't cover earlier writes without sync.
    const synced = sync && this.#writes === this.#syncedWrites ? this.#synced.pop() : undefined;
    const file = synced ?? this.#plain;
    const span = { offset, bytes: buffers.reduce((sum, buffer) => sum + buffer.length, 0) };
    const isQuick = !sync && span.bytes <= QUICK_WRITE_BYTES;
    try {
      for (;;) {
        const failure = isQuick ? writeAtOnce(file, buffers, span) : await writeWhole(file, buffers, span);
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
    const { room } = this.#shared;
    if (room === undefined) throw failure;
    // A later sync could hide that earlier writes were lost. So these are made durable first, or this call fails.
    await this.sync();
    await room.makeRoom();
  }

  sync(): Promise<void> {
    return (this.#lastSync = this.#lastSync.then(() => this.#syncPlain()));
  }

  async #syncPlain(): Promise<void> {
    const writes = this.#writes;
    if (writes === this.#syncedWrites) return;
    await this.#plain.datasync();
    this.#checkFileSystem();
    this.#syncedWrites = writes;
  }

  /**
   * Call it after each sync. If ext4 is shut down during a sync, it may report success and still lose the data. From
   * then on every read fails, even this empty one, which needs no access to a local disk.
   */
  #checkFileSystem(): void {
    readvSync(this.#plain.fd, NO_BYTES, 0);
  }

  async read(offset: number, bytes: number): Promise<Buffer> {
    const buffer = Buffer.allocUnsafeSlow(bytes);
    let read = 0;
    while (read < bytes) {
      const { bytesRead } = await this.#plain.read(buffer, read, bytes - read, offset + read);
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

interface Span {
  readonly offset: number;
  readonly bytes: number;
}

/** Resolves with the error if there was not enough space. @throws any other error */
function writeWhole(file: FileHandle, buffers: readonly Buffer[], span: Span): Promise<Error | undefined> {
  // `FileHandle.writev` allocates two native arrays for each call, and has three more promises.
  return new Promise((resolve, reject) => {
    writev(file.fd, buffers, span.offset, (error, written) => {
      if (error === null) resolve(shortfall(written, span));
      else if (isNoRoom(error)) resolve(error);
      else reject(error);
    });
  });
}

/** Like `writeWhole`, but synchronous. */
function writeAtOnce(file: FileHandle, buffers: readonly Buffer[], span: Span): Error | undefined {
  try {
    return shortfall(writevSync(file.fd, buffers, span.offset), span);
  } catch (error) {
    if (isNoRoom(error)) return error;
    throw error;
  }
}

/** A file system without enough space writes only a part. */
function shortfall(written: number, { bytes }: Span): Error | undefined {
  return written === bytes ? undefined : new Error(`only ${written} of ${bytes} bytes could be written`);
}

function isNoRoom(error: unknown): error is Error & { readonly code: 'ENOSPC' } {
  return error instanceof Error && 'code' in error && error.code === 'ENOSPC';
}
