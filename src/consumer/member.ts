/** Owns the record of one consumer on this replica, and the index of consumers by subject. */
import type { SubjectFilter } from '../stream/index.ts';
import { FilterIndex } from './filter-index.ts';
import type { ReplicatedConsumer } from './state/replicated-state.ts';

export interface Member {
  /** Replicated state. For a direct consumer, only its start: `Consumer` has the current state. */
  replicated: ReplicatedConsumer;
  filter: SubjectFilter | undefined;
}

/** Up to this many consumers, asking each one is faster than a lookup by subject. */
export const FEW_MEMBERS = 16;

export class MemberIndex {
  readonly #all = new Set<Member>();
  readonly #filtered = new FilterIndex<Member>();
  readonly #unfiltered = new Set<Member>();

  /** Consumers without a filter. */
  get unfiltered(): ReadonlySet<Member> {
    return this.#unfiltered;
  }

  get hasFilters(): boolean {
    return !this.#filtered.empty;
  }

  /** Consumers with a filter that matches the subject in `buffer[start, end)`. */
  filteredFor(buffer: Buffer, start: number, end: number): readonly Member[] {
    return this.#filtered.match(buffer, start, end);
  }

  /** True if any consumer's filter matches the subject in `buffer[start, end)`. */
  wants(buffer: Buffer, start: number, end: number): boolean {
    if (this.#unfiltered.size > 0) return true;
    return !this.#filtered.empty && this.#filtered.match(buffer, start, end).length > 0;
  }

  /**
   * True if `test` is true for a consumer whose filter matches the subject in `buffer[start, end)`. No other consumer is
   * tested, and none after the first success.
   */
  some(buffer: Buffer, start: number, end: number, test: (member: Member) => boolean): boolean {
    if (this.#all.size <= FEW_MEMBERS) {
      for (const member of this.#all)
        if (member.filter?.matches(buffer, start, end) !== false && test(member)) return true;
      return false;
    }
    for (const member of this.#unfiltered) if (test(member)) return true;
    return this.hasFilters && this.filteredFor(buffer, start, end).some(test);
  }

  /** True if `test` is true for a consumer that gets a subject which one of `filters` matches. No filters: any subject. */
  someOverlapping(filters: readonly string[], test: (member: Member) => boolean): boolean {
    for (const member of filters.length === 0 ? this.#all : this.#unfiltered) if (test(member)) return true;
    return filters.some((filter) => this.#filtered.someColliding(filter, test));
  }

  add(member: Member): void {
    this.#all.add(member);
    if (member.filter === undefined) this.#unfiltered.add(member);
    else for (const subject of member.filter.subjects) this.#filtered.add(subject, member);
  }

  /** Removes a consumer. Its filter must be the same as when it was added. */
  remove(member: Member): void {
    this.#all.delete(member);
    if (member.filter === undefined) this.#unfiltered.delete(member);
    else for (const subject of member.filter.subjects) this.#filtered.remove(subject, member);
  }
}
