/**
 * Stores and reads the checkpoints of one Raft group. Checkpoint number C writes the changed pages as version C, in any
 * number of batches, and finally the root, which makes it valid. The value of a page is its latest version between the
 * root's base and C. Older versions are deleted afterwards. The root also contains the number and the combined checksum
 * of the live pages, so that a missing page, or an old version that reappears, is detected.
 */
import { reportIfBug } from '../base/caught-bugs.ts';
import { invariant, StorageError } from '../base/errors.ts';
import { decodeMembership, encodeMembership } from './format/membership.ts';
import type { SnapshotPoint } from './format/stored-state.ts';
import { writeSafeInteger } from '../base/bytes/safe-integer.ts';
import { isLocalPage, type PageReader, type Pages, type PageSink, type RetiredPages } from './format/pages.ts';
import type { GroupId } from './format/entry.ts';
import { latestRootKey, localPagesRange, pageKey, pagesFrom, pagesRange, partsOfPageKey, rootKey } from './keys.ts';
import type { DiskBatch, KeyRange, KeyValueDisk } from './key-value-disk.ts';
import { checksumOfValue, openJson, openValue, sealJson, sealValue } from './sealed-value.ts';

const TOMBSTONE = 0;
const PAGE = 1;
/** Old page versions deleted per batch. */
const GARBAGE_PER_BATCH = 256;

/** All data of a checkpoint except for its pages. */
export interface CheckpointRoot extends SnapshotPoint {
  readonly sequence: number;
  /** Pages of earlier versions belong to a state that was replaced as a whole. */
  readonly baseSequence: number;
  /** Digest of the state machine at `index`. */
  readonly digest: number;
  /** Pages of the former format up to this version are garbage. Missing if this group never had any. */
  readonly retiredThrough?: number | undefined;
  readonly pages: number;
  readonly pagesChecksum: number;
  /** Missing without local pages, and in the roots of versions before 0.6, which leave such pages outdated. */
  readonly local?: LocalTotals | undefined;
}

interface Totals {
  pages: number;
  checksum: number;
}

interface LocalTotals extends Totals {
  /** Local pages of earlier versions are garbage. */
  readonly baseSequence: number;
}

interface StoredPage {
  readonly page: Buffer;
  readonly version: number;
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Data of a completed checkpoint that the caller knows. */
export type CheckpointState = Pick<CheckpointRoot, 'index' | 'term' | 'checksum' | 'membership' | 'digest'>;

/** Identifies a page in one checkpoint. */
export interface PageVersion {
  /** Its key as latin1. */
  readonly page: string;
  readonly version: number;
}

/** Stored pages of the former format that are no longer needed. */
export interface RetiredGarbage {
  readonly range: KeyRange;
  readonly isGarbage: (key: Buffer) => boolean;
}

interface LivePage {
  readonly version: number;
  readonly checksum: number;
}

export class CheckpointStore {
  readonly #group: GroupId;
  readonly #disk: KeyValueDisk;
  #root: CheckpointRoot | undefined;
  /** Live pages, by key as latin1, without retired ones. A state that replaces the current one gets a new map. */
  #live = new Map<string, LivePage>();
  #retired: RetiredPages | undefined;
  #hasRetiredPages = false;
  #hasRetiredGarbage = false;
  /** Pages of the checkpoint being written; undefined if deleted. */
  #changed = new Map<string, LivePage | undefined>();
  #sequence = 0;
  #base = 0;
  #localBase = 0;
  #replacesState = false;
  #writtenBytes = 0;
  /** Old versions, which can be deleted later: in this order, or a deleted page could reappear. */
  #garbage: PageVersion[] = [];
  #collected = 0;
  /** Keys of pages that belong to no valid checkpoint. They must be deleted before the next root is written. */
  #orphans: Buffer[] = [];

  constructor(group: GroupId, disk: KeyValueDisk) {
    this.#group = group;
    this.#disk = disk;
  }

  get root(): CheckpointRoot | undefined {
    return this.#root;
  }

