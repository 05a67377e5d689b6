/**
 * Stores the data of one Raft group: hard state, entries and checkpoints. A memory group keeps entries and checkpoints
 * in memory, and the rest on disk like other groups.
 */
import { invariant, StorageError, unlessReadFails } from '../base/errors.ts';
import type { HardState } from './format/stored-state.ts';
import { decodeMembership, encodeMembership, type Membership } from './format/membership.ts';
import { chainChecksum, chains, openRecord } from './format/record.ts';
import type { Entry, GroupId, LogIndex, Term } from './format/entry.ts';
import { CheckpointStore } from './checkpoint-store.ts';
import { ColdRecords, type Replacement } from './cold-records.ts';
import { INITIAL_HARD_STATE, putHardState, type StoredHardState } from './hard-state.ts';
import { IndexRanges } from './index-ranges.ts';
import { type DiskGate, OPEN_GATE } from './disk-wait.ts';
import { entriesFrom, entryKey, erasedKey, groupInfoKey, indexOfEntryKey, installKey } from './keys.ts';
import { listRange, type DiskBatch, type KeyRange, type KeyValueDisk, type PutFacts } from './key-value-disk.ts';
import { MemoryDisk } from './memory/memory-disk.ts';
import { PersistentStore, type PersistentPoint } from './persistent-store.ts';
import type { NodeStorage } from './node-storage.ts';
import type { CachedGroup, RecordCache } from './memory/record-cache.ts';
import type { RecordMemory } from './memory/record-memory.ts';
import { openJson, sealJson } from './sealed-value.ts';

/** A replacement in a memory group frees about two slabs, so the arena keeps up. */
const SLABS_PER_REPLACEMENT = 2;
const RECORD: PutFacts = { isRecord: true };
const NEW_RECORD: PutFacts = { isRecord: true, isNew: true };

/** Entries that have arrived with a checkpoint that is not in effect yet. */
export interface Staged {
  /** Index of that checkpoint. */
  readonly index: number;
  /** Ranges in which this node has every entry that the checkpoint needs. */
  readonly entries: IndexRanges;
  /** Set if packs have arrived: `all` if the group stores no others. */
  readonly packs?: 'all' | 'some' | undefined;
}

interface StoredStaged extends Partial<Omit<Staged, 'entries'>> {
  readonly entries: readonly [number, number][];
  /** Versions 0.6 to 0.10 have stored `entries` here if packs had arrived. */
  readonly packedEntries?: readonly [number, number][];
}

export interface GroupInfo {
  /** Random, and so the identity of the group's data. */
  readonly name: string;
  /** JSON that says whose data this is, in case the catalogue forgets it. Versions before 0.4 stored none. */
  readonly label?: object | undefined;
  readonly storage: 'file' | 'memory';
  /**
   * File groups: the first membership. Memory groups, whose log doesn't survive a restart: the last membership applied.
   */
  readonly membership: Membership;
}

/** Undefined if the description is missing or damaged. */
export function readGroupInfo(disk: KeyValueDisk, group: GroupId): GroupInfo | undefined {
  const key = groupInfoKey(group);
  const value = disk.getNow(key);
  const stored = value === undefined ? undefined : openJson(key, value);
  if (stored === undefined) return undefined;
  const info = stored as Omit<GroupInfo, 'membership'> & { readonly membership: string };
  const membership = decodeMembership(Buffer.from(info.membership, 'base64'));
  return membership === undefined ? undefined : { ...info, membership };
}

export class GroupStorage {
  readonly group: GroupId;
  readonly storage: 'file' | 'memory';
  readonly checkpoints: CheckpointStore;
  readonly cold: ColdRecords;
  /** Pages of a memory group that survive the loss of all memory. */
  readonly persistent: PersistentStore;
  readonly node: NodeStorage;
  /** Closed while reading a page of the checkpoint could stop the event loop. */
  readonly gate: DiskGate;
  readonly #shared: RecordMemory;
  /** Only for a file group. */
  readonly #cache: RecordCache;
  #cached: CachedGroup = new Map();
  readonly #memory: MemoryDisk | undefined;
  /** Where entries and checkpoint pages are stored. */
  readonly #data: KeyValueDisk;
  /** Highest index at which an entry is stored, possibly after a gap. */
  #top = 0 as LogIndex;
  /** Undefined if no entries are staged. */
  staged: Staged | undefined;
  #hardState = INITIAL_HARD_STATE;
  #repairing = false;
  #isForked = false;

