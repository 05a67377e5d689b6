/**
 * A heap of numbers, ordered by their deadlines. A number that is no longer needed stays until its deadline, or until
 * the sweep finds it: each `push` checks two others. So the heap holds at most about twice the numbers that are needed.
 */
import { type Heap, restoreOrder } from '../../base/collections/heap.ts';
import { Float64Column } from '../store/columns.ts';

const SWEPT_PER_ADDED = 2;

export class DeadlineHeap implements Heap {
  readonly #isWanted: (key: number) => boolean;
  readonly #deadlines = new Float64Column();
  readonly #keys = new Float64Column();
  #size = 0;
  #sweep = 0;

  constructor(isWanted: (key: number) => boolean) {
    this.#isWanted = isWanted;
  }

  /** Earliest deadline; Infinity if the heap is empty. */
  get next(): number {
    return this.#size === 0 ? Infinity : this.#deadlines.get(0);
  }

  push(deadline: number, key: number): void {
    for (let looked = 0; looked < SWEPT_PER_ADDED && this.#size > 0; looked++) this.#sweepOne();
    this.#deadlines.reserve(this.#size + 1);
    this.#keys.reserve(this.#size + 1);
    this.#put(this.#size++, deadline, key);
    restoreOrder(this, this.#size - 1);
  }

  /** Removes the number with the earliest deadline and returns it. The heap must not be empty. */
  pop(): number {
    const key = this.#keys.get(0);
    this.#removeAt(0);
    return key;
  }

  clear(): void {
    this.#size = 0;
  }

  #sweepOne(): void {
    if (this.#sweep >= this.#size) this.#sweep = 0;
    if (this.#isWanted(this.#keys.get(this.#sweep))) this.#sweep++;
    else this.#removeAt(this.#sweep);
  }

  #removeAt(at: number): void {
    const last = --this.#size;
    if (at === last) return;
    this.#put(at, this.#deadlines.get(last), this.#keys.get(last));
    restoreOrder(this, at);
  }

  get size(): number {
    return this.#size;
  }

  deadlineAt(position: number): number {
    return this.#deadlines.get(position);
  }

  swap(position: number, other: number): void {
    const deadline = this.#deadlines.get(position);
    const key = this.#keys.get(position);
    this.#put(position, this.#deadlines.get(other), this.#keys.get(other));
    this.#put(other, deadline, key);
  }

  #put(at: number, deadline: number, key: number): void {
    this.#deadlines.set(at, deadline);
    this.#keys.set(at, key);
  }
}
