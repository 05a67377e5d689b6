/**
 * Records and checks which node a data directory belongs to. The identity file names cluster, node, database and
 * format, and has a copy next to it; the database contains its own id as well. If they don't match, the node refuses to
 * start: with the data of another node, or with none, it could break promises that it doesn't know.
 */
import { dirname, join } from 'node:path';
import { crc32c } from '../base/bytes/checksum.ts';
import { exists, replaceDurably, writeDurably } from '../base/files/durable-files.ts';
import { StorageError } from '../base/errors.ts';
import type { FileSystem } from '../base/files/file-system.ts';
import type { Runtime } from '../base/runtime.ts';
import { UNFINISHED_FILE } from '../base/files/store-files.ts';
import { describeForeignData } from './foreign-data.ts';
import { formatLock, parseLock, type StoreLock } from './encryption/store-lock.ts';

const FILE = 'identity.json';
/** Replaces the identity file if that is damaged or missing. It is written last, so a directory with it is complete. */
const COPY = 'identity.copy.json';
const CLOSED_FILE = 'closed';
export const DATABASE_DIRECTORY = 'db';
export const INDEX_COPY_DIRECTORY = 'db.copy';
export const LOG_DIRECTORY = 'log';
/** Entries are in the batch log, with LevelDB as its index. Records may be packed, and streams have blocks. */
export const FORMAT = 4;
/** Format 4 with encrypted values. It is the highest number. */
export const ENCRYPTED_FORMAT = 5;
/** Both formats without packs and blocks. A store gets the newer number when it is opened, before it has any. */
const FORMER_FORMAT = 2;
const FORMER_ENCRYPTED_FORMAT = 3;

export interface StoreIdentity {
  readonly format: number;
  readonly cluster: string;
  readonly node: string;
  readonly databaseId: string;
  /** Undefined if the data is not encrypted. */
  readonly lock?: StoreLock | undefined;
}

/** Advice for the case that a node's data can't be used, but must not be deleted. */
const START_AFRESH =
  'if other nodes have replicas of all its streams, move the content of the directory away and start the node again: ' +
  'it fetches everything from them; otherwise restore a backup';

/** Reads the directory's identity; undefined if it is empty, or if its creation was interrupted. */
export async function readIdentity(files: FileSystem, directory: string): Promise<StoreIdentity | undefined> {
  const text = await readText(files, join(directory, FILE));
  const identity = parseIdentity(text) ?? parseIdentity(await readText(files, join(directory, COPY)));
  if (identity === undefined) {
    // If neither file helps, a failed read is reported as such. The advice for damage gives the store up.
    for (const name of [FILE, COPY]) await files.readFile(join(directory, name)).catch(ignoreMissing);
    if (text !== undefined) {
      throw new StorageError(
        'STORAGE_IDENTITY',
        `${join(directory, FILE)} is damaged, and so is its copy; ${START_AFRESH}`,
      );
    }
    await requireNothing(files, directory);
    return undefined;
  }
  // Directories of an older format have different parts, and are refused because of their format. A missing database
  // can be rebuilt.
  if (isKnown(identity) && !(await exists(files, join(directory, LOG_DIRECTORY)))) {
    throw new StorageError('STORAGE_IDENTITY', `${directory} has an identity but no ${LOG_DIRECTORY}; ${START_AFRESH}`);
  }
  return identity;
}

/** Makes sure that both the file and its copy contain the identity. Durable when the promise resolves. */
export async function keepIdentity(files: FileSystem, directory: string, identity: StoreIdentity): Promise<void> {
  const text = formatIdentity(identity);
  for (const name of [FILE, COPY]) {
    const path = join(directory, name);
    if ((await readText(files, path)) === text) continue;
    await replaceDurably(files, path, text);
  }
}

async function requireNothing(files: FileSystem, directory: string): Promise<void> {
  const names = (await files.list(directory).catch(ignoreMissing)) ?? [];
  if (names.length === 0 || (names.includes(UNFINISHED_FILE) && !names.includes(COPY))) return;
  const foreign = await describeForeignData(files, directory, names);
  throw new StorageError(
    'STORAGE_IDENTITY',
    foreign ?? `${directory} is not empty but has no identity file; ${START_AFRESH}`,
  );
}

function isKnown({ format }: StoreIdentity): boolean {
  return format >= FORMER_FORMAT && format <= ENCRYPTED_FORMAT;
}

/** The identity of the same store in the current format, which earlier versions refuse. */
export function upgraded(identity: StoreIdentity): StoreIdentity {
  return { ...identity, format: identity.lock === undefined ? FORMAT : ENCRYPTED_FORMAT };
}

/** The identity of the same node with encrypted data. */
export function withLock(identity: StoreIdentity, lock: StoreLock): StoreIdentity {
  return { ...identity, format: ENCRYPTED_FORMAT, lock };
}

