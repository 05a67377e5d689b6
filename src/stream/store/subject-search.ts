/**
 * Finds the subjects that a filter matches, in a time that follows their number and not that of all subjects.
 *
 * Applications use many filters of few shapes, such as `user.<id>.>` for each user. So the first filter of a shape has
 * all subjects entered into a hash table by the tokens that are literal in it, and each later one finds its matches
 * there. A filter that matches a good part of the subjects gets a set of its matches instead, which needs no comparing
 * and only a bit for each subject. So does any filter while the subjects are few.
 *
 * None of this is stored, and a stream that nobody reads by wildcard has none of it. Replicas may have different
 * lookups, which change the cost of a search and never its result.
 */
import { Cache } from '../../base/collections/cache.ts';
import { runAtOnce, spend, type Sliced } from '../../base/concurrency/slices.ts';
import { hasWildcards, SubjectMatcher } from '../../base/matching/subjects.ts';
import type { SubjectFilter } from '../types.ts';
import { IdSet, type Ids } from './id-set.ts';
import type { InternedStrings } from './interned-strings.ts';
import { FilterLookup, Lookup, ShapeLookup } from './subject-lookups.ts';
import { SubjectPattern } from './subject-pattern.ts';

/** Comparing a filter with this many subjects takes about as long as the rest of a request. */
const FEW_SUBJECTS = 256;
/** A lookup of another shape will do if it leaves no more subjects than this to compare. */
const FEW_CANDIDATES = 64;
/** A filter that leaves more to compare gets a set of its matches. */
const MANY_CANDIDATES = 4096;
/** The lookups together may take as much memory as the subjects themselves, or this much. */
const MIN_LOOKUP_BYTES = 16 * 1024;
/** A shape gives way only after this many searches without it, so that shapes can't evict each other in turn. */
const IDLE_SEARCHES = 32;
/** A filter is wide if it matches `WIDE_SAMPLES` of this many subjects. */
const SAMPLES = 64;
const WIDE_SAMPLES = 3;
/** Its multiples spread evenly, whatever the period with which kinds of subjects alternate. */
const GOLDEN_RATIO = 0.618_033_988_75;
const RECENT_BYTES = 16 * 1024;
const RESULT_OVERHEAD_BYTES = 300;
const MAX_PREFIX_BYTES = 64;

/** The kinds of lookup that a search may add. */
type NewLookup = 'none' | 'shape' | 'any';

export class SubjectSearch {
  /** Every subject. */
  readonly all: Ids;
  readonly #strings: InternedStrings;
  #lookups: Lookup[] = [];
  #searches = 0;
  /** Every subject so far begins with the first `#prefixBytes` of these bytes, and is longer. */
  #prefix: Uint8Array | undefined;
  #prefixBytes = 0;
  /** The latest results, until a subject comes or goes. A request asks several questions about its filter. */
  #recent: Cache<string, { readonly ids: Ids; readonly bytes: number }> | undefined;

  constructor(strings: InternedStrings) {
    this.#strings = strings;
    this.all = new AllIds(strings);
  }

  get memoryBytes(): number {
    return this.#lookups.reduce((sum, lookup) => sum + lookup.memoryBytes, 0);
  }

