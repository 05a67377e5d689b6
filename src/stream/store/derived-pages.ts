/**
 * Saves what a long stream has derived from its blocks as local pages of its checkpoints: the spans, the figures of its
 * subjects, and its counts by filter. A start then decodes only the blocks after the last span. Without these pages it
 * derives everything again, as after an upgrade or with a checkpoint from another replica.
 */
import { SliceMeter, type Sliced } from '../../base/concurrency/slices.ts';
import type { PageSink } from '../../raft/index.ts';
import type { FilterCounts, SavedCount } from './counts/filter-counts.ts';
import type { StoreView } from './store-view.ts';
import { DERIVED_HEAD_PAGE, FIGURE_PAGES, SPAN_PAGES } from './page-prefixes.ts';
import { pageKey, type WriteBudget } from './page-tracker.ts';
import { SubjectFigures, type FigurePages } from './subject-figures.ts';

const HEAD_KEY = pageKey(DERIVED_HEAD_PAGE, 0);

/** The last of the pages. It proves that the others are valid. */
interface DerivedHead {
  readonly figures: FigurePages;
  readonly counts: readonly SavedCount[];
}

export class DerivedPages {
  readonly #store: StoreView;
  readonly #filterCounts: FilterCounts;
  readonly #figures: SubjectFigures;
  /** The counts of the checkpoint being written, until its head is written. */
  #counts: readonly SavedCount[] | undefined;
  #mayHaveHead = false;
  /** The pages that a restore has found so far. */
  #found: { head?: DerivedHead; readonly figures: Buffer[] } = { figures: [] };

  constructor(store: StoreView, counts: FilterCounts) {
    this.#filterCounts = counts;
    this.#store = store;
    this.#figures = new SubjectFigures(store.subjects);
  }

  /** True if a checkpoint would save the next start much work, or lets more spans be built. */
  wantsCheckpoint(outlivesProcess: boolean): boolean {
    const hasUnsaved = !this.#figures.isSaved || this.#filterCounts.isWorthSaving;
    return this.#store.spans.awaitsCheckpoint || (outlivesProcess && this.#store.isLong && hasUnsaved);
  }

  /** `outlivesProcess`: false if no start will read the checkpoint. */
  begin(outlivesProcess: boolean): void {
    const { spans, isLong } = this.#store;
    const isWanted = outlivesProcess && isLong;
    spans.pages.freeze();
    spans.beginCheckpoint();
    this.#figures.begin(isWanted);
    this.#counts = isWanted ? this.#filterCounts.save() : [];
    this.#filterCounts.isWorthSaving = false;
  }

  /** Returns true when all pages are written. */
  write(sink: PageSink, budget: WriteBudget): boolean {
    if (!this.#store.spans.pages.write(sink, budget) || !this.#figures.write(sink, budget)) return false;
    const [counts, figures] = [this.#counts, this.#figures.written];
    if (counts === undefined) return true;
    this.#counts = undefined;
    if (figures !== undefined) {
      sink.put(HEAD_KEY, Buffer.from(JSON.stringify({ figures, counts } satisfies DerivedHead)));
      this.#mayHaveHead = true;
    } else if (this.#mayHaveHead) {
      sink.delete(HEAD_KEY);
    }
    return true;
  }

  end(durable: boolean): void {
    const { spans } = this.#store;
    if (durable && this.#figures.written === undefined) this.#mayHaveHead = false;
    spans.endCheckpoint(durable);
    spans.pages.end(durable);
    this.#figures.end(durable);
  }

  // --- Restoring ---

  /** Takes the next local page of a checkpoint. */
  restorePage(prefix: number, page: number, value: Buffer): void {
    if (prefix === SPAN_PAGES) {
      this.#store.spans.restorePage(page, value);
    } else if (prefix === FIGURE_PAGES) {
      this.#figures.found(page);
      this.#found.figures.push(value);
    } else if (prefix === DERIVED_HEAD_PAGE) {
      this.#found.head = JSON.parse(value.toString()) as DerivedHead;
      this.#mayHaveHead = true;
    }
  }

  /** Call it after the last local page. Returns true if they are valid, and otherwise has them deleted. */
  endRestoredPages(): boolean {
    if (this.#found.head !== undefined) return true;
    this.#store.spans.clear();
    this.#found = { figures: [] };
    return false;
  }

  /** Call it when the store has all subjects and blocks. */
  *finishRestore(): Sliced<void> {
    const meter = new SliceMeter();
    const { head, figures } = this.#found;
    this.#found = { figures: [] };
    if (head === undefined) return;
    for (const page of figures) {
      this.#figures.restorePage(page);
      if (meter.isOver) yield* meter.pause();
    }
    this.#figures.restored(head.figures);
    this.#filterCounts.restore(head.counts);
  }
}
