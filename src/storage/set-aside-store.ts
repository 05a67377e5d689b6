/**
 * Keeps archives that a node has set aside, until an operator deletes them. Each is stored like a group of its own,
 * with a number higher than any that a catalogue assigns: its chunks are the entries, and its description is written
 * last. So archives are checksummed, encrypted and cleaned like all other data.
 */
import { StorageError } from '../base/errors.ts';
import { Semaphore } from '../base/semaphore.ts';
import { spaceMarks } from './disk-space.ts';
import type { GroupId, LogIndex, Term } from './format/entry.ts';
import { allocateRecord, openRecord, RECORD_HEADER_BYTES, sealRecord } from './format/record.ts';
import { getUncached } from './key-value-disk.ts';
import { entryKey, FIRST_SET_ASIDE, groupInfoKey } from './keys.ts';
import type { NodeStorage } from './node-storage.ts';
import { openJson, sealJson } from './sealed-value.ts';
import type { WriteBatch } from './write-batch.ts';

/** Small enough for one answer to a client, also in base64. */
const CHUNK_BYTES = 96 * 1024;
const NO_CHAIN = { kind: 'normal', term: 1 as Term, previousChecksum: 0 } as const;

export interface SetAsideArchive {
  /** Counts from 1 on each node. */
  readonly id: number;
  readonly chunks: number;
  readonly bytes: number;
  /** The caller of `add` gave this description, as JSON. Undefined if it is damaged. */
  readonly about: object | undefined;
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
  get roomBytes(): number {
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
  add(content: AsyncIterable<Buffer>, about: object): Promise<void> {
    return this.#changes.run(async () => {
      const group = ((this.#storage.setAsideGroups().at(-1) ?? FIRST_SET_ASIDE - 1) + 1) as GroupId;
      this.#storage.addGroup(group);
      try {
        const size = await this.#putChunks(group, content);
        await this.#put(groupInfoKey(group), sealJson(groupInfoKey(group), { ...size, about }));
        this.#listed = this.#describeAll();
      } catch (error) {
        await this.#storage.destroy(group, this.#write);
        throw error;
      }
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
        if (this.#describe(group) === undefined) break;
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
    });
  }

  /** Deletes the chunks that an earlier process has left without a description. */
  deleteUnfinished(): Promise<void> {
    return this.#changes.run(async () => {
      for (const group of this.#storage.setAsideGroups()) {
        if (this.#describe(group) === undefined) await this.#storage.destroy(group, this.#write);
      }
    });
  }

  #describeAll(): SetAsideArchive[] {
    return this.#storage.setAsideGroups().flatMap((group) => this.#describe(group) ?? []);
  }

  #describe(group: GroupId): SetAsideArchive | undefined {
    const value = this.#storage.disk.getNow(groupInfoKey(group));
    if (value === undefined) return undefined;
    const stored = openJson(groupInfoKey(group), value) as Omit<SetAsideArchive, 'id'> | undefined;
    return { id: group - FIRST_SET_ASIDE + 1, chunks: 0, bytes: 0, about: undefined, ...stored };
  }

  async #putChunks(group: GroupId, content: AsyncIterable<Buffer>): Promise<{ chunks: number; bytes: number }> {
    const size = { chunks: 0, bytes: 0 };
    for await (const piece of content) {
      if (piece.length > this.roomBytes) throw new Error('the disk is too full to set messages aside');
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

function groupOf(id: number): GroupId {
  return (FIRST_SET_ASIDE + id - 1) as GroupId;
}
