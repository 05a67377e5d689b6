/** Opens a node's storage: its identity, encryption key, disk space, database and journal, in this order. */
import { join } from 'node:path';
import { crc32c } from '../base/bytes/checksum.ts';
import type { NodeId } from '../base/brand.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import { StorageError } from '../base/errors.ts';
import type { Logger } from '../base/logger.ts';
import type { Runtime } from '../base/runtime.ts';
import type { UpkeepSchedule } from '../base/time/upkeep-schedule.ts';
import { describeDeniedAccess } from './denied-access.ts';
import { DiskSpace } from './disk-space.ts';
import { DiskWait } from './disk-wait.ts';
import { forgetDamage, noteDamage, wasFoundDamaged } from './log/damage-note.ts';
import { encryptionOfValues, reportEncrypted } from './encryption/encrypt-store.ts';
import { EncryptedDisk } from './encryption/encrypted-disk.ts';
import {
  beginDirectory,
  checkIdentity,
  DATABASE_DIRECTORY,
  finishDirectory,
  forgetClosedAt,
  INDEX_COPY_DIRECTORY,
  keepIdentity,
  LOG_DIRECTORY,
  newIdentity,
  readClosedAt,
  readIdentity,
  storeClosedAt,
  upgraded,
  withLock,
  type StoreIdentity,
} from './identity.ts';
import { holdsRecords } from './keys.ts';
import { createLogDirectory, DirectoryFiles, segmentName } from './log/segment-files.ts';
import { IndexCopy } from './log/index-copy.ts';
import { LoggedDisk } from './log/logged-disk.ts';
import { valueCheck, type ValueCheck } from './log/value-check.ts';
import { LossNote } from './loss-note.ts';
import { NodeStorage, type SyncInterval } from './node-storage.ts';
import { rebuildIndex, type RebuildOutcome } from './log/rebuild-index.ts';
import type { Recoding } from './encryption/recode-values.ts';
import { lockStoreKey, newStoreKey, openLock, type EncryptionOptions } from './encryption/store-lock.ts';
import { ValueCipher } from './encryption/value-cipher.ts';
import { ScrubNote } from './scrub-note.ts';
import { pinnedLocations } from './set-aside-store.ts';
import type { StoreDevices } from './store-devices.ts';
import { systemDevices } from './system-devices.ts';

export interface OpenNodeStorageOptions {
  readonly directory: string;
  readonly node: NodeId;
  readonly clusterName: string;
  /** A store of a node without a cluster that has one of these names is taken over under the new names. */
  readonly formerNodes?: readonly string[];
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** True if an empty directory may be used for a new node. Never true for a node that should have data. */
  readonly bootstrap: boolean;
  /** Default: 'always'. */
  readonly syncInterval?: SyncInterval;
  /** Undefined: nothing is encrypted, and an encrypted store can't be opened. */
  readonly encryption?: EncryptionOptions | undefined;
  /** Default: the system's files, and LevelDB. */
  readonly devices?: StoreDevices;
  /** Default: upkeep runs whenever it is due. */
  readonly upkeepSchedule?: UpkeepSchedule;
}

type Options = OpenNodeStorageOptions & StoreDevices & { readonly lossNote: LossNote };

/**
 * Opens the storage. @throws {StorageError} that explains the problem, and how the node can rejoin if that is the only
 * solution
 */
export async function openNodeStorage(options: OpenNodeStorageOptions): Promise<NodeStorage> {
  try {
    const devices = options.devices ?? systemDevices;
    return await open({ ...options, ...devices, lossNote: new LossNote(devices.files, options.directory) });
  } catch (error) {
    if (error instanceof StorageError) throw error;
    const denied = await describeDeniedAccess(options.directory, error);
    const reason = denied === undefined ? '' : `: ${denied}`;
    throw new StorageError('STORAGE_OPEN', `directory ${options.directory} can't be used${reason}`, { cause: error });
  }
}

