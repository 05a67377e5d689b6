/**
 * The subjects of a filter that matches only few. A scan then knows from their first and last sequences, and from a
 * sieve, which messages it can skip.
 */
import { SliceMeter, spend } from '../../base/concurrency/slices.ts';
import { BlockSieve } from './block-sieve.ts';
import type { Ids } from './id-set.ts';
import type { StoreView } from './store-view.ts';

/** With more subjects, looking at each takes longer than scanning for the next message of any. */
const MAX_SUBJECTS = 1024;

export class FewSubjects {
  readonly ids: Ids;
  /** Later messages may have subjects that `ids` lacks, or reuse its ids for others. */
  readonly throughSeq: number;
  readonly sieve: BlockSieve;
  readonly #listed: number[] = [];
  readonly #store: StoreView;
  /** A store that was cleared may use sequences again. */
  readonly #clears: number;

  private constructor(store: StoreView, ids: Ids) {
    this.ids = ids;
    for (let id = ids.next(0); id >= 0; id = ids.next(id + 1)) this.#listed.push(id);
    this.sieve = new BlockSieve(store, this.#listed);
    this.throughSeq = store.lastSeq;
    this.#store = store;
    this.#clears = store.subjects.clears;
  }

  /** `ids`: the subjects that a filter matches now. Undefined if they are many, or unknown. */
  static of(store: StoreView, ids: Ids | undefined): FewSubjects | undefined {
    return ids === undefined || ids.size > MAX_SUBJECTS ? undefined : new FewSubjects(store, ids);
  }

  /** True if `ids` decides whether the message at `seq` matches. */
  knows(seq: number): boolean {
    return seq <= this.throughSeq && this.#clears === this.#store.subjects.clears;
  }

  /**
   * Returns a sequence at or after `from` before which none matches, at most `throughSeq + 1`. It is the lowest that may
   * match, unless finding that takes more than a slice. `from` must be known.
   */
  skip(from: number): number {
    const { subjects, table } = this.#store;
    let isInside = false;
    let next = this.throughSeq + 1;
    for (const id of this.#listed) {
      if (!subjects.isLive(id) || subjects.lastBound(id) < from) continue;
      const first = subjects.lowestSeq(id);
      isInside ||= first < from;
      next = Math.min(next, first < from ? subjects.lastBound(id) : first);
    }
    spend(this.#listed.length);
    if (!isInside) return next;
    const meter = new SliceMeter();
    for (let at = table.positionFrom(from), { blocks } = table; at < blocks.length; at++) {
      const block = blocks[at]!;
      if (block.firstSeq >= next) break;
      if (meter.isOver || this.sieve.admits(block)) return Math.max(from, block.firstSeq);
    }
    return next;
  }
}
