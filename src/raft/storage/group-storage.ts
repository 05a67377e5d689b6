/**
 * Owns the stored data of one group: hard state, entries and checkpoints. A memory group keeps entries and checkpoints
 * in memory, and the rest on disk like other groups.
 */
import { invariant, StorageError } from '../../base/errors.ts';
import type { HardState } from '../core/input.ts';
import { decodeMembership, encodeMembership, type Membership } from '../core/membership.ts';
import { chainChecksum, chains, compactedRecord, openRecord } from '../record.ts';
import type { Entry, GroupId, LogIndex } from '../types.ts';
import { CheckpointStore } from './checkpoint-store.ts';
import { INITIAL_HARD_STATE, putHardState } from './hard-state.ts';
import { IndexRanges } from './index-ranges.ts';
import { entriesFrom, entryKey, entryRange, groupInfoKey, indexOfEntryKey, installKey } from './keys.ts';
import type { DiskBatch, KeyValueDisk } from './key-value-disk.ts';
import { MemoryDisk } from './memory-disk.ts';
import { LastingStore, type LastingPoint } from './lasting-store.ts';
import type { NodeStorage } from './node-storage.ts';
import type { CachedGroup, RecordCache } from './record-cache.ts';
import { openJson, sealJson } from './sealed-value.ts';

/** Dead entries deleted per batch. */
const DELETES_PER_BATCH = 256;

export interface GroupInfo {
  readonly name: string;
  readonly storage: 'file' | 'memory';
  /**
   * File groups: the first membership. Memory groups, whose log doesn't survive a restart: the last membership applied.
   */
  readonly membership: Membership;
}

export class GroupStorage {
  readonly group: GroupId;
  readonly storage: 'file' | 'memory';
  readonly checkpoints: CheckpointStore;
  /** Pages of a memory group that survive the loss of all memory. */
  readonly lasting: LastingStore;
  readonly node: NodeStorage;
  readonly #cache: RecordCache;
  #cached: CachedGroup = new Map();
  readonly #memory: MemoryDisk | undefined;
  /** Where entries and checkpoint pages are stored. */
  readonly #data: KeyValueDisk;
  /** Highest index at which an entry is stored, possibly after a gap. */
  #top = 0 as LogIndex;
  #dead = new IndexRanges();
  #hardState = INITIAL_HARD_STATE;
  #repairing = false;