  /** The subject in buffer[start, end) was given the id `id`. */
  born(id: number, buffer: Buffer, start: number, end: number): void {
    this.#shortenPrefix(buffer, start, end - 1);
    this.#recent = undefined;
    if (this.#lookups.length === 0) return;
    for (const lookup of this.#lookups) lookup.born(id);
    this.#dropUnused();
  }

  released(id: number): void {
    this.#recent = undefined;
    if (this.#lookups.length === 0) return;
    for (const lookup of this.#lookups) lookup.released(id);
    this.#dropUnused();
  }

  /**
   * The matching subjects. The result may or may not follow later changes, but stays right for each subject that exists
   * now, as long as it does.
   */
  *find(filter: SubjectFilter): Sliced<Ids> {
    for (;;) {
      const found = this.#search(filter, 'any')!;
      if (!(found instanceof Lookup)) return found;
      found.waiting++;
      while (!found.buildSlice()) yield;
      found.waiting--;
    }
  }

  findAtOnce(filter: SubjectFilter): Ids {
    const found = this.#search(filter, 'any')!;
    return found instanceof Lookup ? runAtOnce(this.find(filter)) : found;
  }

  /**
   * Like `find`, for callers that can do without. Undefined if the filter matches many, or if its lookup is not ready after
   * one more slice of building.
   */
  findIfCheap(filter: SubjectFilter): Ids | undefined {
    let found = this.#search(filter, 'shape');
    if (found instanceof Lookup) {
      found.buildSlice();
      found = this.#search(filter, 'shape');
    }
    return found instanceof Lookup ? undefined : found;
  }

  /** Like `findIfCheap`, but it begins no pass over many subjects. */
  findIfKnown(filter: SubjectFilter): Ids | undefined {
    if (this.#strings.size <= MANY_CANDIDATES) return this.findIfCheap(filter);
    const found = this.#search(filter, 'none');
    return found instanceof Lookup ? undefined : found;
  }

  /** The result, or a lookup that must be built first. Undefined if that would be a new one of a kind not allowed. */
  #search(filter: SubjectFilter, mayAdd: NewLookup): Ids | Lookup | undefined {
    const { subjects } = filter;
    if (!subjects.some(hasWildcards)) return this.#literals(subjects);
    if (subjects.length === 1 && this.#isCommonPrefix(subjects[0]!)) return this.all;
    const key = subjects.join(' ');
    const recent = this.#recent?.get(key);
    if (recent !== undefined) return recent.ids;
    this.#searches++;
    const isSmall = this.#strings.size <= FEW_SUBJECTS;
    let own = this.#lookups.find((each): each is FilterLookup => each instanceof FilterLookup && each.key === key);
    const found = own !== undefined || isSmall ? undefined : this.#byShapes(filter, mayAdd);
    if (found instanceof IdSet) this.#remember(key, found);
    if (found !== undefined) return found;
    if (own === undefined && (mayAdd === 'any' || isSmall)) own = this.#addFilter(filter, key);
    return own && (this.#use(own).isBuilt ? own.ids : own);
  }

  #remember(key: string, ids: IdSet): void {
    this.#recent ??= new Cache(RECENT_BYTES, { sizeOf: ({ bytes }) => bytes });
    this.#recent.set(key, { ids, bytes: RESULT_OVERHEAD_BYTES + key.length + ids.memoryBytes });
  }

  #literals(subjects: readonly string[]): IdSet {
    const ids = new IdSet();
    for (const subject of subjects) {
      const bytes = Buffer.from(subject);
      const id = this.#strings.find(bytes, 0, bytes.length);
      if (id >= 0) ids.add(id);
    }
    return ids;
  }

  /** Undefined if the filter is wide, has many candidates, or has a shape that gets no lookup. */
  #byShapes(filter: SubjectFilter, mayAdd: NewLookup): IdSet | ShapeLookup | undefined {
    const ids = this.#literals(filter.subjects.filter((subject) => !hasWildcards(subject)));
    let isWide: boolean | undefined;
    for (const subject of filter.subjects.filter(hasWildcards)) {
      const pattern = new SubjectPattern(subject);
      let candidates = this.#candidates(pattern, FEW_CANDIDATES);
      if (candidates === undefined) {
        if ((isWide ??= this.#isWide(filter))) return undefined;
        const own = mayAdd === 'none' ? undefined : this.#lookupFor(pattern);
        if (own?.isBuilt === false) return own;
        candidates =
          own === undefined ? this.#candidates(pattern, MANY_CANDIDATES) : own.candidates(pattern, MANY_CANDIDATES);
        if (candidates === undefined) return undefined;
      }
      for (const id of candidates) if (this.#strings.matches(id, filter)) ids.add(id);
      spend(candidates.length);
      if (ids.size > MANY_CANDIDATES) return undefined;
    }
    return ids;
  }

  /** Asks the lookups that exist. Undefined if none narrows the subjects down to `limit`. */
  #candidates(pattern: SubjectPattern, limit: number): number[] | undefined {
    for (const lookup of this.#lookups) {
      if (!(lookup instanceof ShapeLookup) || !lookup.isBuilt || !lookup.pattern.covers(pattern)) continue;
      const candidates = lookup.candidates(pattern, limit);
      if (candidates === undefined) continue;
      this.#use(lookup);
      return candidates;
    }
    return undefined;
  }

  #isWide(filter: SubjectFilter): boolean {
    const strings = this.#strings;
    let matching = 0;
    for (let sample = 0; sample < SAMPLES && matching < WIDE_SAMPLES; sample++) {
      const id = Math.floor(((sample * GOLDEN_RATIO) % 1) * strings.idLimit);
      if (strings.lengthOf(id) > 0 && strings.matches(id, filter)) matching++;
    }
    return matching === WIDE_SAMPLES;
  }

  /**
   * The lookup of the pattern's shape, or one that must be built before deciding whether that is needed. Undefined if
   * there is no room.
   */
  #lookupFor(pattern: SubjectPattern): ShapeLookup | undefined {
    const shapes = this.#lookups.filter((each) => each instanceof ShapeLookup);
    const covering = shapes.filter((each) => each.pattern.covers(pattern));
    const existing = covering.find((each) => each.pattern.shape === pattern.shape || !each.isBuilt);
    if (existing !== undefined) return this.#use(existing);
    if (!this.#makeRoom(ShapeLookup.bytesFor(this.#strings))) return undefined;
    // One lookup for `home.<id>.>` probably serves `home.<id>.*` and `home.<id>.*.state` too.
    const widened = pattern.widened();
    const triesWidened = covering.length === 0 && !this.#isWide(new SubjectMatcher([widened]));
    return this.#add(new ShapeLookup(this.#strings, triesWidened ? new SubjectPattern(widened) : pattern));
  }

  #addFilter(filter: SubjectFilter, key: string): FilterLookup {
    this.#makeRoom(FilterLookup.bytesFor(this.#strings));
    return this.#add(new FilterLookup(this.#strings, filter, key));
  }

  #add<T extends Lookup>(lookup: T): T {
    this.#lookups.push(lookup);
    return this.#use(lookup);
  }

  #use<T extends Lookup>(lookup: T): T {
    lookup.usedAt = this.#searches;
    lookup.changesSinceUse = 0;
    return lookup;
  }

  /** Drops the lookups that were used least recently, except awaited ones and busy shapes. False: there is no room. */
  #makeRoom(bytes: number): boolean {
    const strings = this.#strings;
    const used = this.#lookups.reduce((sum, lookup) => sum + lookup.reservedBytes, 0);
    let excess = used + bytes - Math.max(MIN_LOOKUP_BYTES, strings.memoryBytes);
    if (excess <= 0) return true;
    const mayGo = (lookup: Lookup): boolean =>
      lookup.waiting === 0 && (lookup instanceof FilterLookup || this.#searches - lookup.usedAt >= IDLE_SEARCHES);
    for (const oldest of this.#lookups.filter(mayGo).sort((a, b) => a.usedAt - b.usedAt)) {
      this.#lookups.splice(this.#lookups.indexOf(oldest), 1);
      if ((excess -= oldest.reservedBytes) <= 0) return true;
    }
    return false;
  }

  /** Counts a change, and drops each lookup whose upkeep since its last use has cost more than building it would. */
  #dropUnused(): void {
    spend(this.#lookups.length);
    const maxChanges = Math.max(FEW_SUBJECTS, this.#strings.size);
    for (let at = this.#lookups.length - 1; at >= 0; at--) {
      const lookup = this.#lookups[at]!;
      if (++lookup.changesSinceUse > maxChanges && lookup.waiting === 0) this.#lookups.splice(at, 1);
    }
  }

  /** True for a filter such as `orders.>` if all subjects begin with `orders.`, as those of most streams do. */
  #isCommonPrefix(subject: string): boolean {
    if (!subject.endsWith('.>')) return false;
    const prefix = Buffer.from(subject.slice(0, -1));
    return prefix.length <= this.#prefixBytes && prefix.every((byte, at) => byte === this.#prefix![at]);
  }

  #shortenPrefix(buffer: Buffer, start: number, end: number): void {
    if (this.#prefix === undefined) {
      this.#prefixBytes = Math.min(end - start, MAX_PREFIX_BYTES);
      // A `Buffer` of this size would keep a whole pool of 8 KiB alive.
      this.#prefix = new Uint8Array(buffer.subarray(start, start + this.#prefixBytes));
    }
    const maxBytes = Math.min(this.#prefixBytes, end - start);
    let common = 0;
    while (common < maxBytes && this.#prefix[common] === buffer[start + common]) common++;
    this.#prefixBytes = common;
  }
}

class AllIds implements Ids {
  readonly #strings: InternedStrings;

  constructor(strings: InternedStrings) {
    this.#strings = strings;
  }

  get size(): number {
    return this.#strings.size;
  }

  has(): boolean {
    return true;
  }

  next(from: number): number {
    return this.#strings.nextId(from);
  }
}