  constructor(node: NodeStorage, group: GroupId, storage: 'file' | 'memory', shared: RecordMemory) {
    this.node = node;
    this.gate = storage === 'file' ? node.gate : OPEN_GATE;
    this.group = group;
    this.storage = storage;
    this.#shared = shared;
    this.#cache = shared.records;
    this.#memory = storage === 'memory' ? new MemoryDisk(shared.arena) : undefined;
    this.#data = this.#memory ?? node.disk;
    this.checkpoints = new CheckpointStore(group, this.#data);
    this.cold = new ColdRecords(group, this.#data, shared.packs);
    this.persistent = new PersistentStore(group, node.disk);
  }

  /** Where to write changes of entries and pages: the node's batch, or directly to memory. */
  dataBatch(batch: DiskBatch): DiskBatch {
    return this.#memory ?? batch;
  }

  /**
   * Turns the persistent pages into the checkpoint with which a memory group starts again. Returns the position after
   * which its log continues; undefined if there are no persistent pages.
   */
  async beginFromPersistent(membership: Membership): Promise<PersistentPoint | undefined> {
    const { persistent, checkpoints } = this;
    const { point } = persistent;
    if (this.#memory === undefined || point.index === 0) return undefined;
    const pages = await persistent.read();
    checkpoints.begin(true);
    const sink = checkpoints.writeInto(this.#memory);
    for (const [page, value] of pages) sink.put(page, value);
    checkpoints.complete(this.#memory, { ...point, membership, digest: 0 });
    return point;
  }

  /** The latest term that was found on disk, or put into a batch. */
  get term(): Term {
    return this.#hardState.term;
  }

  /** Highest index at which an entry is stored. After a defect, that is beyond the end of the log. */
  get top(): LogIndex {
    return this.#top;
  }

  get repairing(): boolean {
    return this.#repairing;
  }

  /** See `StoredHardState.isForked`. */
  get isForked(): boolean {
    return this.#isForked;
  }

  /** Sets the state that recovery found. */
  restoreState(found: Required<StoredHardState> & { top: LogIndex; staged: Staged | undefined }): void {
    this.#hardState = found.hardState;
    this.#repairing = found.repairing;
    this.#isForked = found.isForked;
    this.#top = found.top;
    this.staged = found.staged;
  }

  putInfo(batch: DiskBatch, info: GroupInfo): void {
    this.node.addGroup(this.group);
    const key = groupInfoKey(this.group);
    batch.put(key, sealJson(key, { ...info, membership: encodeMembership(info.membership).toString('base64') }));
  }

  get hasAnything(): boolean {
    return this.node.hasGroup(this.group);
  }

  putHardState(batch: DiskBatch, hardState: HardState): void {
    const { term, votedFor } = this.#hardState;
    invariant(hardState.term >= term, 'the stored term must not fall');
    invariant(
      hardState.term > term || votedFor === undefined || hardState.votedFor === votedFor,
      'a stored vote must last for its term',
    );
    this.#hardState = hardState;
    putHardState(batch, this.group, { hardState, repairing: this.#repairing, isForked: this.#isForked });
  }

  setRepairing(batch: DiskBatch, repairing: boolean, isForked = repairing && this.#isForked): void {
    this.#repairing = repairing;
    this.#isForked = isForked;
    this.putHardState(batch, this.#hardState);
  }

  /** The node has marked all of its groups as repairing on disk. */
  repairingMarked(isForked: boolean): void {
    this.#repairing = true;
    this.#isForked ||= isForked;
  }

  /** Stores `entries`, and deletes all entries after the last of them. They are readable at once. */
  append(batch: DiskBatch, entries: readonly Entry[]): void {
    const last = entries[entries.length - 1]!.index;
    AUDIT: invariant(last - entries[0]!.index === entries.length - 1, 'appended entries must be consecutive');
    const data = this.dataBatch(batch);
    for (const entry of entries) {
      data.put(entryKey(this.group, entry.index), entry.record, entry.index > this.#top ? NEW_RECORD : RECORD);
      if (this.#memory === undefined) this.#cache.add(this.#cached, entry.index, entry.record);
    }
    this.deleteAfter(batch, last);
    // The log continues without the checkpoint, and has just replaced or deleted its entries.
    if (this.staged !== undefined) this.unstage(batch, entries[0]!.index - 1);
  }

  /**
   * The first index at which a pack of a snapshot may begin, because nothing is stored from there on. Undefined: this
   * group takes none. The packs must have been listed.
   */
  get packsFrom(): number | undefined {
    const { packs } = this.cold;
    return this.#memory !== undefined || packs.hasVoidPacks ? undefined : Math.max(this.#top, packs.lastIndex) + 1;
  }

  /** Stores an entry of a snapshot, or a repaired one. Other entries stay. */
  putEntry(batch: DiskBatch, entry: Entry): void {
    this.cold.put(this.dataBatch(batch), entry);
    this.#cache.forget(this.#cached, entry.index);
    if (entry.index > this.#top) this.#top = entry.index;
  }

  /** See `ColdRecords.replace`. */
  replace(batch: DiskBatch, replacement: Replacement): () => void {
    const replaced = this.cold.replace(this.dataBatch(batch), replacement);
    this.#shared.arena.compact(SLABS_PER_REPLACEMENT);
    return replaced;
  }

  cachedRecord(index: LogIndex): Buffer | undefined {
    return this.cachedLooseRecord(index) ?? this.cold.packs.cachedPack(index)?.entry(index)?.record;
  }

  cachedLooseRecord(index: LogIndex): Buffer | undefined {
    if (this.#memory === undefined) return this.#cached.get(index)?.record;
    return this.#memory.getNow(entryKey(this.group, index));
  }

  /**
   * Evicts the records up to `through`, which must be on disk. The garbage collector frees a young buffer cheaply, and
   * one that has passed through the cache only with a full collection.
   */
  uncache(through: LogIndex): void {
    this.#cache.evict(this.#cached, through);
    // See `renewedIfEmpty` for the reason.
    if (this.#cached.size === 0) this.#cached = new Map();
  }

  /** Reads a record. @throws {StorageError} STORAGE_CORRUPT if it is missing or damaged */
  async readRecord(index: LogIndex): Promise<Buffer> {
    const cached = this.cachedRecord(index);
    if (cached !== undefined) return cached;
    const entry = await this.readEntry(index);
    if (entry !== undefined) return entry.record;
    throw new StorageError('STORAGE_CORRUPT', `group ${this.group}: entry ${index} is missing, damaged or unreadable`);
  }

  /** Undefined if the entry is missing, damaged or unreadable. */
  async readEntry(index: LogIndex): Promise<Entry | undefined> {
    const record = this.cachedRecord(index);
    if (record === undefined) return this.cold.read(index);
    const entry = openRecord(record, { group: this.group, index });
    return typeof entry === 'string' ? undefined : entry;
  }

  /** Reads entries of the log from `from` on: about `maxBytes` at most. Stops before the first unreadable entry. */
  async readEntries(from: LogIndex, through: LogIndex, maxBytes: number): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (let index = from, bytes = 0; index <= through && bytes < maxBytes; index++) {
      const record = this.cachedLooseRecord(index);
      const entry = record && openRecord(record, { group: this.group, index });
      if (typeof entry !== 'object') break;
      entries.push(entry);
      bytes += entry.record.length;
    }
    return entries.length > 0 ? entries : this.cold.readLog(from, through, maxBytes);
  }

  /** The loose records from `from` on, in order and unverified. The log has no others. */
  async *recordsFrom(from: LogIndex): AsyncIterable<readonly [LogIndex, Buffer]> {
    for await (const [key, record] of this.#data.entries(entriesFrom(this.group, from))) {
      const index = indexOfEntryKey(key);
      if (index !== undefined) yield [index, record];
    }
  }

  /** The highest stored index, and at least `least`. It reads no record. */
  async findTop(least: LogIndex): Promise<LogIndex> {
    let top = least;
    for await (const key of this.#data.keys(entriesFrom(this.group, least))) top = indexOfEntryKey(key) ?? top;
    return top;
  }

  /** True if `record` matches the checksum in the next stored entry, or if there is none to compare with. */
  async fitsBefore(record: Buffer, index: LogIndex): Promise<boolean> {
    const next = await unlessReadFails(this.readEntry((index + 1) as LogIndex), undefined);
    return next === undefined || chains(next.record, chainChecksum(record));
  }

  /** True if stored packs or pages belong to no state, and wait to be deleted. */
  get hasLeftovers(): boolean {
    return this.cold.packs.hasVoidPacks || this.checkpoints.hasRetiredGarbage;
  }

  /** The first `limit` keys of the group's entries, packs and pages in `range`. */
  async someKeys(range: KeyRange, limit: number): Promise<Buffer[]> {
    return (await listRange(this.#data, range, limit)).map(([key]) => key);
  }

  /** Resolves when neither the cache nor any file has a record of these entries that was replaced or deleted. */
  async erase(entries: IndexRanges): Promise<void> {
    for (const index of this.#cached.keys())
      if (entries.overlaps(index, index)) this.#cache.forget(this.#cached, index);
    await this.#data.erase?.(this.group, entries);
  }

  /** The entry up to which this node has finished all erasures; 0 if that is not known. */
  async readErasedThrough(): Promise<LogIndex> {
    const key = erasedKey(this.group);
    const value = await this.#data.get(key);
    return ((value && openJson(key, value)) ?? 0) as LogIndex;
  }

  putErasedThrough(batch: DiskBatch, index: LogIndex): void {
    const key = erasedKey(this.group);
    this.dataBatch(batch).put(key, sealJson(key, index));
  }

  /**
   * Makes a log without a checkpoint end before its first entry. The next append deletes the other entries. Until then
   * they are marked like those of an unfinished transfer, so that the gap is not taken for damage.
   */
  voidLog(batch: DiskBatch): void {
    this.stage(batch, { index: 0, entries: new IndexRanges() });
    this.dataBatch(batch).delete(entryKey(this.group, 1 as LogIndex));
    this.#cache.forget(this.#cached, 1 as LogIndex);
  }

  /** Deletes every entry after `index`. */
  deleteAfter(batch: DiskBatch, index: LogIndex): void {
    const data = this.dataBatch(batch);
    for (let behind = (index + 1) as LogIndex; behind <= this.#top; behind++) {
      data.delete(entryKey(this.group, behind));
      this.#cache.forget(this.#cached, behind);
    }
    this.#top = index;
  }

  /** Also marks that a snapshot is being received, so that entries after a gap are not mistaken for a damaged log. */
  stage(batch: DiskBatch, staged: Staged): void {
    const key = installKey(this.group);
    this.staged = staged;
    this.dataBatch(batch).put(key, sealJson(key, { ...staged, entries: staged.entries.ranges() }));
  }

  /** The snapshot's packs up to `keptThrough` stay. The log will continue after that, and has no packs. */
  unstage(batch: DiskBatch, keptThrough: number): void {
    this.cold.packs.deleteAfter(this.dataBatch(batch), keptThrough);
    this.staged = undefined;
    this.dataBatch(batch).delete(installKey(this.group));
  }

  /** Undefined if no snapshot was being received. */
  async readStaged(): Promise<Staged | undefined> {
    const key = installKey(this.group);
    const value = await this.#data.get(key);
    // Versions before store format 4 stored a bare list. Their entries are requested again.
    const stored = (value && openJson(key, value)) as StoredStaged | undefined;
    if (stored?.index === undefined) return stored && { index: 0, entries: new IndexRanges() };
    return {
      index: stored.index,
      packs: stored.packs,
      entries: IndexRanges.from(stored.packedEntries ?? stored.entries),
    };
  }

  /** Deletes all entries and checkpoints of a memory group. Its persistent pages stay. */
  clearMemory(): void {
    this.#memory?.clear();
    this.staged = undefined;
    this.#top = 0 as LogIndex;
  }

  close(): void {
    for (const index of this.#cached.keys()) this.#cache.forget(this.#cached, index);
    this.#memory?.clear();
    this.cold.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
