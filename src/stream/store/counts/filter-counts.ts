/**
 * Keeps one count with marks (marked-count.ts) for each filter in use, and updates them as messages come and go. Every
 * replica has a mark near the position of each consumer, so a new leader knows how many messages are pending without
 * reading the stream. The counts are local: replicas may have different marks, and get the same results.
 */
import { FilterIndex } from '../../../base/matching/filter-index.ts';
import { runAtOnce, spend, type Sliced } from '../../../base/concurrency/slices.ts';
import { hasWildcards, SubjectMatcher } from '../../../base/matching/subjects.ts';
import type { SubjectFilter } from '../../types.ts';
import type { StoreView } from '../store-view.ts';
import { CountUser, type CountOwner } from './count-user.ts';
import { countQuickly, quickBlocks } from './counting.ts';
import { MarkedCount, type Anchor } from './marked-count.ts';

const UNKNOWN = 0;
const MAX_GROUPS = 0xffff;
/** Finding the filters of a subject in the trie. */
const MATCH_EFFORT = 16;
const NO_COUNTS: readonly MarkedCount[] = [];
const NO_GROUPS = new Uint16Array(0);
const EMPTY_TOKEN = /^\.|\.\.|\.$/;

export interface SavedCount {
  readonly subjects: readonly string[];
  readonly lastMatchBound: number;
  readonly anchors: readonly Anchor[];
}

export class FilterCounts implements CountOwner {
  readonly #store: StoreView;
  /** By the subjects of their filters, as one text. */
  readonly #counts = new Map<string, MarkedCount>();
  #index: FilterIndex<MarkedCount> | undefined;
  /** For each subject id, the number of the group of counts whose filters match it; `UNKNOWN` until it is needed. */
  #groupOf = NO_GROUPS;
  #groups: (readonly MarkedCount[])[] = [NO_COUNTS];
  #groupNumbers: Map<readonly MarkedCount[], number> | undefined;
  /** The users whose marks are far from where they should be. */
  readonly #behind = new Set<CountUser>();
  /** They hold the marks of a checkpoint until the consumers have set their own. */
  #restored: CountUser[] = [];
  /** Called when `hasWork` may have become true. */
  onWork: (() => void) | undefined;
  isWorthSaving = false;

  constructor(store: StoreView) {
    this.#store = store;
  }

  /** True if the store must report its changes. */
  get isActive(): boolean {
    return this.#counts.size > 0;
  }

  get residentBytes(): number {
    return this.#groupOf.byteLength;
  }

  // --- Counting ---

