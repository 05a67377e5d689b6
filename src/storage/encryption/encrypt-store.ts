/** Defines how each value is converted when an unencrypted store becomes encrypted, and logs the progress. */
import { join } from 'node:path';
import { exists } from '../../base/files/durable-files.ts';
import type { FileSystem } from '../../base/files/file-system.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import { DATABASE_DIRECTORY } from '../identity.ts';
import { ENCRYPTION_PROGRESS_MS } from '../time-limits.ts';
import type { Recoding } from './recode-values.ts';
import { DAMAGED_PREFIX } from '../log/rebuild-index.ts';
import type { ValueCipher } from './value-cipher.ts';

/** LevelDB moves tables that it can't read to this directory when it repairs a database. */
const UNREADABLE_TABLES = join(DATABASE_DIRECTORY, 'lost');

interface Context {
  readonly runtime: Runtime;
  readonly logger: Logger;
}

/** Converts everything in the index, and in the log up to segment `through`. Some values may already be encrypted. */
export function encryptionOfValues(through: number, cipher: ValueCipher, { runtime, logger }: Context): Recoding {
  let bytes = 0;
  let loggedMs = runtime.monotonicMs();
  const recode = (key: Buffer, value: Buffer): Buffer | undefined => {
    bytes += value.length;
    if (runtime.monotonicMs() - loggedMs > ENCRYPTION_PROGRESS_MS) {
      loggedMs = runtime.monotonicMs();
      logger.info({ bytes }, 'Encrypting what was stored without a key');
    }
    return cipher.open(key, value) === undefined ? cipher.seal(key, value) : undefined;
  };
  return { through, recode };
}

/** Logs that everything is encrypted, except for the remains of a damaged index, which are kept for inspection. */
export async function reportEncrypted(files: FileSystem, directory: string, logger: Logger): Promise<void> {
  logger.info({ directory }, 'Everything that was stored without a key is encrypted now');
  const plain = (await files.list(directory)).filter((name) => name.startsWith(DAMAGED_PREFIX));
  if (await exists(files, join(directory, UNREADABLE_TABLES))) plain.push(UNREADABLE_TABLES);
  if (plain.length > 0)
    logger.warn({ directory, plain }, 'What is kept of a damaged index is not encrypted: remove it');
}
