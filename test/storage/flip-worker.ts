/** Checks one damaged directory after another for flips.ts. It is a separate process because LevelDB may abort it. */
import type { EncryptionOptions } from '../../src/storage/index.ts';
import { judge } from './flips.ts';

interface Request {
  readonly directory: string;
  readonly expected: readonly string[];
  readonly encryption?: EncryptionOptions;
}

process.on('message', ({ directory, expected, encryption }: Request) => {
  void judge(directory, expected, encryption).then((result) => process.send?.(result));
});