  /** Reads only the root. `damaged`: a root exists but is invalid. */
  async readRoot(): Promise<CheckpointRoot | 'none' | 'damaged'> {
    const value = await this.#disk.get(rootKey(this.#group));
    const latest = await this.#disk.get(latestRootKey(this.#group));
    if (value === undefined) return latest === undefined ? 'none' : 'damaged';
    const root = decodeRoot(openJson(rootKey(this.#group), value));
    if (root === undefined || latest === undefined || !isSequence(this.#group, latest, root.sequence)) return 'damaged';
    this.#root = root;
    this.#sequence = root.sequence;
    this.#base = root.baseSequence;
    return root;
  }

  /** True if the checkpoint has pages of the former format. They can't be read singly, until the next one replaces them. */
  get hasRetiredPages(): boolean {
    return this.#hasRetiredPages;
  }

  get hasRetiredGarbage(): boolean {
    return this.#hasRetiredGarbage;
  }

  /**
   * Reads and verifies the live pages, in key order. Read them to the end before the first checkpoint. There may be
   * millions of `retired` pages, so they are only counted.
   * @throws {StorageError} STORAGE_CORRUPT, at the latest at the end
   */
  async *load(retired?: RetiredPages): Pages {
    const totals = { pages: 0, checksum: 0 };
    this.#live.clear();
    this.#retired = retired;
    this.#hasRetiredPages = false;
    yield* this.#loadLocal();
    for await (const { page, version, key, value } of this.#latestVersions(
      pagesRange(this.#group),
      this.#root?.baseSequence ?? 0,
    )) {
      const content = openValue(key, value);
      if (content === undefined) throw this.#corrupt('a checkpoint page is damaged');
      if (content[0] === TOMBSTONE) {
        this.#found(page, version);
        continue;
      }
      const checksum = checksumOfValue(value);
      totals.pages++;
      totals.checksum = (totals.checksum ^ checksum) >>> 0;
      if (this.#isRetired(page)) this.#hasRetiredPages = true;
      else this.#live.set(page.toString('latin1'), { version, checksum });
      yield [page, content.subarray(1)];
    }
    const root = this.#root;
    if (root !== undefined && (totals.pages !== root.pages || totals.checksum !== root.pagesChecksum)) {
      throw this.#corrupt(
        totals.pages === root.pages
          ? 'the checkpoint has an old page'
          : `the checkpoint has ${totals.pages} of ${root.pages} pages`,
      );
    }
  }

  /** Holds the last page back until all are verified. If they are not whole, they all become garbage. */
  async *#loadLocal(): Pages {
    const { baseSequence = this.#sequence + 1, pages = 0, checksum = 0 } = this.#root?.local ?? {};
    let last: readonly [Buffer, Buffer] | undefined;
    for await (const { page, version, key, value } of this.#latestVersions(
      localPagesRange(this.#group),
      baseSequence,
    )) {
      const content = openValue(key, value);
      if (content?.[0] !== PAGE) {
        this.#found(page, version);
        continue;
      }
      this.#live.set(page.toString('latin1'), { version, checksum: checksumOfValue(value) });
      if (last !== undefined) yield last;
      last = [page, content.subarray(1)];
    }
    const { local } = this.#totals();
    const isWhole = local.pages === pages && local.checksum === checksum;
    this.#localBase = isWhole ? baseSequence : this.#sequence + 1;
    if (isWhole && last !== undefined) yield last;
    if (isWhole) return;
    for (const [page, { version }] of this.#live) this.#discard(page, version);
    this.#live.clear();
  }

  /** The latest version of each page in the checkpoint, from `baseSequence` on. Notes all others as garbage. */
  async *#latestVersions(range: KeyRange, baseSequence: number): AsyncIterable<StoredPage> {
    const root = this.#root;
    let candidate: StoredPage | undefined;
    for await (const [key, value] of this.#disk.entries(range)) {
      const parts = partsOfPageKey(key);
      if (parts === undefined || root === undefined || parts.version > root.sequence) {
        this.#orphans.push(key);
        this.#skipVersion(key);
        continue;
      }
      const { page, version } = parts;
      if (version < baseSequence || (version <= (root.retiredThrough ?? 0) && this.#isRetired(page))) {
        this.#found(page, version);
        continue;
      }
      if (candidate?.page.equals(page) === true) this.#found(page, candidate.version);
      else if (candidate !== undefined) yield candidate;
      candidate = { page, version, key, value };
    }
    if (candidate !== undefined) yield candidate;
  }

  /** The latest intact version of each page, without any proof that these belong together. Also without a valid root. */
  async *intactPages(): Pages {
    const { baseSequence = 0, sequence = Infinity } = this.#root ?? {};
    let latest: { readonly page: Buffer; readonly content: Buffer } | undefined;
    for await (const [key, value] of this.#disk.entries(pagesRange(this.#group))) {
      const [parts, content] = [partsOfPageKey(key), openValue(key, value)];
      if (parts === undefined || content === undefined) continue;
      if (parts.version < baseSequence || parts.version > sequence) continue;
      if (latest?.content[0] === PAGE && !latest.page.equals(parts.page))
        yield [latest.page, latest.content.subarray(1)];
      latest = { page: parts.page, content };
    }
    if (latest?.content[0] === PAGE) yield [latest.page, latest.content.subarray(1)];
  }

  /** Call it instead of `load` if there is no valid root. Pages that are left then go with the next checkpoint. */
  async skipLeftovers(): Promise<void> {
    for (const range of [pagesRange(this.#group), localPagesRange(this.#group)]) {
      for await (const key of this.#disk.keys(range)) {
        if (this.#root === undefined) this.#orphans.push(key);
        this.#skipVersion(key);
      }
    }
  }

  /** The version of an unfinished checkpoint is not used again: its pages would be mixed with the new ones. */
  #skipVersion(key: Buffer): void {
    this.#sequence = Math.max(this.#sequence, partsOfPageKey(key)?.version ?? 0);
  }

  /** Notes a stored version that is not live. */
  #found(page: Buffer, version: number): void {
    if (this.#isRetired(page)) this.#hasRetiredGarbage = true;
    else this.#discard(page.toString('latin1'), version);
  }

  #isRetired(page: Buffer): boolean {
    return this.#retired !== undefined && page[0]! >= this.#retired.first && page[0]! <= this.#retired.last;
  }

  /** Returns the retired pages that the caller must delete, once. The current root must be durable. */
  takeRetiredGarbage(): RetiredGarbage | undefined {
    if (!this.#hasRetiredGarbage || this.#retired === undefined || this.#root === undefined) return undefined;
    this.#hasRetiredGarbage = false;
    const through = Math.max(this.#root.retiredThrough ?? 0, this.#root.baseSequence - 1);
    return {
      range: { from: pagesFrom(this.#group, this.#retired.first), to: pagesFrom(this.#group, this.#retired.last + 1) },
      isGarbage: (key) => (partsOfPageKey(key)?.version ?? Infinity) <= through,
    };
  }

  /** Content of a live page in the current checkpoint. @throws {StorageError} STORAGE_CORRUPT */
  async readPage({ page, version }: PageVersion): Promise<readonly [Buffer, Buffer]> {
    const bytes = Buffer.from(page, 'latin1');
    const key = pageKey(this.#group, bytes, version);
    return [bytes, this.#contentOf(key, await this.#disk.get(key))];
  }

  /**
   * Brings a live page into the system's cache on another thread, so that a synchronous read need not wait for the disk.
   * That read also reports any failure. `page`: its key as latin1.
   */
  async warm(page: string): Promise<void> {
    const version = this.#live.get(page)?.version;
    if (version === undefined) return;
    await this.#disk.get(pageKey(this.#group, Buffer.from(page, 'latin1'), version)).catch(reportIfBug);
  }

  /** Returns the size of a page, or 0 if a later checkpoint has replaced it. Undefined: it is missing or damaged. */
  verifyPage({ page, version }: PageVersion): number | undefined {
    if (this.#live.get(page)?.version !== version) return 0;
    const key = pageKey(this.#group, Buffer.from(page, 'latin1'), version);
    const value = this.#disk.getNow(key);
    return value && openValue(key, value)?.length;
  }

  /** See `GroupHandle.pageReader`. It throws STORAGE_CORRUPT. `isCurrent` says whether the state is still in use. */
  reader(): { readonly read: PageReader; readonly isCurrent: () => boolean } {
    const live = this.#live;
    const read: PageReader = (page) => {
      const version = live.get(page.toString('latin1'))?.version;
      if (version === undefined) return undefined;
      const key = pageKey(this.#group, page, version);
      const value = this.#disk.getNow(key);
      return isLocalPage(page[0]!) ? value && openValue(key, value)?.subarray(1) : this.#contentOf(key, value);
    };
    return { read, isCurrent: () => live === this.#live };
  }

  /** Returns a copy of the list of live pages, in key order and without local ones. Later checkpoints don't change it. */
  livePages(): PageVersion[] {
    const pages = [...this.#live.keys()].filter((page) => !isLocalPage(page.charCodeAt(0)));
    return pages.sort().map((page) => ({ page, version: this.#live.get(page)!.version }));
  }

  /** Starts a checkpoint. `replaceAll`: no page of earlier checkpoints belongs to it. */
  begin(replaceAll: boolean): void {
    this.#sequence++;
    this.#changed = new Map();
    this.#writtenBytes = 0;
    // Without a root, pages may be left that are unknown here.
    if (replaceAll || this.#root === undefined) this.#base = this.#sequence;
    this.#replacesState = replaceAll;
  }

  /** The sink must not outlive the turn: its batch also holds the messages of other groups. */
  writeInto(batch: DiskBatch): PageSink {
    return { put: this.#put.bind(this, batch), delete: this.#delete.bind(this, batch) };
  }

  /** Size of the pages written since `begin`. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  #put(batch: DiskBatch, page: Buffer, value: Buffer): void {
    this.#writtenBytes += value.length;
    this.#changed.set(page.toString('latin1'), this.#putVersion(batch, page, PAGE, value));
  }

  #delete(batch: DiskBatch, page: Buffer): void {
    const name = page.toString('latin1');
    if (!this.#live.has(name) && !this.#changed.has(name)) return;
    this.#putVersion(batch, page, TOMBSTONE, Buffer.alloc(0));
    this.#changed.set(name, undefined);
  }

  /** Makes the checkpoint valid as soon as `batch` is written. */
  complete(batch: DiskBatch, state: CheckpointState): void {
    invariant(this.#base <= this.#sequence, 'a checkpoint must include its own version');
    for (const key of this.#orphans) batch.delete(key);
    this.#orphans = [];
    if (this.#replacesState) this.#discardLive();
    const retiredThrough = this.#hasRetiredPages ? this.#sequence - 1 : this.#root?.retiredThrough;
    this.#hasRetiredGarbage ||= this.#hasRetiredPages;
    this.#hasRetiredPages = false;
    for (const [page, live] of this.#changed) {
      const before = this.#live.get(page);
      invariant(before === undefined || before.version < this.#sequence, 'a page must replace only older versions');
      if (before !== undefined) this.#discard(page, before.version);
      if (live === undefined) {
        this.#live.delete(page);
        this.#discard(page, this.#sequence);
      } else {
        this.#live.set(page, live);
      }
    }
    this.#changed = new Map();
    const { shared, local } = this.#totals();
    this.#root = {
      ...state,
      sequence: this.#sequence,
      baseSequence: this.#base,
      retiredThrough,
      pages: shared.pages,
      pagesChecksum: shared.checksum,
      local: local.pages === 0 ? undefined : { ...local, baseSequence: Math.max(this.#base, this.#localBase) },
    };
    this.#putRoot(batch, this.#root);
  }

  /** Deletes all checkpoints, because they are not trustworthy. */
  forget(batch: DiskBatch): void {
    batch.delete(rootKey(this.#group));
    batch.delete(latestRootKey(this.#group));
    this.#discardLive();
    this.#root = undefined;
  }

  /** Abandons the current checkpoint. */
  abandon(): void {
    for (const page of this.#changed.keys()) {
      this.#orphans.push(pageKey(this.#group, Buffer.from(page, 'latin1'), this.#sequence));
    }
    this.#changed = new Map();
    this.#base = this.#root?.baseSequence ?? 0;
  }

  /** Deletes some of the old versions. */
  collectGarbage(batch: DiskBatch): void {
    for (const { page, version } of this.#garbage.slice(this.#collected, this.#collected + GARBAGE_PER_BATCH)) {
      invariant(this.#live.get(page)?.version !== version, 'a live page must not be deleted');
      batch.delete(pageKey(this.#group, Buffer.from(page, 'latin1'), version));
      this.#collected++;
    }
    if (this.#collected * 2 < this.#garbage.length) return;
    this.#garbage = this.#garbage.slice(this.#collected);
    this.#collected = 0;
  }

  get hasGarbage(): boolean {
    return this.#garbage.length > 0;
  }

  #putVersion(batch: DiskBatch, page: Buffer, kind: number, value: Buffer): LivePage {
    const key = pageKey(this.#group, page, this.#sequence);
    const content = Buffer.allocUnsafe(1 + value.length);
    content[0] = kind;
    value.copy(content, 1);
    const sealed = sealValue(key, content);
    batch.put(key, sealed);
    return { version: this.#sequence, checksum: checksumOfValue(sealed) };
  }

  #discard(page: string, version: number): void {
    this.#garbage.push({ page, version });
  }

  #discardLive(): void {
    for (const [page, { version }] of this.#live) this.#discard(page, version);
    this.#live = new Map();
  }

  #contentOf(key: Buffer, value: Buffer | undefined): Buffer {
    const content = value && openValue(key, value);
    if (content?.[0] !== PAGE) throw this.#corrupt('a checkpoint page is missing or damaged');
    return content.subarray(1);
  }

  #totals(): { readonly shared: Totals; readonly local: Totals } {
    const totals = { shared: { pages: 0, checksum: 0 }, local: { pages: 0, checksum: 0 } };
    this.#live.forEach(({ checksum }, page) => {
      const sum = isLocalPage(page.charCodeAt(0)) ? totals.local : totals.shared;
      sum.pages++;
      sum.checksum = (sum.checksum ^ checksum) >>> 0;
    });
    return totals;
  }

  #putRoot(batch: DiskBatch, root: CheckpointRoot): void {
    const latest = latestRootKey(this.#group);
    batch.put(latest, sealValue(latest, encodeSequence(root.sequence)));
    const key = rootKey(this.#group);
    batch.put(key, sealJson(key, { ...root, membership: encodeMembership(root.membership).toString('base64') }));
  }

  #corrupt(problem: string): StorageError {
    return new StorageError('STORAGE_CORRUPT', `group ${this.#group}: ${problem}`);
  }
}

function encodeSequence(sequence: number): Buffer {
  const content = Buffer.allocUnsafe(8);
  writeSafeInteger(content, sequence, 0);
  return content;
}

/** True if the stored value of the group's latest root contains `sequence`. */
function isSequence(group: GroupId, value: Buffer, sequence: number): boolean {
  return openValue(latestRootKey(group), value)?.equals(encodeSequence(sequence)) === true;
}

/** Undefined if the stored root is damaged. */
function decodeRoot(stored: unknown): CheckpointRoot | undefined {
  if (stored === undefined) return undefined;
  const root = stored as Omit<CheckpointRoot, 'membership'> & { readonly membership: string };
  const membership = decodeMembership(Buffer.from(root.membership, 'base64'));
  if (membership === undefined) return undefined;
  return { ...root, membership };
}