  constructor(node: NodeStorage, group: GroupId, storage: 'file' | 'memory', cache: RecordCache) {
    this.node = node;
    this.group = group;
    this.storage = storage;
    this.#cache = cache;
    this.#memory = storage === 'memory' ? new MemoryDisk() : undefined;
    this.#data = this.#memory ?? node.disk;
    this.checkpoints = new CheckpointStore(group, this.#data);
    this.lasting = new LastingStore(group, node.disk);
  }

  /** Where to write changes of entries and pages: the node's batch, or directly to memory. */
  dataBatch(batch: DiskBatch): DiskBatch {
    return this.#memory ?? batch;
  }

  /**
   * Turns the lasting pages into the checkpoint with which a memory group starts again. Returns the position after
   * which its log continues; undefined if there are no lasting pages.
   */
  async beginFromLasting(membership: Membership): Promise<LastingPoint | undefined> {
    const { lasting, checkpoints } = this;
    const { point } = lasting;
    if (this.#memory === undefined || point.index === 0) return undefined;
    const pages = await lasting.read();
    checkpoints.begin(true);
    checkpoints.writeInto(this.#memory);
    for (const [page, value] of pages) checkpoints.put(page, value);
    checkpoints.complete(this.#memory, { ...point, membership, digest: 0, dead: [] });
    return point;
  }

  get repairing(): boolean {
    return this.#repairing;
  }

  /** Sets the state that recovery found. */
  restoreState(found: { hardState: HardState; repairing: boolean; top: LogIndex; dead: IndexRanges }): void {
    this.#hardState = found.hardState;
    this.#repairing = found.repairing;
    this.#top = found.top;
    this.#dead = found.dead;
  }

  putInfo(batch: DiskBatch, info: GroupInfo): void {
    this.node.addGroup(this.group);
    const key = groupInfoKey(this.group);
    batch.put(key, sealJson(key, { ...info, membership: encodeMembership(info.membership).toString('base64') }));
  }

  async readInfo(): Promise<GroupInfo | undefined> {
    const key = groupInfoKey(this.group);
    const value = await this.node.disk.get(key);
    const stored = value === undefined ? undefined : openJson(key, value);
    if (stored === undefined) return undefined;
    const info = stored as Omit<GroupInfo, 'membership'> & { readonly membership: string };
    const membership = decodeMembership(Buffer.from(info.membership, 'base64'));
    return membership === undefined ? undefined : { ...info, membership };
  }

  get hasAnything(): boolean {
    return this.node.hasGroup(this.group);
  }

  putHardState(batch: DiskBatch, hardState: HardState): void {
    this.#hardState = hardState;
    putHardState(batch, this.group, { hardState, repairing: this.#repairing });
  }

  setRepairing(batch: DiskBatch, repairing: boolean): void {
    this.#repairing = repairing;
    putHardState(batch, this.group, { hardState: this.#hardState, repairing });
  }

  /** The node has marked all of its groups as repairing on disk. */
  repairingMarked(): void {
    this.#repairing = true;
  }

  /** Stores `entries`, and deletes all entries after the last of them. They are readable at once. */
  append(batch: DiskBatch, entries: readonly Entry[]): void {
    const data = this.dataBatch(batch);
    for (const entry of entries) {
      data.put(entryKey(this.group, entry.index), entry.record, true);
      this.#cache.add(this.#cached, entry.index, entry.record);
    }
    this.deleteAfter(batch, entries[entries.length - 1]!.index);
  }

  /** Stores an entry of a snapshot, or a repaired one. Other entries stay. */
  putEntry(batch: DiskBatch, entry: Entry): void {
    this.dataBatch(batch).put(entryKey(this.group, entry.index), entry.record);
    this.#cached.delete(entry.index);
    if (entry.index > this.#top) this.#top = entry.index;
  }

  /** Replaces an entry by its compacted form. */
  putCompacted(batch: DiskBatch, entry: Entry, body: Buffer): void {
    const record = compactedRecord(entry, body);
    this.dataBatch(batch).put(entryKey(this.group, entry.index), record);
    if (this.#cached.has(entry.index)) this.#cache.add(this.#cached, entry.index, record);
  }

  cachedRecord(index: LogIndex): Buffer | undefined {
    return this.#cached.get(index)?.record;
  }

  /**
   * Evicts the records up to `through`, which must be on disk. The garbage collector frees a young buffer cheaply, and
   * one that has passed through the cache only with a full collection.
   */
  uncache(through: LogIndex): void {
    if (this.#memory === undefined) this.#cache.evict(this.#cached, through);
    // See `renewedIfEmpty` for the reason.
    if (this.#cached.size === 0) this.#cached = new Map();
  }

  /** Reads a record. @throws {StorageError} STORAGE_CORRUPT if it is missing or damaged */
  async readRecord(index: LogIndex): Promise<Buffer> {
    const cached = this.cachedRecord(index);
    if (cached !== undefined) return cached;
    const entry = await this.readEntry(index);
    if (entry !== undefined) return entry.record;
    throw new StorageError('STORAGE_CORRUPT', `group ${this.group}: entry ${index} is missing or damaged`);
  }

  /** Undefined if the entry is missing or damaged. */
  async readEntry(index: LogIndex): Promise<Entry | undefined> {
    const record = this.cachedRecord(index) ?? (await this.#data.get(entryKey(this.group, index)));
    if (record === undefined) return undefined;
    const entry = openRecord(record, { group: this.group, index });
    return typeof entry === 'string' ? undefined : entry;
  }

  /** Reads entries from `from` on: about `maxBytes`, but at least one. Stops before the first unreadable entry. */
  async readEntries(from: LogIndex, through: LogIndex, maxBytes: number): Promise<Entry[]> {
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = from; index <= through && (bytes < maxBytes || index === from); index++) {
      const entry = await this.readEntry(index);
      if (entry === undefined) break;
      entries.push(entry);
      bytes += entry.record.length;
    }
    return entries;
  }

  /** Like `readEntries`, in a single pass over the disk. Faster at a start, when hardly anything is cached. */
  async readRun(from: LogIndex, through: LogIndex, maxBytes: number): Promise<Entry[]> {
    const entries: Entry[] = [];
    let bytes = 0;
    for await (const [index, record] of this.recordsFrom(from)) {
      const entry = openRecord(record, { group: this.group, index });
      if (typeof entry === 'string' || index !== from + entries.length || index > through) break;
      entries.push(entry);
      bytes += record.length;
      if (bytes >= maxBytes || index === through) break;
    }
    return entries;
  }

  /** All entries from `from` on, in order and unverified. */
  async *recordsFrom(from: LogIndex): AsyncIterable<readonly [LogIndex, Buffer]> {
    for await (const [key, record] of this.#data.entries(entriesFrom(this.group, from))) {
      const index = indexOfEntryKey(key);
      if (index !== undefined) yield [index, record];
    }
  }

  /** Indexes up to `through` at which a live entry is stored. */
  async heldEntries(through: LogIndex): Promise<IndexRanges> {
    const held = new IndexRanges();
    for await (const key of this.#data.keys(entryRange(this.group, 1 as LogIndex, through))) {
      const index = indexOfEntryKey(key);
      if (index !== undefined && !this.#dead.has(index)) held.add(index);
    }
    return held;
  }

  /** True if `record` matches the checksum in the next stored entry, or if there is none to compare with. */
  async fitsBefore(record: Buffer, index: LogIndex): Promise<boolean> {
    const next = await this.readEntry((index + 1) as LogIndex);
    return next === undefined || chains(next.record, chainChecksum(record));
  }

  /** Marks entries that are no longer needed. `deleteDead` deletes them later. */
  markDead(indexes: IndexRanges): void {
    this.#dead.addAll(indexes);
  }

  get dead(): IndexRanges {
    return this.#dead;
  }

  /** Deletes some of the dead entries up to `through`. */
  deleteDead(batch: DiskBatch, through: LogIndex): void {
    invariant(through <= (this.checkpoints.root?.index ?? 0), 'only what a checkpoint covers may be deleted');
    const data = this.dataBatch(batch);
    for (const index of this.#dead.take(through, DELETES_PER_BATCH)) {
      data.delete(entryKey(this.group, index));
      this.#cached.delete(index);
    }
  }

  /** Deletes every entry after `index`. */
  deleteAfter(batch: DiskBatch, index: LogIndex): void {
    const data = this.dataBatch(batch);
    for (let behind = (index + 1) as LogIndex; behind <= this.#top; behind++) {
      data.delete(entryKey(this.group, behind));
      this.#cached.delete(behind);
    }
    this.#top = index;
  }

  /** Marks that a snapshot is being received, so that entries after a gap are not mistaken for a damaged log. */
  markInstalling(batch: DiskBatch, staged: IndexRanges): void {
    const key = installKey(this.group);
    this.dataBatch(batch).put(key, sealJson(key, staged.ranges()));
  }

  unmarkInstalling(batch: DiskBatch): void {
    this.dataBatch(batch).delete(installKey(this.group));
  }

  /** Entries of a snapshot that was being received; undefined if there was none. */
  async readInstalling(): Promise<IndexRanges | undefined> {
    const key = installKey(this.group);
    const value = await this.#data.get(key);
    const stored = value === undefined ? undefined : openJson(key, value);
    return stored === undefined ? undefined : IndexRanges.from(stored as [number, number][]);
  }

  /** Deletes all entries and checkpoints of a memory group. Its lasting pages stay. */
  clearMemory(): void {
    this.#memory?.clear();
    this.#cached.clear();
    this.#dead = new IndexRanges();
    this.#top = 0 as LogIndex;
  }

  close(): void {
    this.#cached.clear();
  }
}
