/**
 * The subjects of a filter that matches only few. A scan then knows from their first and last sequences, and from the
 * summaries of the blocks, which messages it can skip.
 */
import type { SubjectFilter } from '../types.ts';
import type { Block } from './block.ts';
import type { Ids } from './id-set.ts';
import type { MessageStore } from './message-store.ts';

/** With more subjects, looking at each takes longer than scanning for the next message of any. */
const MAX_SUBJECTS = 1024;

export class FewSubjects {
  readonly ids: Ids;
  /** Later messages may have subjects that `ids` lacks, or reuse its ids for others. */
  readonly throughSeq: number;
  readonly #store: MessageStore;
  /** A store that was cleared may use sequences again. */
  readonly #clears: number;

  private constructor(store: MessageStore, ids: Ids) {
    this.ids = ids;
    this.throughSeq = store.lastSeq;
    this.#store = store;
    this.#clears = store.subjects.clears;
  }

  /** Undefined if the filter matches many subjects, or if finding out would take long. */
  static of(store: MessageStore, filter: SubjectFilter): FewSubjects | undefined {
    const ids = store.subjects.selectIfCheap(filter);
    return ids === undefined || ids.size > MAX_SUBJECTS ? undefined : new FewSubjects(store, ids);
  }

  /** True if `ids` decides whether the message at `seq` matches. */
  knows(seq: number): boolean {
    return seq <= this.throughSeq && this.#clears === this.#store.subjects.clears;
  }

  /** The lowest sequence at or after `from` that may match; at most `throughSeq + 1`. `from` must be known. */
  skip(from: number): number {
    const { subjects, table } = this.#store;
    const across: number[] = [];
    let next = this.throughSeq + 1;
    for (let id = this.ids.next(0); id >= 0; id = this.ids.next(id + 1)) {
      if (!subjects.isLive(id) || subjects.lastBound(id) < from) continue;
      const first = subjects.lowestSeq(id);
      if (first < from) across.push(id);
      next = Math.min(next, first < from ? subjects.lastBound(id) : first);
    }
    if (across.length === 0) return next;
    const block = table.firstBetween(from, next, (each) => mayHoldAny(each, across));
    return block === undefined ? next : Math.max(from, block.firstSeq);
  }
}

export function mayHoldAny(block: Block, ids: readonly number[]): boolean {
  for (const id of ids) if (block.mayHold(id)) return true;
  return false;
}
