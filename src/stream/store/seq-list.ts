/**
 * An ascending list of stream sequences that may be computed in many short steps, so that a long one doesn't block the
 * event loop. Its content is fixed when it is created.
 */
import type { Runtime } from '../../base/runtime.ts';
import { runInSlices, type Sliced } from '../../base/concurrency/slices.ts';

export class SeqList {
  /** The lowest sequence; 0 if the list is empty. It is known from the start. */
  readonly first: number;
  #state: Float64Array | Sliced<Float64Array>;
  #ready = Promise.resolve();

  private constructor(first: number, state: Float64Array | Sliced<Float64Array>) {
    this.first = first;
    this.#state = state;
  }

  static of(seqs: Float64Array): SeqList {
    return new SeqList(seqs[0] ?? 0, seqs);
  }

  /** Starts `work`. `findFirst` runs only if that takes more than one slice. */
  static *computed(work: Sliced<Float64Array>, findFirst: Sliced<number>, runtime: Runtime): Sliced<SeqList> {
    const step = work.next();
    if (step.done === true) return SeqList.of(step.value);
    const list = new SeqList(yield* findFirst, work);
    list.#ready = runInSlices(list.#slices(), runtime);
    return list;
  }

  get isReady(): boolean {
    return this.#state instanceof Float64Array;
  }

  /** Resolves once `seqs` costs nothing. */
  get ready(): Promise<void> {
    return this.#ready;
  }

  /** Computes the rest at once if the list is not ready, which may hold the event loop for long. */
  get seqs(): Float64Array {
    while (!(this.#state instanceof Float64Array)) this.advance();
    return this.#state;
  }

  /** Computes one slice, if any is left. */
  advance(): void {
    if (this.#state instanceof Float64Array) return;
    const step = this.#state.next();
    if (step.done === true) this.#state = step.value;
  }

  *#slices(): Sliced<void> {
    while (!this.isReady) {
      yield;
      this.advance();
    }
  }
}
