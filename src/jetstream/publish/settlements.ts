/**
 * Numbers the submissions to a stream, and lets a caller wait until all earlier ones are settled. They may settle in any
 * order. A wait costs the same however many are open.
 */
import { renewedIfEmpty } from '../../base/collections/collections.ts';
import { Fifo } from '../../base/collections/fifo.ts';

interface Wait {
  /** It ends when all lower numbers are settled. */
  readonly before: number;
  readonly end: () => void;
}

export class Settlements {
  #open = new Set<number>();
  /** The lowest open number, or `#next` if there is none. */
  #oldest = 0;
  #next = 0;
  readonly #waits = new Fifo<Wait>();

  get openCount(): number {
    return this.#open.size;
  }

  /** The number that `open` returns next. */
  get next(): number {
    return this.#next;
  }

  isOpen(number: number): boolean {
    return this.#open.has(number);
  }

  /** Returns the number of a new submission. */
  open(): number {
    this.#open.add(this.#next);
    return this.#next++;
  }

  /** Further calls with the same number do nothing. */
  settle(number: number): void {
    if (!this.#open.delete(number)) return;
    this.#open = renewedIfEmpty(this.#open);
    while (this.#oldest < this.#next && !this.#open.has(this.#oldest)) this.#oldest++;
    while ((this.#waits.first?.before ?? Infinity) <= this.#oldest) this.#waits.shift()!.end();
  }

  /** Resolves when the submissions that are open now have settled. */
  allSettled(): Promise<void> {
    if (this.#open.size === 0) return Promise.resolve();
    return new Promise((end) => {
      this.#waits.push({ before: this.#next, end });
    });
  }
}
