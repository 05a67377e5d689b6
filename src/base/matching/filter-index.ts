/** Finds the values, such as consumers, whose filters match a subject, with a trie of the filters and a cache of recent answers. */
import { byteString } from '../text/byte-string.ts';
import { Cache } from '../collections/cache.ts';
import { SubjectTrie } from './subject-trie.ts';
import { SmallSet } from '../collections/small-set.ts';

/** Subjects whose values are cached until a filter changes. */
const MAX_CACHED_SUBJECTS = 4096;

/** The values that have the same filter. */
interface Group<T> {
  readonly number: number;
  readonly values: SmallSet<T>;
}

export class FilterIndex<T> {
  readonly #groups = new SubjectTrie<Group<T>>();
  #lastNumber = 0;
  readonly #bySubject = new Cache<string, readonly T[]>(MAX_CACHED_SUBJECTS);
  /** Answers by the numbers of the groups that they merge, which many subjects share. */
  readonly #byGroups = new Cache<string, readonly T[]>(MAX_CACHED_SUBJECTS);

  get empty(): boolean {
    return this.#groups.size === 0;
  }

  add(filter: string, value: T): void {
    const key = byteString(filter);
    let group = this.#groups.get(key);
    if (group === undefined) this.#groups.set(key, (group = { number: ++this.#lastNumber, values: new SmallSet() }));
    group.values.add(value);
    this.#forgetAnswers();
  }

  remove(filter: string, value: T): void {
    const key = byteString(filter);
    const values = this.#groups.get(key)?.values;
    values?.delete(value);
    if (values?.size === 0) this.#groups.delete(key);
    this.#forgetAnswers();
  }

  /**
   * Values with a filter that matches the literal subject in `buffer[start, end)`: each once, in no particular order.
   * Until a filter changes, two subjects matched by the same filters return the same array.
   */
  match(buffer: Buffer, start: number, end: number): readonly T[] {
    const subject = buffer.toString('latin1', start, end);
    return this.#bySubject.get(subject) ?? this.#bySubject.set(subject, this.#merge(this.#groups.matching(subject)));
  }

  /** True if `test` is true for a value with a filter that matches some subject which `filter` matches as well. */
  someColliding(filter: string, test: (value: T) => boolean): boolean {
    const passes = ({ values }: Group<T>): boolean => {
      for (const value of values) if (test(value)) return true;
      return false;
    };
    return this.#groups.findColliding(byteString(filter), passes) !== undefined;
  }

  #merge(groups: readonly Group<T>[]): readonly T[] {
    let key = '';
    for (const { number } of groups) key += `${number}.`;
    const known = this.#byGroups.get(key);
    return known ?? this.#byGroups.set(key, [...new Set(groups.flatMap(({ values }) => [...values]))]);
  }

  #forgetAnswers(): void {
    this.#bySubject.clear();
    this.#byGroups.clear();
  }
}
