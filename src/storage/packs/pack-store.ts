/**
 * Lists, reads and replaces the packs of one group, each of which holds several old records (pack-format.ts). Their
 * ranges of indexes never overlap, and their keys say all that is kept in memory. So the list is read from the keys,
 * when it is first needed.
 */
import type { Cache } from '../../base/collections/cache.ts';
import { invariant } from '../../base/errors.ts';
import { lowerBound } from '../../base/collections/lower-bound.ts';
import type { GroupId, LogIndex } from '../format/entry.ts';
import type { DiskBatch, KeyValueDisk } from '../key-value-disk.ts';
import { packKey, packOfKey, packsRange, type Pack } from '../keys.ts';
import { openValue, sealValue } from '../sealed-value.ts';
import { decodePack, type OpenPack } from './pack-format.ts';

/** Memory of a pack in the list. */
const LISTED_BYTES = 64;

/** The packs that were read last, shared by all groups of a node. */
export type PackCache = Cache<Pack, OpenPack>;

export interface NewPack {
  readonly pack: Pack;
  /** From `encodePack`. */
  readonly content: Buffer;
}

/** A pack as it is stored, with its checksum. It goes to another replica in this form. */
export interface SealedPack {
  readonly pack: Pack;
  readonly value: Buffer;
}

export class PackStore {
  readonly #group: GroupId;
  readonly #disk: KeyValueDisk;
  readonly #cache: PackCache;
  /** Ascending. */
  #packs: Pack[] = [];
  #listed: Promise<void> | undefined;
  readonly #opening = new Map<Pack, Promise<OpenPack | undefined>>();
  /** Result of the last search. */
  #found: Pack | undefined;
  /** True if stored packs must be deleted before new ones are written. */
  hasVoidPacks = false;

  constructor(group: GroupId, disk: KeyValueDisk, cache: PackCache) {
    this.#group = group;
    this.#disk = disk;
    this.#cache = cache;
  }

  get residentBytes(): number {
    return this.#packs.length * LISTED_BYTES;
  }

  /** Resolves when the list was read. Until then the group seems to have no packs. */
  listed(): Promise<void> {
    if (this.#listed !== undefined) return this.#listed;
    const listed = this.#list().then(
      (packs) => {
        if (this.#listed === listed) this.#packs = packs;
      },
      (error: unknown) => {
        if (this.#listed === listed) this.#listed = undefined;
        throw error;
      },
    );
    return (this.#listed = listed);
  }

  /** The pack whose range contains `index`. It need not have that entry. */
  at(index: number): Pack | undefined {
    const found = this.#found;
    if (found !== undefined && index >= found.first && index <= found.last) return found;
    const pack = this.#packs[this.#positionOf(index)];
    return pack !== undefined && pack.first <= index ? (this.#found = pack) : undefined;
  }

  /** The last entry of the last pack; 0 if there is none. */
  get lastIndex(): number {
    return this.#packs.at(-1)?.last ?? 0;
  }

  /** The first `limit` packs whose ranges overlap from..through. */
  within(from: number, through: number, limit: number): Pack[] {
    const start = this.#positionOf(from);
    return this.#packs.slice(start, start + limit).filter(({ first }) => first <= through);
  }

  /** Like `at`, if that pack is in the cache. */
  cachedPack(index: LogIndex): OpenPack | undefined {
    const pack = this.at(index);
    return pack && this.#cache.get(pack);
  }

  /** Like `read`, and keeps the pack in the cache. */
  async open(pack: Pack): Promise<OpenPack | undefined> {
    const known = this.#cache.get(pack) ?? this.#opening.get(pack);
    if (known !== undefined) return known;
    const opening = this.read(pack);
    this.#opening.set(pack, opening);
    try {
      const open = await opening;
      if (open !== undefined && this.at(pack.first) === pack) this.#cache.set(pack, open);
      return open;
    } finally {
      this.#opening.delete(pack);
    }
  }

  /** Undefined if the pack is damaged, or was replaced. */
  async read(pack: Pack, get = (key: Buffer) => this.#disk.get(key)): Promise<OpenPack | undefined> {
    const key = packKey(this.#group, pack);
    const value = await get(key);
    const content = value && openValue(key, value);
    return content && decodePack(this.#group, content, pack.bytes);
  }

  /** Adds a replacement of packs to `batch`. Call `replaced` when the batch is written. */
  replace(batch: DiskBatch, removed: readonly Pack[], added: readonly NewPack[]): void {
    for (const pack of removed) batch.delete(packKey(this.#group, pack));
    for (const { pack, content } of added) {
      const key = packKey(this.#group, pack);
      batch.put(key, sealValue(key, content));
    }
  }

  isIntact({ pack, value }: SealedPack): boolean {
    return pack.first <= pack.last && openValue(packKey(this.#group, pack), value) !== undefined;
  }

  /** Stores another replica's pack, which must begin after all others. */
  append(batch: DiskBatch, { pack, value }: SealedPack): void {
    invariant(pack.first > this.lastIndex, 'packs must not overlap');
    batch.put(packKey(this.#group, pack), value);
    this.#packs.push(pack);
  }

  /** Deletes the packs that reach beyond `index`. */
  deleteAfter(batch: DiskBatch, index: number): void {
    const removed = this.#packs.splice(this.#positionOf(index + 1));
    this.replace(batch, removed, []);
    for (const pack of removed) this.#cache.delete(pack);
    this.#found = undefined;
  }

  replaced(removed: readonly Pack[], added: readonly NewPack[]): void {
    const changed = [...removed, ...added.map(({ pack }) => pack)];
    if (changed.length === 0) return;
    const start = this.#positionOf(Math.min(...changed.map(({ first }) => first)));
    const end = this.#positionOf(Math.max(...changed.map(({ last }) => last)) + 1);
    const gone = new Set(removed);
    const packs = [...this.#packs.slice(start, end), ...changed].filter((pack) => !gone.has(pack));
    this.#packs.splice(start, end - start, ...packs.sort((a, b) => a.first - b.first));
    this.#found = undefined;
    for (const pack of removed) this.#cache.delete(pack);
  }

  /** Forgets all packs: the group is closed, or the state for which they were trimmed is not trustworthy. */
  void(): void {
    for (const pack of this.#packs) this.#cache.delete(pack);
    this.#packs = [];
    this.#found = undefined;
    this.#listed = Promise.resolve();
    this.hasVoidPacks = true;
  }

  async #list(): Promise<Pack[]> {
    const packs: Pack[] = [];
    for await (const key of this.#disk.keys(packsRange(this.#group))) {
      const pack = packOfKey(key);
      if (pack === undefined) continue;
      // An index that was rebuilt from old tables may have a pack and the one that replaced it. The records that only
      // the second one has are fetched from another replica, or reported as lost.
      if (pack.first > (packs.at(-1)?.last ?? 0)) packs.push(pack);
    }
    return packs;
  }

  /** Position of the first pack that ends at or after `index`. */
  #positionOf(index: number): number {
    const packs = this.#packs;
    return lowerBound(packs.length, (at) => packs[at]!.last < index);
  }
}
