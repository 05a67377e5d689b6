/**
 * Keeps archives that a node has set aside, until an operator deletes them. Each is stored like a group of its own,
 * with a number higher than any that a catalogue assigns: its chunks are the entries, and its description is written
 * last. So archives are checksummed, encrypted and cleaned like all other data.
 *
 * Entries that the disk doesn't return can't be copied into an archive. Its description says where they lie instead,
 * and their log files stay until they have been read, or the archive is deleted.
 */
import { StorageError } from '../base/errors.ts';
import { Semaphore } from '../base/concurrency/semaphore.ts';
import { spaceMarks } from './disk-space.ts';
import type { Entry, GroupId, LogIndex, Term } from './format/entry.ts';
import { allocateRecord, openRecord, RECORD_HEADER_BYTES, sealRecord } from './format/record.ts';
import { getUncached } from './key-value-disk.ts';
import { entryKey, FIRST_SET_ASIDE, groupInfoKey } from './keys.ts';
import type { Location } from './log/batch-record.ts';
import type { NodeStorage } from './node-storage.ts';
import { openJson, sealJson } from './sealed-value.ts';
import type { WriteBatch } from './write-batch.ts';

/** Small enough for one answer to a client, also in base64. */
const CHUNK_BYTES = 96 * 1024;
/** One call of `readAgain` holds about this much in memory. */
const READ_AGAIN_BYTES = 16 * 1024 * 1024;
const NO_CHAIN = { kind: 'normal', term: 1 as Term, previousChecksum: 0 } as const;

export interface EntryAddress {
  readonly group: GroupId;
  readonly index: LogIndex;
}

interface UnreadEntry extends EntryAddress {
  readonly location: Location;
}

export interface SetAsideArchive {
  /** Counts from 1 on each node. */
  readonly id: number;
  readonly chunks: number;
  readonly bytes: number;
  /** The caller of `add` gave this description, as JSON. Undefined if it is damaged. */
  readonly about: object | undefined;
  /** Entries that belong to the archive, and that the disk has not returned so far. */
  readonly unread?: readonly UnreadEntry[];
}

export class SetAsideStore {
  readonly #storage: NodeStorage;
  readonly #write: (batch: WriteBatch) => Promise<void>;
  readonly #changes = new Semaphore(1);
  /** The archives as they were last read, for `list` during a stall. */
  #listed: readonly SetAsideArchive[];

  /** `write` commits a batch with a sync, when the disk is free for it. */
  constructor(storage: NodeStorage, write: (batch: WriteBatch) => Promise<void>) {
    this.#storage = storage;
    this.#write = write;
    this.#listed = this.#describeAll();
  }

  /** Bytes that can be added before the node would refuse publishes. Negative if it does already. */
  get availableBytes(): number {
    const { space } = this.#storage;
    if (space === undefined) return Number.MAX_SAFE_INTEGER;
    return Math.floor(space.freeBytes - spaceMarks(space.totalBytes).lowWaterBytes);
  }

  /** The complete archives, oldest first. */
  list(): SetAsideArchive[] {
    if (!this.#storage.gate.isClosed) this.#listed = this.#describeAll();
    return [...this.#listed];
  }

  /**
   * Stores `content`, and then `about`. Resolves when both are durable. After a failure nothing is left.
   * @throws if the disk is too full, or has failed
   */
  add(content: AsyncIterable<Buffer>, about: object, unreadable: readonly EntryAddress[] = []): Promise<void> {
    return this.#changes.run(async () => {
      const group = ((this.#storage.setAsideGroups().at(-1) ?? FIRST_SET_ASIDE - 1) + 1) as GroupId;
      this.#storage.addGroup(group);
      try {
        const unread = await this.#pin(unreadable);
        const size = await this.#putChunks(group, content);
        await this.#put(
          groupInfoKey(group),
          sealJson(groupInfoKey(group), { ...size, about, ...(unread.length > 0 && { unread }) }),
        );
        this.#listed = this.#describeAll();
      } catch (error) {
        await this.#storage.destroy(group, this.#write);
        this.#updatePins();
        throw error;
      }
    });
  }

  async #pin(addresses: readonly EntryAddress[]): Promise<UnreadEntry[]> {
    const unread: UnreadEntry[] = [];
    for (const { group, index } of addresses) {
      const location = await this.#storage.disk.pinned?.locate(entryKey(group, index));
      if (location !== undefined) unread.push({ group, index, location });
    }
    this.#updatePins(unread);
    return unread;
  }

