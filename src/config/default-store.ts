/** Chooses the store's directory if neither a flag, the file nor `MILLRACE_STORE_DIR` names one. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { STORE_FOLDER } from '../base/files/store-files.ts';
import { shellWord } from '../base/text/shell-word.ts';
import type { JetStreamOptions } from './server-options.ts';
import type { Problems } from './tables/problems.ts';

type Store = Pick<JetStreamOptions, 'storeDir' | 'isDefaultStore'>;

/** Differs from the reference server, which stores in the temporary directory, although a reboot may empty that. */
export function defaultStore(problems: Problems): Store {
  const state = stateDirectory();
  if (state === undefined) {
    problems.error(undefined, 'this user has no home directory for streams: name a directory with --store_dir');
    return { storeDir: '', isDefaultStore: true };
  }
  const storeDir = join(state, 'millrace', STORE_FOLDER);
  // Earlier versions stored there, and their streams must neither seem to be gone nor wait for a reboot.
  const temporary = join(tmpdir(), 'millrace', STORE_FOLDER);
  if (isOwn(temporary) && hasFiles(temporary) && !isSame(temporary, storeDir)) {
    problems.error(undefined, adviceToMove(temporary, storeDir));
  }
  return { storeDir, isDefaultStore: true };
}

function adviceToMove(temporary: string, storeDir: string): string {
  const parent = shellWord(dirname(storeDir));
  const first = hasFiles(storeDir) ? `move the other store, ${storeDir}, out of the way` : 'stop its server';
  return (
    `streams are stored in ${temporary}, which a reboot may empty. Name a directory with --store_dir, ` +
    `or ${first} and run: mkdir -p ${parent} && mv ${shellWord(temporary)} ${parent}`
  );
}

/** The systemd unit has one directory for both. */
function isSame(temporary: string, storeDir: string): boolean {
  return existsSync(storeDir) && realpathSync(temporary) === realpathSync(storeDir);
}

/** As the XDG Base Directory Specification says, a relative path in the variable is ignored. */
function stateDirectory(): string | undefined {
  const given = process.env['XDG_STATE_HOME'] ?? '';
  if (isAbsolute(given)) return given;
  try {
    return isAbsolute(homedir()) ? join(homedir(), '.local', 'state') : undefined;
  } catch {
    // HOME is not set, and the system doesn't know this user.
    return undefined;
  }
}

/** Every user may create this name in the temporary directory. */
function isOwn(directory: string): boolean {
  try {
    return statSync(directory).uid === (process.getuid?.() ?? 0);
  } catch {
    return false;
  }
}

/** An unreadable directory may have files, so it counts as a store. */
function hasFiles(directory: string): boolean {
  try {
    return readdirSync(directory).length > 0;
  } catch {
    return existsSync(directory);
  }
}
