/**
 * A set that takes little memory, for uses with thousands of sets, most with one value or none. An empty `Set` takes
 * 152 bytes.
 */
import { NO_ITEMS } from './collections.ts';

/** Keeps its values in the order of their addition. None may be undefined. */
export class SmallSet<T> {
  /** At most one of the two is defined. */
  #only: T | undefined;
  #many: Set<T> | undefined;

  get size(): number {
    return this.#many?.size ?? (this.#only === undefined ? 0 : 1);
  }

  has(value: T): boolean {
    return this.#many?.has(value) ?? this.#only === value;
  }

  add(value: T): this {
    if (this.#many !== undefined) {
      this.#many.add(value);
    } else if (this.#only === undefined || this.#only === value) {
      this.#only = value;
    } else {
      this.#many = new Set<T>().add(this.#only).add(value);
      this.#only = undefined;
    }
    return this;
  }

  /** Returns false if the value was not there. */
  delete(value: T): boolean {
    if (!this.has(value)) return false;
    if (this.size === 1) this.clear();
    else this.#many!.delete(value);
    return true;
  }

  clear(): void {
    this.#only = this.#many = undefined;
  }

  /** The set must not change during the iteration. */
  [Symbol.iterator](): Iterator<T> {
    return (this.#many ?? (this.#only === undefined ? NO_ITEMS : [this.#only])).values();
  }
}
