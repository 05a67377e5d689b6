/** Runs the background work of a message store in slices, on every replica: it builds spans and links, and moves marks. */
import { StorageError, UnavailableError } from '../../base/errors.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { nextSlice, SliceMeter, type Sliced } from '../../base/concurrency/slices.ts';
import { type DiskGate, OPEN_GATE } from '../../storage/index.ts';
import { COUNT_KEPT_MS, SLOW_COUNT_KEPT_MS, SLOW_COUNT_MS } from '../time-limits.ts';
import type { SubjectFilter } from '../types.ts';
import type { BlockCache } from './block-cache.ts';
import type { FilterCounts } from './counts/filter-counts.ts';
import type { MessageStore } from './message-store.ts';
import { linkMessages } from './subject-links.ts';

export class StoreUpkeep {
  readonly #store: MessageStore;
  readonly #cache: BlockCache;
  readonly #runtime: Runtime;
  readonly #disk: DiskGate;
  /** Each ends a mark that was set for a request. */
  readonly #timers = new Set<Timer>();
  #isBuilding = false;
  #isCounting = false;
  #isStopped = false;

  constructor(store: MessageStore, cache: BlockCache, runtime: Runtime, disk = OPEN_GATE) {
    this.#disk = disk;
    this.#store = store;
    this.#cache = cache;
    this.#runtime = runtime;
    store.counts.onWork = () => {
      this.schedule();
    };
  }

  /** Starts what is due. Call it after the store has changed, and after a checkpoint. */
  schedule(): void {
    const { spans, counts } = this.#store;
    if (this.#isStopped) return;
    if (!this.#isBuilding && spans.hasWork) {
      this.#isBuilding = true;
      const building = this.#cache.spanBuilds.run(() => this.#run(spans.work()));
      this.#after(building, () => (this.#isBuilding = false));
    }
    if (this.#store.missingLinks === 'wanted') {
      this.#store.missingLinks = 'none';
      this.#after(this.#cache.spanBuilds.run(() => this.#run(linkMessages(this.#store))));
    }
    if (!this.#isCounting && counts.hasWork) {
      this.#isCounting = true;
      this.#after(this.#run(moveMarks(counts)), () => (this.#isCounting = false));
    }
  }

  /** See `StreamReader.prepareCount`. The mark stays for a while, because the next request often continues there. */
  async prepareCount(filter: SubjectFilter, from: number): Promise<void> {
    const user = this.#store.counts.keep(filter);
    const startMs = this.#runtime.monotonicMs();
    await this.#run(user.moveTo(from));
    if (this.#isStopped) throw new UnavailableError('closed', 'the state of the stream was deleted or replaced');
    const wasSlow = this.#runtime.monotonicMs() - startMs >= SLOW_COUNT_MS;
    const timer = this.#runtime.after(wasSlow ? SLOW_COUNT_KEPT_MS : COUNT_KEPT_MS, () => {
      this.#timers.delete(timer);
      user.close();
    });
    this.#timers.add(timer);
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }

  /** The first slice waits too, because the caller may be in the middle of a change. */
  async #run(work: Sliced<void>): Promise<void> {
    do await (this.#disk.whenOpen() ?? nextSlice(this.#runtime));
    while (!this.#isStopped && (this.#disk.isClosed || work.next().done !== true));
  }

  #after(work: Promise<void>, ended?: () => void): void {
    work.then(
      () => {
        ended?.();
        this.schedule();
      },
      (error: unknown) => {
        // The reader of pages has reported the failure, and this state will be replaced.
        if (!(error instanceof UnavailableError || error instanceof StorageError)) throw error;
      },
    );
  }
}

function* moveMarks(counts: FilterCounts): Sliced<void> {
  const meter = new SliceMeter();
  while (counts.hasWork) {
    yield* counts.work();
    if (meter.isOver) yield* meter.pause();
  }
}
