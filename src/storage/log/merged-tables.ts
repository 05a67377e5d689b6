/**
 * Notices when LevelDB has merged a damaged table. It merges without verifying, gives the result fresh checksums, and
 * deletes the evidence. So each table is kept open here, and is verified once more after LevelDB has deleted it. That
 * also finds what no checksum of a value can: keys that the merge has dropped.
 */
import { join } from 'node:path';
import { reportIfBug } from '../../base/caught-bugs.ts';
import type { FileSystem, OpenFile } from '../../base/files/file-system.ts';
import { openFileShares } from '../../base/platform/open-files.ts';
import { isWholeTable } from './table-checksums.ts';

/** With tables of 4 MiB, that covers an index of 16 GiB. */
const MAX_OPEN = 4096;
const SHARE_OF_OPEN_FILES = 1 / 16;

export interface Table {
  /** Such as `000012.ldb`. */
  readonly name: string;
  readonly bytes: number;
}

export interface OpenDatabase {
  readonly directory: string;
  /** The tables that make up the database now. LevelDB may merge and delete them at any time. */
  tables(): readonly Table[] | Promise<readonly Table[]>;
}

export class MergedTables {
  readonly #files: FileSystem;
  readonly #database: OpenDatabase;
  readonly #open = new Map<string, { readonly table: Table; readonly file: OpenFile }>();
  #damaged: Table | undefined;

  constructor(files: FileSystem, database: OpenDatabase) {
    this.#files = files;
    this.#database = database;
  }

  /** Resolves with a table that was damaged when LevelDB merged it, now or earlier. Calls must not overlap. */
  async findDamaged(): Promise<Table | undefined> {
    const tables = new Map((await this.#database.tables()).map((table) => [table.name, table]));
    for (const [name, { table, file }] of this.#open) {
      if (tables.has(name)) continue;
      this.#open.delete(name);
      // A failed read says nothing about the bytes that LevelDB got.
      const content = await readAll(file, table.bytes).catch(reportIfBug);
      if (content !== undefined && !isWholeTable(content)) this.#damaged ??= table;
      await file.close();
    }
    const maxOpen = Math.min(MAX_OPEN, openFileShares().limit * SHARE_OF_OPEN_FILES);
    for (const [name, table] of tables) {
      if (this.#open.has(name) || this.#open.size >= maxOpen) continue;
      // LevelDB may have deleted it already. The checksums of its values are then all there is to go by.
      const file = await this.#files.open(join(this.#database.directory, name), 'read').catch(() => undefined);
      if (file !== undefined) this.#open.set(name, { table, file });
    }
    return this.#damaged;
  }

  async close(): Promise<void> {
    for (const { file } of this.#open.values()) await file.close();
    this.#open.clear();
  }
}

async function readAll(file: OpenFile, bytes: number): Promise<Buffer> {
  const content = Buffer.allocUnsafeSlow(bytes);
  let done = 0;
  for (let read = 1; done < bytes && read > 0; done += read) read = await file.read(content.subarray(done), done);
  return content.subarray(0, done);
}
