/**
 * Keeps a second copy of the index, from which it can be rebuilt. Once a segment is deleted, the log no longer has the
 * small values that were written to it, and the checkpoints of all groups are among them. So the copy is brought up to
 * date first. Together with the log after it, it then always has everything.
 */
import { dirname } from 'node:path';
import { StorageError } from '../../base/errors.ts';
import type { FileSystem } from '../../base/files/file-system.ts';
import type { Logger } from '../../base/logger.ts';
import type { FileCheck } from '../key-value-disk.ts';
import type { ValueCheck } from './value-check.ts';
import type { IndexDatabase } from './value-index.ts';

export interface IndexCopyOptions {
  readonly files: FileSystem;
  readonly database: IndexDatabase;
  readonly directory: string;
  /** Bytes that can be written before the node would refuse publishes. */
  readonly availableBytes: () => number;
  readonly logger: Logger;
  readonly isIntact: ValueCheck;
  /** True if the index was just made from this copy and the log, so that they have nothing better. */
  readonly isRebuilt: boolean;
}

export class IndexCopy {
  readonly #options: IndexCopyOptions;
  #isGivenUp = false;
  #mayBeBetter: boolean;

  constructor(options: IndexCopyOptions) {
    this.#options = options;
    this.#mayBeBetter = !options.isRebuilt;
  }

  /**
   * Resolves when the copy has everything that the index has flushed, or else is gone: cleaning must go on when the
   * disk is full, and erased data must not stay in an old copy. @throws {StorageError} INDEX_DAMAGED
   */
  async update(): Promise<void> {
    const { files, database, directory, availableBytes, logger, isIntact } = this.#options;
    try {
      await database.copyTo(directory, availableBytes(), this.#mayBeBetter ? isIntact : undefined);
      this.#mayBeBetter = true;
      this.#isGivenUp = false;
    } catch (error) {
      if (error instanceof StorageError && error.code === 'INDEX_DAMAGED') throw error;
      if (!this.#isGivenUp) logger.warn({ directory, error }, 'index.notCopied');
      this.#isGivenUp = true;
      await files.remove(directory);
      await files.syncDirectory(dirname(directory));
    }
  }

  /** Like `verify`, without pauses. */
  async mend(): Promise<void> {
    for await (const { mended } of this.verify()) {
      if (mended !== undefined) this.#options.logger.error({ file: mended }, 'index.damagedFileMended');
    }
  }

  /** See `IndexDatabase.verify`. */
  verify(): AsyncIterable<FileCheck> {
    return this.#options.database.verify(this.#options.directory);
  }
}