  /** Number of live matching messages at or after `from`. Undefined if finding it takes long. */
  quickly(filter: SubjectFilter | undefined, from: number): number | undefined {
    const marked = filter && this.isActive ? this.#counts.get(keyOf(filter)) : undefined;
    return countQuickly(this.#store, filter, { from, marked });
  }

  /** Like `quickly`, however long it takes. */
  atOnce(filter: SubjectFilter | undefined, from: number): number {
    const quick = this.quickly(filter, from);
    if (quick !== undefined) return quick;
    const user = this.keep(filter!);
    runAtOnce(user.moveTo(from));
    const count = this.quickly(filter, from)!;
    user.close();
    return count;
  }

  keep(filter: SubjectFilter): CountUser {
    return new CountUser(this.#store, this, filter);
  }

  setBehind(user: CountUser, isBehind: boolean): void {
    if (!isBehind) this.#behind.delete(user);
    else if (!this.#behind.has(user)) {
      this.#behind.add(user);
      this.onWork?.();
    }
  }

  /** A stream that is small enough for a quick count needs no marks. */
  get hasWork(): boolean {
    const isSmall = this.#store.table.blocks.length <= quickBlocks(this.#store);
    return (this.#behind.size > 0 && !isSmall) || this.#restored.length > 0;
  }

  /** Moves one mark that is behind. */
  *work(): Sliced<void> {
    const [user] = this.#behind;
    if (user !== undefined) yield* user.catchUp();
    if (this.#behind.size === 0) for (const restored of this.#restored.splice(0)) restored.close();
  }

  // --- Changes of the store ---

  /** Call it after the subject has counted the message. */
  added(id: number, seq: number): void {
    // The id may have belonged to another subject.
    if (id < this.#groupOf.length && this.#store.subjects.countOf(id) === 1) this.#groupOf[id] = UNKNOWN;
    for (const count of this.#countsOf(id)) count.added(seq);
  }

  /** Call it before the subject loses the message. */
  removed(id: number, seq: number): void {
    for (const count of this.#countsOf(id)) count.removed(seq);
  }

  cleared(): void {
    for (const count of this.#counts.values()) count.cleared();
    this.#forgetGroups();
  }

  // --- Checkpoints ---

  /** Leaves out the counts of single subjects that are read to their end: a start finds those at once. */
  save(): SavedCount[] {
    const saved: SavedCount[] = [];
    for (const count of this.#counts.values()) {
      const { filter, lastMatchBound } = count;
      const anchors = count.anchors();
      const isTrivial = anchors.every(({ matches }) => matches === 0) && !filter.subjects.some(hasWildcards);
      if (!isTrivial) saved.push({ subjects: filter.subjects, lastMatchBound, anchors });
    }
    return saved;
  }

  restore(saved: readonly SavedCount[]): void {
    for (const { subjects, lastMatchBound, anchors } of saved) {
      const filter = new SubjectMatcher(subjects);
      for (const anchor of anchors) {
        const user = this.keep(filter);
        user.setMark(anchor).lastMatchBound = lastMatchBound;
        this.#restored.push(user);
      }
    }
  }

  open(filter: SubjectFilter): MarkedCount {
    const key = keyOf(filter);
    let count = this.#counts.get(key);
    if (count === undefined) {
      this.#counts.set(key, (count = new MarkedCount(filter, this.#store.lastSeq)));
      this.#index ??= new FilterIndex();
      for (const subject of filter.subjects) this.#index.add(subject, count);
      this.#forgetGroups();
    }
    count.users++;
    return count;
  }

  close(count: MarkedCount): void {
    if (--count.users > 0) return;
    this.#counts.delete(keyOf(count.filter));
    for (const subject of count.filter.subjects) this.#index!.remove(subject, count);
    if (!this.isActive) this.#index = undefined;
    this.#forgetGroups();
  }

  #countsOf(id: number): readonly MarkedCount[] {
    const known = id < this.#groupOf.length ? this.#groupOf[id]! : UNKNOWN;
    const counts = known === UNKNOWN ? this.#findCounts(id) : this.#groups[known]!;
    spend(counts.length);
    return counts;
  }

  #findCounts(id: number): readonly MarkedCount[] {
    const { subjects } = this.#store;
    const subject = subjects.bytesOf(id);
    spend(MATCH_EFFORT);
    // The trie matches no such subject, but a filter may.
    if (EMPTY_TOKEN.test(subject.toString('latin1'))) {
      return [...this.#counts.values()].filter(({ filter }) => subjects.matches(id, filter));
    }
    const counts = this.#index!.match(subject, 0, subject.length);
    if (this.#groups.length > MAX_GROUPS) this.#forgetGroups();
    const numbers = (this.#groupNumbers ??= new Map<readonly MarkedCount[], number>());
    if (!numbers.has(counts)) numbers.set(counts, this.#groups.push(counts) - 1);
    if (id >= this.#groupOf.length) {
      const former = this.#groupOf;
      (this.#groupOf = new Uint16Array(Math.ceil(subjects.idLimit * 1.25))).set(former);
    }
    this.#groupOf[id] = numbers.get(counts)!;
    return counts;
  }

  #forgetGroups(): void {
    this.#groupOf = NO_GROUPS;
    this.#groups = [NO_COUNTS];
    this.#groupNumbers = undefined;
  }
}

function keyOf({ subjects }: SubjectFilter): string {
  return subjects.length === 1 ? subjects[0]! : subjects.join(' ');
}