async function open(options: Options): Promise<NodeStorage> {
  const { files, directory, runtime, logger, encryption } = options;
  const names = { cluster: options.clusterName, node: options.node };
  const stored = await readIdentity(files, directory);
  const isTakenOver = stored?.cluster === '' && options.formerNodes?.includes(stored.node) === true;
  const found = isTakenOver ? { ...stored, ...names } : stored;
  if (found !== undefined) checkIdentity(found, names);
  else if (!options.bootstrap) {
    throw new StorageError('STORAGE_IDENTITY', `${directory} holds no data, and starting a new node was not asked for`);
  }
  if (found?.lock !== undefined) {
    const { storeKey, lock } = await openLock(directory, found.lock, encryption);
    const storage = await openStore(options, { identity: withLock(found, lock), storeKey, index: 'unproven' });
    if (lock !== found.lock)
      logger.info({ directory }, 'The data opens with the new key from now on, without prev_key');
    return storage;
  }
  const identity = found ?? newIdentity(names, runtime);
  const index = found === undefined ? 'new' : 'unproven';
  if (encryption === undefined) return openStore(options, { identity, index });
  const storeKey = newStoreKey();
  const lock = await lockStoreKey(storeKey, encryption.passphrase);
  if (found === undefined) return openStore(options, { identity: withLock(identity, lock), storeKey, index });
  // Opened unencrypted first: damage must be repaired or refused before anything is encrypted.
  const plain = await openStore(options, { identity, index });
  const hasPins = pinnedLocations(plain).length > 0;
  await plain.close();
  if (hasPins) {
    const advice = 'start without the key, and see "millrace server set-aside ls"';
    throw new StorageError('STORAGE_READ', `unreadable data is set aside, and can't be encrypted: ${advice}`);
  }
  const segments = await new DirectoryFiles(join(directory, LOG_DIRECTORY), files).list();
  const locked = withLock(identity, { ...lock, plainThrough: segments.at(-1)?.segment ?? 0 });
  // From now on the store can only be opened with this key. Otherwise the next writes could become unreadable.
  await keepIdentity(files, directory, locked);
  return openStore(options, { identity: locked, storeKey, index: plain.isSalvaged ? 'salvaged' : 'unproven' });
}

interface Store {
  readonly identity: StoreIdentity;
  /** Key of an encrypted store. */
  readonly storeKey?: Buffer;
  readonly index: IndexState;
}

async function openStore(options: Options, store: Store): Promise<NodeStorage> {
  const { files, directory, runtime, logger, encryption } = options;
  const { identity, storeKey } = store;
  const isNew = store.index === 'new';
  if (isNew) await beginDirectory(files, directory);
  const space = new DiskSpace(files, directory, { runtime, logger });
  await space.beforeOpen();
  await options.lossNote.load();
  const beforeLoss = (): Promise<void> => options.lossNote.set();
  const { databaseId, lock } = identity;
  const cipher = storeKey && new ValueCipher(storeKey, encryption!.cipher);
  const hasPeers = options.clusterName !== '';
  const rebuild = (reason: string, onlyIfExact = false): Promise<RebuildOutcome> =>
    rebuildIndex({ ...options, databaseId, reason, onlyIfExact, hasPeers, beforeLoss, isIntact: valueCheck(cipher) });
  const parts = { space, databaseId, cipher, plainThrough: lock?.plainThrough };
  let { index } = store;
  if (await wasFoundDamaged(files, directory)) index = await rebuild('a read failed before the last stop');
  let storage: NodeStorage;
  try {
    storage = await openParts(options, { ...parts, index });
  } catch (error) {
    if (index !== 'unproven' || !(error instanceof StorageError)) throw error;
    if (error.code !== 'INDEX_DAMAGED' && error.code !== 'INDEX_INCOMPLETE') throw error;
    index = await rebuild(error.message, error.code === 'INDEX_INCOMPLETE');
    storage = await openParts(options, { ...parts, index });
  }
  if (isNew) await finishDirectory(files, directory, identity);
  await keepIdentity(
    files,
    directory,
    lock === undefined ? upgraded(identity) : withLock(identity, { ...lock, plainThrough: undefined }),
  );
  if (lock?.plainThrough !== undefined) await reportEncrypted(files, directory, logger);
  await forgetClosedAt(files, directory);
  await forgetDamage(files, directory);
  space.start();
  return storage;
}

/** `unproven`: as the last process left it. If it turns out to be damaged, it is replaced. */
type IndexState = 'new' | 'unproven' | RebuildOutcome;

