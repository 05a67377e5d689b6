/**
 * A map that takes little memory, for uses with thousands of maps, most with one entry or none. An empty `Map` takes
 * 184 bytes.
 */
import { NO_ITEMS } from './collections.ts';

/** Keeps its entries in the order of their addition. No value may be undefined. */
export class SmallMap<V> {
  #onlyKey = '';
  /** At most one of the two is defined. */
  #only: V | undefined;
  #many: Map<string, V> | undefined;

  get size(): number {
    return this.#many?.size ?? (this.#only === undefined ? 0 : 1);
  }

  get(key: string): V | undefined {
    if (this.#many !== undefined) return this.#many.get(key);
    return key === this.#onlyKey ? this.#only : undefined;
  }

  set(key: string, value: V): void {
    if (this.#many !== undefined) {
      this.#many.set(key, value);
    } else if (this.#only === undefined || this.#onlyKey === key) {
      this.#onlyKey = key;
      this.#only = value;
    } else {
      this.#many = new Map<string, V>().set(this.#onlyKey, this.#only).set(key, value);
      this.#only = undefined;
    }
  }

  delete(key: string): void {
    if (this.get(key) === undefined) return;
    if (this.size === 1) this.#only = this.#many = undefined;
    else this.#many!.delete(key);
  }

  values(): Iterable<V> {
    return this.#many?.values() ?? (this.#only === undefined ? NO_ITEMS : [this.#only]);
  }
}
