/** Tells which blocks may have a message of some subjects, without reading them: by their summaries, or by the spans. */
import { spend } from '../../base/concurrency/slices.ts';
import type { Block } from './block.ts';
import type { Span } from './spans/span.ts';
import type { StoreView } from './store-view.ts';

type SievedStore = Pick<StoreView, 'spans' | 'subjects'>;

export class BlockSieve {
  readonly #store: SievedStore;
  readonly #ids: readonly number[];
  /** The span that was asked last, and its answer. */
  #latest: { readonly span: Span; readonly cells: Uint8Array } | undefined;

  /** `ids` must ascend. */
  constructor(store: SievedStore, ids: readonly number[]) {
    this.#store = store;
    this.#ids = ids;
  }

  /** False if the block has no live message of the subjects. */
  admits(block: Block): boolean {
    const { spans } = this.#store;
    const { firstSeq, lastSeq } = block;
    spend(1);
    const latest = this.#latest;
    if (latest !== undefined && firstSeq >= latest.span.firstSeq && lastSeq <= latest.span.lastSeq) {
      return latest.span.overlaps(latest.cells, firstSeq, lastSeq);
    }
    if (lastSeq > spans.through) return this.#summaryAdmits(block);
    for (let span = spans.from(firstSeq); span && span.firstSeq <= lastSeq; span = spans.from(span.lastSeq + 1)) {
      if (span.overlaps(this.#cellsOf(span), firstSeq, lastSeq)) return true;
    }
    return false;
  }

  #summaryAdmits(block: Block): boolean {
    spend(this.#ids.length);
    return this.#ids.some((id) => block.mayHold(id));
  }

  #cellsOf(span: Span): Uint8Array {
    if (this.#latest?.span === span) return this.#latest.cells;
    const { spans, subjects } = this.#store;
    const mayOccur = (id: number): boolean =>
      subjects.isLive(id) && subjects.firstBound(id) <= span.lastSeq && subjects.lastBound(id) >= span.firstSeq;
    spend(this.#ids.length);
    this.#latest = { span, cells: spans.cellsOf(span, this.#ids.filter(mayOccur)) };
    return this.#latest.cells;
  }
}
