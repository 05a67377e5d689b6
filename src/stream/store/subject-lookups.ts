/**
 * The two kinds of lookup from which a search answers filters (subject-search.ts). Each is built by one pass over the
 * subjects, in slices, and is then kept up to date as subjects come and go.
 */
import { spend } from '../../base/concurrency/slices.ts';
import type { SubjectFilter } from '../types.ts';
import { IdSet } from './id-set.ts';
import type { InternedStrings } from './interned-strings.ts';
import { KeyTable } from './key-table.ts';
import { NO_KEY, type SubjectPattern } from './subject-pattern.ts';

const SUBJECTS_PER_SLICE = 16_384;
const TABLE_BYTES_PER_ID = 7;
/** A bit for each id, with room to grow. */
const SET_BYTES_PER_ID = 5 / 32;
const SET_OVERHEAD_BYTES = 1024;

export abstract class Lookup {
  /** Number of the search that last used it. */
  usedAt = 0;
  /** Subjects that were added or removed since then. */
  changesSinceUse = 0;
  /** Requests that wait for it to be built. */
  waiting = 0;
  isBuilt = false;
  protected readonly strings: InternedStrings;
  /** Until it is built, only the subjects with ids below this one are entered. */
  #builtBelow = 0;

  constructor(strings: InternedStrings) {
    this.strings = strings;
  }

  abstract get memoryBytes(): number;

  /** The memory that it may take once it is built. */
  abstract get reservedBytes(): number;

  /** Returns `isBuilt`. */
  buildSlice(): boolean {
    for (let left = SUBJECTS_PER_SLICE; left > 0 && !this.isBuilt; left--) {
      const id = this.strings.nextId(this.#builtBelow);
      if (id < 0) {
        this.isBuilt = true;
      } else {
        this.add(id);
        spend(2);
        this.#builtBelow = id + 1;
      }
    }
    return this.isBuilt;
  }

  born(id: number): void {
    if (this.isBuilt || id < this.#builtBelow) this.add(id);
  }

  abstract released(id: number): void;

  protected abstract add(id: number): void;
}

/** All subjects by their key in one shape. It serves every filter of that shape. */
export class ShapeLookup extends Lookup {
  /** Any pattern of the shape. */
  readonly pattern: SubjectPattern;
  #table: KeyTable;

  constructor(strings: InternedStrings, pattern: SubjectPattern) {
    super(strings);
    this.pattern = pattern;
    this.#table = new KeyTable(strings.idLimit);
  }

  static bytesFor({ idLimit }: InternedStrings): number {
    return idLimit * TABLE_BYTES_PER_ID;
  }

  get memoryBytes(): number {
    return this.#table.memoryBytes;
  }

  get reservedBytes(): number {
    return ShapeLookup.bytesFor(this.strings);
  }

  /** The subjects that may match a pattern which the shape covers. Undefined if there are more than `limit`. */
  candidates({ bytes }: SubjectPattern, limit: number): number[] | undefined {
    return this.#table.find(this.pattern.keyOf(bytes, 0, bytes.length), limit);
  }

  released(id: number): void {
    if (id < this.#table.idLimit) this.#table.delete(id);
  }

  protected add(id: number): void {
    if (id >= this.#table.idLimit) this.#grow(id);
    const start = this.strings.startOf(id);
    const key = this.pattern.keyOf(this.strings.segment(id), start, start + this.strings.lengthOf(id));
    if (key !== NO_KEY) this.#table.add(id, key);
  }

  /** Only a small table is outgrown, so this is no more than a slice of work. */
  #grow(newId: number): void {
    const { idLimit } = this.#table;
    this.#table = new KeyTable(newId);
    for (let id = this.strings.nextId(0); id >= 0 && id < idLimit; id = this.strings.nextId(id + 1)) this.born(id);
  }
}

/** The subjects that one filter matches. */
export class FilterLookup extends Lookup {
  readonly ids = new IdSet();
  /** The subjects of the filter as one text. */
  readonly key: string;
  readonly #filter: SubjectFilter;

  constructor(strings: InternedStrings, filter: SubjectFilter, key: string) {
    super(strings);
    this.#filter = filter;
    this.key = key;
  }

  static bytesFor({ idLimit }: InternedStrings): number {
    return SET_OVERHEAD_BYTES + idLimit * SET_BYTES_PER_ID;
  }

  get memoryBytes(): number {
    return this.ids.memoryBytes;
  }

  get reservedBytes(): number {
    return Math.max(this.memoryBytes, FilterLookup.bytesFor(this.strings));
  }

  released(id: number): void {
    this.ids.delete(id);
  }

  protected add(id: number): void {
    if (this.strings.matches(id, this.#filter)) this.ids.add(id);
  }
}
