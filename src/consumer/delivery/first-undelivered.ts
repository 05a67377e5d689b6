/**
 * Finds the first message that a consumer has not reached, for monitoring. With a filter that may take long, so each
 * question continues the search by one slice.
 */
import type { Seq } from '../../base/brand.ts';
import type { Sliced } from '../../base/concurrency/slices.ts';
import type { StreamIndex, SubjectFilter } from '../../stream/index.ts';

export class FirstUndelivered {
  #filter: SubjectFilter | undefined;
  /** No message from here up to the result matches the filter. */
  #from = 0;
  #result: Sliced<Seq> | Seq = 0 as Seq;

  /** 0 if there is none, or the search is not over. */
  find(index: StreamIndex, filter: SubjectFilter | undefined, position: number): Seq {
    const result = this.#result;
    const isCurrent = typeof result === 'number' ? position <= result && index.isLive(result) : position === this.#from;
    if (!isCurrent || filter !== this.#filter || position < this.#from) {
      this.#filter = filter;
      this.#from = position;
      this.#result = index.firstSeqOf(filter, position as Seq);
    }
    if (typeof this.#result === 'number') return this.#result;
    const step = this.#result.next();
    return step.done === true ? (this.#result = step.value) : (0 as Seq);
  }
}