interface Parts {
  readonly space: DiskSpace;
  readonly databaseId: string;
  readonly index: IndexState;
  /** Cipher of an encrypted store. */
  readonly cipher: ValueCipher | undefined;
  /** Values in the index, and in the log up to this segment, may still be unencrypted. */
  readonly plainThrough: number | undefined;
}

async function openParts(options: Options, parts: Parts): Promise<NodeStorage> {
  const { files, directory, runtime, logger } = options;
  const { space, databaseId, index, cipher, plainThrough } = parts;
  const recoding =
    cipher === undefined || plainThrough === undefined ? undefined : encryptionOfValues(plainThrough, cipher, options);
  let storage: NodeStorage | undefined;
  const wait = new DiskWait(runtime, options.readsAtOnce);
  const disk = await openDisk(options, {
    wait,
    create: index === 'new',
    mayHaveGaps: index !== 'unproven',
    databaseId,
    space,
    recoding,
    isIntact: valueCheck(cipher),
    isRebuilt: index !== 'new' && index !== 'unproven',
    // Only a new index helps, and only a restart can build one.
    onDamaged: (error) => {
      noteDamage(files, directory);
      storage?.giveUp(error);
    },
  });
  space.keepSpaceFor(() => disk.indexBytes);
  try {
    storage = await NodeStorage.open({
      disk: cipher === undefined ? disk : new EncryptedDisk(disk, cipher),
      node: options.node,
      databaseId,
      bootstrap: index === 'new',
      isSalvaged: index === 'salvaged',
      wasRebuilt: index === 'salvaged' || index === 'exact',
      lossNote: options.lossNote,
      scrubNote: new ScrubNote(files, directory),
      mayHaveGaps: index !== 'unproven',
      syncInterval: options.syncInterval ?? 'always',
      runtime,
      logger,
      wait,
      lowOnSpace: () => space.isLow,
      space: () => space.seen,
      closedAt: await readClosedAt(files, directory),
      release: async (closedAt) => {
        space.close();
        if (closedAt !== undefined) await storeClosedAt(files, directory, closedAt);
      },
    });
    disk.pinned.pin(pinnedLocations(storage));
    // The writer learns of a failure.
    disk.startUpkeep().catch(reportIfBug);
    return storage;
  } catch (error) {
    await disk.close();
    throw error;
  }
}

async function openDisk(
  { files, indexes, directory, runtime, logger, upkeepSchedule }: Options,
  options: {
    readonly create: boolean;
    readonly mayHaveGaps: boolean;
    readonly databaseId: string;
    readonly space: DiskSpace;
    readonly wait: DiskWait;
    readonly recoding: Recoding | undefined;
    readonly isIntact: ValueCheck;
    readonly isRebuilt: boolean;
    readonly onDamaged: (error: StorageError) => void;
  },
): Promise<LoggedDisk> {
  const logDirectory = join(directory, LOG_DIRECTORY);
  if (options.create) await createLogDirectory(logDirectory, files);
  // LevelDB's lock prevents that a second process uses the directory, so it comes first.
  const copy = join(directory, INDEX_COPY_DIRECTORY);
  const database = await indexes.open(join(directory, DATABASE_DIRECTORY), { ...options, copy });
  const { isIntact, isRebuilt } = options;
  const availableBytes = (): number => options.space.availableBytes;
  try {
    return await LoggedDisk.open({
      files: new DirectoryFiles(logDirectory, files, options.space, options.wait),
      runtime,
      wait: options.wait,
      upkeepSchedule,
      availableBytes,
      segmentBytes: options.space.segmentBytes,
      database,
      copy: new IndexCopy({
        files,
        database,
        directory: copy,
        availableBytes,
        logger,
        isIntact,
        isRebuilt,
      }),
      isIntact,
      mayHaveGaps: options.mayHaveGaps,
      databaseMark: crc32c(Buffer.from(options.databaseId)),
      mayBeLarge: holdsRecords,
      recoding: options.recoding,
      onReadFailure: ({ segment, offset, bytes }, reason) => {
        logger.error({ file: join(logDirectory, segmentName(segment)), offset, bytes, reason }, 'storage.readFailed');
      },
    });
  } catch (error) {
    await database.close();
    throw error;
  }
}
