/**
 * The entry for one consumer in its stream's registry, with its replicated state and its filter, and an index that
 * finds the consumers for a subject.
 */
import { FilterIndex } from '../base/matching/filter-index.ts';
import type { SubjectFilter } from '../stream/index.ts';
import type { ReplicatedConsumer } from './state/replicated-state.ts';

export interface Registration {
  /** Replicated state. For a direct consumer, only its start: `Consumer` has the current state. */
  replicated: ReplicatedConsumer;
  filter: SubjectFilter | undefined;
}

/** Up to this many consumers, asking each one is faster than a lookup by subject. */
export const FEW_CONSUMERS = 16;

export class RegistrationIndex {
  readonly #all = new Set<Registration>();
  readonly #filtered = new FilterIndex<Registration>();
  readonly #unfiltered = new Set<Registration>();

  /** Consumers without a filter. */
  get unfiltered(): ReadonlySet<Registration> {
    return this.#unfiltered;
  }

  get hasFilters(): boolean {
    return !this.#filtered.empty;
  }

  /** Consumers with a filter that matches the subject in `buffer[start, end)`. */
  filteredFor(buffer: Buffer, start: number, end: number): readonly Registration[] {
    return this.#filtered.match(buffer, start, end);
  }

  /** True if any consumer's filter matches the subject in `buffer[start, end)`. */
  wants(buffer: Buffer, start: number, end: number): boolean {
    if (this.#unfiltered.size > 0) return true;
    return !this.#filtered.empty && this.#filtered.match(buffer, start, end).length > 0;
  }

  /**
   * True if `test` is true for a consumer whose filter matches the subject in `buffer[start, end)`. No other consumer
   * is tested, and none after the first success.
   */
  some(buffer: Buffer, start: number, end: number, test: (registration: Registration) => boolean): boolean {
    if (this.#all.size <= FEW_CONSUMERS) {
      for (const registration of this.#all)
        if (registration.filter?.matches(buffer, start, end) !== false && test(registration)) return true;
      return false;
    }
    for (const registration of this.#unfiltered) if (test(registration)) return true;
    return this.hasFilters && this.filteredFor(buffer, start, end).some(test);
  }

  /**
   * True if `test` is true for a consumer that gets a subject which one of `filters` matches. No filters: any subject.
   */
  someOverlapping(filters: readonly string[], test: (registration: Registration) => boolean): boolean {
    for (const registration of filters.length === 0 ? this.#all : this.#unfiltered) if (test(registration)) return true;
    return filters.some((filter) => this.#filtered.someColliding(filter, test));
  }

  add(registration: Registration): void {
    this.#all.add(registration);
    if (registration.filter === undefined) this.#unfiltered.add(registration);
    else for (const subject of registration.filter.subjects) this.#filtered.add(subject, registration);
  }

  /** Gives a consumer another filter. A long list often changes by a few subjects, so the others stay in place. */
  setFilter(registration: Registration, filter: SubjectFilter | undefined): void {
    const leaving = new Set(registration.filter?.subjects);
    for (const subject of filter?.subjects ?? [])
      if (!leaving.delete(subject)) this.#filtered.add(subject, registration);
    for (const subject of leaving) this.#filtered.remove(subject, registration);
    if (filter === undefined) this.#unfiltered.add(registration);
    else this.#unfiltered.delete(registration);
    registration.filter = filter;
  }

  /** Removes a consumer. Only `setFilter` may have changed its filter. */
  remove(registration: Registration): void {
    this.#all.delete(registration);
    if (registration.filter === undefined) this.#unfiltered.delete(registration);
    else for (const subject of registration.filter.subjects) this.#filtered.remove(subject, registration);
  }
}