/** Checks that the directory belongs to this node. @throws {StorageError} STORAGE_IDENTITY if not */
export function checkIdentity(
  identity: StoreIdentity,
  expected: { readonly cluster: string; readonly node: string },
): void {
  if (!isKnown(identity)) {
    const known = `${FORMER_FORMAT} to ${ENCRYPTED_FORMAT}`;
    throw new StorageError('STORAGE_IDENTITY', `the data has format ${identity.format}, this program knows ${known}`);
  }
  if (identity.cluster === expected.cluster && identity.node === expected.node) return;
  throw new StorageError(
    'STORAGE_IDENTITY',
    `the data belongs to node ${identity.node} of cluster ${identity.cluster}, ` +
      `not to ${expected.node} of ${expected.cluster}; start it under its own name, or give this node a directory of its own`,
  );
}

/** Creates the directory and marks it as incomplete. Durable when the promise resolves. */
export async function beginDirectory(files: FileSystem, directory: string): Promise<void> {
  await files.makeDirectory(directory);
  await files.syncDirectory(dirname(directory));
  await writeDurably(files, join(directory, UNFINISHED_FILE), '');
  await files.remove(join(directory, COPY));
  await files.syncDirectory(directory);
  await files.remove(join(directory, DATABASE_DIRECTORY));
  await files.remove(join(directory, INDEX_COPY_DIRECTORY));
  await files.remove(join(directory, LOG_DIRECTORY));
}

/** Gives the directory its identity, after the database was created. Durable when the promise resolves. */
export async function finishDirectory(files: FileSystem, directory: string, identity: StoreIdentity): Promise<void> {
  await writeDurably(files, join(directory, UNFINISHED_FILE), formatIdentity(identity));
  await files.rename(join(directory, UNFINISHED_FILE), join(directory, FILE));
  await files.syncDirectory(join(directory, DATABASE_DIRECTORY));
  await files.syncDirectory(directory);
}

/**
 * Journal counter when the storage was last closed properly. If LevelDB's own log was damaged since, LevelDB considers
 * it shorter; this number reveals the difference.
 */
export async function readClosedAt(files: FileSystem, directory: string): Promise<number | undefined> {
  const text = await readText(files, join(directory, CLOSED_FILE));
  const [counter, checksum] = (text ?? '').trim().split(' ');
  return counter !== undefined && checksum === String(crc32c(Buffer.from(counter))) ? Number(counter) : undefined;
}

/** Deletes this number once more data is written, or once the loss was noted. */
export async function forgetClosedAt(files: FileSystem, directory: string): Promise<void> {
  await files.remove(join(directory, CLOSED_FILE));
}

export async function storeClosedAt(files: FileSystem, directory: string, counter: number): Promise<void> {
  await writeDurably(files, join(directory, CLOSED_FILE), `${counter} ${crc32c(Buffer.from(String(counter)))}\n`);
  await files.syncDirectory(directory);
}

export function newIdentity(
  names: { readonly cluster: string; readonly node: string },
  runtime: Runtime,
): StoreIdentity {
  let databaseId = '';
  while (databaseId.length < 32)
    databaseId += Math.floor(runtime.random() * 0x1_0000_0000)
      .toString(16)
      .padStart(8, '0');
  return { format: FORMAT, cluster: names.cluster, node: names.node, databaseId };
}

function formatIdentity({ lock, ...identity }: StoreIdentity): string {
  const encryption = lock && formatLock(lock);
  return `${JSON.stringify({ ...identity, checksum: checksumOf(identity), encryption })}\n`;
}

function checksumOf({ format, cluster, node, databaseId }: StoreIdentity): number {
  return crc32c(Buffer.from(JSON.stringify([format, cluster, node, databaseId])));
}

/** Undefined if the text is missing or damaged. Files of earlier versions have no checksum. */
function parseIdentity(text: string | undefined): StoreIdentity | undefined {
  if (text === undefined) return undefined;
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    return undefined; // The caller reports the damage.
  }
  if (typeof parsed !== 'object' || parsed === null) return undefined;
  const { format, cluster, node, databaseId, checksum, encryption } = parsed as Partial<
    Record<keyof StoreIdentity | 'checksum' | 'encryption', unknown>
  >;
  if (typeof format !== 'number' || typeof cluster !== 'string') return undefined;
  if (typeof node !== 'string' || typeof databaseId !== 'string') return undefined;
  const identity = { format, cluster, node, databaseId };
  if (checksum !== undefined && checksum !== checksumOf(identity)) return undefined;
  if (format !== ENCRYPTED_FORMAT && format !== FORMER_ENCRYPTED_FORMAT) return identity;
  const lock = parseLock(encryption);
  return lock && { ...identity, lock };
}

async function readText(files: FileSystem, path: string): Promise<string | undefined> {
  try {
    return (await files.readFile(path).catch(ignoreMissing))?.toString();
  } catch (error) {
    // The file exists, so the directory is not new. It counts as damaged, and its twin takes its place.
    if ((error as NodeJS.ErrnoException).code === 'EIO') return '';
    throw error;
  }
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
