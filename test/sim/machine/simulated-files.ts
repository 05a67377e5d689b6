/**
 * The simulated file system, as one process sees it. Each call takes virtual time, and none ends after the process has.
 */
import { basename, dirname } from 'node:path/posix';
import type { FileSystem, OpenFile, OpenMode, VolumeSpace } from '../../../src/base/files/file-system.ts';
import { watchForPoison } from './poison.ts';
import type { Process } from './process.ts';
import { Directory, File, type Volume } from './volume.ts';

/** Mean duration of a call that needs no sync. */
const CALL_MS = 0.05;
const HANG_POLL_MS = 200;

function failure(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code, path });
}

export class SimulatedFiles implements FileSystem {
  readonly writesCanSync: boolean;
  readonly #volume: Volume;
  readonly #process: Process;

  constructor(volume: Volume, process: Process, writesCanSync = true) {
    this.#volume = volume;
    this.#process = process;
    this.writesCanSync = writesCanSync;
  }

  /** Resolves after the time of one call. */
  call(): Promise<void> {
    const { stall, slowCallMs, extraMs } = this.#volume;
    if (stall?.of === 'all') return stall.ended.then(() => this.call());
    return this.#process.sleep(CALL_MS * 2 * this.#process.random() + slowCallMs + (extraMs?.('call') ?? 0));
  }

  /** Calls `done` after the time of one sync. @throws EIO */
  async sync(done: () => void): Promise<void> {
    await this.#process.sleep(this.#volume.syncMs * (0.5 + this.#process.random()));
    while (this.#volume.stall !== undefined) {
      await this.#volume.stall.ended;
      // The process may have ended meanwhile, or be frozen.
      await this.#process.sleep(0);
    }
    const { failingSync } = this.#volume;
    this.#volume.failingSync = undefined;
    if (failingSync !== 'lost') done();
    if (failingSync !== undefined) throw failure('EIO', 'sync');
    const extraMs = this.#volume.extraMs?.('sync') ?? 0;
    if (extraMs > 0) await this.#process.sleep(extraMs);
  }

  /** The index asks before each read. */
  failsIndexRead(): boolean {
    const fails = this.#volume.failsIndexRead?.() === true;
    if (fails) this.#volume.faultyReads++;
    return fails;
  }

  /** @throws ENOENT, ENOTDIR */
  directory(path: string): Directory {
    const found = this.#find(path);
    if (found instanceof File) throw failure('ENOTDIR', path);
    return found;
  }

  async open(path: string, mode: OpenMode): Promise<OpenFile> {
    await this.call();
    const { names } = this.directory(dirname(path));
    const isThere = names.has(basename(path));
    if (mode === 'create' && isThere) throw failure('EEXIST', path);
    if ((mode === 'create' || mode === 'replace') && !isThere) names.set(basename(path), new File());
    const file = this.#file(path);
    if (mode === 'replace') file.truncate(0);
    return this.#handle(file, path, mode);
  }

