/** A sorted set of strings, split into short lists so that adding or deleting one takes the same time at any size. */
import { lowerBound } from '../../base/collections/lower-bound.ts';

const MAX_LIST_LENGTH = 512;

export class SortedKeys {
  /** None is empty. */
  #lists: string[][] = [];

  /** `key` must not be in the set. */
  add(key: string): void {
    const position = Math.min(this.#listFor(key), this.#lists.length - 1);
    const list = this.#lists[position];
    if (list === undefined) {
      this.#lists.push([key]);
      return;
    }
    list.splice(positionIn(list, key), 0, key);
    if (list.length > MAX_LIST_LENGTH) this.#lists.splice(position + 1, 0, list.splice(MAX_LIST_LENGTH / 2));
  }

  /** `key` must be in the set. */
  delete(key: string): void {
    const position = this.#listFor(key);
    const list = this.#lists[position]!;
    list.splice(positionIn(list, key), 1);
    if (list.length === 0) this.#lists.splice(position, 1);
  }

  /** A copy of the next few keys at or after `key`; empty only if there are none. */
  from(key: string): string[] {
    const list = this.#lists[this.#listFor(key)] ?? [];
    return list.slice(positionIn(list, key));
  }

  clear(): void {
    this.#lists = [];
  }

  /** Position of the first list that ends at or after `key`. */
  #listFor(key: string): number {
    const lists = this.#lists;
    return lowerBound(lists.length, (at) => lists[at]!.at(-1)! < key);
  }
}

function positionIn(list: readonly string[], key: string): number {
  return lowerBound(list.length, (at) => list[at]! < key);
}