  #updatePins(added: readonly UnreadEntry[] = []): void {
    this.#storage.disk.pinned?.pin([...pinnedLocations(this.#storage), ...added.map(({ location }) => location)]);
  }

  /** Tries the unread entries of an archive again. If the disk returns some, they are released once `keep` has stored them. */
  async readAgain(
    { id, unread = [] }: SetAsideArchive,
    keep: (entries: readonly Entry[]) => Promise<void>,
  ): Promise<void> {
    const entries: Entry[] = [];
    const left: UnreadEntry[] = [];
    let bytes = 0;
    for (const each of unread) {
      const key = entryKey(each.group, each.index);
      const record = bytes < READ_AGAIN_BYTES ? await this.#storage.disk.pinned?.read(key, each.location) : undefined;
      const entry = record && openRecord(record, each);
      if (typeof entry === 'object') entries.push(entry);
      else left.push(each);
      bytes += record?.length ?? 0;
    }
    if (entries.length === 0) return;
    await keep(entries);
    await this.#changes.run(async () => {
      const [archive, key] = [describe(this.#storage, groupOf(id)), groupInfoKey(groupOf(id))];
      // The archive may have been deleted meanwhile, and its number given to another one.
      if (JSON.stringify(archive?.unread) !== JSON.stringify(unread)) return;
      await this.#put(key, sealJson(key, { ...archive, unread: left }));
      this.#updatePins();
    });
  }

  /** `chunk` counts from 0. @throws {StorageError} STORAGE_CORRUPT if it is missing or damaged */
  async read(id: number, chunk: number): Promise<Buffer> {
    const address = { group: groupOf(id), index: (chunk + 1) as LogIndex };
    const record = await this.#storage.disk.get(entryKey(address.group, address.index));
    const entry = record && openRecord(record, address);
    if (typeof entry === 'object') return entry.body;
    throw new StorageError('STORAGE_CORRUPT', `chunk ${chunk} of the data that was set aside is missing or damaged`);
  }

  /** Reads all chunks of all archives from the disk itself, and yields after each. */
  async *verify(): AsyncIterable<{ readonly id: number; readonly bytes: number; readonly isDamaged: boolean }> {
    for (const { id, chunks, about } of this.list()) {
      const group = groupOf(id);
      if (about === undefined) yield { id, bytes: 0, isDamaged: true };
      for (let index = 1 as LogIndex; index <= chunks; index++) {
        const record = await getUncached(this.#storage.disk, entryKey(group, index));
        await this.#storage.gate.whenOpen();
        if (describe(this.#storage, group) === undefined) break;
        const isWhole = record !== undefined && typeof openRecord(record, { group, index }) === 'object';
        yield { id, bytes: record?.length ?? 0, isDamaged: !isWhole };
      }
    }
  }

  /** The description goes first, so a crash leaves only chunks for `deleteUnfinished`. */
  delete(id: number): Promise<void> {
    return this.#changes.run(async () => {
      await this.#storage.destroy(groupOf(id), this.#write);
      this.#listed = this.#listed.filter((archive) => archive.id !== id);
      this.#updatePins();
    });
  }

  /** Deletes the chunks that an earlier process has left without a description. */
  deleteUnfinished(): Promise<void> {
    return this.#changes.run(async () => {
      for (const group of this.#storage.setAsideGroups()) {
        if (describe(this.#storage, group) === undefined) await this.#storage.destroy(group, this.#write);
      }
    });
  }

  #describeAll(): SetAsideArchive[] {
    return this.#storage.setAsideGroups().flatMap((group) => describe(this.#storage, group) ?? []);
  }

  async #putChunks(group: GroupId, content: AsyncIterable<Buffer>): Promise<{ chunks: number; bytes: number }> {
    const size = { chunks: 0, bytes: 0 };
    for await (const piece of content) {
      if (piece.length > this.availableBytes) throw new Error('the disk is too full to set messages aside');
      const batch = this.#storage.begin();
      for (let at = 0; at < piece.length; at += CHUNK_BYTES) {
        const body = piece.subarray(at, at + CHUNK_BYTES);
        const record = allocateRecord(body.length);
        record.set(body, RECORD_HEADER_BYTES);
        const index = ++size.chunks as LogIndex;
        batch.put(entryKey(group, index), sealRecord(record, { ...NO_CHAIN, group, index }).record);
      }
      size.bytes += piece.length;
      await this.#write(batch);
    }
    return size;
  }

  #put(key: Buffer, value: Buffer): Promise<void> {
    const batch = this.#storage.begin();
    batch.put(key, value);
    return this.#write(batch);
  }
}

/** Where the unread entries of all archives lie. They must be pinned before the cleaner starts. */
export function pinnedLocations(storage: NodeStorage): Location[] {
  return storage
    .setAsideGroups()
    .flatMap((group) => describe(storage, group)?.unread ?? [])
    .map(({ location }) => location);
}

function describe({ disk }: NodeStorage, group: GroupId): SetAsideArchive | undefined {
  const value = disk.getNow(groupInfoKey(group));
  if (value === undefined) return undefined;
  const stored = openJson(groupInfoKey(group), value) as Omit<SetAsideArchive, 'id'> | undefined;
  return { id: group - FIRST_SET_ASIDE + 1, chunks: 0, bytes: 0, about: undefined, ...stored };
}

function groupOf(id: number): GroupId {
  return (FIRST_SET_ASIDE + id - 1) as GroupId;
}
