/** A set of log indexes, kept as sorted, disjoint, inclusive ranges. The last range may end at Infinity. */
import { lowerBound } from '../base/collections/lower-bound.ts';
import type { LogIndex } from './format/entry.ts';

export class IndexRanges {
  /** The ranges as first, last, first, last, ... in ascending order. */
  readonly #bounds: number[] = [];

  static from(ranges: Iterable<readonly [number, number]>): IndexRanges {
    const set = new IndexRanges();
    for (const [first, last] of ranges) set.addRange(first, last);
    return set;
  }

  static of(indexes: Iterable<number>): IndexRanges {
    const set = new IndexRanges();
    for (const index of indexes) set.addRange(index, index);
    return set;
  }

  get isEmpty(): boolean {
    return this.#bounds.length === 0;
  }

  /** Number of indexes. */
  get size(): number {
    return this.ranges().reduce((sum, [first, last]) => sum + last - first + 1, 0);
  }

  /** The lowest range; undefined if the set is empty. */
  get first(): [number, number] | undefined {
    return this.isEmpty ? undefined : [this.#bounds[0]!, this.#bounds[1]!];
  }

  /** 0 if the set is empty. */
  get highest(): number {
    return this.#bounds.at(-1) ?? 0;
  }

  /** The first `count` indexes. */
  lowest(count: number): LogIndex[] {
    const bounds = this.#bounds;
    const indexes: LogIndex[] = [];
    for (let at = 0; at < bounds.length && indexes.length < count; at += 2) {
      for (let index = bounds[at]!; index <= bounds[at + 1]! && indexes.length < count; index++)
        indexes.push(index as LogIndex);
    }
    return indexes;
  }

  /** Visits each index, so the set must be small. */
  filter(isKept: (index: LogIndex) => boolean): IndexRanges {
    return IndexRanges.of(this.lowest(Infinity).filter(isKept));
  }

  /** The ranges, joined where at most `maxGap` indexes lie between them. */
  spans(maxGap: number): [number, number][] {
    const spans: [number, number][] = [];
    for (const [first, last] of this.ranges()) {
      const span = spans.at(-1);
      if (span !== undefined && first - span[1] - 1 <= maxGap) span[1] = last;
      else spans.push([first, last]);
    }
    return spans;
  }

  has(index: number): boolean {
    return this.overlaps(index, index);
  }

  addRange(first: number, last: number): void {
    const bounds = this.#bounds;
    if (first > last) return;
    // Indexes usually arrive in order, and are appended without a search.
    if (bounds.length === 0 || first > bounds[bounds.length - 1]! + 1) {
      bounds.push(first, last);
      return;
    }
    const start = this.#startFor(first - 1);
    let end = start;
    let low = first;
    let high = last;
    while (end < bounds.length && bounds[end]! <= last + 1) {
      low = Math.min(low, bounds[end]!);
      high = Math.max(high, bounds[end + 1]!);
      end += 2;
    }
    bounds.splice(start, end - start, low, high);
  }

  /** True if the set contains an index in first..last. */
  overlaps(first: number, last: number): boolean {
    const start = this.#bounds[this.#startFor(first)];
    return start !== undefined && start <= last;
  }

  remove(first: number, last: number): void {
    const bounds = this.#bounds;
    const start = this.#startFor(first);
    let end = start;
    while (end < bounds.length && bounds[end]! <= last) end += 2;
    if (first > last || end === start) return;
    const before = bounds[start]! < first ? [bounds[start]!, first - 1] : [];
    const after = bounds[end - 1]! > last ? [last + 1, bounds[end - 1]!] : [];
    bounds.splice(start, end - start, ...before, ...after);
  }

  addAll(other: IndexRanges): void {
    for (const [first, last] of other.ranges()) this.addRange(first, last);
  }

  /** The indexes in this set that are not in `other`. */
  without(other: IndexRanges): IndexRanges {
    const rest = new IndexRanges();
    const holes = other.ranges();
    let hole = 0;
    for (const [first, last] of this.ranges()) {
      let from = first;
      while (hole < holes.length && holes[hole]![1] < from) hole++;
      for (let at = hole; at < holes.length && holes[at]![0] <= last; at++) {
        rest.addRange(from, holes[at]![0] - 1);
        from = holes[at]![1] + 1;
      }
      rest.addRange(from, last);
    }
    return rest;
  }

  and(other: IndexRanges): IndexRanges {
    return this.without(this.without(other));
  }

  /** The indexes of this set in first..last. */
  within(first: number, last: number): IndexRanges {
    return IndexRanges.from(this.ranges().map(([low, high]) => [Math.max(first, low), Math.min(last, high)]));
  }

  ranges(): [number, number][] {
    const ranges: [number, number][] = [];
    for (let at = 0; at < this.#bounds.length; at += 2) ranges.push([this.#bounds[at]!, this.#bounds[at + 1]!]);
    return ranges;
  }

  /** Such as `1-5,9`. */
  toString(): string {
    return this.ranges()
      .map(([first, last]) => (first === last ? first : `${first}-${last}`))
      .join();
  }

  /** Position in `#bounds` of the first range that ends at or after `index`. */
  #startFor(index: number): number {
    const bounds = this.#bounds;
    return 2 * lowerBound(bounds.length / 2, (at) => bounds[at * 2 + 1]! < index);
  }
}