  async readFile(path: string): Promise<Buffer> {
    await this.call();
    const file = this.#file(path);
    const content = Buffer.allocUnsafe(file.length);
    return content.subarray(0, await this.#read(path, file, content, 0));
  }

  async readUncached(path: string, offset: number, bytes: number): Promise<Buffer> {
    await this.call();
    const content = Buffer.allocUnsafe(bytes);
    return content.subarray(0, await this.#read(path, this.#file(path), content, offset));
  }

  /** @throws EIO */
  async #read(path: string, file: File, into: Buffer, offset: number): Promise<number> {
    const volume = this.#volume;
    const fault = volume.faultOfRead(path, file, offset, Math.min(file.length, offset + into.length));
    if (fault !== undefined) volume.faultyReads++;
    if (fault?.kind === 'error') throw failure('EIO', path);
    while (fault?.kind === 'hang' && volume.readFaults.has(fault)) await this.#process.sleep(HANG_POLL_MS);
    const bytes = file.read(into, offset);
    if (fault?.kind === 'wrong' && bytes > 0) into[Math.max(0, (fault.place?.from ?? 0) - offset)]! ^= 1;
    return bytes;
  }

  touchNow(path: string): void {
    if (this.#process.isAlive) this.directory(dirname(path)).names.set(basename(path), new File());
  }

  async list(directory: string): Promise<string[]> {
    await this.call();
    return [...this.directory(directory).names.keys()];
  }

  async stat(path: string): ReturnType<FileSystem['stat']> {
    await this.call();
    const found = this.#find(path);
    return { size: found instanceof File ? found.length : 0, isFile: () => found instanceof File };
  }

  async makeDirectory(path: string): Promise<void> {
    if (path === '/') return;
    await this.makeDirectory(dirname(path));
    await this.call();
    const { names } = this.directory(dirname(path));
    if (!names.has(basename(path))) names.set(basename(path), new Directory());
  }

  async remove(path: string): Promise<void> {
    await this.call();
    const parent = this.#lookUp(dirname(path));
    if (parent instanceof Directory) parent.names.delete(basename(path));
    this.#volume.onRemoval?.();
  }

  async rename(from: string, to: string): Promise<void> {
    await this.call();
    this.directory(dirname(to)).names.set(basename(to), this.#find(from));
    this.directory(dirname(from)).names.delete(basename(from));
  }

  async link(from: string, to: string): Promise<void> {
    await this.call();
    this.directory(dirname(to)).names.set(basename(to), this.#file(from));
  }

  async syncDirectory(path: string): Promise<void> {
    const directory = this.directory(path);
    await this.sync(() => {
      directory.sync();
    });
  }

  async spaceOf(directory: string): Promise<VolumeSpace | undefined> {
    await this.call();
    const { freeBytes, totalBytes } = this.#volume;
    return this.#lookUp(directory) && { freeBytes, totalBytes };
  }

  #lookUp(path: string): File | Directory | undefined {
    if (path === '/') return this.#volume.root;
    const parent = this.#lookUp(dirname(path));
    return parent instanceof Directory ? parent.names.get(basename(path)) : undefined;
  }

  #find(path: string): File | Directory {
    const found = this.#lookUp(path);
    if (found === undefined) throw failure('ENOENT', path);
    return found;
  }

  #file(path: string): File {
    const found = this.#find(path);
    if (found instanceof Directory) throw failure('EISDIR', path);
    return found;
  }

  #handle(file: File, path: string, mode: OpenMode): OpenFile {
    const directory = this.directory(dirname(path));
    let isOpen = true;
    const check = (isAllowed = true): void => {
      if (!isOpen || !isAllowed) throw failure('EBADF', path);
    };
    const writeNow = (buffers: readonly Buffer[], offset: number): number => {
      check(mode !== 'read');
      for (const buffer of buffers) watchForPoison(buffer, path);
      const wanted = buffers.reduce((sum, { length }) => sum + length, 0);
      const grows = offset + wanted > file.length;
      const bytes = grows ? Math.min(wanted, file.length + this.#volume.freeBytes - offset) : wanted;
      if (bytes <= 0 && wanted > 0) throw failure('ENOSPC', path);
      if (!this.#process.isAlive) return bytes;
      file.write(buffers, offset, bytes);
      if (path.endsWith('.log')) {
        this.#volume.writes++;
        this.#volume.writtenBytes += bytes;
      }
      let isSynced = false;
      const isDurable = (): boolean =>
        (isSynced ||= directory.hasDurably(basename(path), file) && file.isDurable(offset, offset + bytes));
      if (bytes === wanted) this.#volume.onWrite?.({ path, buffers, isDurable });
      return bytes;
    };
    const sync = async (): Promise<void> => {
      check();
      await this.sync(file.beginSync());
    };
    return {
      writeNow,
      write: async (buffers, offset) => {
        const bytes = writeNow(buffers, offset);
        await (mode === 'writeSynced' ? this.sync(file.beginSync(offset, offset + bytes)) : this.call());
        return bytes;
      },
      read: async (buffer, offset) => {
        check(mode === 'read' || mode === 'create');
        await this.call();
        this.#volume.reads++;
        return this.#read(path, file, buffer, offset);
      },
      sync,
      syncData: sync,
      checkMounted: check,
      truncate: async (bytes) => {
        check(mode !== 'read');
        await this.call();
        file.truncate(bytes);
      },
      close: () => {
        isOpen = false;
        return this.call();
      },
    };
  }
}
