/** Stands in for LevelDB in one simulated process. */
import { dirname } from 'node:path/posix';
import { exists } from '../../../src/base/files/durable-files.ts';
import { invariant, StorageError } from '../../../src/base/errors.ts';
import type { DiskBatch, FileCheck, IndexDatabases, KeyRange } from '../../../src/storage/index.ts';
import type { DiskWait } from '../../../src/storage/disk-wait.ts';
import { firstPage, type ListedPage, listInPages } from '../../../src/storage/log/paged-listing.ts';
import type { IndexDatabase } from '../../../src/storage/log/value-index.ts';
import { type IndexChange, IndexContent } from './index-content.ts';
import type { SimulatedFiles } from './simulated-files.ts';

/** Far fewer than LevelDB's pages have, so that the small stores of a simulation change between two pages too. */
const PAGE = { items: 64, bytes: Infinity };

export function simulatedIndexes(files: SimulatedFiles): IndexDatabases {
  return {
    async open(path, { create, wait }) {
      const found = (await exists(files, path)) ? files.directory(path).index : undefined;
      if (found === undefined && !create) throw new StorageError('INDEX_DAMAGED', `database ${path} is missing`);
      if (found !== undefined && create) throw new StorageError('INDEX_DAMAGED', `database ${path} exists`);
      await files.makeDirectory(path);
      const content = (files.directory(path).index ??= new IndexContent());
      // LevelDB moves the batches that it finds in its own log to a table.
      await files.sync(content.beginSync());
      return new SimulatedIndex(content, files, wait);
    },
    repair: () => Promise.reject(new StorageError('INDEX_DAMAGED', 'the simulated index has no tables to salvage')),
    async restore(copy, path) {
      const found = (await exists(files, copy)) ? files.directory(copy).index : undefined;
      await files.makeDirectory(path);
      files.directory(path).index = found?.flushed();
      return found !== undefined;
    },
  };
}

class Batch implements DiskBatch {
  readonly changes: IndexChange[] = [];

  put(key: Buffer, value: Buffer): void {
    this.changes.push([key.toString('latin1'), Buffer.from(value)]);
  }

  delete(key: Buffer): void {
    this.changes.push([key.toString('latin1'), undefined]);
  }
}

class SimulatedIndex implements IndexDatabase {
  readonly #content: IndexContent;
  readonly #files: SimulatedFiles;
  readonly #wait: DiskWait | undefined;
  #lookUp: Promise<void> | undefined;

  constructor(content: IndexContent, files: SimulatedFiles, wait: DiskWait | undefined) {
    this.#wait = wait;
    this.#content = content;
    this.#files = files;
  }

  /** As with LevelDB, the keys that are asked for together are answered together. */
  async get(key: Buffer): Promise<Buffer | undefined> {
    await (this.#lookUp ??= this.#read().finally(() => (this.#lookUp = undefined)));
    return this.getNow(key);
  }

  /** As with LevelDB, a read is measured, and waits for the end of a stall. */
  #read(): Promise<void> {
    const call = (): Promise<void> => this.#files.call();
    const wait = this.#wait;
    return wait === undefined ? call() : wait.read(() => wait.whenOpen()?.then(call) ?? call());
  }

  getNow(key: Buffer): Buffer | undefined {
    const failure = this.#failureOfRead();
    if (failure !== undefined) throw failure;
    return this.#content.get(key);
  }

  async getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    const values = keys.map((key) => this.getNow(key));
    await this.#read();
    return values;
  }

  entries(range: KeyRange): AsyncIterable<readonly [Buffer, Buffer]> {
    return listInPages(range, (rest) => this.#readPage(rest));
  }

  /** As with LevelDB, an iterator skips the table that it can't read, here half a page, and says so only at its end. */
  async #readPage(range: KeyRange): Promise<ListedPage<readonly [Buffer, Buffer]>> {
    const failure = this.#failureOfRead();
    const skipped = failure === undefined ? 0 : PAGE.items / 2;
    const entries = this.#content.entries(range, skipped + PAGE.items).slice(skipped);
    await this.#read();
    const items = entries.map(([key, value]) => [Buffer.from(key, 'latin1'), Buffer.from(value)] as const);
    const end = (): Promise<void> => (failure === undefined ? Promise.resolve() : Promise.reject(failure));
    const next = async (count: number): Promise<typeof items> => {
      if (items.length < count) await end();
      return items.splice(0, count);
    };
    return firstPage({ next, end }, PAGE);
  }

  #failureOfRead(): StorageError | undefined {
    if (!this.#files.failsIndexRead()) return undefined;
    return new StorageError('STORAGE_READ', 'reading the database failed', { cause: new Error('EIO') });
  }

  async *keys(range: KeyRange): AsyncIterable<Buffer> {
    for await (const [key] of this.entries(range)) yield key;
  }

  batch(): DiskBatch {
    return new Batch();
  }

  async write(batch: DiskBatch, sync: boolean): Promise<void> {
    invariant(batch instanceof Batch, 'a batch goes to the database that made it');
    await this.#files.call();
    this.#content.write(batch.changes);
    await (sync ? this.flush() : this.#files.call());
  }

  flush(): Promise<void> {
    return this.#files.sync(this.#content.beginSync());
  }

  async compact(range?: KeyRange): Promise<void> {
    await this.flush();
    this.#content.compact(range);
  }

  size(): Promise<number> {
    return Promise.resolve(this.#content.bytes);
  }

  async copyTo(directory: string, availableBytes: number): Promise<void> {
    const flushed = this.#content.flushed();
    await this.#files.makeDirectory(directory);
    const target = this.#files.directory(directory);
    const addedBytes = flushed.bytes - (target.index?.bytes ?? 0);
    if (addedBytes > Math.max(0, availableBytes)) throw new StorageError('STORAGE_FULL', 'the disk is nearly full');
    await this.#files.sync(() => (target.index = flushed));
    await this.#files.syncDirectory(dirname(directory));
  }

  /** The twin has no files with checksums. */
  async *verify(): AsyncIterable<FileCheck> {
    await this.#files.call();
    yield { bytes: this.#content.bytes };
  }

  close(): Promise<void> {
    return this.#files.call();
  }
}
