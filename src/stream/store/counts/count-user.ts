/** Holds one mark in the count of a filter. The count itself is opened only when the first mark is needed. */
import type { Sliced } from '../../../base/concurrency/slices.ts';
import type { KeptCount, SubjectFilter } from '../../types.ts';
import type { StoreView } from '../store-view.ts';
import { reach } from './counting.ts';
import type { Anchor, MarkedCount } from './marked-count.ts';

/** A count that took more than about half a second should outlive a crash. */
const SLICES_WORTH_SAVING = 256;

/** The counts of all filters. */
export interface CountOwner {
  /** True if a mark that took long to find is in no checkpoint yet. */
  isWorthSaving: boolean;
  /** Each call needs its `close`. */
  open(filter: SubjectFilter): MarkedCount;
  close(count: MarkedCount): void;
  /** Notes whether the user's mark is far from where it should be. The owner then calls `catchUp`. */
  setBehind(user: CountUser, isBehind: boolean): void;
}

export class CountUser implements KeptCount {
  readonly #store: StoreView;
  readonly #owner: CountOwner;
  readonly #filter: SubjectFilter;
  #count: MarkedCount | undefined;
  #mark: number | undefined;
  #wanted = 0;
  #isClosed = false;

  constructor(store: StoreView, owner: CountOwner, filter: SubjectFilter) {
    this.#owner = owner;
    this.#store = store;
    this.#filter = filter;
  }

  follow(seq: number): void {
    const { lastSeq, blockSlots } = this.#store;
    this.#wanted = seq;
    if (this.#mark !== undefined && Math.abs(seq - this.#mark) <= blockSlots) return;
    // A reader that keeps up costs no scan: nothing matches after the end of the stream.
    if (this.#mark !== undefined && lastSeq - seq < blockSlots)
      this.setMark({ seq: Math.max(seq, lastSeq + 1), matches: 0 });
    else this.#owner.setBehind(this, true);
  }

  *catchUp(): Sliced<void> {
    this.#owner.setBehind(this, false);
    yield* this.moveTo(this.#wanted);
  }

  *moveTo(seq: number): Sliced<void> {
    if (this.#isClosed) return;
    // The work keeps the count open, even if this user is closed meanwhile.
    const count = this.#owner.open(this.#filter);
    const work = reach(this.#store, count, seq);
    let [step, slices] = [work.next(), 1];
    for (; step.done !== true; step = work.next(), slices++) yield;
    this.#setMarkUnlessClosed(step.value);
    if (slices > SLICES_WORTH_SAVING) this.#owner.isWorthSaving = true;
    this.#owner.close(count);
  }

  setMark(anchor: Anchor): MarkedCount {
    const count = (this.#count ??= this.#owner.open(this.#filter));
    count.hold(anchor);
    if (this.#mark !== undefined) count.release(this.#mark);
    this.#mark = anchor.seq;
    return count;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#owner.setBehind(this, false);
    if (this.#count === undefined) return;
    this.#count.release(this.#mark!);
    this.#owner.close(this.#count);
  }

  #setMarkUnlessClosed(anchor: Anchor): void {
    if (!this.#isClosed) this.setMark(anchor);
  }
}
