/**
 * The interfaces that a node's storage needs from its machine: files for the batch log, and a database for the index.
 */
import type { StorageError } from '../base/errors.ts';
import type { FileSystem } from '../base/files/file-system.ts';
import type { DiskWait } from './disk-wait.ts';
import type { IndexDatabase } from './log/value-index.ts';

/** Databases that each live in a directory of the file system. */
export interface IndexDatabases {
  /**
   * Opens the database. `onDamaged` is called whenever a later call finds damage. `copy` is the directory of
   * `IndexDatabase.copyTo`, which is removed if a write fails for lack of space.
   * @throws {StorageError} INDEX_DAMAGED, also if the database is missing although `create` is false, or exists
   * although it is true; STORAGE_OPEN if another process uses the database
   */
  open(
    directory: string,
    options: {
      readonly create: boolean;
      readonly copy?: string;
      readonly wait?: DiskWait;
      readonly onDamaged?: (error: StorageError) => void;
    },
  ): Promise<IndexDatabase>;
  /** Creates a database from the readable tables in `directory`, and drops the others. @throws {StorageError} */
  repair(directory: string): Promise<void>;
  /** Creates a database from the result of `IndexDatabase.copyTo`. Returns false if that is missing or damaged. */
  restore(copy: string, directory: string): Promise<boolean>;
}

export interface StoreDevices {
  readonly files: FileSystem;
  readonly indexes: IndexDatabases;
  /** Reads that may wait for the disk at the same time. Default: any number. */
  readonly readsAtOnce?: number;
}
